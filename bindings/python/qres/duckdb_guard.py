"""duckdb_guard.py: the checks that an extension cannot make before DuckDB 1.5.6.

Those releases write CSV for `COPY ... TO 'x.qres'`, and hide their access settings.
"""

import functools
import re
import sys
from typing import Any, Callable, Optional

SQL_METHODS = ("execute", "executemany", "from_query", "query", "sql")
UNENFORCEABLE = ("enable_external_access", "disabled_filesystems")
# DuckDB's parser treats these as spaces, but its tokenizer does not.
SPACE = re.compile("[\u00a0\u2000-\u200f\u202f\u205f\u2060\u3000\ufeff]")
WORD = re.compile(r'\w+|"\w+"|.', re.S)
LITERAL = re.compile(r"""'((?:[^']|'')*)'|"([^"]*)"|\$\$(.*?)\$\$|([\w.]+)""", re.S)
COMMENTS = re.compile(r"(\s|--[^\r\n]*(?![^\r\n])|/\*((?!\*/).)*\*/)*", re.S)
ARCHIVE = re.compile(r"\.qres(\.gz|\.zst)?$")


def split_tokens(duckdb: Any, sql: str) -> list[str]:
    """Returns the tokens in lower case, each with the comments that follow it."""
    text = re.sub(r"[^\0-\x7f]", "_", SPACE.sub(" ", sql)).lower()
    starts = [start for start, _ in duckdb.tokenize(text)]
    return [text[start:end].strip() for start, end in zip(starts, [*starts[1:], None])]


def find_target(words: list[str], start: int) -> Optional[int]:
    """Returns the position of the file name in the COPY statement at `start`."""
    depth = 0
    for position, word in enumerate(words[start:-1], start):
        depth += (word == "(") - (word == ")")
        if depth == 0 and word in ("to", "from", ";"):
            return position + 1 if word == "to" else None
    return None


def check_target(duckdb: Any, tokens: list[str], words: list[str]) -> None:
    """Both lists run from the file name of a COPY to the end of the statement."""
    size = 3 if words[1:2] == ["."] else 1  # a name without quotes
    name = "".join(tokens[:size])
    literal = LITERAL.match(name) if size == 1 else LITERAL.fullmatch(name)
    if literal is not None and COMMENTS.fullmatch(name, literal.end()):
        if ARCHIVE.search("".join(literal.groups(""))):
            raise duckdb.InvalidInputException(
                f"COPY cannot write .qres files in DuckDB {duckdb.__version__}; "
                "use qres.write(path, connection.sql(query))")
    elif not any(before in "(," and word == "format" and after != "("
                 for before, word, after in zip(words[1:], words[2:], words[3:])):
        raise duckdb.InvalidInputException(
            f"COPY cannot write .qres files in DuckDB {duckdb.__version__}, and this "
            "file name may be one; use a plain string, add the option FORMAT, or use "
            "qres.write(path, connection.sql(query))")


def check_sql(duckdb: Any, sql: str) -> None:
    """Raises an error before any of the statements in `sql` has run."""
    if not re.search("|".join(("copy", *UNENFORCEABLE)), sql, re.I):
        return
    tokens = [*filter(None, split_tokens(duckdb, sql)), ";"]
    words = [next(WORD.finditer(token))[0] for token in tokens]
    for position, word in enumerate(words):
        target = find_target(words, position) if word == "copy" else None
        if target is not None:
            end = words.index(";", target)
            check_target(duckdb, tokens[target:end], words[target:end])
        if (word.strip('"') in UNENFORCEABLE
                and words[position - 1] in ("set", "global", "pragma")):
            raise duckdb.NotImplementedException(
                f"read_qres cannot obey the setting {word} in DuckDB "
                f"{duckdb.__version__}; upgrade to 1.5.6 or later")


def call_as_caller(call: Callable[[], Any]) -> Any:
    """DuckDB finds data frames among the variables of the frame that calls it."""
    caller = sys._getframe(2)
    code = compile("_qres_call()", caller.f_code.co_filename, "eval")
    return eval(code.replace(co_firstlineno=caller.f_lineno), caller.f_globals,
                {**caller.f_locals, "_qres_call": call})


@functools.cache
def guard_relations(duckdb: Any) -> None:
    """Relations also run SQL. DuckDB rejects wrapped ones, so the class is changed."""
    original = duckdb.DuckDBPyRelation.query

    @functools.wraps(original)
    def query(self: Any, virtual_table_name: str, sql_query: str) -> Any:
        check_sql(duckdb, sql_query)
        return call_as_caller(
            functools.partial(original, self, virtual_table_name, sql_query))

    duckdb.DuckDBPyRelation.query = query


class GuardedConnection:
    """Forwards to a DuckDB connection, and checks the SQL that it receives."""

    def __init__(self, duckdb: Any, connection: Any) -> None:
        self._duckdb = duckdb
        self._connection = connection
        guard_relations(duckdb)

    def __enter__(self) -> "GuardedConnection":
        return self

    def __exit__(self, *error: object) -> None:
        self._connection.close()

    def __dir__(self) -> list[str]:
        return dir(self._connection)

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(name)
        member = getattr(self._connection, name)
        return functools.partial(self._call, name) if callable(member) else member

    def _call(self, name: str, /, *arguments: Any, **options: Any) -> Any:
        if name in SQL_METHODS:
            query = arguments[0] if arguments else options.get("query")
            sql = getattr(query, "query", query)  # of a parsed statement
            check_sql(self._duckdb,
                      sql.decode() if isinstance(sql, bytes) else str(sql))
        result = call_as_caller(
            functools.partial(getattr(self._connection, name), *arguments, **options))
        if result is self._connection:
            return self
        if isinstance(result, self._duckdb.DuckDBPyConnection):
            return GuardedConnection(self._duckdb, result)
        return result
