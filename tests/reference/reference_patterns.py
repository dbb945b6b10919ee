#!/usr/bin/env python3
"""reference_patterns.py: pattern pages, by the reference decoder and by qres.

Usage: reference_patterns.py QRES [--write] [--full]. Prints TAP. --write replaces
the golden file. The reference decoder is slow on text without patterns, so it gets
only the first rows of such a table unless --full is given.
"""
import subprocess
import sys
import tempfile
from pathlib import Path

GOLDEN = Path("tests/golden/1.3/patterns.qres")
HEADER = b"stamp,payload,address,position,reading,level\n"


def make_row(i):
    """Every field style, in text, words, escapes and malformed rows."""
    if i % 400 >= 300:
        return f"power lost at {i * 7}\n"
    second, milli = divmod(i * 730 + i * i % 7, 1000)
    level = f"E{i}" if i % 8 == 7 else i % 90
    return (f"{second // 60:02}m{second % 60:02}Z.{milli:03},"
            f"A0{i * 3:04X}FF{i % 251:02X},{i * 5 + 4096:#x},x{i / 8}y{i},"
            f"{('ALT', 'HDG')[i % 2]}:{i // 10 * 25},{level}\n")


ROWS = "".join(map(make_row, range(1100))).encode()
FIRST_ROWS = "".join(map(make_row, range(100))).encode()


def run(*words):
    return subprocess.run(words, stdout=subprocess.PIPE, check=True).stdout


def restores(qres, path, source):
    return source == run(qres, "decompress", "-q", path, "-o", "-") == run(
        sys.executable, "-B", "spec/reference/qres_reference.py", path,
        "--source", "/dev/stdout")


def compress_and_append(qres, options, rows, path):
    """Returns the source of the resulting file."""
    source = path.with_suffix(".csv")
    source.write_bytes(HEADER + rows)
    run(qres, "compress", "-q", "-f", *options.split(), source, "-o", path)
    run(qres, "append", "-qf", path, source)
    return HEADER + 2 * rows


def run_cases(qres, directory):
    source, path = directory / "t.csv", directory / "t.qres"
    source.write_bytes(HEADER + ROWS)
    if "--write" in sys.argv:
        run(qres, "compress", "-q", "-f", source, "-o", GOLDEN)
    yield "golden file", restores(qres, GOLDEN, HEADER + ROWS)
    for options, pages in (("--level 3", 5), ("--level 1 --group 500", 5),
                           ("--level 0", 0)):
        text = compress_and_append(qres, options, ROWS, path)
        if pages or "--full" in sys.argv:
            yield f"{options}: restored", restores(qres, path, text)
        else:
            yield f"{options}: restored", text == run(
                qres, "decompress", "-q", path, "-o", "-")
            short = directory / "short.qres"
            yield f"{options}: first rows restored", restores(
                qres, short, compress_and_append(qres, options, FIRST_ROWS, short))
        yield f"{options}: {pages} columns with patterns", pages == run(
            qres, "info", path).count(b"patterns and numbers")
        yield f"{options}: version", bool(pages) == (
            path.read_bytes()[:8] >= GOLDEN.read_bytes()[:8])


def main():
    with tempfile.TemporaryDirectory() as directory:
        cases = list(run_cases(sys.argv[1], Path(directory)))
    print(f"1..{len(cases)}")
    for number, (name, passed) in enumerate(cases, 1):
        print(f"{'ok' if passed else 'not ok'} {number} - {name}")
    return int(not all(passed for _, passed in cases))


if __name__ == "__main__":
    sys.exit(main())
