#!/usr/bin/env python3
"""test_windows.py: qres.exe and the DLLs under Wine, compared with the Linux build.

Usage: test_windows.py WINDOWS_BUILD LINUX_BUILD [--long | NAME...]. Each case runs in
a directory of drive C:.
"""

import filecmp
import gzip
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from random import Random

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/support"))
import reader_inputs  # noqa: E402
import tap  # noqa: E402
import wine  # noqa: E402

WINDOWS, LINUX = (Path(name).resolve() for name in sys.argv[1:3])
PROGRAMS = WINDOWS / "tests/windows"
RELEASED = ROOT / "tests/compat/released"
EXE = r"C:\Program Files\QRES\qres.exe"
HANG_LIMIT_S = 1800
SYSTEM_DLLS = {"kernel32.dll", "msvcrt.dll"}
POSIX_COMMANDS = [
    "query",
    "node",
    "token",
    "check",
    "backup",
    "restore",
    "uplink",
    "stream",
    "swarm",
    "cert",
    "privacy",
    "proof",
]
TABLE = (
    "time,Größe,ток\r\n2024-01-01T00:00:00,1.5,7\r\n2024-01-01T00:01:00,2.5,8\r\n"
).encode()
IN_BERLIN = RELEASED / "0.4/stored/python/pandas-3.qres"
NO_ZONES = {"TZDIR": "missing"}  # Wine would let the program read those of Linux
SHARE_NOTHING, SHARE_READ, SHARE_READ_WRITE = 0, 1, 3


def run(here, *command, status=0, data=b"", **variables):
    done = subprocess.run(
        [str(word) for word in command],
        cwd=here,
        env=os.environ | variables,
        input=data,
        capture_output=True,
        timeout=HANG_LIMIT_S,
    )
    assert status in (None, done.returncode), (
        command[:8],
        done.returncode,
        done.stdout[-600:],
        done.stderr[-900:],
    )
    return done


def qres(here, *words, **options):
    return run(here, "wine", EXE, *words, **options)


def linux(here, *words, **options):
    return run(here, LINUX / "qres", *words, **options)


def run_batch(here, *commands, **options):
    """Runs qres.exe in cmd.exe, which opens the redirected files."""
    script = "".join(f'"{EXE}" {command}\r\n' for command in commands)
    (here / "job.bat").write_text(script + "exit %ERRORLEVEL%\r\n")
    run(here, "wine", "cmd", "/c", "job.bat", **options)


def same_output(here, *words, **options):
    found, expected = qres(here, *words, **options), linux(here, *words, **options)
    assert found.returncode == expected.returncode, (words, found.stderr)
    reader_inputs.assert_same(
        (found.stdout + found.stderr).split(b"\n"),
        (expected.stdout + expected.stderr).split(b"\n"),
    )
    return found.stdout


def names_in(directory):
    return sorted(path.name for path in directory.iterdir())


def write_tables(here, *names):
    for name in names:
        (here / name).parent.mkdir(parents=True, exist_ok=True)
        (here / name).write_bytes(TABLE)


@contextmanager
def directory_on_drive_c():
    with tempfile.TemporaryDirectory(dir=f"{os.environ['WINEPREFIX']}/drive_c") as name:
        yield Path(name)


# ---- the build -----------------------------------------------------------------------


def headers_of(path):
    return run(ROOT, "x86_64-w64-mingw32-objdump", "-p", path).stdout.decode()


def only_system_dlls_are_required(_):
    for name, own in (
        ("qres.exe", set()),
        ("core/libqres.dll", set()),
        ("libqres-files.dll", {"libqres.dll"}),
    ):
        imports = set(
            re.findall(r"dll name: (\S+)", headers_of(WINDOWS / name).lower())
        )
        assert imports and imports - SYSTEM_DLLS == own, (name, imports)


def dlls_export_the_symbols_of_linux(here):
    for name in "core/libqres", "libqres-files":
        found = re.findall(
            r"^\t\[ *\d+\] (\w+)$", headers_of(WINDOWS / f"{name}.dll"), re.M
        )
        listing = run(here, "nm", "-Dj", "--defined-only", LINUX / f"{name}.so").stdout
        reader_inputs.assert_same(sorted(found), sorted(listing.decode().split()))


