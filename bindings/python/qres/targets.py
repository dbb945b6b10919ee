"""targets.py: file objects and URLs as outputs, by way of a local temporary file.

The library writes only local files. A finished file is sent in one piece, so a failed
query or conversion never changes the target.
"""

import contextlib
import errno
import io
import os
import posixpath
import sys
from collections.abc import Iterator
from typing import IO, Any, Optional, Union

from ._native import lib
from .errors import FileError, FileTakenError, MissingFileError, QresError, UsageError
from .listing import IS_WINDOWS, PathLike, local_name, scratch_directory
from .sources import display_name, is_url, resolve_url

Target = Union[PathLike, IO[bytes]]
StorageOptions = Optional[dict[str, Any]]

# These show an object only when its upload is complete, and rename by copying.
OBJECT_STORES = {"s3", "gs", "gcs", "abfs", "az", "memory"}
COPY_SIZE = 1 << 20


def is_file_object(target: Any) -> bool:
    return hasattr(target, "write") and not isinstance(target, os.PathLike)


def sync_descriptor(descriptor: int) -> None:
    """As platform_sync: on macOS, fsync leaves the data in the drive's cache."""
    if sys.platform == "darwin":
        import fcntl
        try:
            fcntl.fcntl(descriptor, fcntl.F_FULLFSYNC)
            return
        except OSError as error:
            # Some file systems lack the request. After any other error, a successful
            # fsync would hide the loss of data.
            if error.errno not in (errno.ENOTSUP, errno.ENOTTY, errno.EINVAL,
                                   errno.ENODEV, errno.EBADF):
                raise
    os.fsync(descriptor)


def sync_path(path: str) -> None:
    if IS_WINDOWS and os.path.isdir(path):  # Python cannot open it
        if lib.platform_sync_directory(os.fsencode(path)) != 0:
            raise OSError(errno.EIO, "cannot sync the directory", path)
        return
    descriptor = os.open(path, os.O_RDWR if IS_WINDOWS else os.O_RDONLY)
    try:
        sync_descriptor(descriptor)
    except OSError as error:
        if error.errno != errno.EINVAL:  # not supported for this directory
            raise
    finally:
        os.close(descriptor)


def protocols(system: Any) -> set[str]:
    return set([system.protocol] if isinstance(system.protocol, str)
               else system.protocol)


@contextlib.contextmanager
def remote_errors(name: str, action: str) -> Iterator[None]:
    """Each file system has exceptions of its own, many of which are no OSError."""
    try:
        yield
    except QresError:
        raise
    except FileNotFoundError as error:
        raise MissingFileError(f"{name}: cannot {action}: not found or not accessible; "
                               "check the URL and storage_options") from error
    except Exception as error:
        raise FileError(f"{name}: cannot {action}: "
                        f"{str(error) or type(error).__name__}") from error


@contextlib.contextmanager
def temporary_path(name: str) -> Iterator[str]:
    """A path with the extension of `name`. Errors report `name` instead of it."""
    with scratch_directory() as directory:
        path = f"{directory}/{local_name(posixpath.basename(name))[-60:] or 'table'}"
        try:
            yield path
        except QresError as error:
            error.args = (str(error).replace(path, name),)
            raise


