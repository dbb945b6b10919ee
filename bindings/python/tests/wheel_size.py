"""wheel_size.py: the wheel that install_wheel.sh built is within its size limits.

Usage: run_installed.sh VENV wheel_size.py QRES. A release wheel with the recorder is
larger by its static libraries; packaging/release_files.py applies the same limits.
"""

import subprocess
import sys
import tempfile
import zipfile
import zlib
from pathlib import Path

SIZE_MAX = 7_000_000
FILE_TOOLS_SIZE_MAX = 5_000_000

(wheel,) = Path(sys.prefix, "source", "dist").glob("*.whl")
size = wheel.stat().st_size
with zipfile.ZipFile(wheel) as archive:
    programs = sum(info.compress_size for info in archive.infolist()
                   if ".data/data/" in info.filename)  # and the dashboard
# A wheel without the recorder has a part of QRES in their place.
with tempfile.TemporaryDirectory() as work:
    command = Path(work, "qres")
    subprocess.run(["strip", "-o", command, sys.argv[1]], check=True)
    file_tools = size - programs + len(zlib.compress(command.read_bytes()))
print(f"# {wheel.name} has {size:,} bytes, and at most {file_tools:,} without the "
      f"recorder; the limits are {SIZE_MAX:,} and {FILE_TOOLS_SIZE_MAX:,}")
sys.exit(size > SIZE_MAX or file_tools > FILE_TOOLS_SIZE_MAX)