def programs_use_the_installed_libraries(here):
    run(here, "cmake", "--install", WINDOWS, "--prefix", here)
    run(
        here,
        "cmake",
        "-GNinja",
        "-S",
        ROOT / "tests/consumer/project",
        "-B",
        "bin",
        "--toolchain",
        ROOT / "cmake/mingw.cmake",
        f"-DCMAKE_PREFIX_PATH={here}",
    )
    run(here, "cmake", "--build", "bin")
    for name in "consumer_static", "consumer_shared", "reader_files":
        run(here, "wine", f"bin/{name}.exe")

    def output_of(source, *words):
        run(
            here,
            "x86_64-w64-mingw32-gcc",
            "-Wall",
            "-Werror",
            "-Iinclude",
            ROOT / source,
            "-Llib",
            "-lqres-files",
            "-lqres",
            "-o",
            f"bin/{Path(source).stem}.exe",
        )
        return run(here, "wine", f"bin/{Path(source).stem}.exe", *words).stdout.strip()

    run(
        here,
        "wine",
        "bin/qres.exe",
        "compress",
        f"Z:{ROOT}/samples/jena.csv",
        "-o",
        "j.qres",
    )
    assert (
        output_of(
            "examples/read_column.c", "j.qres", "T (degC)", "2016-01-22", "2016-01-23"
        )
        == b"-7.67"
    )
    assert (
        output_of("examples/scan_files.c", r".\*.qres", "T (degC)", 10) == b"449 rows"
    )
    assert (
        output_of("tests/windows/use_files_library.c", f"Z:{RELEASED}/0.3/stored", ".")
        == b"day 88215, text 118766, rows 4, sensors 6"
    )


def other_commands_name_their_systems(here):
    note = "requires Linux or macOS"
    listing = qres(here, "--help").stdout.decode()
    assert re.findall(rf"^  (\w+) .*{note}", listing, re.M) == POSIX_COMMANDS
    for name in POSIX_COMMANDS:
        message = qres(here, name, status=5).stderr.decode()
        assert message == f"qres: {name}: this command {note}\n"
    assert note in qres(here, "swarm", "--help").stdout.decode()
    assert note in qres(here, "forecast", "a", "--state", ".", status=5).stderr.decode()


# ---- the same bytes as on Linux ------------------------------------------------------


def unit_test(program, _):
    assert re.search(rb"^1\.\.[1-9]", run(ROOT, "wine", program).stdout, re.M)


def core_has_the_golden_digest(_):
    run(
        ROOT,
        sys.executable,
        "tools/matrix.py",
        "check",
        "--",
        "wine",
        PROGRAMS / "conformance.exe",
    )


def golden_files_are_read(here):
    paths = sorted((ROOT / "tests/golden").glob("*/*.qres"))
    assert paths
    for path in paths:
        shutil.copy(path, here)
        assert same_output(here, "decompress", path.name, "-o", "-")
        assert same_output(here, "cat", path.name, "--jsonl", status=None)


def files_of_all_releases_are_read(here):
    output = run(
        here,
        sys.executable,
        ROOT / "tests/compat/test_released.py",
        here.parent / "Program Files/QRES/qres",
        status=None,
    ).stdout.decode()
    rows = re.findall(r"^(?:not )?ok .*", output, re.M)
    assert output.endswith(f"1..{len(rows)}\n"), output[-600:]
    posix_only = r": qres (proof|query|stream|uplink) "
    rows = [row for row in rows if not re.search(posix_only, row)]
    failures = [row for row in rows if row.startswith("not")]
    assert rows and not failures, failures
    tap.comment(f"{len(rows)} rows of tests/compat")


def write_inputs(directory):
    """Every input format, the samples, and the originals of the stored files."""
    directory.mkdir()
    for index, case in enumerate(reader_inputs.all_cases()):
        (directory / f"{index}-{case.name}").write_bytes(case.content)
    for path in (ROOT / "samples").glob("*.csv"):
        shutil.copy(path, directory)
    for index, path in enumerate(sorted(RELEASED.rglob("*.*-2.qres"))):
        if ".raw" not in path.name:
            original = linux(directory, "decompress", path, "-o", "-").stdout
            (directory / f"stored{index}-{path.stem[:-2]}").write_bytes(original)


