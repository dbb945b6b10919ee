"""xlsx_cells.py: the cells of an Excel workbook, one row at a time.

openpyxl reads the list of sheets, the date system and the number formats. The cells are
read here, because its read-only mode keeps memory for every row and shared string, and
does not distinguish a formula without a saved result from an empty cell. Format:
ECMA-376 part 1, 18.3.1.4 (cells), 18.4 (strings) and 18.17.4 (dates).
"""

import array
import contextlib
import functools
import re
import warnings
import zipfile
import zlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from typing import IO, Any, Optional
from xml.parsers import expat

from .errors import DataError, QresError

Row = tuple[int, dict[int, Any]]  # its number and its values by column, both from 1

DAY_MS = 86_400_000
SERIAL_MAX = 2_958_466  # the year 10000
ROUNDING_MS = 0.02  # the error of a serial date with 15 digits is below this
ESCAPE = re.compile(r"_x([0-9A-Fa-f]{4})_")
DECORATION = re.compile(r'"[^"]*"|[\\_*].|\[[^]]*\]|general')  # in a number format
# Built-in formats of Chinese, Japanese and Korean dates, which openpyxl does not list.
ASIAN_FORMATS = {**dict.fromkeys((*range(27, 37), *range(50, 59)), "yyyy-mm-dd"),
                 32: "h:mm", 33: "h:mm:ss"}
# What openpyxl, expat and zipfile raise for a damaged file.
DAMAGE = (zipfile.BadZipFile, zlib.error, expat.ExpatError, SyntaxError, LookupError,
          ValueError, TypeError, AttributeError, EOFError, OverflowError, RuntimeError,
          OSError)


class Verbatim(str):
    """A string in a cell with the format Text."""


class Unreadable(str):
    """An error such as #DIV/0!, or "" for a formula without a saved result."""


@dataclass(frozen=True)
class Sheet:
    name: str
    part: str  # its path in the archive
    is_hidden: bool


def unescape(text: str) -> str:
    if "_x" not in text:
        return text
    text = ESCAPE.sub(lambda found: chr(int(found[1], 16)), text)
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def format_kind(code: Optional[str]) -> str:
    """What a number format displays: text, duration, time, date, datetime or ""."""
    from openpyxl.styles.numbers import is_timedelta_format
    if code is None or code == "@":
        return "text" if code else ""
    if is_timedelta_format(code):
        return "duration"
    letters = DECORATION.sub("", code.lower()).split(";")[0]
    has_time = re.search("[hs]", letters)
    if not has_time and re.search("[0#?]", letters):  # a number with an unquoted unit
        return ""
    if re.search("[dy]|mmm", letters):
        return "datetime" if has_time else "date"
    return "time" if has_time else ""


def local_name(tag: str) -> str:
    return tag[tag.find(":") + 1:]


