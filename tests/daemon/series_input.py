"""series_input.py: line protocol for the tests of the monitor."""

START_S = 1797724800  # 2026-12-20


def line(name, fields, time_s):
    return f"{name} {fields} {time_s}000000000\n"


def wait_for_rows(node, rows):
    node.wait_for(
        lambda: (
            sum(stream["rows_read"] for stream in node.status().get("streams", []))
            == rows
        )
    )
