"""unpacking.py: recognises Parquet, Arrow and packed files, and unpacks the latter.

The rules are in spec/inference.md, "Archives in Python".
"""

import contextlib
import importlib
import os
import re
import shutil
import zipfile
from collections.abc import Generator, Iterable, Iterator
from typing import IO, Any, NamedTuple, Optional

from ._native import ffi, lib
from .calls import Calls
from .datasets import Input, lend_input
from .errors import DataError, QresError
from .lakes import check_names
from .listing import classify, is_table_name, outermost_skipped, scratch_directory
from .zstd_files import unpack_zstd

# host/base/io/foreign_format.c has the same signatures.
SIGNATURES = {
    "parquet": rb"PAR1[\0-\x08\x0b\x0c\x0e-\x1f]", "arrow": rb"ARROW1\0\0",
    "feather1": rb"FEA1\0\0\0\0", "stream": rb"\xff{4}...\0[^\0]\0",
    "zip": rb"PK\x03\x04", "zstd": rb"\x28\xb5\x2f\xfd|P\*M\x18", "xz": rb"\xfd7zXZ",
    "bzip2": rb"BZh.(1AY&SY|\x17\x72\x45\x38\x50\x90)"}
PACKED = ("zip", "zstd", "xz", "bzip2")
COLUMNAR = ("parquet", "arrow", "feather1", "stream")
SIGNATURE_SIZE = 16
PIECE_SIZE = 1 << 20
DEPTH_MAX = 3  # of packed files within each other

NATIVE_NAME = re.compile(r"\.(qres|(csv|tsv|jsonl|ndjson|npy)(\.gz)?)$", re.IGNORECASE)
COLUMNAR_NAME = re.compile(r"\.(parquet|pq|arrows?|feather|ipc)$", re.IGNORECASE)
PACKED_NAME = re.compile(r"\.(zst|xz|bz2)$", re.IGNORECASE)
EXTENSION = re.compile(
    r"(\.(csv|npy|qres|xlsx|parquet|pq|arrows?|feather|ipc))?(\.(gz|zst|xz|bz2|zip))?$",
    re.IGNORECASE)


class Unpacked(NamedTuple):
    name: str  # for messages and partition keys
    path: str  # a local file
    kind: str  # see file_format
    is_alone: bool = True  # the only table of its archive, and without partition keys


def match_signature(first: bytes) -> str:
    """A key of SIGNATURES, or "table" for what is left to the library."""
    return next((name for name, pattern in SIGNATURES.items()
                 if re.match(pattern, first, re.DOTALL)), "table")


def file_format(path: str, name: str) -> str:
    """As match_signature, but a zip file may also be "xlsx" or another document."""
    if not os.path.exists(path):  # all rows may be in a write-ahead log
        return "table"
    with open(path, "rb") as file:
        first = file.read(SIGNATURE_SIZE)
    if len(first) < 5 and (COLUMNAR_NAME.search(name) or PACKED_NAME.search(name)
                           or name.lower().endswith(".zip")):
        raise DataError(f"{name}: the file is empty or truncated; restore or remove it")
    if (kind := match_signature(first)) != "zip":
        return kind
    with unpack_errors(name), zipfile.ZipFile(path) as archive:
        names = archive.namelist()
    if "[Content_Types].xml" in names:
        return "xlsx" if "xl/workbook.bin" not in names and any(
            one.startswith("xl/") for one in names) else "table"
    return "table" if "mimetype" in names or name.lower().endswith(".npz") else "zip"


# ---- choosing among files ---------------------------------------------------

def stem_of(name: str) -> str:
    return EXTENSION.sub("", name, count=1)


def content_decides(relative: str, is_pattern: bool = False) -> bool:
    """Hive gives its files no extension, and a pattern may select any name."""
    return is_table_name(relative + "/") and (
        is_pattern or "." not in relative.rpartition("/")[2])


def choose_tables(names: list[str], keeps_all: bool) -> list[str]:
    """One copy of each table, or those that the library can compare.

    Other extensions count only if no known one occurs.
    """
    def rank(name: str) -> int:
        return (0 if name.lower().endswith(".qres") else
                1 if NATIVE_NAME.search(name) or COLUMNAR_NAME.search(name) else
                2 if NATIVE_NAME.search(PACKED_NAME.sub("", name)) else
                3 if PACKED_NAME.search(name) or name.lower().endswith(".zip") else 4)

    limit = max(min(map(rank, names), default=0), 2)
    by_stem: dict[str, str] = {}
    for name in sorted(names, key=lambda name: (rank(name), name)):
        if keeps_all or rank(name) <= limit:
            by_stem.setdefault(stem_of(name), name)
    return sorted({*by_stem.values(), *filter(NATIVE_NAME.search, names)})