class Workbook:
    """An open .xlsx file."""

    def __init__(self, source: IO[bytes], name: str, scratch: IO[bytes]) -> None:
        """`scratch` is an empty file, in which the shared strings are kept."""
        from openpyxl.reader.excel import ExcelReader
        from openpyxl.xml.constants import SHARED_STRINGS
        self.name, self.scratch = name, scratch
        self.offsets = array.array("q", [0])
        self.shared_string = functools.lru_cache(4096)(self.load_string)
        with self.reading(), warnings.catch_warnings():
            warnings.simplefilter("ignore")  # about features that are not needed here
            reader = ExcelReader(source, read_only=True, keep_links=False)
            reader.read_manifest()
            reader.read_workbook()
            self.archive, self.epoch = reader.archive, reader.wb.epoch
            self.sheets = [Sheet(sheet.name, link.target, sheet.state != "visible")
                           for sheet, link in reader.parser.find_sheets()
                           if link.Type.endswith("/worksheet")]
            self.kinds = self.read_formats()
            strings = reader.package.find(SHARED_STRINGS)
            if strings is not None:
                self.store_strings(strings.PartName[1:])

    @contextlib.contextmanager
    def reading(self) -> Iterator[None]:
        try:
            yield
        except DAMAGE as error:
            if isinstance(error, QresError) or getattr(error, "errno", 22) not in (
                    None, 22):  # EINVAL: a seek to a corrupt offset
                raise
            raise DataError(f"{self.name}: cannot read the workbook: {error}; open it "
                            "in a spreadsheet program and save it as .xlsx") from error

    def read_formats(self) -> dict[str, str]:
        """The kind of each cell style, by its number."""
        from openpyxl.styles.numbers import BUILTIN_FORMATS
        from openpyxl.xml.functions import fromstring
        if "xl/styles.xml" not in self.archive.namelist():
            return {}
        root = fromstring(self.archive.read("xl/styles.xml"))
        codes = {**ASIAN_FORMATS, **BUILTIN_FORMATS, **{
            int(one.get("numFmtId")): one.get("formatCode")
            for one in root.findall("{*}numFmts/{*}numFmt")}}
        return {str(i): format_kind(codes.get(int(style.get("numFmtId", 0))))
                for i, style in enumerate(root.findall("{*}cellXfs/{*}xf"))}

    def parse(self, part: str, handler: "TextHandler") -> Iterator[None]:
        """Yields after each block of the XML."""
        parser = expat.ParserCreate()
        parser.buffer_text = True
        parser.StartElementHandler = handler.on_start
        parser.EndElementHandler = handler.on_end
        parser.CharacterDataHandler = handler.on_text
        with self.reading(), self.archive.open(part) as source:
            while block := source.read(1 << 16):
                parser.Parse(block)
                yield
            parser.Parse(b"", True)
        yield

    def store_strings(self, part: str) -> None:
        def store(text: str) -> None:
            self.offsets.append(self.offsets[-1] + self.scratch.write(text.encode()))

        for _ in self.parse(part, StringsHandler(store)):
            pass
        self.scratch.flush()

    def load_string(self, index: int) -> str:
        if not 0 <= index < len(self.offsets) - 1:
            raise ValueError(f"shared string {index} does not exist")
        start, end = self.offsets[index:index + 2]
        self.scratch.seek(start)
        return str(self.scratch.read(end - start), "utf-8")

    def from_serial(self, days: float, kind: str) -> Any:
        """A number in a date or time format. A rest below ROUNDING_MS is noise."""
        if not abs(days) < SERIAL_MAX - 1462 * (self.epoch.year == 1904) - 1e-8:
            return days
        exact = days * DAY_MS
        count = round(exact, 0 if abs(exact - round(exact)) <= ROUNDING_MS else 3)
        span = timedelta(milliseconds=count)
        if kind != "duration" and 0 <= count < DAY_MS and (
                kind == "time" or self.epoch.year != 1904):
            return (datetime.min + span).time()
        if kind == "duration" or kind == "time" and days < 366:
            return span
        if self.epoch.year != 1904 and days < 61:  # 1900 counts as a leap year
            if not 0 < days < 60:
                return days
            span += timedelta(1)
        if days < 0:
            return days
        moment = self.epoch + span
        return moment.date() if kind == "date" and count % DAY_MS == 0 else moment

    def value(self, text: str, cell_type: str, style: str) -> Any:
        kind = self.kinds.get(style)
        if cell_type == "n":
            if kind and kind != "text":
                return self.from_serial(float(text), kind)
            is_integer = text.lstrip("-").isdigit() and len(text) < 21 and text != "-0"
            return int(text) if is_integer and abs(int(text)) < 1 << 63 else float(text)
        if cell_type == "b":
            return text.strip() in ("1", "true")
        if cell_type == "e":
            return Unreadable(text)
        if cell_type == "d":
            from openpyxl.utils.datetime import from_ISO8601
            found = from_ISO8601(text)
            is_date = kind == "date" and isinstance(found, datetime) and (
                found.time() == datetime.min.time())
            return date(found.year, found.month, found.day) if is_date else found
        text = self.shared_string(int(text)) if cell_type == "s" else unescape(text)
        return Verbatim(text) if kind == "text" else text

    def rows(self, sheet: Sheet) -> Iterator[Row]:
        """The rows that contain more than white space."""
        handler = SheetHandler(self)
        for _ in self.parse(sheet.part, handler):
            yield from handler.rows
            handler.rows.clear()


class TextHandler:
    """Collects the text of <v> and <t> elements, without phonetic readings."""

    def __init__(self) -> None:
        self.text = ""
        self.is_collecting = self.is_phonetic = False

    def on_start(self, tag: str, attributes: dict[str, str]) -> None:
        tag = local_name(tag)
        self.is_phonetic |= tag == "rPh"
        self.is_collecting = tag in ("v", "t") and not self.is_phonetic

    def on_text(self, text: str) -> None:
        if self.is_collecting:
            self.text += text

    def on_end(self, tag: str) -> None:
        self.is_collecting = False
        self.is_phonetic &= not tag.endswith("rPh")


class StringsHandler(TextHandler):
    def __init__(self, store: Callable[[str], None]) -> None:
        super().__init__()
        self.store = store

    def on_end(self, tag: str) -> None:
        super().on_end(tag)
        if local_name(tag) == "si":
            self.store(unescape(self.text))
            self.text = ""


class SheetHandler(TextHandler):
    def __init__(self, book: Workbook) -> None:
        from openpyxl.utils import column_index_from_string
        super().__init__()
        self.book, self.column_number = book, column_index_from_string
        self.rows: list[Row] = []
        self.cells: dict[int, Any] = {}
        self.attributes: dict[str, str] = {}
        self.row = self.column = 0
        self.has_formula = False

    def on_start(self, tag: str, attributes: dict[str, str]) -> None:
        tag = local_name(tag) if ":" in tag else tag
        if tag == "c":
            self.attributes, self.text, self.has_formula = attributes, "", False
        elif tag == "v":
            self.is_collecting = True
        elif tag == "f":
            self.has_formula = True
        elif tag == "row":
            self.row = int(float(attributes.get("r", self.row + 1)))
            self.cells, self.column = {}, 0
        else:
            super().on_start(tag, attributes)

    def on_end(self, tag: str) -> None:
        tag = local_name(tag) if ":" in tag else tag
        self.is_collecting = False
        if tag == "c":
            self.end_cell()
        elif tag == "rPh":
            self.is_phonetic = False
        elif tag == "row" and not all(map(is_blank, self.cells.values())):
            self.rows.append((self.row, self.cells))
            self.cells = {}

    def end_cell(self) -> None:
        address, cell_type = self.attributes.get("r"), self.attributes.get("t", "n")
        self.column = (self.column_number(address.rstrip("0123456789")) if address
                       else self.column + 1)
        if self.text or cell_type in ("str", "inlineStr"):
            self.cells[self.column] = self.book.value(
                self.text, cell_type, self.attributes.get("s", "0"))
        elif self.has_formula:
            self.cells[self.column] = Unreadable()


def is_blank(value: Any) -> bool:
    return value is None or type(value) in (str, Verbatim) and not value.strip()
