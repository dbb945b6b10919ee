"""http_page.py: generates the reference of the recorder's HTTP API.

Module: tools/reference. The page is rendered from docs/openapi.json. Generation fails
if its routes differ from the server's, or if an item has no description.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from recorder_sources import initialiser, read_code, table

Json = dict[str, Any]

HEAD = """\
# HTTP API

This page lists the routes that `qresd --http 7380` serves. The same information is in
[openapi.json](../openapi.json). For examples, see
[Connect other systems](../guides/recorder-input.md#receive-webhooks).

Later versions may add keys to an object; existing keys keep their name and type.

## Authentication and errors

A request carries its token as `Authorization: Bearer TOKEN`, or as the password of Basic
authentication with any user name. [Control access](../guides/access.md) describes the
roles and limits of tokens, and the rights of local users without one.
With `tls-cert-file`, the server uses
[HTTPS](../guides/run-the-recorder.md#serve-https).

An error response contains an [Error](#error) object. The tables give its `code` in
brackets. These errors apply to all routes:

| Status | Cause |
| --- | --- |
| 400 | The request is not valid HTTP/1.1 (`syntax`), or its gzip data is damaged or truncated (`gzip`). |
| 401 | The token is missing, wrong or revoked (`token`). |
| 403 | The request has no valid token, and `Host` is not an IP address, `localhost`, the machine's name, `NAME.local`, the name given to `http` or one in `http-hosts` (`host`). |
| 403 | The request comes from a page of another origin (`origin`). |
| 403 | The role `read` or `operate` does not permit this change, or `http-read-only` is set (`read-only`). |
| 403 | The role `write` does not permit this route or statement (`write-only`). |
| 403 | The token is limited to other databases or streams (`scope`). |
| 404 | The path is neither a route nor a dashboard file (`path`). |
| 405 | The route does not accept this method (`method`); `Allow` lists those that it accepts. |
| 411 | `Content-Length` is invalid, or `Transfer-Encoding` is not `chunked` (`length`). |
| 413 | The body exceeds `max-body` after decompression, or 256 KiB if the request is not a write (`too-large`). |
| 414 | The URL is too long or has too many parameters (`too-long`). |
| 415 | `Content-Encoding` is neither `gzip` nor `identity`, nor `snappy` on an InfluxDB route (`encoding`). |
| 429 | `max-rate` or the separate limit on rejected requests is exceeded (`too-many`). |
| 431 | The headers are too large (`headers`). |
| 503 | Too many requests or bodies are in progress (`busy`), or the recorder is out of memory (`memory`). |

Errors with status 429 or 503 have a `Retry-After` header. The InfluxDB routes return 503
instead of 429, and also accept the token as `Authorization: Token TOKEN`,
`Authorization: Token USER:TOKEN` and the parameter `p`.

## Transport

The server implements HTTP/1.1 and ignores offers to upgrade to HTTP/2. A request body
may be chunked, compressed with gzip, or both. With `Expect: 100-continue`, a wrong token,
a forbidden write or an excessive `Content-Length` is refused before the client sends the
body. An HTTP/1.0 request may omit `Host`. Pipelined
requests are answered in order, and every GET route also accepts HEAD. During a reload
that requires a new start, new connections wait, and existing ones are closed.
[Limits](limits.md#http-server) lists the sizes, rates and timeouts."""  # noqa: E501


def describe(item: Json, where: str, key: str = "description") -> str:
    if not item.get(key):
        raise SystemExit(f"docs/openapi.json: {where} has no {key}; add one")
    return str(item[key])


def type_name(schema: Json) -> str:
    if "$ref" in schema:
        name = schema["$ref"].rsplit("/", 1)[1]
        return f"[{name}](#{name.lower()})"
    if "oneOf" in schema:
        return " or ".join(map(type_name, schema["oneOf"]))
    if "enum" in schema:
        return ", ".join(
            "null" if value is None else f"`{value}`" for value in schema["enum"]
        )
    kinds = schema["type"] if isinstance(schema["type"], list) else [schema["type"]]
    return " or ".join(
        f"array of {type_name(schema['items'])}" if kind == "array" else kind
        for kind in kinds
    )


def fields(schema: Json, where: str, prefix: str = "") -> Iterator[list[str]]:
    """Yields one table row per property, including those of nested objects."""
    for name, inner in schema.get("properties", {}).items():
        path = prefix + name
        optional = "" if name in schema.get("required", []) else " (optional)"
        yield [
            f"`{path}`",
            type_name(inner) + optional,
            describe(inner, f"{path} of {where}"),
        ]
        yield from fields(inner, where, f"{path}.")
        yield from fields(inner.get("items", {}), where, f"{path}[].")


def field_table(schema: Json, where: str) -> str:
    return table(["Field", "Type", "Description"], fields(schema, where))


def body_name(content: Json) -> str:
    return ", ".join(
        type_name(body["schema"]) if media == "application/json" else f"`{media}`"
        for media, body in content.items()
    )


def route_section(route: str, operation: Json) -> Iterator[str]:
    yield f"### `{route}`"
    yield describe(operation, route, "summary")
    if operation["parameters"]:
        yield table(
            ["Parameter", "In", "Type", "Description"],
            (
                [
                    f"`{each['name']}`",
                    each["in"],
                    type_name(each["schema"]),
                    describe(each, f"{each['name']} of {route}"),
                ]
                for each in operation["parameters"]
            ),
        )
    if body := operation.get("requestBody"):
        yield (
            f"Request body ({body_name(body['content'])}). "
            + describe(body, f"the body of {route}")
        )
    responses = {
        status: response
        for status, response in operation["responses"].items()
        if status != "4XX"
    }  # listed once, at the top
    yield table(
        ["Status", "Body", "Description"],
        (
            [
                status,
                body_name(response.get("content", {})) or "none",
                describe(response, f"response {status} of {route}"),
            ]
            for status, response in responses.items()
        ),
    )
    for response in responses.values():
        content = response.get("content", {})
        schema = content.get("application/json", {}).get("schema", {})
        if "properties" in schema:
            yield field_table(schema, route)


def operations(api: Json) -> dict[str, Json]:
    """Returns each operation by route, with the parameters of its path included."""
    return {
        f"{method.upper()} {path}": operation
        | {"parameters": item.get("parameters", []) + operation.get("parameters", [])}
        for path, item in api["paths"].items()
        for method, operation in item.items()
        if method != "parameters"
    }


def served_routes(root: Path) -> set[str]:
    rows = initialiser(read_code(root / "host/recorder/daemon/web.c"), "routes")
    return {
        f"{method} {path}"
        for method, path in re.findall(r'HTTP_(\w+), "([^"]+)"', rows)
    }


def anchor(route: str) -> str:
    return re.sub(r"[^\w-]", "", route.lower().replace(" ", "-"))


def pages(root: Path, build: Path) -> dict[str, str]:
    api = json.loads((root / "docs/openapi.json").read_text("utf-8"))
    routes = operations(api)
    if different := served_routes(root) ^ set(routes):
        raise SystemExit(
            "docs/openapi.json and host/recorder/daemon/web.c differ in "
            + ", ".join(sorted(different))
            + "; update one of them"
        )
    parts = [
        HEAD,
        "## Routes",
        table(
            ["Route", "Purpose"],
            (
                [
                    f"[`{route}`](#{anchor(route)})",
                    describe(operation, route, "summary"),
                ]
                for route, operation in routes.items()
            ),
        ),
    ]
    for route, operation in routes.items():
        parts += route_section(route, operation)
    parts.append("## Objects")
    for name, schema in api["components"]["schemas"].items():
        parts += [f"### {name}", field_table(schema, name)]
    return {"http-api.md": "\n\n".join(parts)}
