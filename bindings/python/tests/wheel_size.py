"""wheel_size.py: the wheel that install_wheel.sh built is within its size limit.

Usage: run_installed.sh VENV wheel_size.py.
"""

import sys
from pathlib import Path

SIZE_MAX = 4_000_000

(wheel,) = Path(sys.prefix, "source", "dist").glob("*.whl")
size = wheel.stat().st_size
print(f"# {wheel.name} has {size:,} bytes; the limit is {SIZE_MAX:,}")
sys.exit(size > SIZE_MAX)
