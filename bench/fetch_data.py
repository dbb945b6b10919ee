#!/usr/bin/env python3
"""fetch_data.py: downloads, verifies and converts the datasets of the benchmarks.

Writes to $QRES_DATA, or to build/datasets. Another run verifies the datasets, replaces
those that differ and continues after the last complete download. Exits with code 1 if
a dataset could not be written. Some licences prohibit commercial use; see --list.

Example: fetch_data.py readme corpus/nab
"""

import argparse
import fcntl
import hashlib
import lzma
import os
import posixpath
import re
import shutil
import socket
import sys
import tempfile
import urllib.request
import zipfile
import zlib
from collections.abc import Iterable
from fnmatch import translate
from http.client import HTTPException
from itertools import filterfalse
from pathlib import Path
from urllib.error import HTTPError
from urllib.parse import quote

from public_data import MANUAL, ROOT, Dataset, read_manifest, select
from public_sets.conversions import convert

DOWNLOADS = ROOT / ".downloads"
SOURCES = {row["source"]: row for row in read_manifest("sources.csv")}
ATTEMPTS = 3
TIMEOUT_S = 60
MEMBER_SIZE_LIMIT = 4 << 20  # the checksums of patterns cover only smaller files

Files = dict[str, Path | zipfile.Path]


class FetchError(Exception):
    pass


def digest_files(contents: Iterable[tuple[str, bytes]]) -> str:
    """The SHA-256 of one file, or of what sha256sum prints for several."""
    sums = sorted((name, hashlib.sha256(data).hexdigest()) for name, data in contents)
    listing = "".join(f"{digest}  {name}\n" for name, digest in sums).encode()
    return sums[0][1] if len(sums) == 1 else hashlib.sha256(listing).hexdigest()


def digest_dataset(path: Path) -> str:
    """Covers the uncompressed contents, because compressors differ between systems."""
    if path.is_dir():
        return digest_files((file.relative_to(path).as_posix(), file.read_bytes())
                            for file in path.rglob("*") if file.is_file())
    if path.suffix == ".npz":
        with zipfile.ZipFile(path) as npz:
            return digest_files((name, npz.read(name)) for name in npz.namelist())
    data = path.read_bytes()
    return digest_files([("", lzma.decompress(data) if path.suffix == ".xz" else data)])


def is_intact(dataset: Dataset) -> bool:
    try:
        return digest_dataset(dataset.path) == dataset.sha256
    except (FileNotFoundError, lzma.LZMAError, zipfile.BadZipFile):
        return False


def expand(files: str) -> list[str]:
    """Expands a{b,c} to ab and ac."""
    found = re.fullmatch(r"(.*)\{(.*)\}(.*)", files)
    if not found:
        return [files]
    return [found[1] + part + found[3] for part in found[2].split(",")]


def list_addresses(dataset: Dataset, mirror: str | None) -> list[str]:
    prefix = f"{mirror.rstrip('/')}/" if mirror else "https://"
    source, commit = dataset.source, SOURCES[dataset.source]["commit"]
    if "*" in dataset.files:
        return [f"{prefix}github.com/{source}/archive/{commit}.zip"]
    base = f"raw.githubusercontent.com/{source}/{commit}"
    if source.startswith("pypi.org/"):
        base = f"files.pythonhosted.org/packages/{commit}"
    return [f"{prefix}{base}/{quote(path)}" for path in expand(dataset.files)]


def download(address: str) -> Path:
    path = DOWNLOADS / hashlib.sha256(address.encode()).hexdigest()
    if path.exists():
        return path
    for _ in range(ATTEMPTS):
        try:
            partial, _headers = urllib.request.urlretrieve(address, f"{path}.part")
            return Path(partial).replace(path)
        except (OSError, HTTPException) as error:
            failure = error
    # Without a connection or disk space, the other downloads would fail too.
    kind = FetchError if isinstance(failure, HTTPError) else OSError
    raise kind(f"cannot download {address}: {failure}; run the command again to retry")


def open_originals(files: str, downloads: list[Path]) -> Files:
    """Names each file relative to the last directory before a brace or an asterisk."""
    base = posixpath.dirname(re.split(r"[{*]", files)[0])
    found: Files = {}
    if "*" in files:
        pattern = re.compile("|".join(map(translate, expand(files))))
        archive = zipfile.ZipFile(downloads[0])
        for member in sorted(archive.infolist(), key=lambda member: member.filename):
            path = member.filename.partition("/")[2]  # after REPOSITORY-COMMIT
            if 0 < member.file_size < MEMBER_SIZE_LIMIT and pattern.match(path):
                found[path] = zipfile.Path(archive, member.filename)
    else:
        found.update(zip(expand(files), downloads))
    return {path.removeprefix(f"{base}/"): file for path, file in found.items()}


