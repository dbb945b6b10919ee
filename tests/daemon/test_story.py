#!/usr/bin/env python3
"""test_story.py: the story of ./demo is that of its processes.

Usage: test_story.py BUILD. Prints TAP. Someone kills a machine that the story leaves
alone, by the number that it prints.
"""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

BUILD = Path(sys.argv[1]).resolve()
STORY = Path(__file__).parents[2] / "samples" / "story.py"
KILLED = "Wanliu"


def tell(folder: str) -> str:
    """Kills a machine when all have one model. Ends when its neighbours miss it."""
    with subprocess.Popen([sys.executable, STORY, BUILD, folder], text=True,
                          stdout=subprocess.PIPE) as story:
        assert story.stdout is not None
        text = ""
        is_stopped = False
        for line in story.stdout:
            text += line
            found = re.search(rf"(\d+)\s+\({KILLED}\)", text)
            if found and "share a global model" in line:
                os.kill(int(found[1]), signal.SIGKILL)
            # On a busy machine, a node can be reported offline before it is killed.
            elif (not is_stopped and f"{KILLED} has crashed" in text
                  and f"{KILLED} is offline" in text):
                story.send_signal(signal.SIGINT)
                is_stopped = True
    assert story.returncode == 0, text
    return " ".join(text.split())


def main() -> int:
    print("1..1")
    with tempfile.TemporaryDirectory() as folder:
        text = tell(f"{folder}/story")
    for words in (f"({KILLED} has crashed.)", f"{KILLED} is offline.",
                  "x crashed on "):
        assert words in text, text
    print("ok 1 - who_is_killed_is_missed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
