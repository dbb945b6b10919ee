"""query_output.py: runs qres, and converts rows from and to text."""

import csv
import io
import json

from harness import run_program


def qres(*words):
    return run_program("qres", *words, text=False, check=True).stdout.decode()


def objects(text):
    return [json.loads(line) for line in text.split("\n") if line]


def stored_rows(node, stream):
    text = qres("query", "--state", node.state, stream)
    return list(csv.reader(io.StringIO(text, newline="")))


def json_lines(rows):
    return "".join(json.dumps(row) + "\n" for row in rows)
