"""__main__.py: the commands of `python -m qres`."""

import argparse
import os
import re
import signal
import sys
import warnings
from typing import Any, Optional

from . import __version__
from .converting import convert
from .errors import ColumnError, DataError, Notice, UsageError, as_options, visible
from .listing import IS_WINDOWS
from .sources import display_name

# The exit codes of the qres command; see docs/reference/limits.md.
EXIT_INCOMPLETE, EXIT_USAGE, EXIT_IO, EXIT_DATA = 1, 2, 3, 4
STATUS_CONTROL_C_EXIT = 0xC000013A - (1 << 32)
DESCRIPTION = """\
Convert Parquet, Arrow, Excel and text tables to and from .qres.

The format of IN is recognised by its content; - is standard input. The
extension of OUT selects its format: .qres, .parquet, .arrow or .feather,
.arrows (an Arrow stream), .xlsx, .csv or .jsonl.

IN may be a directory, a quoted pattern, a zip archive, or packed with zstd, xz
or bzip2. Several files form one table, unless OUT is a directory."""
EXAMPLES = """\
examples:
  python -m qres convert plant.parquet plant.qres
  python -m qres convert archive/ lake/ --to parquet
  python -m qres convert report.xlsx june.qres --sheet June
  python -m qres convert plant.qres plant.xlsx --columns time,temp"""
IMPORT_DESCRIPTION = """\
Send the states and hourly statistics of Home Assistant's database to a recorder,
where they join the rows of the InfluxDB integration. Running the command again
adds only what is missing."""
IMPORT_EXAMPLE = """\
example:
  python -m qres import-home-assistant home-assistant_v2.db http://localhost:8086"""


def split_names(text: str) -> list[str]:
    return text.split(",")


def split_types(text: str) -> list[tuple[str, str]]:
    """A comma before the first "=" is part of the name."""
    if not re.fullmatch(r"[^=]+=[^,]*(,[^=]+=[^,]*)*", text):
        raise argparse.ArgumentTypeError("expected COLUMN=TYPE, such as count=integer")
    return re.findall(r",?([^=]+(?:=[^,=]*)*)=([^,=]*)", text)


def make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m qres", epilog=EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--version", action="version", version=f"qres {__version__}")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    add = commands.add_parser(
        "convert", help="convert Parquet, Arrow and Excel to and from .qres",
        description=DESCRIPTION, epilog=EXAMPLES, allow_abbrev=False,
        formatter_class=argparse.RawDescriptionHelpFormatter).add_argument
    add("source", metavar="IN", help="the input file, directory or URL")
    add("target", metavar="OUT", help="the output file, directory or URL")
    add("--to", metavar="FORMAT",
        help="format of the files in the directory OUT (default: parquet for .qres "
             "files, otherwise qres)")
    add("-f", "--force", dest="replace", action="store_true",
        help="overwrite an existing output file")
    add("-q", "--quiet", action="store_true", help="print only warnings and errors")
    add("--columns", metavar="A,B", type=split_names,
        help="convert only these columns (default: all)")
    add("--level", choices=("quick", "standard", "archive", "best", "edge", "fast"),
        metavar="LEVEL",
        help="compression level of a .qres output: quick, standard (default), archive "
             "or best; for devices, edge or fast")
    add("--threads", metavar="N", type=int,
        help="number of threads (default: all processors)")
    add("--sheet", metavar="NAME",
        help="name or number of the Excel sheet, counting from 1; required if "
             "several sheets have data")
    add("--text", metavar="A,B", type=split_names,
        help="keep these columns of a sheet or text table as text")
    add("--column-types", metavar="A=TYPE,...", type=split_types, action="extend",
        help="read columns of a text table as text, integer, real, time or timestamp")
    add("--header", metavar="N",
        help="number of the header row, counting from 1, or none (default: detected)")
    add("--skip", metavar="N", type=int, default=0,
        help="data rows start after row N (default: detected)")
    add("--encoding", metavar="NAME",
        help="character encoding of a text table (default: detected)")
    add("--time", metavar="A,B", help="timestamp column (default: detected)")
    add("--time-format", metavar="FORMAT",
        help="format of timestamps in text, such as %%d/%%m/%%Y (default: detected)")
    add("--partial", action="store_true",
        help="skip malformed rows and damaged or missing row groups instead of failing")
    add = commands.add_parser(
        "import-home-assistant", help="send Home Assistant's history to a recorder",
        description=IMPORT_DESCRIPTION, epilog=IMPORT_EXAMPLE, allow_abbrev=False,
        formatter_class=argparse.RawDescriptionHelpFormatter).add_argument
    add("source", metavar="FILE", help="home-assistant_v2.db, which is only read")
    add("url", metavar="URL", help="address of a recorder with influx = yes")
    add("--database", metavar="NAME",
        help="database or bucket of the InfluxDB integration (default: the one that "
             "has entities, or else home_assistant)")
    add("--token-file", metavar="FILE",
        help="file with the recorder's full token (default: $QRES_TOKEN_FILE, or the "
             "token in $QRES_TOKEN)")
    add("--exclude", metavar="A,B", type=split_names, action="extend", default=[],
        help="skip the entities that match these patterns, such as 'person.*'")
    add("--all", action="store_true", dest="takes_all",
        help="also import the entities and attributes that the integration has not "
             "sent, such as those that it excludes")
    add("-q", "--quiet", action="store_true", help="print only warnings and errors")
    return parser


