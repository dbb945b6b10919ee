#!/usr/bin/env python3
"""test_platforms.py: a run of the simulator has one digest on each platform.

Usage: test_platforms.py PROGRAM [TARGET...]: what digest_run, built here,
prints, against the same program built for targets of tools/matrix.py.
"""

import glob
import os
import sys

TOP = os.path.dirname(os.path.dirname(os.path.dirname(
    os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(TOP, "tools"))

import platforms  # noqa: E402

ROOMS = ("base", "fix", "hash", "bits", "model", "gene", "mind",
         "privacy", "trust", "watch", "swarm")


def find(*patterns):
    return sorted(path for pattern in patterns
                  for path in glob.glob(os.path.join(TOP, pattern)))


def build(target, folder):
    """Builds it unless an identical one is there; returns its path."""
    output = os.path.join(folder, "digest_run." + target.name)
    sources = find(*("core/%s/*.c" % room for room in ROOMS), "sim/*.c",
                   "host/base/collections/typed_array.c",
                   "host/swarm/crypto/modelled_signer.c", "tests/sim/digest_run.c")
    sources = [path for path in sources  # without libsodium
               if not os.path.basename(path).startswith(("ghost", "proving"))]
    folders = ("include", "sim", "host/base/collections", "host/swarm/crypto",
               "tests/sim/bare")
    command = [target.compiler, "-std=c11", *target.flags, "-DQRES_BARE",
               *("-I" + os.path.join(TOP, name) for name in folders),
               *sources, "-lm", "-o", output]
    key = platforms.fingerprint(command, sources + find("sim/*.h", "host/base/collections/*.h"))
    stamp = output + ".stamp"
    if os.path.exists(stamp) and os.path.exists(output):
        with open(stamp) as file:
            if file.read() == key:
                return output
    platforms.run_command(command, "build for " + target.name)
    with open(stamp, "w") as file:
        file.write(key)
    return output


def main():
    wanted = platforms.run_command([sys.argv[1]], "run here")
    names = sys.argv[2:]
    folder = os.path.join(os.environ.get("QRES_BUILD", "build"), "matrix")
    rows = [row for row in platforms.targets() if row.name in names]
    failed = skipped = 0

    assert len(rows) == len(names), "an unknown target"
    os.makedirs(folder, exist_ok=True)
    for number, target in enumerate(rows, 1):
        if target.missing():
            skipped += 1
            print("ok %d - %s # SKIP no %s" % (number, target.name,
                                               target.missing()))
            continue
        try:
            text, _ = platforms.execute(target, build(target, folder))
        except platforms.Failure as failure:
            text = str(failure)
        failed += text != wanted
        print("%s %d - %s" % ("ok" if text == wanted else "not ok", number,
                              target.name))
        if text != wanted:
            print("got\n%s\nwanted\n%s" % (text, wanted))
    return 1 if failed else 77 if skipped == len(rows) else 0


sys.exit(main())