def same_bytes(options, here):
    write_inputs(here / "linux")
    shutil.copytree(here / "linux", here / "windows")
    inputs = names_in(here / "linux")
    # Some options do not apply to some inputs.
    expected = linux(here / "linux", "compress", *options.split(), *inputs, status=None)
    qres(
        here / "windows", "compress", *options.split(), "*", status=expected.returncode
    )
    names = names_in(here / "linux")
    assert names == names_in(here / "windows") and len(names) > 1.8 * len(inputs)
    different = filecmp.cmpfiles(here / "linux", here / "windows", names, False)[1]
    assert not different, different
    tap.comment(f"{len(names) - len(inputs)} files with {options}")


def analyses_agree(here):
    table = (ROOT / "samples/stations.csv").read_bytes()
    for command in "anomalies", "watch", "forecast":
        assert same_output(here, command, "-", data=table)


def changed_files_agree(here):
    header, *rows = (ROOT / "samples/jena.csv").read_bytes().splitlines(keepends=True)
    for name, part in ("a", rows[900:1500]), ("b", rows[1500:2000]), ("c", rows[:1000]):
        (here / f"{name}.csv").write_bytes(header + b"".join(part))
    for step in (
        "compress a.csv -o {}",
        "append {} b.csv",
        "merge {}",
        "merge {} c.csv --sort --unique",
        "merge {} b.csv --replace",
        "compress -f --join --source file a.csv b.csv -o {}",
    ):
        qres(here, *step.format("windows.qres").split())
        linux(here, *step.format("linux.qres").split())
        assert (here / "windows.qres").read_bytes() == (
            here / "linux.qres"
        ).read_bytes(), step
    qres(here, "merge", "windows.qres", "--discard-previous")
    qres(here, "merge", "linux.qres", "--discard-previous")
    assert names_in(here) == ["a.csv", "b.csv", "c.csv", "linux.qres", "windows.qres"]


def a_directory_is_corrected_and_restored(here):
    def contents():
        files = sorted(path for path in (here / "d").rglob("*") if path.is_file())
        return [(path, path.read_bytes()) for path in files]

    write_tables(here, "t.csv")
    for site in "ns":
        (here / f"d/site={site}").mkdir(parents=True)
        qres(here, "compress", "t.csv", "-o", f"d/site={site}/t.qres")
    (here / "fix.csv").write_bytes(
        "time,Größe,ток,site\n2024-01-01T00:01:00,9.5,1,s\n"
        "2024-01-01T00:01:00,9.5,2,w\n".encode()
    )
    before = contents()
    qres(here, "merge", "d\\", "fix.csv", "--update")
    assert linux(here, "cat", "d").stdout.count(b"9.5") == 2
    qres(here, "merge", "d", "--undo")
    assert contents() == before
    delete = ("--delete", "--from", "2024-01-01T00:01")
    qres(here, "merge", r"d\site=n\t.qres", *delete, "--keep-previous")
    qres(here, "merge", r"d\site=n\t.qres", "--undo")
    assert contents() == before
    qres(here, "merge", "d", *delete, "--discard-previous")
    assert linux(here, "cat", "d").stdout.count(b"\n") == 1 + 2
    assert not list(here.rglob(".qres-undo"))


def numbers_and_times_exceed_32_bits(here):
    rows = [
        f"{1890 + 30 * i}-03-01T00:00:00Z,{(-9) ** (i + 9)},{3.7 * 10.0 ** (30 * i)}\n"
        for i in range(10)
    ]
    table = ("time,count,size\n" + "".join(rows)).encode()
    (here / "t.qres").write_bytes(same_output(here, "compress", "-", data=table))
    assert same_output(here, "cat", "t.qres", "--from", "2100-01-01").count(b"\n") == 4
    assert str((-9) ** 18).encode() in same_output(here, "cat", "t.qres", "--jsonl")
    assert (
        same_output(here, "cat", "t.qres", "--rows", f"1:{2**32 + 2}").count(b"\n")
        == 10
    )
    same_output(here, "info", "--json", "t.qres")


