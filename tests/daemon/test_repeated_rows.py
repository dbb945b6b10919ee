#!/usr/bin/env python3
"""test_repeated_rows.py: resent and corrected rows count once.

Usage: test_repeated_rows.py BUILD [CASE...]. Prints TAP.
"""

import sys

import harness
from harness import DAY_S, clock, main, stamp
from influx_recorder import Influx, run_at
from influxql_command import QUIET, T0, result
from test_influxql_databases import cells, write

LIMITS = (*QUIET, "--keep-days", "2", "--keep-hours-days", "900")


def expire(node, day, options=LIMITS):
    """Leaves only the rollups of the rows that arrived on that day."""
    process = node.start("--tend", *options, QRES_CLOCK=clock(T0 + (day + 1) * DAY_S))
    assert node.end(process) == 0
    run_at(node, T0 + (day + 5) * DAY_S, "", *LIMITS)
    assert not list(node.state.glob("archive/[mx]/**/*.qres"))


def put(node, day, seconds, value=None, key="m,id=a"):
    lines = (f"{key} v={value or second} {T0 + second}" for second in seconds)
    run_at(node, T0 + day * DAY_S, "\n".join(lines), *QUIET)


def totals(node, stream="m"):
    """The count, the sum, and whether there is a warning."""
    reply = result(node.state, f"SELECT count(v), sum(v) FROM {stream}")
    return *reply["series"][0]["values"][0][1:], "messages" in reply


def resent_hours_replace_their_rollups(node):
    seconds = [60 * i + i * i % 7 for i in range(150)]
    put(node, 0, seconds, 1)
    put(node, 0, seconds, 1, "m,id=b")
    expire(node, 0)
    put(node, 5, seconds, 2)
    assert totals(node) == (300, 450, False)
    expire(node, 5)
    assert totals(node) == (300, 450, False)
    put(node, 10, [10000], 7)  # late, but new
    assert totals(node) == (301, 457, False)
    put(node, 10, [90], 1)  # new, which no rollup can prove
    assert totals(node) == (302, 458, True)


def part_of_an_hour_causes_a_warning(node):
    put(node, 0, range(0, 1800, 60), 1)
    expire(node, 0)
    put(node, 5, range(600, 900, 60), 2)
    assert totals(node) == (30, 30, True)
    put(node, 5, range(0, 3600, 60), 2)
    assert totals(node) == (60, 120, False)


def equal_halves_and_early_corrections_are_no_repeats(node):
    put(node, 0, range(0, 1800, 60), 1)
    put(node, 1, [600, 630], 2)
    expire(node, 1)
    assert totals(node) == (31, 33, False)
    put(node, 6, range(1800, 3600, 60), 1)
    assert totals(node) == (61, 63, False)


def rollups_without_timestamps_compare_totals(node):
    """As those of release 0.5, they were written without keep-hours-days."""
    seconds = range(0, 7200, 60)
    put(node, 0, seconds)
    expire(node, 0, QUIET)
    put(node, 5, seconds)
    assert totals(node) == (120, sum(seconds), False)
    put(node, 5, [60], 1)
    assert totals(node)[2]


def a_resent_table_replaces_its_rollup(node):
    """Other values at the same times can be those of another device."""
    once, both = (150, 150, False), (300, 450, True)
    for day, value, wanted in ((0, 1, once), (5, 1, once), (10, 2, both)):
        rows = "".join(f"{stamp(T0 + 60 * i)},{value}\n" for i in range(150))
        harness.run_at(node, T0 + day * DAY_S, "time,v\n" + rows, *QUIET)
        assert totals(node, "x") == wanted
        expire(node, day)
        assert totals(node, "x") == wanted


def a_database_corrects_shared_rows(node):
    def check():
        where = f"WHERE time = {T0}s"
        assert cells(server, f"SELECT v + w FROM m {where}", db="d") == [7]
        assert cells(server, "SELECT count(v) FROM m", db="d") == [181]
        assert cells(server, "SELECT sum(v) FROM m", db="d") == [184]
        assert cells(server, "SELECT first(v) FROM m", db="d") == [2]
        assert cells(server, f"SELECT v FROM m {where}", db="e") == [1]
        for source, database, total in (
            ("m", "", 3),
            ("typo..m", "d", 1),
            ("d..m", "typo", 2),
        ):
            text = f"SELECT v FROM m {where}; SELECT sum(v) FROM {source} {where}"
            assert cells(server, text, db=database) == [total], (source, database)

    server = Influx(node, *QUIET)
    write(server, [f"m,id=a v=1,w=5 {T0 + 60 * i}" for i in range(180)])
    write(server, [f"m,id=a v=2 {T0}", f"m,id=b v=3 {T0 + 60}"], "db=d")
    cells(server, "CREATE DATABASE e")
    check()
    server.stop()
    node.tend("x", *QUIET)
    server = Influx(node, *QUIET)
    check()
    server.stop()


if __name__ == "__main__":
    sys.exit(
        main(
            [
                resent_hours_replace_their_rollups,
                part_of_an_hour_causes_a_warning,
                equal_halves_and_early_corrections_are_no_repeats,
                rollups_without_timestamps_compare_totals,
                a_resent_table_replaces_its_rollup,
                a_database_corrects_shared_rows,
            ]
        )
    )
