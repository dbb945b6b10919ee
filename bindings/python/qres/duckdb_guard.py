"""duckdb_guard.py: keeps DuckDB from writing another format to a .qres file.

The extension refuses `COPY ... TO 'x.qres'`. DuckDB does not ask it if the statement
names a format, as that of `write_csv` does, and offers no hook for that. So the methods
of its connection class that run SQL are wrapped, which relies on the pinned release.
"""

import builtins
import functools
import os
import re
import threading
import types
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Callable

METHODS = ("execute", "executemany", "_prepare_script", "_submit")
MAY_COPY = re.compile(r"\bcopy\b", re.IGNORECASE)
QUOTED = re.compile(r"""[eE]?'((?:[^']|'')*)'|"((?:[^"]|"")*)"|\$(\w*)\$(.*?)\$\3\$""",
                    re.DOTALL)
LOCK = threading.Lock()


def split_tokens(duckdb: Any, sql: str) -> list[str]:
    """The tokens, with trailing spaces and without comments. DuckDB counts bytes."""
    data = sql.encode("utf-8", "replace")
    starts = [start for start, _ in duckdb.tokenize(data.decode())]
    tokens = (data[start:end].decode("utf-8", "replace")
              for start, end in zip(starts, [*starts[1:], len(data)]))
    return [token for token in tokens if token and not token.startswith(("--", "/*"))]


def bound_value(parameters: Any, name: str) -> Any:
    if isinstance(parameters, Mapping):
        return parameters.get(name)
    is_listed = isinstance(parameters, Sequence) and name.isdigit()
    return parameters[int(name) - 1] if is_listed and (
        0 < int(name) <= len(parameters)) else None


def read_target(tokens: list[str], marks_before: int, parameters: Any) -> Any:
    """The constant or parameter that follows TO; of an expression, its last one."""
    target, depth = None, 0
    for token, following in zip(tokens, [*tokens[1:], ""]):
        if quoted := QUOTED.match(token):
            target = quoted[1] or quoted[2] or quoted[4]
        elif token[0] in "?$":
            marks_before += 1
            name = re.match(r"[?$](\w+)", token + following * (token.strip() == "$"))
            target = bound_value(parameters, name[1] if name else str(marks_before))
        elif bare := re.match(r"\S+\.qres\b", "".join(tokens[:9]), re.IGNORECASE):
            target = bare[0]
        depth += (token[0] == "(") - (token[0] == ")")
        if depth <= 0:
            break
    return target


def list_targets(duckdb: Any, sql: str, parameters: Any) -> Iterator[Any]:
    """The files that the COPY statements of a script write."""
    tokens = split_tokens(duckdb, sql)
    depth, marks, copy_depth = 0, 0, None
    for i, token in enumerate(tokens):
        word = token.strip().lower()
        depth += (word == "(") - (word == ")")
        marks += word == "?"
        if word == ";":
            marks, copy_depth = 0, None
        elif word == "copy" and copy_depth is None:
            copy_depth = depth
        elif word == "to" and depth == copy_depth:
            yield read_target(tokens[i + 1:], marks, parameters)


def check_statement(duckdb: Any, method: str, arguments: tuple[Any, ...],
                    named: dict[str, Any]) -> None:
    query = arguments[0] if arguments else named.get("query")
    sql = query.query if isinstance(query, duckdb.Statement) else query
    if not isinstance(sql, str) or not MAY_COPY.search(sql):
        return
    given: Any = arguments[1] if len(arguments) > 1 else named.get("parameters")
    is_many = method == "executemany" and isinstance(given, Sequence)
    for parameters in given if is_many else [given]:
        for target in list_targets(duckdb, sql, parameters):
            if isinstance(target, (str, os.PathLike)) and (
                    str(target).lower().endswith(".qres")):
                raise duckdb.InvalidInputException(
                    f"{target}: COPY cannot write .qres files; use "
                    "qres.write(path, connection.sql(query)), or choose another name")


def wrap_method(duckdb: Any, name: str, method: Callable[..., Any]) -> Any:
    check = functools.partial(check_statement, duckdb, name)

    def checked(self: Any, /, *arguments: Any, **named: Any) -> Any:
        check(arguments, named)
        return method(self, *arguments, **named)

    # For `FROM variable`, DuckDB searches the nearest frame outside its own package.
    scope = {"__name__": "duckdb.qres", "__package__": "duckdb",
             "__builtins__": builtins}
    wrapper = types.FunctionType(checked.__code__, scope, closure=checked.__closure__)
    return functools.update_wrapper(wrapper, method)


def guard_connections(duckdb: Any) -> None:
    """Applies to every connection of the process, because all share one class."""
    connection = duckdb.DuckDBPyConnection
    with LOCK:
        for name in METHODS:
            method = getattr(connection, name)
            if not hasattr(method, "guards_qres"):
                wrapper = wrap_method(duckdb, name, method)
                wrapper.guards_qres = True
                setattr(connection, name, wrapper)