def time_zones_need_no_database(here):
    table = b"time,v\n2024-10-27T02:30:00+02:00,1\n2024-10-27T02:30:00+01:00,2\n"
    qres(here, "compress", "-", "-o", "t.qres", data=table, **NO_ZONES)
    later = qres(here, "cat", "t.qres", "--from", "2024-10-27T01:00:00Z", **NO_ZONES)
    assert later.stdout == b"time,v\n2024-10-27T02:30:00+01:00,2\n"
    shutil.copy(IN_BERLIN, here / "named.qres")
    assert b"Europe/" in same_output(here, "info", "--json", "named.qres", **NO_ZONES)
    assert same_output(here, "cat", "named.qres", "--jsonl", **NO_ZONES)


def local_bounds_in_a_named_zone_need_the_database(here):
    shutil.copy(IN_BERLIN, here / "named.qres")
    words = "cat", "named.qres", "--jsonl", "--from"
    refusal = qres(here, *words, "2026-03-27T02:00", status=2, **NO_ZONES)
    assert b"TZDIR" in refusal.stderr and not refusal.stdout
    rows = qres(here, *words, "2026-03-27T02:00+01:00", **NO_ZONES).stdout
    assert rows.startswith(b'{"when": "2026-03-27T01:00:00Z"')
    zones = r"Z:\usr\share\zoneinfo"
    assert qres(here, *words, "2026-03-27T02:00", TZDIR=zones).stdout == rows


# ---- names, streams and other programs -----------------------------------------------


def unicode_names(here):
    name = "Größe 温度 ток 🌡"
    write_tables(here, f"{name}/{name}.csv")
    report = json.loads(qres(here, "compress", "--json", rf"{name}\{name}.csv").stdout)
    assert report[0]["output"] == rf"{name}\{name}.qres"
    qres(here / name, "decompress", "*🌡.qres", "-o", "🌧.csv")
    assert (here / name / "🌧.csv").read_bytes() == TABLE
    column = qres(here / name, "cat", f"{name}.qres", "--columns", "ток").stdout
    assert column.decode().split() == ["ток", "7", "8"]
    assert "無.qres" in qres(here, "info", "無.qres", status=3).stderr.decode()


def unicode_in_a_console(here):
    def screen(arguments, **options):
        done = run(
            here,
            "wine",
            PROGRAMS / "other_program.exe",
            "console",
            f'"{EXE}" {arguments}',
            **options,
        )
        page, *lines = (line.rstrip() for line in done.stdout.decode().splitlines())
        assert page == "code page 437", "the code page was not restored"
        return lines

    write_tables(here, "день.csv")
    assert screen("compress день.csv")[0].startswith("день.qres: 2 rows")
    assert screen("cat день.qres") == [*TABLE.decode().splitlines(), ""]
    assert "Größe" in " ".join(screen("info день.qres")).split()
    assert screen("info ночь", status=3)[0].startswith("qres: ночь: ")
    assert "binary data" in screen("compress -", data=TABLE, status=2)[0]


def drives_and_backslashes(here):
    devices = Path(os.environ["WINEPREFIX"], "dosdevices")
    (devices / "q:").symlink_to(here / "v1.2")
    (devices / "unc/server").mkdir(parents=True)
    (devices / "unc/server/share").symlink_to(here / "v1.2")
    write_tables(here, "v1.2/t.csv")
    for start in (
        "v1.2\\",
        ".\\v1.2/..\\V1.2\\",
        "C:v1.2\\",
        f"C:\\{here.name}\\v1.2\\",
        f"\\{here.name}\\v1.2\\",
        f"/{here.name}/v1.2/",
        "Q:\\",
        "q:/",
        "Q:",
        "\\\\?\\Q:\\",
        "\\\\server\\share\\",
    ):
        qres(here, "compress", start + "*.csv")
        qres(here, "append", "-f", start + "t.qres", start + "t.csv")
        qres(here, "merge", start + "t.qres")
        assert qres(here, "cat", start + "*.qres").stdout.count(b"\n") == 5, start
        assert names_in(here / "v1.2") == ["t.csv", "t.qres"], start
        (here / "v1.2/t.qres").unlink()
    assert qres(here, "cat", "Q:\\").stdout.count(b"\n") == 3
    # An input is recognised under another name.
    qres(here, "compress", "-f", "--join", r"v1.2\t.csv", "-o", r"Q:\T.CSV", status=2)
    run_batch(here, r"compress --join Q:\t.csv -o - >>Q:\t.csv", status=2)
    assert (here / "v1.2/t.csv").read_bytes() == TABLE


