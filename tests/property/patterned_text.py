"""patterned_text.py: random columns with numbers inside text, and near misses.

The cells contain no delimiters, spaces or quotes.
"""

from collections.abc import Callable
from datetime import datetime, timedelta
from itertools import accumulate
from random import Random

START = datetime(2023, 12, 31, 23)
FORMS: tuple[Callable[[int], str], ...] = (
    lambda n: f"{n % 256:02X}",
    lambda n: f"{n:#x}",
    lambda n: f"A0{n % 4096:04X}{n * 2654435761 % 2**32:08X}",
    lambda n: f"{n * n:020x}",
    lambda n: f"{('ALT', 'HDG', 'TAS')[n % 3]}:{n // 3}",
    lambda n: f"x={n / 1000}/y={(500 - n) / 8:.2f}",
    lambda n: f"unit{n % 7}-{n:03}",
    lambda n: f"id{n * 10**15 + n}/{10**17 - 1 - n % 2 * (10**17 - 1)}",
    lambda n: "_".join(f"{n:070b}") + "_".join(str(n % 2) * 70),
    lambda n: f"{START + timedelta(seconds=n / 8):%d%b%Y_%H%M%SZ.%f}",
    lambda n: "-0.0" if n % 50 < 9 else f"{n % 50 // 20 / 10}",
)
NEAR_MISSES: tuple[Callable[[str], str], ...] = (
    str.swapcase,
    lambda cell: cell + "0",
    lambda cell: "0" + cell,
    lambda cell: cell[:-1] or "G",
    lambda cell: cell.replace("1", "001"),
    lambda cell: cell.replace("2", "9" * 21),
    lambda cell: cell.replace("3", "."),
    lambda cell: cell.replace("0", "G", 1),
)


def draw_patterned(rng: Random, rows: int) -> list[str]:
    forms = rng.sample(FORMS, rng.choice((1, 1, 1, 2, 3)))
    step = rng.choice((2, 5, 100, 10000))
    share = rng.choice((0, 0, 0.01, 0.2))
    numbers = accumulate(rng.randrange(step) for _ in range(rows))
    cells = [rng.choice(forms)(number) for number in numbers]
    return [rng.choice(NEAR_MISSES)(cell) if rng.random() < share else cell
            for cell in cells]