class RemoteFile:
    """One file of an fsspec file system."""

    def __init__(self, url: str, storage_options: StorageOptions) -> None:
        self.name = display_name(url)
        self.system, self.path = resolve_url(url, storage_options)
        self.protocols = protocols(self.system)

    def details(self) -> Optional[dict[str, Any]]:
        """They differ after any change to the file. None if it does not exist."""
        self.system.invalidate_cache()
        with remote_errors(self.name, "open"):
            try:
                details = dict(self.system.info(self.path))
            except FileNotFoundError:
                return None
        if details["type"] == "directory":
            raise FileError(f"{self.name}: is a directory; specify a file name")
        for access_time in ("atime", "time", "accessTime"):
            details.pop(access_time, None)
        return details

    def download(self, local: str) -> None:
        with remote_errors(self.name, "read"):
            self.system.get_file(self.path, local)

    def upload(self, local: str, system: Any = None) -> None:
        system = system or self.system
        with remote_errors(self.name, "write"):
            if self.protocols & OBJECT_STORES:
                system.put_file(local, self.path)
                self.system.invalidate_cache()
                return
            hidden = posixpath.join(posixpath.dirname(self.path),
                                    f".qres-{os.urandom(16).hex()}.tmp")
            try:
                system.put_file(local, hidden)
                system.mv(hidden, self.path)
            except BaseException:
                with contextlib.suppress(Exception):
                    system.rm_file(hidden)
                raise

    def check_writable(self) -> None:
        if "http" in self.protocols:
            raise UsageError(f"{self.name}: HTTP URLs are read-only; write to a path "
                             "or to a file system such as s3://")

    def check_unchanged(self, before: Optional[dict[str, Any]]) -> None:
        if self.details() == before:
            return
        if before is None:
            raise FileTakenError(f"{self.name}: the file already exists; use "
                                 "replace=True to overwrite it")
        raise FileError(f"{self.name}: another writer changed the file, so this "
                        "change was not stored; try again")

    def upload_if_unchanged(self, local: str, before: Optional[dict[str, Any]]) -> None:
        """S3 checks the condition as part of the upload; elsewhere it precedes it."""
        if "s3" not in self.protocols:
            self.check_unchanged(before)
            self.upload(local)
            return
        condition = {"IfMatch": before["ETag"]} if before else {"IfNoneMatch": "*"}
        try:  # only these arguments reach the last request of a multipart upload
            self.upload(local, type(self.system)(**{
                **self.system.storage_options, "skip_instance_cache": True,
                "s3_additional_kwargs": self.system.s3_additional_kwargs | condition}))
        except FileError as error:
            refusal = getattr(error.__cause__, "__cause__", None)  # from botocore
            answer = getattr(refusal, "response", None) or {}
            if answer.get("ResponseMetadata", {}).get("HTTPStatusCode") in (409, 412):
                self.check_unchanged(before)
            raise


@contextlib.contextmanager
def object_output(file: Any) -> Iterator[str]:
    try:
        file.write(b"")
    except (TypeError, ValueError, OSError) as error:
        raise UsageError(f'cannot write to the file object ({error}); open it with "wb"'
                         ) from error
    if "a" in str(getattr(file, "mode", "")) and file.seekable() and file.tell():
        raise UsageError("the file object appends to other data, where readers would "
                         'not find the rows; open it with "wb", or use qres.append')
    with temporary_path("file object") as path:
        yield path
        with open(path, "rb") as finished, remote_errors("file object", "write"):
            while data := finished.read(COPY_SIZE):
                written = file.write(data)
                if isinstance(file, io.RawIOBase):  # may accept only a part
                    if not written:
                        raise BlockingIOError("the file object does not block")
                    finished.seek(written - len(data), io.SEEK_CUR)
            if hasattr(file, "flush"):
                file.flush()


@contextlib.contextmanager
def url_output(remote: RemoteFile, replace: bool, appends: bool) -> Iterator[str]:
    remote.check_writable()
    if not (replace or appends):
        remote.check_unchanged(None)
    before = remote.details() if appends else None
    with temporary_path(remote.name) as path:
        if before:
            remote.download(path)
        yield path
        if replace:
            remote.upload(path)
        else:
            remote.upload_if_unchanged(path, before)


def local_output(target: Any, storage_options: StorageOptions, *, replace: bool = False,
                 appends: bool = False) -> contextlib.AbstractContextManager[str]:
    """Yields the path to write. The target receives the file if the block succeeds.

    With `appends`, the path starts with the contents of the target, if it exists.
    """
    if is_file_object(target):
        if appends:
            raise UsageError("cannot append to a file object atomically; pass its path "
                             "or URL")
        return object_output(target)
    if not isinstance(target, (str, bytes, os.PathLike)):
        raise UsageError(f"invalid output of type {type(target).__name__}: expected a "
                         "path, a URL or a binary file object")
    if not is_url(target):
        return contextlib.nullcontext(os.fsdecode(target))
    remote = RemoteFile(str(target), storage_options)
    if str(target).endswith("/"):
        raise FileError(f"{remote.name}: is a directory; specify a file name")
    if "file" in remote.protocols:  # keeps the library's locks and syncs
        return contextlib.nullcontext(remote.path)
    return url_output(remote, replace, appends)


@contextlib.contextmanager
def local_input(source: str, storage_options: StorageOptions) -> Iterator[str]:
    """Yields the path itself, or that of a temporary copy if it is a URL."""
    if not is_url(source):
        yield source
        return
    remote = RemoteFile(source, storage_options)
    if "file" in remote.protocols:
        yield remote.path
        return
    with temporary_path(remote.name) as path:
        remote.download(path)
        yield path