def paths_beyond_260_characters(here):
    parts = ["d" * 100] * 4
    write_tables(here, "/".join([*parts, "t.csv"]))
    qres(here, "compress", "\\".join([*parts, "*.csv"]))
    assert qres(here, "cat", "\\".join([*parts, "t.qres"])).stdout == TABLE


def wildcards(here):
    write_tables(here, "b.csv", "a.csv", "c.CSV", "a.csvx", "[old]/d[1].csv")
    report = json.loads(
        qres(here, "compress", "--json", "*.csv", r"[old]\?[1].*").stdout
    )
    assert [Path(file["input"].replace("\\", "/")).name for file in report] == [
        "a.csv",
        "b.csv",
        "c.CSV",
        "d[1].csv",
    ]
    for command in "info", "verify":
        assert (
            len(json.loads(qres(here, command, "--json", "*.qres", r"*\*.qres").stdout))
            == 4
        )
    assert qres(here, "decompress", "a*.qres", "-o", "-").stdout == TABLE
    assert qres(here, "cat", r"**\*.qres").stdout.count(b"\n") == 1 + 4 * 2
    qres(here, "append", "-f", "a.q*", "b*.csv")
    qres(here, "merge", "-f", "a.qres", r"*\*.qres")
    qres(here, "merge", "a*.qres", "b*.qres", "-o", "merged.qres")
    assert qres(here, "cat", "merged.qres").stdout.count(b"\n") == 1 + 4 * 2
    assert (
        b"matches 3 files" in qres(here, "append", "a.qres", "*.csv", status=2).stderr
    )
    assert b"No such file" in qres(here, "compress", "*.tsv", status=3).stderr
    shutil.copy(ROOT / "samples/stations.csv", here)
    for command in "anomalies", "watch", "forecast":
        assert (
            qres(here, command, "st*").stdout
            == linux(here, command, "stations.csv").stdout
        )


def standard_streams_are_binary(here):
    samples = b"\r\n\x1a\n\r\0" + Random(1).randbytes(300_000)
    packed = same_output(here, "compress", "--type", "u8", "-", data=samples)
    assert qres(here, "decompress", "-", data=packed).stdout == samples
    packed = same_output(here, "compress", "-", data=gzip.compress(TABLE))
    assert qres(here, "cat", "-", data=packed).stdout == TABLE
    (here / "in").write_bytes(samples)
    run_batch(
        here,
        "compress --type u8 - <in >packed",
        "decompress - <packed >out",
        "decompress - <packed >NUL",
    )
    assert (here / "out").read_bytes() == samples
    qres(here, "decompress", "packed", "-o", "NUL")
    assert names_in(here) == ["in", "job.bat", "out", "packed"]


@contextmanager
def held_open(path, share):
    with subprocess.Popen(
        ["wine", PROGRAMS / "other_program.exe", "hold", path.name, str(share)],
        cwd=path.parent,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
    ) as other:
        assert other.stdout.readline().strip() == b"open"
        yield


def files_that_another_program_holds(here):
    write_tables(here, "t.csv")
    qres(here, "compress", "t.csv")
    for name, share, command in (
        ("t.csv", SHARE_READ, "decompress -f t.qres"),
        ("t.csv", SHARE_NOTHING, "compress -f t.csv"),
        ("t.qres", SHARE_READ_WRITE, "compress -f --level 0 t.csv"),
        ("t.qres", SHARE_READ, "append -f t.qres t.csv"),
        ("t.qres", SHARE_READ_WRITE, "merge -f t.qres t.csv"),
    ):
        before = {path: path.read_bytes() for path in here.iterdir()}
        with held_open(here / name, share):
            message = qres(here, *command.split(), status=3).stderr.decode()
        assert name in message and "another program" in message.lower(), message
        assert {path: path.read_bytes() for path in here.iterdir()} == before, command
        qres(here, *command.split())
    with held_open(here / "t.csv", SHARE_READ):
        qres(here, "compress", "-f", "t.csv")