class Omissions:
    """The entries of directories and archives that are not read.

    Attributes:
        last_kind: The last enum dataset_entry to examine. A conversion includes hidden
            files, because its source may be deleted.
        tables: Those that hold rows, each listed in its directory.
        others: The names of the others, except for bookkeeping.
    """

    def __init__(self, last_kind: int = lib.DATASET_SKIPPED) -> None:
        self.last_kind = last_kind
        self.tables: list[Input] = []
        self.others: set[str] = set()

    def add(self, root: str, entries: Iterable[Input], read: Iterable[str]) -> None:
        """Entries with the stem of a file that is read are its copies."""
        stems = set(map(stem_of, read))
        for one in entries:
            name, calls = one.path[len(root):], Calls(one.path)
            kind = classify(name, root)
            if kind == lib.DATASET_BOOKKEEPING or stem_of(name) in stems:
                continue
            with calls.raising():
                has_rows = kind <= self.last_kind and lib.dataset_holds_rows(
                    ffi.new("struct qres_input *", lend_input(calls, one)), ffi.NULL)
            if has_rows:
                self.tables.append(one._replace(listed_in=root))
            else:
                self.others.add(outermost_skipped(name))


# ---- unpacking --------------------------------------------------------------

@contextlib.contextmanager
def unpack_errors(name: str) -> Iterator[None]:
    """The decoders have exceptions of their own, or an OSError without errno."""
    try:
        yield
    except (QresError, MemoryError, ImportError, Warning):
        raise
    except RuntimeError as error:
        raise DataError(f"{name}: the zip file is encrypted or uses an unsupported "
                        "method; unpack it with another program") from error
    except Exception as error:
        if getattr(error, "errno", None):
            raise
        raise DataError(f"{name}: truncated or corrupt file ({error}); obtain a "
                        "complete copy") from error


def unpack_streams(source: IO[bytes], output: IO[bytes], make_decoder: Any) -> None:
    """lzma.open and bz2.open would silently stop at a later stream that is corrupt."""
    data = b""
    while data := data or source.read(PIECE_SIZE):
        if not (data := data.lstrip(b"\0")):  # padding
            continue
        decoder = make_decoder()
        output.write(decoder.decompress(data, PIECE_SIZE))
        while not decoder.eof:
            data = source.read(PIECE_SIZE) if decoder.needs_input else b""
            if decoder.needs_input and not data:
                raise EOFError("unexpected end")
            output.write(decoder.decompress(data, PIECE_SIZE))
        data = decoder.unused_data


def unpack_file(name: str, path: str, kind: str, target: str) -> None:
    with open(path, "rb") as source, open(target, "wb") as output:
        if kind == "zstd":
            unpack_zstd(name, source, output)
        else:  # Python can be built without these modules
            unpack_streams(source, output,
                           importlib.import_module("lzma").LZMADecompressor
                           if kind == "xz" else
                           importlib.import_module("bz2").BZ2Decompressor)


def zip_tables(archive: zipfile.ZipFile, name: str, keeps_all: bool,
               omissions: Omissions) -> dict[str, zipfile.ZipInfo]:
    files = [one for one in archive.infolist() if not one.is_dir()]
    members = {re.sub(r"^(\.*/)+", "", one.filename.replace("\\", "/")): one
               for one in files}
    if len(members) < len(files):
        raise DataError(f"{name}: several members have the same name; unpack the zip "
                        "file with another program")

    def is_foreign(member: str) -> bool:
        with archive.open(members[member]) as file:
            return match_signature(file.read(SIGNATURE_SIZE)) != "table"

    def load(member: str) -> Input:
        may_hold_rows = classify(member) <= omissions.last_kind
        return Input(f"{name}/{member}",
                     archive.read(members[member]) if may_hold_rows else b"")

    check_names(name, (one.filename.replace("\\", "/").removeprefix("./")
                       for one in archive.infolist()))
    chosen = choose_tables([one for one in members if len(members) == 1
                            or is_table_name(one) or content_decides(one)
                            and is_foreign(one)], keeps_all)
    omissions.add(f"{name}/", map(load, sorted(members.keys() - chosen)), chosen)
    if not chosen:
        raise DataError(f"{name}: the zip file contains no table")
    return {one: members[one] for one in chosen}


def unpack(name: str, path: str, keeps_all: bool = False,
           omissions: Optional[Omissions] = None,
           depth: int = 0) -> Generator[Unpacked, None, None]:
    """Yields the file or its contents. A temporary file lasts until the next one."""
    kind = file_format(path, name)
    if kind not in PACKED:
        yield Unpacked(name, path, kind)
        return
    if depth == DEPTH_MAX or re.search(r"\.tar\.\w+$", name):
        raise DataError(f"{name}: tar files and deeply nested archives are not "
                        "supported; unpack it, and read the directory")
    with scratch_directory() as scratch, unpack_errors(name):
        target = f"{scratch}/contents"
        if kind != "zip":
            unpack_file(name, path, kind, target)
            inner = PACKED_NAME.sub("", name)
            for one in unpack(inner, target, keeps_all, omissions, depth + 1):
                yield one._replace(name=name + one.name[len(inner):])
            return
        with zipfile.ZipFile(path) as archive:
            members = zip_tables(archive, name, keeps_all, omissions or Omissions())
            for member, details in members.items():
                is_alone = len(members) == 1 and "=" not in member.rpartition("/")[0]
                with archive.open(details) as source, open(target, "wb") as output:
                    shutil.copyfileobj(source, output, PIECE_SIZE)
                yield from (one._replace(is_alone=is_alone and one.is_alone) for one in
                            unpack(f"{name}/{member}", target, keeps_all, omissions,
                                   depth + 1))
