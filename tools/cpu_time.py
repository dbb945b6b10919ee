#!/usr/bin/env python3
"""cpu_time.py: runs a test and appends its CPU time to its output.

Usage: cpu_time.py PROGRAM [ARGUMENT...]. The time includes all descendants that
end before the test does. count_cases.py reads it from the JUnit file.
"""

import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36


def main() -> int:
    # Browsers, Wine and killed recorders leave processes that nobody waits for.
    if sys.platform == "linux":
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    try:
        test = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ,
                               setsigdef=(signal.SIGPIPE, signal.SIGXFSZ))
    except OSError as error:
        print(f"cannot run {sys.argv[1]}: {error.strerror}")
        return 127
    ended = status = 0
    while ended != test:
        ended, status = os.wait()
    code = os.waitstatus_to_exitcode(status)
    if code < 0:
        print(f"\n# terminated by signal {-code} ({signal.strsignal(-code)})")
    times = os.times()
    print(f"\n# CPU time: {times.children_user + times.children_system:.2f} s")
    return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