def fetch_originals(dataset: Dataset, mirror: str | None) -> Files:
    addresses = list_addresses(dataset, mirror)
    downloads = list(map(download, addresses))
    try:
        files = open_originals(dataset.files, downloads)
        digest = digest_files((name, file.read_bytes()) for name, file in files.items())
        if digest == dataset.source_sha256:
            return files
        problem = f"SHA-256 is {digest}; expected {dataset.source_sha256}"
    except (zipfile.BadZipFile, zlib.error) as error:
        problem = f"invalid archive: {error}"
    for path in downloads:
        path.unlink()
    raise FetchError(f"{' '.join(addresses)}: {problem}")


def write_dataset(dataset: Dataset, originals: Files, path: Path) -> None:
    if dataset.name.endswith("/"):
        for name, file in originals.items():
            (path / name).parent.mkdir(parents=True, exist_ok=True)
            (path / name).write_bytes(file.read_bytes())
        return
    data = convert(dataset.conversion, (one.read_bytes() for one in originals.values()))
    path.write_bytes(lzma.compress(data, preset=0) if path.suffix == ".xz" else data)


def fetch(dataset: Dataset, mirror: str | None) -> None:
    """The dataset gets its name only when it is complete and verified."""
    DOWNLOADS.mkdir(parents=True, exist_ok=True)
    originals = fetch_originals(dataset, mirror)
    with tempfile.TemporaryDirectory(dir=DOWNLOADS) as scratch:
        path = Path(scratch, dataset.path.name)
        write_dataset(dataset, originals, path)
        if (digest := digest_dataset(path)) != dataset.sha256:
            raise FetchError(f"SHA-256 after conversion is {digest}; "
                             f"expected {dataset.sha256}")
        dataset.path.parent.mkdir(parents=True, exist_ok=True)
        if dataset.path.is_dir():
            shutil.rmtree(dataset.path)
        path.replace(dataset.path)


def lock_directory() -> None:
    """Holds a lock until exit, because a finished run deletes all downloads."""
    ROOT.mkdir(parents=True, exist_ok=True)
    try:
        fcntl.flock(os.open(ROOT, os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"fetch_data.py: another run is writing to {ROOT}; wait for it")


def credit(dataset: Dataset) -> str:
    text = "{credit}, from {source}. Licence: {licence}"
    return f"{dataset.name}: {text.format_map(SOURCES[dataset.source])}"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="NAME", default=["."],
                        help="a dataset, a directory of them or readme (default: all)")
    parser.add_argument("--list", action="store_true",
                        help="only print names, credits, licences and addresses")
    parser.add_argument("--mirror", metavar="URL",
                        help="download https://HOST/PATH from URL/HOST/PATH")
    options = parser.parse_args()
    if options.mirror and not re.match("(https?|file)://", options.mirror):
        parser.error(f"invalid --mirror value '{options.mirror}': expected a URL")
    for name in options.names:
        if not select(name):
            parser.error(f"no download is named '{name}'; see --list and {MANUAL}")
    return options


def main() -> int:
    options = parse_options()
    datasets = select(*options.names)
    if options.list:
        for dataset in datasets:
            print(credit(dataset), *list_addresses(dataset, options.mirror), sep="\n  ")
        return 0
    lock_directory()
    socket.setdefaulttimeout(TIMEOUT_S)
    failures = 0
    for dataset in filterfalse(is_intact, datasets):
        print(credit(dataset), flush=True)
        try:
            fetch(dataset, options.mirror)
        except FetchError as error:
            print(f"fetch_data.py: {dataset.name}: {error}", file=sys.stderr)
            failures += 1
    print(f"{len(datasets) - failures} of {len(datasets)} datasets verified in {ROOT}")
    if failures:
        return 1
    shutil.rmtree(DOWNLOADS, ignore_errors=True)
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except OSError as error:
        sys.exit(f"fetch_data.py: {error}")
    except KeyboardInterrupt:
        sys.exit("fetch_data.py: interrupted; run the command again to continue")
