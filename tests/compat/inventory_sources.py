"""inventory_sources.py: inventory lines that are read from the sources.

These are the npm exports, docs/openapi.json and structure sizes.
"""

import json
import re
from pathlib import Path

# Keys of the OpenAPI document that only give it structure.
STRUCTURE = ("properties", "content", "schema", "responses", "items",
             "application/json")


def npm(root, fields):
    """`fields` splits the body of an interface into its members."""
    package = root / "bindings/wasm"
    for path, target in json.loads((package / "package.json").read_text())[
            "exports"].items():
        yield f"npm {path}"
        while isinstance(target, dict):  # conditional exports
            yield from (f"npm {path} condition {name}" for name in target)
            target = target["default"]
        if not target.endswith(".js"):
            continue
        source = package / "src" / Path(target).with_suffix(".ts").name
        code = re.sub(r"(?ms)/\*.*?\*/|//.*?$", "", source.read_text())
        for pattern in r"(\w+ \w+)", r"(function [^{]+)\{":
            for found in re.findall(r"(?m)^export (?:async )?" + pattern, code):
                line = f"npm {path} {' '.join(found.split())}"
                # An optional parameter also serves the callers that pass it.
                yield from {line, line.replace("?:", ":")}
        for name, body in re.findall(r"(?ms)^export interface (\w+) \{(.*?)^\}", code):
            yield from (f"npm {path} {name}: {field}" for field in fields(body))


def schema(node, path):
    if isinstance(node, list):
        for inner in node:
            yield from schema(inner, path)
    elif isinstance(node, dict):
        if isinstance(node.get("enum"), list):
            yield from (f"{path} is {value}" for value in node["enum"])
        if "in" in node:
            yield f"{path} parameter {node.get('name')}"
        for name, inner in node.items():
            if isinstance(inner, dict) and name not in STRUCTURE:
                yield f"{path} {name}"
                yield from schema(inner, f"{path} {name}")
            else:
                yield from schema(inner, path)


def openapi(root):
    document = json.loads((root / "docs/openapi.json").read_text())
    return schema([document["paths"], document["components"]["schemas"]], "openapi")


def soversion(root):
    return re.search(r"set\(soversion (\S+)\)",
                     (root / "core/CMakeLists.txt").read_text())[1]


def sizes(root):
    """The sizes that programs linked against the current SONAME rely on."""
    version = soversion(root)
    for line in (root / "tools/sizes.txt").read_text().splitlines():
        if not line.startswith("#"):
            yield f"size {version} {' '.join(line.split())}"
