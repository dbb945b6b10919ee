"""test_parallel.py: the default number of threads, their memory, and interrupts.

Usage: test_parallel.py BUILD [CASE...]. The commands run on the simulated machine of
preload/large_machine.c.
"""

import os
import random
import resource
import select
import signal
import subprocess
import sys
import time
from contextlib import chdir, contextmanager
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import tap
from preload_library import named_library

QRES = Path(sys.argv[1]).resolve() / "qres"
MIB = 1 << 20
THREAD_MEMORY_MAX = 256 * MIB
PATIENCE_S = 120


@contextmanager
def in_new_directory():
    with tap.temporary_directory() as directory, chdir(directory):
        yield directory


def start(command, limit=None, settings=None, **streams):
    def prepare():
        signal.signal(signal.SIGINT, signal.SIG_DFL)
        if limit:
            resource.setrlimit(limit[0], (limit[1], limit[1]))

    machine = {"LD_PRELOAD": named_library("large_machine"), "MACHINE": "."}
    return subprocess.Popen(
        [QRES, *command.split()],
        env=os.environ | machine | (settings or {}),
        preexec_fn=prepare,  # noqa: PLW1509 (the cases run on one thread)
        **streams,
    )


def run(command, data=b"", **options):
    """Returns the number of threads, with the main one, and the peak memory."""
    with start(f"{command} -q", stdin=subprocess.PIPE, **options) as process:
        process.communicate(data)
    assert process.returncode == 0, command
    usage = Path("usage").read_text().split()
    return 1 + int(usage[0]), 1024 * int(usage[usage.index("VmHWM:") + 1])


def make_table(columns, rows):
    draw = random.Random(columns)
    cells = [f"{draw.gauss(500, 20):.3f}" for _ in range(997)]
    lines = [",".join(draw.choices(cells, k=columns)) + "\n" for _ in range(rows)]
    return "".join(lines).encode()


def make_files(count, rows=3):
    Path("d").mkdir()
    table = make_table(4, rows)
    for i in range(count):
        Path(f"d/{i:03}.csv").write_bytes(table)


def follows_process_limits(_):
    make_files(70)
    assert run("compress -r d")[0] == 64
    for command in "compress -r d", "decompress -r d", "verify -r d":
        three = {"MACHINE_AFFINITY": "3"}
        assert run(command, settings=three)[0] == 3
        assert run(f"{command} --threads 5", settings=three)[0] == 5
        assert run(command, limit=(resource.RLIMIT_AS, 128 * MIB))[0] == 1
        assert run(command, limit=(resource.RLIMIT_AS, 1024 * MIB))[0] == 2
        assert run(command, limit=(resource.RLIMIT_DATA, 2048 * MIB))[0] == 4
    assert run("compress -rf d", limit=(resource.RLIMIT_NOFILE, 24))[0] == 2


