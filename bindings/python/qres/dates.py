"""dates.py: one order of day and month for all the files of a table.

The library decides (host/library/files_dates.h).
"""

from typing import TYPE_CHECKING

from ._native import ffi, lib
from .calls import text_of
from .errors import notify

if TYPE_CHECKING:
    from .table_files import File


class DateOrder:
    """Collects the evidence of files that are open and have not been read yet."""

    def __init__(self) -> None:
        self.evidence = ffi.new("struct files_dates *")
        self.ambiguous: list[File] = []

    def add(self, file: "File") -> None:
        if lib.files_dates_add(self.evidence, file.handle):
            self.ambiguous.append(file)

    def apply(self) -> None:
        """Gives the ambiguous files the order of the table."""
        warning = ffi.new("struct qres_error *")
        order = lib.files_dates_decide(self.evidence, b"time_format", warning)
        for file in self.ambiguous:
            file.options = {**file.options, "date_order": order}
            if file.handle is not None:
                lib.files_dates_apply(file.handle, order)
        if text_of(warning.text):
            notify(text_of(warning.text))
