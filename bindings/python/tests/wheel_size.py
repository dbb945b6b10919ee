"""wheel_size.py: the wheel that install_wheel.sh built is within its size limit.

Usage: run_installed.sh VENV wheel_size.py.
"""

import sys
import zipfile
from pathlib import Path

SIZE_MAX = 4_000_000
RECORDER_SIZE_MAX = 4_000_000  # qresd and its dashboard

(wheel,) = Path(sys.prefix, "source", "dist").glob("*.whl")
with zipfile.ZipFile(wheel) as archive:
    recorder = sum(info.compress_size for info in archive.infolist()
                   if ".data/data/" in info.filename)
size = wheel.stat().st_size - recorder
print(f"# {wheel.name} has {size:,} bytes, and {recorder:,} for the recorder; the "
      f"limits are {SIZE_MAX:,} and {RECORDER_SIZE_MAX:,}")
sys.exit(size > SIZE_MAX or recorder > RECORDER_SIZE_MAX)