def say(text: str) -> None:
    print(visible(text), file=sys.stderr, flush=True)


def report(error: Exception, source: str) -> int:
    """Prints the error and returns its exit code."""
    text = as_options(str(error))
    if isinstance(error, OSError) and error.strerror:
        text = f"{error.filename or source}: {error.strerror}"
    elif isinstance(error, MemoryError):
        text = f"{source}: out of memory; free some memory, or use --threads 1"
    say(f"qres: {text}")
    if isinstance(error, (UsageError, ColumnError, ImportError)):
        return EXIT_USAGE
    return EXIT_DATA if isinstance(error, DataError) else EXIT_IO


def run(quiet: bool, source: str, target: str, **options: Any) -> int:
    said = set()
    options["column_types"] = dict(options["column_types"] or ())

    def show_warning(message: Any, *_: Any, **__: Any) -> None:
        if str(message) not in said:
            said.add(str(message))
            say(f"qres: {as_options(str(message))}")

    warnings.simplefilter("ignore")
    warnings.simplefilter("always", Notice)
    warnings.showwarning = show_warning
    try:
        done = convert("/dev/stdin" if source == "-" else source, target, **options)
    except (UsageError, ColumnError, DataError, ImportError, OSError,
            MemoryError) as error:
        return report(error, source)
    if not quiet:
        size = f", {os.path.getsize(target)} bytes" if os.path.isfile(target) else ""
        say(f"{display_name(target)}: {done.rows} row{'s' * (done.rows != 1)}, "
            f"{done.columns} column{'s' * (done.columns != 1)}{size}")
    return 0


def run_import(source: str, **options: Any) -> int:
    try:
        from .home_assistant_import import import_history  # Python may lack sqlite3

        return 0 if import_history(source, say=say, **options) else EXIT_INCOMPLETE
    except (UsageError, DataError, ImportError, OSError) as error:
        return report(error, source)


def main(arguments: Optional[list[str]] = None) -> int:
    """After a signal, removes the temporary files and then ends by that signal."""
    received: list[int] = []

    def on_signal(number: int, _: Any) -> None:
        received.append(number)
        if len(received) == 1:  # a second signal must not interrupt the cleanup
            raise KeyboardInterrupt

    options = vars(make_parser().parse_args(arguments))
    for name in ("SIGINT", "SIGTERM", "SIGBREAK" if IS_WINDOWS else "SIGHUP"):
        number = getattr(signal, name)
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, on_signal)
    try:
        return run_import(**options) if "url" in options else run(**options)
    finally:
        if received and IS_WINDOWS:  # the signal's exit code would equal EXIT_IO
            sys.exit(STATUS_CONTROL_C_EXIT)
        if received:
            signal.signal(received[0], signal.SIG_DFL)
            signal.raise_signal(received[0])


if __name__ == "__main__":
    sys.exit(main())
