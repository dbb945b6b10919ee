"""units.py: compares the names, types, units and decimal marks of a table's files."""

from typing import TYPE_CHECKING

from ._native import lib
from .errors import notify

if TYPE_CHECKING:
    from .table_files import File

# By logical type, or else by the kind of the dtype.
VALUE_NAMES = {"decimal": "numbers", "clock": "times of day", "O": "text",
               "M": "timestamps", "m": "durations"}


def is_same_unit(name: str, first: "File", second: "File") -> bool:
    """Numbers without a unit in their cells or header match any declared unit."""
    places = first.places[name], second.places[name]
    cells = first.cell_units[places[0]], second.cell_units[places[1]]
    units = first.fields[places[0]].unit, second.fields[places[1]].unit
    if all(cells):
        return bool(lib.qres_number_text_same_unit(*cells))
    if all(units):
        return units[0] == units[1]
    return not any(cells) or first.is_typed or second.is_typed


def compare_units(name: str, numeric: "list[File]", has_text: bool) -> None:
    """A unit that is written in the cells is kept by reading them as text."""
    def unit_of(file: "File") -> str:
        return file.fields[file.places[name]].unit or "no unit"

    first = next((file for file in numeric if unit_of(file) != "no unit"), numeric[0])
    other = next((one for one in numeric if not is_same_unit(name, first, one)), None)
    in_cells = any(file.cell_units[file.places[name]] for file in numeric)
    as_text = in_cells and not any(file.is_typed for file in numeric)
    if other is not None:
        notify(f"column \"{name}\" has {unit_of(first)} in {first.path}, but "
               f"{unit_of(other)} in {other.path}, " +
               ("so it is read as text" if as_text else "and the numbers are not "
                "converted") + "; open the files separately to convert them")
    if as_text and (other is not None or has_text):
        for file in numeric:
            file.read_as_text(file.places[name])


def compare_marks(name: str, numeric: "list[File]") -> None:
    """25.212 is read as a fraction, but may be thousands next to a file with 20,3."""
    paths = {file.has_comma[file.places[name]]: file.path for file in numeric
             if not file.is_typed and file.kinds[name] == lib.QRES_F64}
    if len(paths) > 1:
        notify(f"column \"{name}\" has a decimal comma in {paths[True]}, but a decimal "
               f"point in {paths[False]}; each file is read with its own mark, so "
               "check with Table.text that the points do not separate thousands")


def name_values(name: str, file: "File") -> str:
    field = file.fields[file.places[name]]
    return VALUE_NAMES.get(field.logical.type) or VALUE_NAMES.get(field.dtype.kind,
                                                                  "numbers")


def compare_values(name: str, files: "list[File]") -> None:
    """One word among the numbers of a short file is enough to make them text."""
    kinds: dict[str, list[File]] = {}
    for file in files:
        kinds.setdefault(name_values(name, file), []).append(file)
    if len(kinds) < 2:
        return
    firsts = {kind: next((file for file in own if file.has_values(name)), None)
              for kind, own in kinds.items()}
    found = [f"{kind} in {file.path}" for kind, file in firsts.items() if file]
    if len(found) > 1:
        notify(f"column \"{name}\" has {found[0]}, but {found[1]}, so it is read as "
               "text or as mixed objects; convert it, or use `qres compress --join` on "
               "the original files")


def compare_case(files: "list[File]") -> None:
    """A file that has both spellings of a name means two columns."""
    known: dict[str, dict[str, File]] = {}
    for file in files:
        for name in file.kinds:
            spellings = known.setdefault(name.lower(), {})
            if name in spellings:
                continue
            other = next((one for one in spellings if one not in file.kinds), None)
            spellings[name] = file
            if other is not None:
                notify(f"column \"{name}\" in {file.path} differs only in case from "
                       f"\"{other}\" in {spellings[other].path}, so they are two "
                       "columns with part of the values each; combine them, or rename "
                       "one")


def reconcile(files: "list[File]") -> None:
    """Warns of each column whose values are not comparable across the files."""
    compare_case([file for file in files if file.row_count])
    sources: dict[str, list[File]] = {}
    for file in files:
        for name in file.kinds:
            if file.row_count and not file.is_null[file.places[name]]:
                sources.setdefault(name, []).append(file)
    for name, own in sources.items():
        compare_values(name, own)
        numeric = [file for file in own if file.kinds[name] < lib.QRES_TEXT]
        if numeric:
            compare_marks(name, numeric)
            compare_units(name, numeric, len(numeric) < len(own))
