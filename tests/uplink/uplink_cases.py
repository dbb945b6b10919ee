"""uplink_cases.py: what the tests in this directory share."""

import sys
import traceback
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))

DEVICE = Path(__file__).resolve().parent / "scripted_sensor.c"


def require(*targets):
    """Skips the test if a tool is missing, or fails it with --require-all."""
    if missing := [name for target in targets for name in target.missing()]:
        print(f"{missing[0]} not found; run tools/install-packages firmware")
        sys.exit(1 if "--require-all" in sys.argv else 77)


def run_cases(cases):
    """Runs named functions, prints TAP and returns the exit status."""
    status = 0
    print(f"1..{len(cases)}")
    for number, (name, case) in enumerate(cases.items(), 1):
        try:
            case()
            print(f"ok {number} - {name}", flush=True)
        except Exception:  # noqa: BLE001 (the other cases still run)
            traceback.print_exc()
            print(f"not ok {number} - {name}", flush=True)
            status = 1
    return status
