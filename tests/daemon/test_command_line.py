#!/usr/bin/env python3
"""test_command_line.py: spellings of options, generated documents and addresses.

Usage: test_command_line.py BUILD [CASE...]. Prints TAP. Recorders run in temporary
directories and listen on loopback only; no name is looked up beyond localhost.
"""

import re
import shutil
import subprocess
import sys
import tempfile
import traceback
from pathlib import Path
from unittest import SkipTest

BUILD = Path(sys.argv[1]).resolve()
TIMEOUT_S = 120


def run(work, program, *words):
    return subprocess.run([BUILD / program, *map(str, words)], cwd=work, input="",
                          capture_output=True, text=True, timeout=TIMEOUT_S)


def show(work, *words):
    return run(work, "qresd", "--state", "state", "--show", *words)


def accepts_released_spellings(work):
    for words, line in [
            ("--stdin a --keep-days=3", "keep-days = 3 "),
            ("--stdi=a --keep-s 1K", "keep-size = 1024 "),
            ("--stdin a --keep 3 --", "keep-days = 3 "),  # the first of two settings
            ("--st a", "[stream a]\nstdin = yes"),
            ("--stdin a --ht 7380", "http = 7380 "),
            ("--stdin a --exec --help", "exec = --help "),
            ("--f=a=b=c", "[stream a]\nfollow = b=c")]:
        done = show(work, *words.split())
        assert done.returncode == 0 and line in done.stdout, (words, done)
    for words in ("--help --nonsense", "word --he", "--vers --keep-days 0"):
        done = run(work, "qresd", *words.split())
        assert done.returncode == 0 and "qresd" in done.stdout, (words, done)


def reports_usage_errors(work):
    for words, message in [
            ("--stdn a", 'unknown option --stdn; did you mean "--stdin"?'),
            ("-stdin a", 'unknown option -stdin; did you mean "--stdin"?'),
            ("--te", "ambiguous option --te; use one of --test, --tend"),
            ("--=a", "unknown option --"),
            ("--nonsense --help", "unknown option --nonsense"),
            ("--stdin", "--stdin needs STREAM"),
            ("--test=yes", "--test takes no value"),
            ("--udp 5140", 'invalid --udp value "5140": expected STREAM=PORT'),
            ("--stdin a word", 'unexpected argument "word"'),
            ("--stdin a -- --test", 'unexpected argument "--test"'),
            ("help none", "expected man or bash")]:
        done = run(work, "qresd", *words.split())
        assert done.returncode == 2 and message in done.stderr, (words, done)


def simulator_suggests_corrections(work):
    if not (BUILD / "qres-sim").exists():
        raise SkipTest("no qres-sim")
    for words, message in [
            ("rum", 'did you mean "run"?'),
            ("help replai", 'did you mean "replay"?'),
            ("run agree --node 5", 'did you mean "--nodes"?'),
            ("run agree -j1000001", "the maximum is 1000000"),
            ("run agree" + " --set a=b" * 17, "--set: more than 16")]:
        done = run(work, "qres-sim", *words.split())
        assert done.returncode == 2 and message in done.stderr, (words, done)


def manual_lists_every_option(work):
    options = re.findall(r"^  (--[a-z-]+)", run(work, "qresd", "--help").stdout, re.M)
    manual = run(work, "qresd", "help", "man").stdout
    listed = re.findall(r"^\.TP\n\\fB(--[a-z-]+)", manual.replace("\\-", "-"), re.M)
    assert "--privacy-days" in options and listed == options, listed
    assert ".SH SIGNALS" in manual
    if shutil.which("mandoc"):
        subprocess.run(["mandoc", "-Tlint", "-Wstyle"], input=manual, text=True,
                       check=True)


def completes_options_and_choices(work):
    (work / "qresd.bash").write_text(run(work, "qresd", "help", "bash").stdout)
    for words, expected in [("--kee", "--keep-days --keep-size"),
                            ("--stdin a --wat", "--watch-days"),
                            ("--preset p", "production"), ("--config q", "")]:
        script = (f". ./qresd.bash; COMP_WORDS=(qresd {words}); "
                  f'COMP_CWORD={len(words.split())}; _qresd; echo "${{COMPREPLY[*]}}"')
        found = subprocess.check_output(["bash", "-c", script], cwd=work, text=True)
        assert found.strip() == expected, (words, found)


CASES = (accepts_released_spellings, reports_usage_errors,
         simulator_suggests_corrections, manual_lists_every_option,
         completes_options_and_choices)


def main():
    cases = [case for case in CASES if case.__name__ in sys.argv[2:] or not sys.argv[2:]]
    has_failed = False
    print(f"1..{len(cases)}")
    for number, case in enumerate(cases, 1):
        with tempfile.TemporaryDirectory() as work:
            try:
                case(Path(work))
                print(f"ok {number} - {case.__name__}")
            except SkipTest as reason:
                print(f"ok {number} - {case.__name__} # SKIP {reason}")
            except Exception:
                has_failed = True
                print(f"not ok {number} - {case.__name__}")
                for line in traceback.format_exc().splitlines():
                    print(f"# {line[:600]}")
    return has_failed


sys.exit(main())
