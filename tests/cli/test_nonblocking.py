"""test_nonblocking.py: standard streams that the parent made non-blocking.

Usage: test_nonblocking.py BUILD. Each command starts with a full output or an empty
input, and must produce the same bytes as with a blocking one.
"""

import os
import socket
import subprocess
import sys
import tempfile
import time
import traceback
from contextlib import suppress
from pathlib import Path

BUILD = Path(sys.argv[1]).resolve()
SAMPLE = Path(__file__).resolve().parents[2] / "samples/jena.csv"
CSV = b"".join(SAMPLE.read_bytes().splitlines(keepends=True)[:1000])


def start(command, **streams):
    program, *words = command.split()
    return subprocess.Popen([BUILD / program, *words], **streams)


def socket_pair():
    return [end.detach() for end in socket.socketpair()]


def wait_until_blocked(process):
    """Returns when the process has exited, or all its threads keep sleeping."""
    asleep = 0
    while asleep < 5 and process.poll() is None:
        time.sleep(0.005)
        with suppress(OSError):
            threads = Path(f"/proc/{process.pid}/task").glob("*/stat")
            is_idle = all(") S " in thread.read_text() for thread in threads)
            asleep = asleep + 1 if is_idle else 0


def start_on_full(command, stream, connect=os.pipe, **options):
    """Returns the process, the reading end and the size of the filling."""
    reader, writer = connect()
    os.set_blocking(writer, False)
    filling = 0
    with suppress(BlockingIOError):
        while True:
            filling += os.write(writer, bytes(4096))
    process = start(command, **{stream: writer}, **options)
    wait_until_blocked(process)
    assert not os.get_blocking(writer), "the parent's flag was changed"
    os.close(writer)
    return process, reader, filling


def full_output(command, stream="stdout", connect=os.pipe):
    with start(command, **{stream: subprocess.PIPE}) as usual:
        expected = getattr(usual, stream).read()
    process, reader, filling = start_on_full(command, stream, connect)
    with open(reader, "rb") as output:
        assert expected and output.read()[filling:] == expected
    assert process.wait() == usual.returncode


def full_socket(command):
    full_output(command, connect=socket_pair)


def full_stderr(command):
    full_output(command, "stderr")


def reader_leaves(command):
    """SIGPIPE stays ignored, so the command has to end by itself."""
    process, reader, _ = start_on_full(command, "stdout", stderr=subprocess.PIPE,
                                       restore_signals=False)
    os.close(reader)
    assert b"Broken pipe" in process.communicate()[1] and process.returncode == 3


def empty_input(command):
    data = CSV if " compress " in command else Path("a.qres").read_bytes()
    usual = start(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    expected = usual.communicate(data)[0]
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    with open("output", "wb") as output:
        process = start(command, stdin=reader, stdout=output)
    os.close(reader)
    with open(writer, "wb") as pipe:
        for piece in data[:100], data[100:]:
            wait_until_blocked(process)
            pipe.write(piece)
            pipe.flush()
    assert process.wait() == 0 and Path("output").read_bytes() == expected


CASES = [(full_output, "qres compress -q a.csv -o -"),
         (full_output, "qres decompress -q a.qres -o -"),
         (full_output, "qres info --json a.qres"),
         (full_output, "qres help man"),
         (full_socket, "qres cat a.qres"),
         (full_stderr, "qres info absent.qres"),
         (reader_leaves, "qres cat a.qres"),
         (reader_leaves, "qres --version"),
         (empty_input, "qres compress -q - -o -"),
         (empty_input, "qres decompress -q - -o -")]
if (BUILD / "qres-sim").exists():
    CASES.append((full_output, "qres-sim help man"))


def main():
    Path("a.csv").write_bytes(CSV)
    assert start("qres compress -q a.csv").wait() == 0
    failed = False
    for number, (check, command) in enumerate(CASES, 1):
        try:
            check(command)
            print(f"ok {number} - {check.__name__}: {command}")
        except (AssertionError, BrokenPipeError):
            traceback.print_exc()
            print(f"not ok {number} - {check.__name__}: {command}")
            failed = True
    return failed


with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    sys.exit(main())
