#!/usr/bin/env python3
"""test_uplink_library.py: the packaged sender, unzipped and built as by a user.

Usage: test_uplink_library.py VERSION CMAKE [--managers]. With --managers,
PlatformIO and ESP-IDF's component manager validate and pack the library
instead; in_venv.sh installs them.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import threading
import traceback
import zipfile
from pathlib import Path
from unittest import SkipTest

ROOT = Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(ROOT / "spec/reference"))
import uplink  # noqa: E402

VERSION, CMAKE = sys.argv[1:3]
GENERATOR = ROOT / "packaging/make_uplink_library.py"
ARCHIVE = f"qres_uplink-{VERSION}.zip"
ARDUINO_HARDWARE = Path("/usr/share/arduino/hardware")
CLOCK_HZ = 1_000_000  # simulates a second in a sixteenth of an Uno's cycles
# PlatformIO would download the list of SPDX licences.
PLATFORMIO_PACK = """
import sys
from platformio.package.manifest.parser import ManifestParserFactory
from platformio.package.manifest.schema import ManifestSchema
from platformio.package.pack import PackagePacker
ManifestSchema.load_spdx_licenses = lambda _: {"licenses": [{"licenseId": "MIT"}]}
archive = PackagePacker(sys.argv[1]).pack(sys.argv[2])
manifest = ManifestParserFactory.new_from_archive(archive).as_dict()
ManifestSchema().load_manifest(manifest)
"""


def run(*command, **options):
    done = subprocess.run(
        command,
        check=False,
        text=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        **options,
    )
    assert done.returncode == 0, f"{command}: {done.stdout}"
    return done.stdout


def unpack(work, *options):
    run(sys.executable, GENERATOR, work / "out", *options)
    with zipfile.ZipFile(work / "out" / ARCHIVE) as archive:
        archive.extractall(work / "libraries")
    return work / "libraries/qres_uplink"


def contents(directory):
    return {
        p.relative_to(directory): p.read_bytes()
        for p in directory.rglob("*")
        if p.is_file()
    }


def manifests(library):
    def lines(name):
        return (library / name).read_text().splitlines()

    arduino = dict(line.split("=", 1) for line in lines("library.properties"))
    pairs = (line.split(": ", 1) for line in lines("idf_component.yml"))
    esp_idf = {key: json.loads(value) for key, value in pairs}
    return arduino, json.loads((library / "library.json").read_text()), esp_idf


def decode(source, lines):
    """Returns the rows in envelope lines, and the number of parity frames."""
    schema = uplink.Schema(re.search(r'QRES_UPLINK\("(.*?)"', source.read_text())[1])
    rows, parity_count = [], 0
    for line in lines:
        device, digits = line.split()[-2:]
        frame = bytes.fromhex(digits)[:-2]
        assert uplink.wrap_line(device, frame) == f"sensor-1 {digits}\n", line
        if schema.is_parity(frame):
            parity_count += 1
        else:
            decoded = uplink.decode(schema, frame)
            assert decoded.number == len(rows), line
            rows += map(list, decoded.rows)
    return rows, parity_count


def the_zip_is_reproducible_and_equals_the_directory(work):
    library = unpack(work)
    assert contents(library) == contents(work / "out/qres_uplink")
    assert (library / "src/qres_uplink.h").read_bytes() == (
        ROOT / "include/qres_uplink.h"
    ).read_bytes()
    first = (work / "out" / ARCHIVE).read_bytes()
    own_file = work / "out/qres_uplink/notes.txt"
    own_file.write_text("kept, but not packaged")
    run(sys.executable, GENERATOR, work / "out")
    assert (work / "out" / ARCHIVE).read_bytes() == first
    assert own_file.exists()


def manifests_have_the_version_and_no_address(work):
    library = unpack(work)
    arduino, platformio, esp_idf = manifests(library)
    assert arduino["version"] == platformio["version"] == esp_idf["version"] == VERSION
    assert set(arduino) >= {
        "name",
        "author",
        "maintainer",
        "sentence",
        "paragraph",
        "url",
    }
    assert (library / "src" / arduino["includes"]).exists()
    for name, data in contents(library).items():
        assert not re.search(rb"@VERSION@|https?://", data), name


def the_url_option_is_checked_and_reaches_all_manifests(work):
    url = "https://example.org/qres"
    arduino, platformio, esp_idf = manifests(unpack(work, "--url", url))
    assert arduino["url"] == platformio["homepage"] == esp_idf["url"] == url
    command = [sys.executable, GENERATOR, work / "bad", "--url", "example.org"]
    done = subprocess.run(command, check=False, capture_output=True, text=True)
    assert done.returncode == 2
    assert "invalid value 'example.org'" in done.stderr
    assert not (work / "bad").exists()


def keywords_and_kconfig_follow_the_header(work):
    library = unpack(work)
    header = (library / "src/qres_uplink.h").read_text()
    names = set(re.findall(r"\b(?:qres|QRES)_\w*[A-Za-z]\b", header))
    keywords = re.findall(
        r"^(\w+)\t", (library / "keywords.txt").read_text(), re.MULTILINE
    )
    assert set(keywords) == names - {"QRES_UPLINK_H"}
    kconfig = (library / "zephyr/Kconfig").read_text()
    kconfig = kconfig.replace("default y", "default 1")
    defaults = dict(re.findall(r"(?ms)^config (\w+).*?default (\d+)", kconfig))
    for name, default in re.findall(r"(?m)^#define (\w+) (\d+)", header):
        assert defaults.get(name) == default, name
        assert f"{name}=" in (library / "zephyr/CMakeLists.txt").read_text(), name


def the_guide_quotes_the_sketches(work):
    sketches = [path.read_text() for path in unpack(work).rglob("*.ino")]
    guide = (ROOT / "docs/guides/uplink-firmware.md").read_text()
    blocks = re.findall(r"(?ms)^```cpp\n(.*?)^```$", guide)
    assert blocks
    for block in blocks:
        assert any(block in sketch for sketch in sketches), block


def a_cmake_project_sends_its_rows(work):
    example = unpack(work) / "examples/desktop"
    run(
        CMAKE,
        "-S",
        example,
        "-B",
        work / "build",
        "-DCMAKE_C_FLAGS=-Wall -Wextra -Werror",
    )
    run(CMAKE, "--build", work / "build")
    lines = run(work / "build/desktop_sensor").splitlines()
    rows, parity_count = decode(example / "desktop_sensor.c", lines)
    assert rows == [[2150 + 3 * minute] for minute in range(60)]
    assert parity_count == 2


def serial_lines(program, count):
    """Returns the first lines that an ATmega328P prints under simavr."""
    command = ["simavr", "-m", "atmega328p", "-f", str(CLOCK_HZ), program]
    lines = []
    with subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True
    ) as simulator:
        watchdog = threading.Timer(300, simulator.kill)
        watchdog.start()
        try:
            while len(lines) < count and (line := simulator.stderr.readline()):
                # simavr colours each line and shows its line feed as a dot.
                lines += re.findall(r"\x1b\[32m(.*)\.$", line)
        finally:
            watchdog.cancel()
            simulator.kill()
    return lines


def the_serial_sketch_runs_on_an_uno(work):
    if not (shutil.which("arduino-builder") and shutil.which("simavr")):
        raise SkipTest("requires arduino-builder and simavr")
    if not (ARDUINO_HARDWARE / "arduino/avr").is_dir():
        raise SkipTest("requires arduino-core-avr")
    library = unpack(work)
    sketch = library / "examples/SerialSensor/SerialSensor.ino"
    (work / "build").mkdir()
    log = run(
        "arduino-builder",
        f"-hardware={ARDUINO_HARDWARE}",
        "-hardware=/usr/share/arduino-builder",
        "-tools=/usr/bin",
        f"-libraries={library.parent}",
        f"-build-path={work / 'build'}",
        "-fqbn=arduino:avr:uno",
        "-warnings=all",
        f"-prefs=build.f_cpu={CLOCK_HZ}L",
        # The core uses this macro, which Debian's avr-g++ defines only for C.
        "-prefs=compiler.cpp.extra_flags=-DDECIMAL_DIG=__DECIMAL_DIG__",
        sketch,
    )
    assert not re.search(
        r"(qres_uplink\.h|\.ino):.*warning|^WARNING", log, re.MULTILINE
    ), log
    rows, parity_count = decode(
        sketch, serial_lines(work / "build/SerialSensor.ino.elf", 8)
    )
    assert rows == [[0, second] for second in range(1, 37)], rows
    assert parity_count == 2


def packed_names(directory):
    (path,) = directory.glob("*.t*gz")
    assert VERSION in path.name, path
    with tarfile.open(path) as archive:
        return {os.path.normpath(name) for name in archive.getnames()}


def platformio_validates_and_packs_the_library(work):
    environment = dict(
        os.environ,
        PLATFORMIO_CORE_DIR=str(work / "core"),
        PLATFORMIO_SETTING_ENABLE_TELEMETRY="no",
    )
    run(sys.executable, "-c", PLATFORMIO_PACK, unpack(work), work, env=environment)
    assert packed_names(work) >= {"library.json", "LICENSE", "src/qres_uplink.h"}


def the_component_manager_validates_and_packs_the_library(work):
    library = unpack(work)
    compote = Path(sys.executable).with_name("compote")
    run(compote, "component", "pack", "--name", "qres_uplink", cwd=library)
    assert packed_names(library / "dist") >= {
        "CMakeLists.txt",
        "LICENSE",
        "src/qres_uplink.h",
    }


CASES = [
    the_zip_is_reproducible_and_equals_the_directory,
    manifests_have_the_version_and_no_address,
    the_url_option_is_checked_and_reaches_all_manifests,
    keywords_and_kconfig_follow_the_header,
    the_guide_quotes_the_sketches,
    a_cmake_project_sends_its_rows,
    the_serial_sketch_runs_on_an_uno,
]
MANAGER_CASES = [
    platformio_validates_and_packs_the_library,
    the_component_manager_validates_and_packs_the_library,
]


def main():
    cases = MANAGER_CASES if "--managers" in sys.argv else CASES
    status = 0
    print(f"1..{len(cases)}")
    for number, case in enumerate(cases, 1):
        row = f"ok {number} - {case.__name__.replace('_', ' ')}"
        try:
            with tempfile.TemporaryDirectory() as work:
                case(Path(work))
            print(row)
        except SkipTest as reason:
            print(f"{row} # SKIP {reason}")
        except AssertionError:
            print(f"not {row}", *traceback.format_exc().splitlines(), sep="\n# ")
            status = 1
    sys.exit(status)


main()
