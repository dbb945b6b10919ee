#!/usr/bin/env python3
"""make_uplink_library.py: packages the uplink sender for embedded toolchains.

Writes DIRECTORY/qres_uplink/ and DIRECTORY/qres_uplink-VERSION.zip from
packaging/uplink_library/, the header and the licence. Existing files with the
same names are replaced, and no others are deleted.
"""

import argparse
import json
import re
import sys
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
TEMPLATES = ROOT / "packaging/uplink_library"
NAME = "qres_uplink"
AUTHOR = "the QRES authors"
SUMMARY = "Compresses sensor readings into small packets for one-way links."
DETAILS = (
    "Fills each LoRaWAN, UDP or serial packet with rows of integers, and adds "
    "parity packets that repair losses. One header, no heap."
)
KEYWORDS = ["compression", "lorawan", "sensor", "telemetry"]


def project_version() -> str:
    text = (ROOT / "CMakeLists.txt").read_text("utf-8")
    found = re.search(r"^project\(qres VERSION (\d+\.\d+\.\d+)\s", text, re.MULTILINE)
    if not found:
        sys.exit("CMakeLists.txt: expected `project(qres VERSION X.Y.Z`")
    return found[1]


def arduino_manifest(version: str, url: str) -> str:
    fields = {
        "name": NAME,
        "version": version,
        "author": AUTHOR,
        "maintainer": AUTHOR,
        "sentence": SUMMARY,
        "paragraph": DETAILS,
        "category": "Communication",
        "url": url,  # Arduino IDE 1 requires the key, even without a value
        "architectures": "*",
        "includes": "qres_uplink.h",
    }
    return "".join(f"{key}={value}\n" for key, value in fields.items())


def platformio_manifest(version: str, url: str) -> str:
    fields = {
        "name": NAME,
        "version": version,
        "description": f"{SUMMARY} {DETAILS}",
        "keywords": KEYWORDS,
        "authors": [{"name": AUTHOR}],
        "license": "MIT",
        "frameworks": "*",
        "platforms": "*",
        "headers": "qres_uplink.h",
        **({"homepage": url} if url else {}),
    }
    return json.dumps(fields, indent=2) + "\n"


def esp_idf_manifest(version: str, url: str) -> str:
    fields = {
        "version": version,
        "description": SUMMARY,
        "license": "MIT",
        "tags": KEYWORDS,
        "files": {"exclude": ["examples/**/*", "zephyr/**/*"]},
        **({"url": url} if url else {}),
    }
    # JSON values are valid YAML.
    return "".join(f"{key}: {json.dumps(value)}\n" for key, value in fields.items())


def arduino_keywords(header: str) -> str:
    """Returns the public names of the header, for syntax highlighting."""
    public = header.split("/* ---- implementation")[0]
    kinds = {
        "KEYWORD1": r"^\} (qres_\w+);",
        "KEYWORD2": r"^static inline \w+ \*?(qres_\w+)\(",
        "LITERAL1": r"^#define (QRES_\w*[A-Z])[ (]",
    }
    return "".join(
        f"{name}\t{kind}\n"
        for kind, pattern in kinds.items()
        for name in dict.fromkeys(re.findall(pattern, public, re.MULTILINE))
    )


def library_files(version: str, url: str) -> dict[str, str]:
    """Returns the text of each file by its path in the library."""
    header = (ROOT / "include/qres_uplink.h").read_text("utf-8")
    files = {
        "src/qres_uplink.h": header,
        "LICENSE": (ROOT / "LICENSE").read_text("utf-8"),
        "keywords.txt": arduino_keywords(header),
        "library.properties": arduino_manifest(version, url),
        "library.json": platformio_manifest(version, url),
        "idf_component.yml": esp_idf_manifest(version, url),
    }
    for path in TEMPLATES.rglob("*"):
        name = path.relative_to(TEMPLATES)
        is_ignored = any(part == "build" or part[0] == "." for part in name.parts)
        if path.is_file() and not is_ignored:
            text = path.read_text("utf-8")
            files[name.as_posix()] = text.replace("@VERSION@", version)
    return files


def write_library(files: dict[str, str], directory: Path, archive: Path) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    with zipfile.ZipFile(archive, "w") as output:
        for name, text in sorted(files.items()):
            path = directory / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text.encode())
            # A ZipInfo has a fixed date, which makes the archive reproducible.
            entry = zipfile.ZipInfo(f"{NAME}/{name}")
            entry.external_attr = 0o100644 << 16
            output.writestr(entry, text, zipfile.ZIP_DEFLATED)


def web_address(text: str) -> str:
    if not re.fullmatch(r"https?://[!-~]+", text):
        raise argparse.ArgumentTypeError(
            f"invalid value {text!r}: expected an http:// or https:// address"
        )
    return text


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", metavar="DIRECTORY", type=Path)
    parser.add_argument(
        "--url", type=web_address, help="home page for the manifests (default: none)"
    )
    arguments = parser.parse_args()
    version = project_version()
    files = library_files(version, arguments.url or "")
    directory = arguments.directory / NAME
    archive = arguments.directory / f"{NAME}-{version}.zip"
    try:
        write_library(files, directory, archive)
    except OSError as error:
        sys.exit(f"cannot write the library: {error}; choose a writable directory")
    print(directory, archive, sep="\n")


if __name__ == "__main__":
    main()
