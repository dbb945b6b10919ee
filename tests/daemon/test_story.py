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
from pathlib import Path

from harness import BUILD, NAMES, tap

STORY = Path(__file__).parents[2] / "samples" / "story.py"
KILLED = "Wanliu"


def tell(folder: str, day_s: float) -> str:
    """Kills a machine when all have one model. Ends when its neighbours miss it."""
    with subprocess.Popen([sys.executable, STORY, BUILD, folder, "--day", str(day_s)],
                          text=True, stdout=subprocess.PIPE) as story:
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


def who_is_killed_is_missed(folder: Path) -> None:
    # The story has a fixed number of days, which a slow machine may sleep through.
    for day_s in 0.6, 2.4, 9.6:
        text = tell(f"{folder}/story", day_s)
        if f"({KILLED} has crashed.)" in text and f"{KILLED} is offline." in text:
            break
        tap.comment(f"the story ended too early with days of {day_s} s")
    for words in (f"({KILLED} has crashed.)", f"{KILLED} is offline.",
                  "x crashed on "):
        assert words in text, text


if __name__ == "__main__":
    sys.exit(tap.run([who_is_killed_is_missed], NAMES, fixture=tap.temporary_directory))
