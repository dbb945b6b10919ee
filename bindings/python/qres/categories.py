"""categories.py: one order for several lists of ordered categories."""

from collections.abc import Sequence
from typing import Any, Callable

from ._native import ffi, lib
from .errors import SpaceError, notify

LIST_END = (1 << 32) - 1


def common_order(where: str, lists: Sequence[list[Any]],
                 is_fixed: bool = False,
                 warn: Callable[[str], None] = notify) -> list[int]:
    """The position of each category in the concatenated lists, in the common order.

    is_fixed  they must stay in order of appearance, with a warning if that is wrong
    """
    firsts: dict[Any, int] = {}
    for position, value in enumerate(value for one in lists for value in one):
        firsts.setdefault(value, position)
    numbers = {value: i for i, value in enumerate(firsts)}
    flat = [number for one in lists for number in (*map(numbers.get, one), LIST_END)]
    order = ffi.new("uint32_t[]", len(firsts))
    result = lib.category_order_find(flat, len(flat), len(firsts), order)
    if result < 0:
        raise SpaceError(f"{where}: out of memory")
    positions = list(firsts.values())
    found = [positions[i] for i in order]
    if not result or is_fixed and found != positions:
        warn(f"{where}: the inputs do not determine one order for the categories; "
             "check the order, or give all inputs the same categories")
    return positions if is_fixed else found