def follows_cgroup_limits(_):
    make_files(12)
    Path("proc/self").mkdir(parents=True)
    groups = "4:memory:/a/b\n3:cpuset:/\n2:cpu,cpuacct:/docker/a\n0::/a/b\n"
    Path("proc/self/cgroup").write_text(groups)
    for name, value, expected in (
        ("a/b/cpu.max", "max 100000", 12),
        ("a/b/memory.max", "max", 12),
        ("cpu,cpuacct/cpu.cfs_period_us", 50000, 12),
        ("cpu,cpuacct/cpu.cfs_quota_us", -1, 12),
        ("cpu,cpuacct/cpu.cfs_quota_us", 500000, 10),
        ("a/cpu.max", "850000 100000", 9),
        ("memory/a/b/memory.limit_in_bytes", 4096 * MIB, 8),
        ("memory.max", 2048 * MIB, 4),
        ("a/b/memory.high", 100 * MIB, 1),
    ):
        path = Path("sys/fs/cgroup", name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{value}\n")
        assert run("compress -r d")[0] == expected, name


def works_without_threads(_):
    make_files(3, 20000)
    run("compress --threads 1 --group 8000 d/000.csv -o one.qres")
    for count in 0, 1:
        settings = {"MACHINE_THREADS": str(count)}
        run("compress --group 8000 -rf d", settings=settings)
        run("verify -r d", settings=settings)
        run("decompress -rf d -o back", settings=settings)
        assert Path("d/002.qres").read_bytes() == Path("one.qres").read_bytes()
        assert Path("back/002.csv").read_bytes() == Path("d/002.csv").read_bytes()


def needs_no_more_disk_space(_):
    """The later outputs must not take the space of the first, which is slower."""
    make_files(16, 5000)
    Path("d/000.csv").write_bytes(make_table(4, 60000))
    run("compress -r d -o out")
    sizes = [path.stat().st_size for path in Path("out").iterdir()]
    Path("quota").write_bytes(bytes(sum(sizes) + max(sizes)))
    settings = {
        "LD_PRELOAD": named_library("disk_quota"),
        "QUOTA_FILE": "quota",
        "QUOTA_ROOT": str(Path("out").resolve()),
    }
    for count in 1, 2, 4:
        run(f"compress -rf d -o out --threads {count}", settings=settings)
        assert not list(Path("out").glob(".*"))


def starts_no_threads_for_small_inputs(_):
    table = make_table(8, 300)
    assert run("compress - -o a.qres", table)[0] == 1
    for command in "decompress a.qres", "compress -f a.csv", "verify a.qres":
        assert run(command)[0] == 1
    assert run("compress - -o b.qres", 50 * table)[0] > 1


def does_not_delay_live_streams(_):
    table = make_table(4, 20000)
    run("compress --group 5000 - -o a.qres", table)
    packed = Path("a.qres").read_bytes()
    with open("out", "wb") as out:
        assert run("compress --group 5000 -", table, stdout=out)[0] == 1
        assert run("decompress -", packed, stdout=out)[0] == 1
    assert Path("out").read_bytes() == packed + table


def check_memory(table, options):
    """Few threads come closest to the bound, so many get a stricter one."""
    Path("a.csv").write_bytes(table)
    tight = resource.RLIMIT_AS, 4 * THREAD_MEMORY_MAX
    for count, limit, shares in (2, None, 2), (3, tight, 2), (128, None, 4):
        settings = {"MACHINE_AFFINITY": str(count)}
        for command in (
            f"compress {options} a.csv -o {count}.qres",
            f"decompress {count}.qres -o /dev/null",
        ):
            threads, peak = run(command, settings=settings, limit=limit)
            tap.comment(f"{command}: {threads} threads, {peak // MIB} MiB")
            assert peak <= shares * THREAD_MEMORY_MAX
        assert Path(f"{count}.qres").read_bytes() == Path("2.qres").read_bytes()


def bounds_memory_of_wide_tables(_):
    check_memory(make_table(4000, 100) * 22, "--level quick")


def bounds_memory_of_long_tables(_):
    check_memory(make_table(32, 10000) * 27, "")


def bounds_memory_at_best(_):
    check_memory(make_table(64, 600), "--level best")


def leaves_no_temporary_files(_):
    make_files(40, 300)
    run("compress -r d")  # a replaced file has a hidden backup until its report
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGPIPE:
        # A full pipe blocks the first report, while the other threads continue.
        reader, writer = os.pipe()
        while select.select([], [writer], [], 0)[1]:
            os.write(writer, bytes(os.sysconf("SC_PAGESIZE")))
        process = start("compress -rf d --threads 4", stderr=writer)
        os.close(writer)
        deadline = time.monotonic() + PATIENCE_S
        while not list(Path("d").glob(".*")) and time.monotonic() < deadline:
            time.sleep(0.001)
        if number != signal.SIGPIPE:
            process.send_signal(number)
            process.wait(PATIENCE_S)
        os.close(reader)
        assert process.wait(PATIENCE_S) == -number
        assert not list(Path("d").glob(".*"))


CASES = [
    follows_process_limits,
    follows_cgroup_limits,
    works_without_threads,
    needs_no_more_disk_space,
    starts_no_threads_for_small_inputs,
    does_not_delay_live_streams,
    bounds_memory_of_wide_tables,
    bounds_memory_of_long_tables,
    bounds_memory_at_best,
    leaves_no_temporary_files,
]

sys.exit(tap.run(CASES, sys.argv[2:], fixture=in_new_directory))