@contextmanager
def waiting_for_input(here, *words):
    """A command that has read a megabyte, and whose input has not ended."""
    with subprocess.Popen(
        ["wine", EXE, *words, "-q"], cwd=here, stdin=subprocess.PIPE
    ) as process:
        process.stdin.write(bytes(1 << 20))
        process.stdin.flush()
        yield process


def appends_exclude_each_other(here):
    qres(here, "compress", "--type", "u8", "-", "-o", "t.qres", data=b"abc")
    with waiting_for_input(here, "append", "t.qres", "-") as first:
        assert (
            b"another"
            in qres(here, "append", "t.qres", "-", data=b"d", status=3).stderr
        )
    assert first.returncode == 0
    assert qres(here, "decompress", "t.qres", "-o", "-").stdout == b"abc" + bytes(
        1 << 20
    )


def ctrl_c_leaves_no_file(here):
    with waiting_for_input(
        here, "compress", "--type", "u8", "-", "-o", "t.qres"
    ) as process:
        while not names_in(here):
            assert process.poll() is None
            time.sleep(0.05)
        process.send_signal(signal.SIGINT)  # Wine turns it into CTRL_C_EVENT
        process.wait(HANG_LIMIT_S)
    assert names_in(here) == []


def files_above_4_gb(here):
    """The samples are random, so the compressed file is as large as the input."""
    random, size, last = Random(2), 2**32 + 2**24, (2**63 + 5).to_bytes(8, "little")
    with open(here / "big.raw", "wb") as file:
        while file.tell() < size:
            file.write(random.randbytes(2**24))
    compress = ("compress", "--type", "u64", "--level", "quick", "big.raw")
    assert json.loads(qres(here, *compress, "--json").stdout)[0]["raw_bytes"] == size
    assert (here / "big.qres").stat().st_size > 2**32
    linux(here, *compress, "-o", "other")
    run(here, "cmp", "big.qres", "other")
    (here / "other").unlink()
    qres(here, "append", "big.qres", "-", data=last)
    end = same_output(here, "cat", "big.qres", "--rows", f"{size // 8 - 3}:")
    assert end.endswith(f"\n{2**63 + 5}\n".encode())
    same_output(here, "info", "big.qres")
    qres(here, "decompress", "big.qres", "-o", "other")
    with open(here / "big.raw", "ab") as file:
        file.write(last)
    run(here, "cmp", "big.raw", "other")


def comparisons(*option_sets):
    return [
        (f"same_bytes {options}", partial(same_bytes, options))
        for options in option_sets
    ]


QUICK = [
    files_of_all_releases_are_read,
    only_system_dlls_are_required,
    dlls_export_the_symbols_of_linux,
    programs_use_the_installed_libraries,
    other_commands_name_their_systems,
    core_has_the_golden_digest,
    golden_files_are_read,
    *(
        (path.stem, partial(unit_test, path))
        for path in sorted(PROGRAMS.glob("test_*.exe"))
    ),
    *comparisons("--level 3", "--level 4 --threads 3"),
    analyses_agree,
    changed_files_agree,
    a_directory_is_corrected_and_restored,
    numbers_and_times_exceed_32_bits,
    time_zones_need_no_database,
    local_bounds_in_a_named_zone_need_the_database,
    unicode_names,
    unicode_in_a_console,
    drives_and_backslashes,
    paths_beyond_260_characters,
    wildcards,
    standard_streams_are_binary,
    files_that_another_program_holds,
    appends_exclude_each_other,
    ctrl_c_leaves_no_file,
]
LONG = [
    files_above_4_gb,
    *comparisons(
        "--level 0",
        "--level 1",
        "--level 2",
        "--level 4",
        "--level 1 --threads 2",
        "--threads 0",
        "--threads 7 --group 500",
        "--max-error 0.05",
        "--max-error-rel 0.001",
    ),
]


def main():
    names = sys.argv[3:]
    # Unlike SIG_IGN, which a background job inherits, a handler is reset in children.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    cases = LONG if names == ["--long"] else QUICK + LONG if names else QUICK
    with wine.session() as environment:
        os.environ.update(environment)
        wine.install_command(WINDOWS / "qres.exe", environment)
        return tap.run(
            cases,
            [name for name in names if name != "--long"],
            fixture=directory_on_drive_c,
            parallel=2,
        )


sys.exit(main())
