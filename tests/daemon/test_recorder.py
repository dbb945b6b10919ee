#!/usr/bin/env python3
"""test_recorder.py: qresd records, is killed, meets full disks and goes on.

Usage: test_recorder.py BUILD [KILLS] [CASE...]. Prints TAP. Everything happens in
folders for temporary files and on sockets of this machine that it opens.
"""

from __future__ import annotations

import contextlib
import os
import random
import resource
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from datetime import datetime, timedelta, timezone
from functools import partial
from pathlib import Path

from harness import (
    BUILD,
    HANG_LIMIT_S,
    KILLS,
    Node,
    compile_library,
    controlled_disk,
    count,
    free_ports,
    main,
    run_program,
    stations,
    wait_until,
)

# ---- cases ------------------------------------------------------------------


def records_what_is_printed(node: Node) -> None:
    assert node.record("procs -----\n r  b\n 1  2\n 3  4\nhm\n") == 0
    assert node.rows() == ["r,b", "1,2", "3,4"]
    assert node.rows("x.text") == ["line", "procs -----", "hm"]
    assert "x: 2 rows synced, 2 unparsed lines" in node.said, node.said


def goes_on_at_the_next_start(node: Node) -> None:
    for first in range(0, 3000, 1000):
        assert node.record("a,b\n" + count(first, first + 1000)) == 0
    assert node.rows() == ["a,b", *count(0, 3000).split()]
    assert len(list((node.state / "archive/x").glob("*.qres"))) == 1
    assert len(node.query("x", "--last", "1h", "--jsonl")) == 3000
    # Without rows, too, an answer has what pandas and NumPy want to read.
    assert node.query("x", "--to", "2020-01-01") == ["time,a,b"]
    assert node.query("x", "--to", "2020-01-01", "--jsonl") == []
    done = run_program("qres", "query", "--state", node.state, "x", "--npy", "--to",
                       "2020-01-01", text=False, check=True)
    assert done.stdout.startswith(b"\x93NUMPY") and b"'shape': (0,)" in done.stdout


def follows_a_file_that_is_written_anew(node: Node) -> None:
    """In place, and longer each time; once while nobody reads."""
    log = node.folder / "log"
    rows: list[str] = []

    def write(first: int, last: int) -> None:
        log.write_text("a,b\n" + count(first, last))
        rows.extend(count(first, last).split())

    def wait(safe: int) -> None:
        node.wait_for(lambda: int(str(node.stream_status().get("rows_safe", -1))) >= safe)

    write(0, 5)
    process = node.start("--follow", f"x={log}")
    wait(5)
    write(50, 70)
    wait(25)
    node.shut_down(process)
    write(200, 260)
    process = node.start("--follow", f"x={log}")
    wait(60)
    node.shut_down(process)
    assert node.rows() == ["a,b", *rows]


def reads_to_the_end_of_a_moved_file(node: Node) -> None:
    log = node.folder / "log"

    def run(safe: int) -> None:
        process = node.start("--follow", f"x={log}")
        node.wait_for(lambda: int(str(node.stream_status().get("rows_safe", -1))) >= safe)
        node.shut_down(process)

    log.write_text("a,b\n" + count(0, 5))
    run(5)
    with log.open("a") as file:  # more than is taken at a time, and half a line
        file.write(count(5, 150000) + "150000,7")
    log.rename(f"{log}.1")
    log.write_text("a,b\n" + count(9, 12))
    run(150000 - 5 + 4)
    assert node.rows() == ["a,b", *count(0, 150000).split(), "150000,7",
                           *count(9, 12).split()]


def reads_to_the_end_of_a_copied_file(node: Node) -> None:
    """logrotate with copytruncate, and lines that came since the last look."""
    log = node.folder / "log"
    log.write_text("a,b\n" + count(0, 5))
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.stream_status().get("rows_safe"))
    for first in (5, 105, 205):
        node.wait_for(lambda: node.rows()[-1:] == count(first - 1, first).split())
        with log.open("a") as file:
            file.write(count(first, first + 99))
        shutil.copy(log, f"{log}.1")
        log.write_text(count(first + 99, first + 100))
    node.wait_for(lambda: node.rows()[-1:] == count(304, 305).split())
    node.shut_down(process)
    assert node.rows() == ["a,b", *count(0, 305).split()]


def reads_a_copy_at_the_next_start(node: Node) -> None:
    """The same while nobody records."""
    log = node.folder / "log"
    end = 50
    log.write_text("a,b\n" + count(0, end))
    known = 0
    for more in (5, 400):  # a file that is shorter than before, and a longer one
        process = node.start("--follow", f"x={log}")
        node.wait_for(lambda: node.stream_status().get("rows_safe") == end - known)
        known = end
        process.kill()
        process.finish()
        with log.open("a") as file:
            file.write(count(end, end + 100))
        shutil.copy(log, f"{log}.1")
        end += 100 + more
        log.write_text(count(end - more, end))
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.rows()[-1:] == count(end - 1, end).split())
    node.shut_down(process)
    assert node.rows() == ["a,b", *count(0, end).split()]


def reads_a_file_that_was_moved_behind_its_back(node: Node) -> None:
    """It was written anew, and moved then, while nobody recorded."""
    log = node.folder / "log"
    log.write_text("a,b\n" + count(0, 50))
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.rows()[-1:] == count(49, 50).split())
    node.shut_down(process)
    log.write_text("a,b\n" + count(60, 200))
    log.rename(f"{log}.1")
    log.write_text("a,b\n" + count(200, 210))
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.rows()[-1:] == count(209, 210).split())
    node.shut_down(process)
    assert node.rows() == ["a,b", *count(0, 50).split(), *count(60, 210).split()]


def passes_over_no_row_of_another_file(node: Node) -> None:
    """It is written anew after a kill, before its place was kept."""
    log = node.folder / "log"
    log.write_text("a,b\n" + count(0, 50))
    process = node.start("--follow", f"x={log}", preload=node.slow_disk(400))
    node.wait_for(lambda: any(node.state.glob("archive/x/*-tail")))
    node.wait_for(lambda: node.rows()[-1:] == count(49, 50).split())
    process.kill()
    process.finish()
    log.write_text("a,b\n" + count(60, 200))
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.rows()[-1:] == count(199, 200).split())
    node.shut_down(process)
    assert node.rows() == ["a,b", *count(0, 50).split(), *count(60, 200).split()]


def counts_back_by_the_clock_of_the_stream(node: Node) -> None:
    """Its times may be those of another country, and say so or not."""
    now = datetime.now(timezone.utc)
    for stream, shift, form in (("zone", 9, "%Y-%m-%dT%H:%M:%S+09:00"),
                                ("none", 9, "%Y-%m-%d %H:%M:%S"),
                                ("west", -8, "%d.%m.%Y %H:%M:%S"),
                                ("utc", 0, "%Y-%m-%dT%H:%M:%SZ")):
        times = [(now + timedelta(hours=shift, minutes=minute)).strftime(form)
                 for minute in (-70, -2)]
        text = "".join(f"{time},{i}\n" for i, time in enumerate(times))
        assert node.end(node.start("--stdin", stream), "t,a\n" + text) == 0
        assert node.query(stream, "--last", "5m") == ["t,a", f"{times[1]},1"]
        assert len(node.query(stream, "--last", "2h")) == 3


def keeps_what_follows_a_zero_byte(node: Node) -> None:
    assert node.record("a,b\n1,2\n3,\0004\n5,6\n") == 0
    assert node.rows() == ["a,b", "1,2", "3,?4", "5,6"]


def waits_for_another_recorder(node: Node) -> None:
    log = node.folder / "log"
    log.write_text(count(0, 2000))
    first = node.start("--follow", f"x={log}", preload=node.slow_disk(300))
    node.wait_for(lambda: int(str(node.stream_status().get("rows_safe", 0))) > 0)
    second = node.start("--follow", f"x={log}")
    node.hear(second, "another recorder is following")
    with log.open("a") as file:
        file.write(count(2000, 3000))
    first.terminate()
    assert first.wait(HANG_LIMIT_S) == 0
    with log.open("a") as file:
        file.write(count(3000, 3100))
    node.wait_for(lambda: node.rows()[-1:] == count(3099, 3100).split())
    node.shut_down(second)
    assert node.rows()[1:] == count(0, 3100).split()


def keeps_a_table_that_grows(node: Node) -> None:
    grown = ["a,b,c", "1,2,", "3,4,", "5,6,7"]
    assert node.record("a,b\n1,2\n3,4\na,b,c\n5,6,7\n") == 0
    assert node.rows() == grown
    # Rows beside a file that does not take them keep nobody from both.
    tail, = (node.state / "archive/x").glob("*.2.qres-tail")
    tail.rename(str(tail).replace(".2.qres", ".qres"))
    assert node.record("a,b\n8,9\n") == 0
    assert node.rows() == [*grown, "8,9,"]


def keeps_tables_apart(node: Node) -> None:
    assert node.record("a,b\n1,2\nc,d,e\n3,4,5\n") == 0
    assert node.rows() == ["a,b,c,d,e", "1,2,,,", ",,3,4,5"]
    assert "continues in a new one" in node.said, node.said
    assert node.record("c,d,e\n6,7,8\n") == 0
    assert "continues in a new one" not in node.said, node.said
    assert node.rows()[2:] == [",,3,4,5", ",,6,7,8"]
    assert node.record("f,g\n9,10\n") == 0
    assert "continues in a new one" in node.said, node.said


def follows_a_file(node: Node) -> None:
    log = node.folder / "log"

    def run(safe: int, number: int) -> None:
        process = node.start("--follow", f"x={log}")
        node.wait_for(lambda: int(str(node.stream_status().get("rows_safe", -1))) >= safe)
        process.send_signal(number)
        node.end(process)

    process = node.start("--follow", f"x={log}")
    node.hear(process, f"x: waiting for {log}: No such file")
    log.write_text("a b\n1 1\n2")
    node.wait_for(lambda: node.stream_status().get("rows_safe") == 1)
    node.shut_down(process)
    with log.open("a") as file:
        file.write(" 2\n3 3\n")
    run(2, signal.SIGINT)
    with log.open("a") as file:
        file.write("4 4\n")
    log.rename(f"{log}.1")
    log.write_text("a b\n5 5\n")
    run(2, signal.SIGTERM)
    assert node.rows() == ["a,b", *(f"{i},{i}" for i in range(1, 6))]


def takes_datagrams(node: Node) -> None:
    port, = free_ports(1)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        sender.bind(("127.0.0.1", port))
        # Taken: it says so, and does not start.
        assert node.end(node.start("--udp", f"x={port}")) == 3
        assert "address already in use" in node.said, node.said
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        process = node.start("--udp", f"x={port}")
        node.wait_for(node.stream_status)
        for i in range(5):
            sender.sendto(b"%d;7" % i, ("127.0.0.1", port))
        node.wait_for(lambda: node.stream_status()["rows_safe"] == 5)
        node.shut_down(process)
    assert node.rows() == ["c1,c2", *(f"{i},7" for i in range(5))]


def puts_what_speaks_together_into_a_row(node: Node) -> None:
    """Devices that send to one port, as they do after the next start."""
    path = node.folder / "q.ini"
    port, = free_ports(1)
    path.write_text(f"[stream x]\nudp = {port}\nby-name = yes\n")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for first in (0, 2):
            process = node.start("--config", str(path))
            node.wait_for(node.stream_status)
            for i in range(first, first + 2):
                for name in ("north", "south") if i % 2 else ("south", "north"):
                    sender.sendto(b"%s %d.5" % (name.encode(), i),
                                  ("127.0.0.1", port))
            node.wait_for(lambda: node.stream_status()["rows_safe"] == 2)
            node.shut_down(process)
    assert node.rows() == ["south,north", *(f"{i}.5,{i}.5" for i in range(4))]
    assert "continues in a new one" not in node.said, node.said


def refuses_wrong_settings(node: Node) -> None:
    path = node.folder / "q.ini"
    for text, reason in (
            ("kep-days = 3\n",
             ':1: unknown key "kep-days"; did you mean "keep-days"? See qresd --help'),
            ("\n[stream a]\nudp = 1\nfollow = b\n",
             ':4: cannot add a source to stream "a": it already has one'),
            ("[streams]\nudp = 1\n", ':2: unknown section "streams"'),
            ("keep-days = 3\nkeep-days = 3\n", ':2: duplicate key "keep-days"'),
            ("keep-size = 3X\n", ':1: invalid keep-size value "3X"'),
            ("[stream a]\nudp = 70000\n", ":2: invalid udp address"),
            ("[stream a]\nudp = 192.0.2.300:5140\n", ":2: invalid udp address"),
            ("[stream a b]\nudp = 1\n", ":2: invalid stream name"),
            ("[stream a/]\nudp = 1\n", ":2: invalid stream name"),
            ("[stream a/b/c]\nudp = 1\n", ":2: invalid stream name"),
            ("[stream a]\nudp = 1\n[stream a/b]\nudp = 2\n",
             ':4: cannot add a part to stream "a": a stream has either'),
            ("[stream a/b]\nudp = 1\n[stream a]\nudp = 2\n",
             ':4: cannot add a source to stream "a": a stream has either'),
            ("[stream a/b]\nudp = 1\n[stream a.b]\nudp = 2\n",
             ':4: cannot add a source to stream "a.b": it already has one'),
            ("[stream a.b]\nudp = 1\n[stream a/b]\nudp = 2\n",
             ':4: cannot add part "a/b": NAME/PART is stored as NAME.PART'),
            ("[stream a/b.c]\nudp = 1\n[stream a/b]\nudp = 2\n",
             ':4: ambiguous part name "b"'),
            ("[stream a/b]\nudp = 1\nby-name = yes\n", ":3: cannot set by-name"),
            ("udp = 1\n", ':1: misplaced key "udp": put it in a [stream NAME]'),
            ("watch-days = -1\n", ':1: invalid watch-days value "-1"'),
            ("[stream a]\n\n[stream b]\nudp = 1\n", ":1: the section has no source"),
            ("[stream b]\nudp = 1\n[stream a]\n", ":3: the section has no source"),
            ("[stream a]\nby-name = yes\n", ":1: the section has no source"),
            ("[stream a]\nby-name = 1\n", ':2: invalid by-name value "1"'),
            ("hm\n", ":1: syntax error"), ("", "nothing to record")):
        path.write_text(text)
        assert node.end(node.start("--config", str(path))) == 2, text
        assert reason in node.said, node.said
    assert not node.state.exists()


def reads_settings(node: Node) -> None:
    path = node.folder / "q.ini"
    path.write_text("# all of it\nkeep-days = 9\n[stream x]\nstdin = yes\n")
    assert node.end(node.start("--config", str(path)), "a\n1\n") == 0
    assert node.rows() == ["a", "1"]


def reads_settings_again(node: Node) -> None:
    path = node.folder / "q.ini"
    for name in "ab":
        (node.folder / name).write_text("t\n1\n")
    path.write_text("[stream x]\nfollow = a\n")
    process = node.start("--config", str(path))
    node.wait_for(lambda: node.stream_status().get("rows_safe") == 1)
    path.write_text("[stream y]\nfollow = b\nhm = 3\n")
    process.send_signal(signal.SIGHUP)
    node.hear(process, "q.ini:3: unknown key")
    assert node.stream_status()["name"] == "x"
    path.write_text("[stream y]\nfollow = b\n")
    process.send_signal(signal.SIGHUP)
    node.wait_for(lambda: node.has_safe("y", 1))
    node.shut_down(process)
    assert node.rows("x") == node.rows("y") == ["t", "1"]


def says_that_its_clock_is_another(node: Node) -> None:
    """Who set it by mistake has rows of wrong times, also where it is no faster."""
    done = run_program("qresd", "--state", node.state, "--stdin", "x", input="a\n1\n",
                       env=dict(os.environ, QRES_CLOCK="1000000000,1000086400,1"))
    assert done.returncode == 0 and "QRES_CLOCK is set" in done.stderr, done


def waits_for_no_program(node: Node) -> None:
    """One that `exec` runs and that hangs holds up neither a start nor the end."""
    hook = node.folder / "hook"
    hook.write_text("#!/bin/sh\necho $$ >>told\nexec sleep 1000\n")
    hook.chmod(0o755)
    told = node.folder / "told"
    process = node.start("--follow", "x=a", "--exec", str(hook), *node.restartable(),
                         file_size_limit=100)
    (node.folder / "a").write_text("t\n" + count(0, 2000))  # once the limit applies
    unlimited = (resource.RLIM_INFINITY, resource.RLIM_INFINITY)
    try:
        node.wait_for(lambda: told.exists() and told.read_text())
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, unlimited)
        node.hear(process, "writing resumed")
        node.heard = ""
        node.reload_by_restart(process)
        node.hear(process, "recording to")
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (100, 100))
        with (node.folder / "a").open("a") as rows:
            rows.write(count(2000, 4000))
        node.hear(process, "writing failed")
        process.terminate()
        assert node.end(process) == 3  # as the disk was full
    finally:
        for line in told.read_text().splitlines():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(line), signal.SIGKILL)


# Keeps a socket with the wildcard address on loopback, where it still conflicts
# with the socket of 127.0.0.1. It reports the wildcard address, by which the next
# reload recognises it. SO_BROADCAST is the marker, because that survives execv().
LOOPBACK_BIND = """
#undef _GNU_SOURCE
#define _DEFAULT_SOURCE
#include <netinet/in.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
int bind(int fd, const struct sockaddr *address, socklen_t size) {
    struct sockaddr_storage copy;
    struct sockaddr_in *v4 = (struct sockaddr_in *)&copy;
    memcpy(&copy, address, size);
    if (v4->sin_family == AF_INET && v4->sin_addr.s_addr == INADDR_ANY) {
        v4->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &(int){1}, sizeof(int));
    }
    return (int)syscall(SYS_bind, fd, &copy, size);
}
int getsockname(int fd, struct sockaddr *address, socklen_t *size) {
    int result = (int)syscall(SYS_getsockname, fd, address, size), is_marked = 0;
    getsockopt(fd, SOL_SOCKET, SO_BROADCAST, &is_marked, &(socklen_t){sizeof(int)});
    if (is_marked) ((struct sockaddr_in *)address)->sin_addr.s_addr = INADDR_ANY;
    return result;
}
"""


def misses_nothing_while_it_reads_settings(node: Node) -> None:
    """Neither datagrams nor questions, and no second signal ends it."""
    port, other = free_ports(2)
    path = node.folder / "q.ini"
    streams = f"[stream x]\nudp = {port}\n[stream y]\nudp = {other}\n"
    path.write_text(streams)
    process = node.start("--config", str(path), preload=compile_library(LOOPBACK_BIND))
    node.hear(process, "recording to")
    sent = 0
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for pause_ms in range(0, 50, 5):  # all fit into a socket's buffer
            # Every second round requires a new start.
            (node.folder / "new.ini").write_text(
                f"max-streams = {100 + pause_ms // 10}\n{streams}")
            (node.folder / "new.ini").replace(path)
            process.send_signal(signal.SIGHUP)
            time.sleep(pause_ms / 1000)
            process.send_signal(signal.SIGHUP)
            for _ in range(20):
                sender.sendto(b"%d" % sent, ("127.0.0.1", port))
                sent += 1
            assert node.stream_status()["name"] == "x"
        node.wait_for(lambda: node.rows()[-1:] == [str(sent - 1)])
        # Now another socket has that port. A reload may still be reading the file.
        (node.folder / "new.ini").write_text(f"[stream x]\nudp = 0.0.0.0:{port}\n")
        (node.folder / "new.ini").replace(path)
        process.send_signal(signal.SIGHUP)
        node.wait_for(lambda: len(node.status()["streams"]) == 1)
        process.send_signal(signal.SIGHUP)
        time.sleep(0.02)  # aims at the reload
        sender.sendto(b"%d" % sent, ("127.0.0.1", port))
        node.wait_for(lambda: node.rows()[-1:] == [str(sent)])
    node.shut_down(process)
    assert "already in use" not in node.said, node.said
    assert node.rows()[1:] == [str(i) for i in range(sent + 1)]


# Pauses a reload while the file "before" or "after" exists: on that side of execv().
PAUSED_RESTART = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
static void pause_while(const char *file) {
    if (access(file, F_OK) == 0 && write(2, "paused\\n", 7) != 7) abort();
    while (access(file, F_OK) == 0) usleep(1000);
}
int execv(const char *path, char *const words[]) {
    pause_while("before");
    return (int)syscall(SYS_execve, path, words, environ);
}
__attribute__((constructor)) static void start(void) {
    if (getenv("QRESD_SOCKETS") != NULL) pause_while("after");
}
"""


def handles_signals_during_a_reload(node: Node) -> None:
    (port,) = free_ports(1)
    sent = 0

    def send() -> None:
        nonlocal sent
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
            sender.sendto(b"%d" % sent, ("127.0.0.1", port))
        sent += 1

    library = compile_library(PAUSED_RESTART) + ":" + controlled_disk(node)
    for gate in (node.folder / name for name in ("slow", "before", "after")):
        for number in signal.SIGTERM, signal.SIGINT, signal.SIGUSR1:
            process = node.start("--udp", f"x={port}", *node.restartable(),
                                 preload=library)
            node.hear(process, "recording to")
            send()  # starts the worker threads, which receive signals too
            if gate.name == "slow":  # the reload waits for the sync of that row
                node.reload_by_restart(process)
                node.hear(process, "reloading")
                gate.touch()
                time.sleep(0.05)  # lets it stop reading the socket
            else:
                gate.touch()
                node.reload_by_restart(process)
                node.hear(process, "paused")
            send()
            process.send_signal(number)
            time.sleep(0.05)  # lets a worker thread run
            gate.unlink()
            if number == signal.SIGUSR1:
                process.wait_for_log("(?s)reloading.*recording to")
                process.terminate()
            assert node.end(process) == 0, (process.returncode, node.said)
    assert node.rows()[1:] == [str(i) for i in range(sent)]


def reports_a_loss_when_stopped_during_a_reload(node: Node) -> None:
    process = node.start("--follow", "x=a", *node.restartable(), file_size_limit=100)
    (node.folder / "a").write_text("n,m\n" + count(0, 2000))
    node.hear(process, "writing failed")
    node.reload_by_restart(process)
    node.hear(process, "reloading")
    (node.folder / "a").unlink()  # another start would have nothing to write
    process.terminate()
    assert node.end(process) == 3, node.said


def loses_nothing_when_killed(node: Node) -> None:
    rng = random.Random(7)
    sent = 0
    known: set[int] = set()
    for number in range(KILLS):
        process = node.start("--stdin", "x")
        first, safe = sent, 0
        end = time.monotonic() + rng.uniform(0.1, 1.5)
        while time.monotonic() < end:
            process.write(count(sent, sent + 100))
            sent += 100
            time.sleep(0.02)
            safe = int(str(node.stream_status().get("rows_safe", 0)))
        if number == 0:  # a slow machine may sync nothing before the other kills
            safe = wait_until(lambda: node.stream_status().get("rows_safe"), "a sync")
        process.kill()
        process.finish()
        known |= set(range(first, first + safe))
    assert node.record(count(sent, sent + 1)) == 0
    found = [int(row.split(",")[0]) for row in node.rows()[1:]]
    assert found == sorted(set(found)), "rows came twice, or in disorder"
    assert known <= set(found), sorted(known - set(found))[:9]
    assert known, "nothing was ever safe"


def reads_each_line_once(node: Node) -> None:
    """A file grows and is moved away while its recorder is killed."""
    rng = random.Random(9)
    log = node.folder / "log"
    log.write_text("a,b\n0,0\n")  # a header that stays alone is stored as text too
    preload = node.slow_disk(100)
    rows = ["0,0"]
    words: list[str] = []
    for number in range(KILLS // 2):
        process = node.start("--follow", f"x={log}", preload=preload)
        end = time.monotonic() + rng.uniform(0.1, 1.5)
        while time.monotonic() < end:
            with log.open("a") as file:
                for _ in range(50):
                    rows.append(f"{len(rows)},{len(rows) * 7 % 101}")
                    file.write(rows[-1] + "\n")
                words.append(f"word{len(words)} {'x' * (len(words) % 3)}".strip())
                file.write(f"{words[-1]}\n{len(rows)},")
                rows.append(f"{len(rows)},5")
                file.flush()
                time.sleep(0.01)
                file.write("5\n")
        if number == 0:  # a moved file is found only if its position was saved
            node.wait_for(lambda: node.stream_status().get("rows_safe"))
        if number == KILLS // 4:
            log.rename(f"{log}.1")
            log.write_text("a,b\n")
        process.kill()
        process.finish()
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.rows()[-1:] == rows[-1:], KILLS)
    node.shut_down(process)
    found = node.rows()[1:]
    assert found == rows, f"{len(found)} of {len(rows)} rows, from {found[:1]}"
    assert node.rows("x.text")[1:] == words


def gathers_each_line_once(node: Node) -> None:
    """Names that share rows, while their recorder is killed."""
    rng = random.Random(11)
    log = node.folder / "log"
    log.write_text("")
    preload = node.slow_disk(50)
    words = ("--follow", f"x={log}", "--by-name", "x")
    ticks: list[str] = []
    notes: list[str] = []
    for number in range(max(2, KILLS // 4)):
        process = node.start(*words, preload=preload)
        end = time.monotonic() + rng.uniform(0.1, 1.5)
        while time.monotonic() < end:
            with log.open("a") as file:
                for _ in range(20):
                    i = len(ticks)
                    file.write(f"a {i}\n")
                    if i % 10 == 3:
                        notes.append(f"note{i}")
                        file.write(notes[-1] + "\n")
                    file.flush()
                    has_b = i == 0 or i % 7 != 0
                    file.write(f"b {i * 7 % 101} {i % 5}\n" if has_b else "")
                    ticks.append(f"{i},{i * 7 % 101},{i % 5}" if has_b
                                 else f"{i},,")
            time.sleep(0.01)
        if number == 0:  # it knows the file, or would not look for a moved one
            node.wait_for(lambda: node.stream_status().get("rows_safe"))
            log.rename(f"{log}.1")
            log.write_text("")
        process.kill()
        process.finish()
    process = node.start(*words)
    node.wait_for(lambda: node.rows()[-1:] == ticks[-2:-1], KILLS)
    node.shut_down(process)
    assert node.rows() == ["a,b,b.2", *ticks[:-1]]
    assert node.rows("x.text")[1:] == notes


def joins_each_line_of_its_parts_once(node: Node) -> None:
    """Two files and a port are one table, over many days, while it is killed."""
    rng = random.Random(12)
    preload = node.slow_disk(20)
    port, = free_ports(1)
    words = ["--follow", "x/a=a", "--follow", "x/b=b", "--udp", f"x/c={port}"]
    start = datetime(2026, 3, 1, tzinfo=timezone.utc)
    kept: dict[str, list[str]] = {"a": [], "b": [], "a.text": []}
    for name in "ab":
        kept[name].append(f"{start:%FT%TZ},0,{name == 'a' or ''}")
        (node.folder / name).write_text(f"time,v,w\n{kept[name][0]}\n")
    sent = 1
    for _ in range(max(3, KILLS // 4)):
        process = node.start(*words, preload=preload)
        end = time.monotonic() + rng.uniform(0.1, 2.5)
        while time.monotonic() < end:
            text = {"a": "", "b": ""}
            for _ in range(30):
                at = (start + timedelta(minutes=10 * sent)).strftime("%FT%TZ")
                for name in text:
                    if name == "a" or sent % 7 != 0:
                        kept[name].append(f"{at},{sent},{name == 'a' or ''}")
                        text[name] += kept[name][-1] + "\n"
                sent += 1
            kept["a.text"].append(f"note{sent}")
            text["a"] += kept["a.text"][-1] + "\n"
            for name, lines in text.items():
                with (node.folder / name).open("a") as file:
                    file.write(lines)
            time.sleep(0.02)
        process.kill()
        process.finish()
    process = node.start(*words)
    node.wait_for(lambda: any(kept["a"][-1][:20] in row for row in node.query("x")[-1:]),
                  KILLS)
    node.wait_for(lambda: node.query("x.a.text", "--columns", "line")[-1:] ==
                  kept["a.text"][-1:])  # it stands behind the last row
    node.shut_down(process)
    rows = [row.split(",") for row in node.query("x")]
    assert rows[0] == ["time", "a.v", "a.w", "b.v", "b.w"], rows[0]
    for name, column in (("a", 1), ("b", 3)):
        found = [",".join([row[0], *row[column:column + 2]]) for row in rows[1:]
                 if row[column]]
        assert found == kept[name], name
    assert node.query("x.a.text", "--columns", "line")[1:] == kept["a.text"]
    assert len(rows) < 1.2 * len(kept["a"]), "they share few rows"


def joins_every_cell_of_its_parts(node: Node) -> None:
    """Also of columns that share a name, and of rows that lost their time."""
    (node.folder / "a").write_text(
        "time,v,v,v.2\n2026-03-01T00:00:00Z,1,2,3\n,4,5,6\n"
        "2026-03-01T00:02:00Z,7,8,9\n")
    (node.folder / "b").write_text("time,v\n2026-03-01T00:00:00Z,10\n")
    process = node.start("--follow", "x/a=a", "--follow", "x/b=b")
    node.wait_for(lambda: node.stream_status().get("rows_safe") == 3)
    node.shut_down(process)
    names, *rows = node.query("x")
    assert names == "time,a.v,a.v.2,a.v.2.2,b.v", names
    assert sorted(rows) == [",4,5,6,", "2026-03-01T00:00:00Z,1,2,3,10",
                            "2026-03-01T00:02:00Z,7,8,9,"], rows


def keeps_all_when_power_fails(node: Node) -> None:
    """Each line of a file is there once, though all unsynced bytes are lost."""
    rng = random.Random(10)
    log = node.folder / "log"
    log.write_text("a,b\n")
    preload = node.note_synced()
    sent = 0
    for _ in range(KILLS // 2):
        process = node.start("--follow", f"x={log}", preload=preload)
        end = time.monotonic() + rng.uniform(0.1, 1.4)
        while time.monotonic() < end:
            with log.open("a") as file:
                file.write(count(sent, sent + 30))
            sent += 30
            time.sleep(0.01)
        safe = int(str(node.stream_status().get("rows_safe", 0)))
        process.kill()
        process.finish()
        before = len(node.rows()) if safe else 0
        node.disk.cut_power()
        assert not safe or before >= len(node.rows()) > safe
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: len(node.rows()) > sent, KILLS)
    node.shut_down(process)
    assert node.rows()[1:] == count(0, sent).split()


def knows_what_it_said_when_power_fails(node: Node) -> None:
    """A member says nothing that is not on the disk."""
    other = Node(str(node.folder / "other"))
    other.folder.mkdir()
    places = [f"127.0.0.1:{port}" for port in free_ports(2)]
    subprocess.run([BUILD / "qres", "swarm", "init", "two", "--nodes", "2",
                    "--round", "1", "--contacts", ",".join(places)],
                   cwd=node.folder, check=True, stdout=subprocess.DEVNULL)

    def start(own: Node, number: int, preload: str = "") -> subprocess.Popen[str]:
        process = own.start(
            "--stdin", "x", "--join", f"{node.folder}/two/node-0{number}.join",
            "--listen", places[number - 1], preload=preload)
        process.write(count(0, 100))
        return process

    def spoken() -> int:
        return int(node.status().get("node", {}).get("spoken") or 0)

    def published() -> int:
        """A node lists its own update once it may be sent. `spoken` can be ahead."""
        speakers = node.status().get("node", {}).get("speakers", [])
        return max((each["round"] for each in speakers if each["serial"] == 1), default=0)

    node.started.append(start(other, 2))
    preload = node.note_synced()
    # It has recorded before, so nothing else syncs the state folder.
    assert node.end(node.start("--stdin", "x", preload=preload), count(0, 9)) == 0
    process = start(node, 1, preload)
    node.wait_for(lambda: published() > 3)
    said = published()
    process.kill()
    process.finish()
    node.disk.cut_power()
    start(node, 1)
    node.wait_for(lambda: "node" in node.status())
    assert spoken() >= said


def waits_for_a_full_disk(node: Node) -> None:
    hook = node.folder / "hook"
    # The hook inherits the recorder's file size limit, which its output would exceed.
    hook.write_text('#!/bin/sh\nulimit -S -f unlimited\nprintf "%s|" "$@" >>told\n')
    hook.chmod(0o755)
    process = node.start("--stdin", "x", "--exec", f"{hook} now", file_size_limit=100)
    process.write(count(0, 2000))
    told = node.folder / "told"
    node.wait_for(lambda: told.exists() and "unwritten" in told.read_text())
    assert node.stream_status()["rows_safe"] == 0
    unlimited = (resource.RLIM_INFINITY, resource.RLIM_INFINITY)
    resource.prlimit(process.pid, resource.RLIMIT_FSIZE, unlimited)
    assert node.end(process, count(2000, 2100)) == 0
    assert "writing resumed; all buffered rows were saved" in node.said, node.said
    assert node.rows()[1:] == count(0, 2100).split()
    assert "now|unwritten|x|writing failed" in told.read_text()


def waits_for_a_disk_that_is_read_only(node: Node) -> None:
    library = compile_library("""
        #include <errno.h>
        #include <fcntl.h>
        #include <sys/stat.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        static int is_refused(int flags) {
            if ((flags & (O_WRONLY | O_RDWR | O_CREAT)) == 0 ||
                access("read-only", F_OK) != 0) {
                return 0;
            }
            errno = EROFS;
            return 1;
        }
        int open(const char *path, int flags, ...) {
            return is_refused(flags) ? -1 : (int)syscall(
                SYS_openat, AT_FDCWD, path, flags, 0666);
        }
        int open64(const char *path, int flags, ...) {
            return open(path, flags);
        }
        int mkdir(const char *path, mode_t mode) {
            return is_refused(O_CREAT) ? -1 : (int)syscall(
                SYS_mkdirat, AT_FDCWD, path, mode);
        }
        """)
    lock = node.folder / "read-only"
    lock.touch()
    node.state.mkdir()
    (node.state / "run").mkdir()
    process = node.start("--stdin", "x", preload=library)
    process.write(count(0, 300))
    node.wait_for(lambda: node.stream_status().get("writes") is False)
    lock.unlink()
    assert node.end(process, count(300, 400)) == 0, node.said
    assert "will retry: cannot create the directory: Read-only" in node.said, node.said
    assert "writing resumed; all buffered rows were saved" in node.said, node.said
    assert node.rows()[1:] == count(0, 400).split()


def keeps_the_end_of_a_table_on_a_full_disk(node: Node) -> None:
    process = node.start("--stdin", "x")
    process.write("a,b\n1,1\n")
    node.wait_for(lambda: node.stream_status().get("rows_safe") == 1)
    whole = resource.RLIM_INFINITY
    resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (10, whole))
    process.write("2,2\nc,d,e\n3,3,3\n")
    node.wait_for(lambda: node.stream_status()["writes"] is False)
    resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (whole, whole))
    assert node.end(process) == 0
    assert node.rows() == ["a,b,c,d,e", "1,1,,,", "2,2,,,", ",,3,3,3"]


def loses_no_row_with_its_coder(node: Node) -> None:
    """What codes a group is killed halfway."""
    library = compile_library('''
        #include <fcntl.h>
        #include <signal.h>
        #include <stdio.h>
        #include <stdlib.h>
        #include <string.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        static int sync_or_die(long call, int fd) {
            static int calls;
            char words[4096] = "";
            int file = open("/proc/self/cmdline", O_RDONLY);
            ssize_t size = read(file, words, sizeof words - 1);
            const char *second = words + strlen(words) + 1;
            close(file);
            if (size > 0 && strcmp(second, "--code") == 0 &&
                ++calls == atoi(getenv("DIE_AT")) &&
                open("died", O_CREAT | O_EXCL, 0600) >= 0) {
                kill(getpid(), SIGKILL);
            }
            return (int)syscall(call, fd);
        }
        int fsync(int fd) { return sync_or_die(SYS_fsync, fd); }
        int fdatasync(int fd) { return sync_or_die(SYS_fdatasync, fd); }
        ''')
    for first, die_at in ((0, "1"), (2000, "2")):
        (node.folder / "died").unlink(missing_ok=True)
        process = node.start("--stdin", "x", preload=library, DIE_AT=die_at)
        for at in range(first, first + 1900, 100):
            process.write(count(at, at + 100))
            time.sleep(0.1)  # rows must trickle in, as from a sensor
        node.wait_for((node.folder / "died").exists)
        assert node.end(process, count(first + 1900, first + 2000)) == 0
        assert "the compression process exited unexpectedly" in node.said, node.said
        assert "writing resumed; all buffered rows were saved" in node.said, node.said
    assert node.rows()[1:] == count(0, 4000).split()


def ends_on_a_slow_disk(node: Node) -> None:
    process = node.start("--stdin", "x", preload=node.slow_disk(700))
    process.write(count(0, 100))
    node.wait_for(lambda: node.stream_status().get("rows_read"))
    assert node.end(process, count(100, 200)) == 0, node.said
    assert node.rows()[1:] == count(0, 200).split()


def takes_a_clock_that_is_set(node: Node) -> None:
    """Back by two days, forth by five, and back to where it was."""
    library = compile_library("""
        #include <stdio.h>
        #include <sys/syscall.h>
        #include <sys/time.h>
        #include <time.h>
        #include <unistd.h>
        int gettimeofday(struct timeval *now, void *zone) {
            long shift = 0;
            FILE *file = fopen("shift", "r");
            struct timespec real;
            syscall(SYS_clock_gettime, CLOCK_REALTIME, &real);
            if (file != NULL) {
                if (fscanf(file, "%ld", &shift) != 1) {
                    shift = 0;
                }
                fclose(file);
            }
            now->tv_sec = real.tv_sec + shift;
            now->tv_usec = real.tv_nsec / 1000;
            return 0;
        }
        time_t time(time_t *out) {
            struct timeval now;
            gettimeofday(&now, NULL);
            if (out != NULL) {
                *out = now.tv_sec;
            }
            return now.tv_sec;
        }
        """)

    def has_rows(stream: str, count: int) -> bool:
        return ((node.state / "archive" / stream).exists() and
                len(node.rows(stream)) == count)

    shift = node.folder / "shift"
    log = node.folder / "log"
    log.write_text(count(0, 100))
    words = ("--stdin", "x", "--follow", f"y={log}", "--keep-days", "30")
    process = node.start(*words, preload=library)
    for at, days in enumerate((0, -2, 3, 0)):
        shift.write_text(str(days * 86400))
        process.write(count(100 * at, 100 * at + 100))
        if at != 0:
            with log.open("a") as file:
                file.write(count(100 * at, 100 * at + 100))
        for stream in ("x", "y"):
            node.wait_for(partial(has_rows, stream, 100 * at + 101))
    node.shut_down(process)
    for stream in ("x", "y"):
        # A past day stays in its write-ahead log until maintenance has run.
        days = {path.stem for path in (node.state / "archive" / stream).glob("*.qres*")}
        assert len(days) == 3, days
        assert sorted(node.rows(stream)[1:]) == sorted(count(0, 400).split())
        assert len(node.query(stream, "--last", "1h")) >= 201


def says_what_it_could_not_keep(node: Node) -> None:
    node.state = Path("/dev/null/state")
    assert node.record("1,2\n") == 3
    assert "1 rows lost: cannot create the directory" in node.said, node.said
    assert "continues in a new one" not in node.said, node.said


def gives_columns_of_all_days(node: Node) -> None:
    """Also those that some days lack; what no day has is told once."""
    assert node.record("time,a,b\n2026-12-18T10:00:00Z,1,2\n"
                       "2026-12-19T10:00:00Z,3,4\n") == 0
    assert node.record("time,a,c\n2026-12-19T11:00:00Z,5,6\n") == 0
    assert "x" in node.query()
    assert node.query("x", "--columns", "a") == ["a", "1", "3", "5"]
    assert node.query("x", "--columns", "c") == ["c", "6"]
    for words, told in (
            (("x", "--from", "2026-12-21"),
             "x: no rows in this time range; the latest row is from 2026-12-19T11:00:00Z"),
            (("x", "--columns", "d"), 'x: --columns: unknown column "d"'),
            (("x", "--columns", "d", "--npy"), 'x: --columns: unknown column "d"'),
            (("x", "--from", "10:00"), "x: invalid --from value '10:00'"),
            (("y",), "y: no such stream; `qres query` lists the streams")):
        done = run_program("qres", "query", "--state", node.state, *words)
        assert (done.returncode == 0) == ("no rows" in told), done
        assert done.stdout == ("time,a,c\n" if "no rows" in told else ""), done
        assert done.stderr.startswith(f"qres: {told}"), done.stderr
        assert done.stderr.count("\n") == 1, done.stderr


def passes_a_damaged_file(node: Node) -> None:
    assert node.record(count(0, 40000)) == 0
    path, = (node.state / "archive/x").glob("*.qres")
    content = bytearray(path.read_bytes())
    content[:8] = b"damaged!"
    path.write_bytes(content)
    assert node.record(count(5, 9)) == 0
    assert "continues in a new one" in node.said, node.said
    assert path.read_bytes() == content
    done = run_program("qres", "query", "--state", node.state, "x")
    assert done.returncode != 0 and path.name in done.stderr, done
    assert not done.stdout, done.stdout
    assert node.qres("check", "--state", node.state, "--accept-loss").returncode == 0
    assert node.rows() == ["c1,c2", *count(5, 9).split()]


def passes_damaged_state(node: Node) -> None:
    """And begins anew where somebody took the rows away meanwhile."""
    log = node.folder / "log"
    log.write_text(count(0, 30))
    place = node.state / "follow/x"
    for number in range(2):
        process = node.start("--follow", f"x={log}")
        node.wait_for(lambda: node.stream_status().get("rows_safe") == 30)
        if number == 0:
            node.shut_down(process)
            place.write_text("hm\n")
    shutil.rmtree(node.state / "archive")
    with log.open("a") as file:
        file.write(count(30, 40))
    node.wait_for(lambda: node.stream_status()["rows_safe"] == 40)
    process.kill()
    assert node.end(process) != 0
    assert "the saved read position is corrupt" in node.said, node.said
    assert "a new one: its write-ahead log was deleted" in node.said, node.said
    assert node.qres("check", "--state", node.state, "--accept-loss").returncode == 0
    assert node.rows()[1:] == count(30, 40).split()
    assert node.record("50,1\n") == 0
    assert node.rows()[1:] == [*count(30, 40).split(), "50,1"]


def names_columns_again_where_its_file_is_gone(node: Node) -> None:
    """Who removes *.qres leaves the rows that wait beside it."""
    log = node.folder / "log"
    log.write_text("a,b\n" + count(0, 30))
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.stream_status().get("rows_safe") == 30)
    node.wait_for(lambda: list((node.state / "archive/x").glob("*.qres")))
    path, = (node.state / "archive/x").glob("*.qres")
    path.unlink()
    with log.open("a") as file:
        file.write(count(30, 700))
    node.wait_for(path.exists)
    node.shut_down(process)
    assert node.qres("check", "--state", node.state, "--accept-loss").returncode == 0
    assert node.rows() == ["a,b", *count(30, 700).split()]


def takes_old_files_away(node: Node) -> None:
    assert node.record("1,2\n") == 0
    folder = node.state / "archive/x"
    today = datetime.now(timezone.utc)
    names = [(today - timedelta(days=d)).strftime("%Y-%m-%d.qres")
             for d in (1, 5, 12, 40)]
    for name in names:
        (folder / name).write_bytes(bytes(5000))
    assert node.record("1,2\n", "--keep-days", "10") == 0
    assert [(folder / name).exists() for name in names] == [
        True, True, False, False]
    assert node.record("1,2\n", "--keep-size", "9K") == 0
    assert [(folder / name).exists() for name in names[:2]] == [True, False]
    assert node.qres("check", "--state", node.state, "--accept-loss").returncode == 0
    assert node.rows() == ["c1,c2", "1,2", "1,2", "1,2"]


def shares_no_stream(node: Node) -> None:
    first = node.start("--stdin", "x")
    assert first.stdin is not None
    first.write("1,1\n")
    node.wait_for(lambda: node.stream_status().get("rows_safe") == 1)
    assert node.record("2,2\n") == 3
    assert "1 rows lost" in node.said, node.said
    assert node.end(first) == 0
    assert node.rows() == ["c1,c2", "1,1"]


def shows_a_row(node: Node) -> None:
    assert node.record("a,b\n1,2\n3,4\n", "--test", "--watch-days", "7") == 0
    assert "watch-days 7 is too short" in node.said, node.said
    lines = node.printed.splitlines()
    assert lines[:2] == ["x", "time,a,b"] and lines[2].endswith("Z,1,2")
    # Nobody waits for a file that is not there, or has no row.
    (node.folder / "names").write_text("a,b\n")
    for name, reason in (("missing", "x: missing: No such file"),
                         ("names", "x: no row received")):
        assert node.end(node.start("--test", "--follow", f"x={name}")) == 3
        assert reason in node.said, node.said
    assert not node.state.exists()


def takes_years_of_history(node: Node) -> None:
    """Days that come by hundreds wait as rows for a process that codes them."""
    day = datetime.now(timezone.utc) - timedelta(days=40)
    rows = [f"{(day + timedelta(hours=i)).strftime('%Y-%m-%dT%H:00:00Z')},{i % 9}"
            for i in range(900)]
    text = "\n".join(["t,n", *rows, ""])
    folder = node.state / "archive/x"
    (node.folder / "log").write_text(text)
    process = node.start("--follow", "x=log", "--watch-days", "0")
    node.wait_for(lambda: len(list(folder.glob("*.qres-tail"))) > 20)
    node.wait_for(lambda: node.has_safe("x", len(rows)))
    process.kill()
    assert node.end(process) != 0
    assert node.query("x")[1:] == rows
    process = node.start("--follow", "x=log", "--watch-days", "0")
    node.wait_for(lambda: len(list(folder.glob("*.qres-tail"))) <= 3)
    node.shut_down(process)
    assert node.query("x")[1:] == rows
    # What ends by itself leaves nothing to others.
    shutil.rmtree(node.state)
    assert node.record(text) == 0
    assert not list(folder.glob("*.qres-tail"))
    assert node.query("x")[1:] == rows


def tells_which_column_lies(node: Node) -> None:
    rows = stations(600)
    hook = node.folder / "hook"
    hook.write_text('#!/bin/sh\nprintf "%s|" "$@" >>told\n')
    hook.chmod(0o755)
    assert node.record("\n".join(rows[:-48]) + "\n") == 0
    process = node.start("--stdin", "x", "--exec", str(hook))
    node.wait_for(lambda: node.stream_status().get("events"))
    text = run_program("qres", "node", "status", "--state", node.state).stdout
    assert node.end(process) == 0
    for event in ("suspect|x|column Dongsi has been faulty since ",
                  "frozen|x|column Huairou has been stuck since ",
                  "missing|x|column Shunyi has been offline since "):
        assert event in (node.folder / "told").read_text(), event
        assert event.replace("|x|", ": ") in text, text
    # Told once, and its end.
    assert node.tend("x") == [f"old {kind}" for kind in (
        "suspect x: Dongsi", "frozen x: Huairou", "missing x: Shunyi")]
    assert node.record("\n".join([rows[0], *rows[-48:]]) + "\n") == 0
    assert node.tend("x") == ["old missing x: Shunyi", "end healthy x: Dongsi",
                              "end healthy x: Huairou"]
    assert node.tend("x", "--watch-days", "0") == []


def tells_what_a_file_has_of_the_past(node: Node) -> None:
    """Who lies by now, but no storm of the weeks before."""
    log = node.folder / "log"
    log.write_text("\n".join([*stations(900)[:-48], ""]))
    storm = node.folder / "storm"
    storm.write_text("".join(f"{i % 7},{i * i * i % 10007 if i > 2000 else i % 5}\n"
                             for i in range(2400)))
    process = node.start("--follow", f"x={log}", "--follow", f"y={storm}",
                         preload=node.slow_disk(10))
    node.wait_for(lambda: node.stream_status().get("events"))
    node.shut_down(process)
    assert "x: column Dongsi has been faulty " in node.said, node.said
    assert "anomaly detected" not in node.said, node.said


def is_quiet_about_strangers(node: Node) -> None:
    """Two streams that share nothing, one of them with an outage."""
    rows = stations(400)
    for stream, column in (("a", 1), ("b", 3)):
        text = "".join(f"{row.split(',')[0]},{i * i % 101 if i else 'n'}\n"
                       if stream == "b" else
                       f"{row.split(',')[0]},{row.split(',')[column]}\n"
                       for i, row in enumerate(rows))
        assert node.end(node.start("--stdin", stream), text) == 0
    path = node.folder / "q.ini"
    path.write_text("[stream a]\nudp = 1\n[stream b]\nudp = 2\n")
    assert node.tend("a", "--config", str(path)) == []


def codes_old_days_anew(node: Node) -> None:
    day = datetime.now(timezone.utc) - timedelta(days=3)
    kept = []
    for first in range(0, 3000, 600):
        rows = [f"{day.strftime('%Y-%m-%dT')}{i // 60 % 24:02}:{i % 60:02}:00Z,"
                f"{i * i % 1009}" for i in range(first, first + 600)]
        kept += rows
        assert node.record("t,n\n" + "\n".join(rows) + "\n") == 0
    kept.sort(key=lambda row: row.split(",")[0])
    path, = (node.state / "archive/x").glob("*.qres")
    before = path.stat().st_size
    # Not while it is recorded, and whole whenever that is killed.
    rng = random.Random(8)
    for _ in range(KILLS // 4):
        process = node.start("--tend", "--stdin", "x", "--watch-days", "0")
        time.sleep(rng.uniform(0, 0.1))
        process.kill()
        process.finish()
        assert node.query("x")[1:] == kept
    assert node.tend("x") in ([f"x: compacted {path.stem} from"], [])
    assert path.stat().st_size < before, (path.stat().st_size, before)
    assert node.query("x")[1:] == kept
    assert node.tend("x") == []
    assert [entry.name for entry in path.parent.iterdir()] == [path.name]


def record_twenty_files(node: Node, limit_s: float) -> bool:
    """Whether the recorder's anonymous memory falls below 1,200 KiB afterwards."""
    streams = 20
    words = []
    for i in range(streams):
        (node.folder / f"f{i}").write_text("a,b\n" + count(0, 1000))
        words += ["--follow", f"s{i}={node.folder}/f{i}"]
    process = node.start(*words)
    for first in (1000, 2000):
        node.wait_for(lambda: node.stream_status().get("rows_safe") == first)
        for i in range(streams):
            with (node.folder / f"f{i}").open("a") as file:
                file.write(count(first, first + 1000))
    node.wait_for(lambda: [row["rows_safe"] for row in node.status().get("streams", ())]
                  == [3000] * streams)
    memory = Path(f"/proc/{process.pid}/smaps_rollup")
    program = (BUILD / "qresd").read_bytes()
    is_watched = b"__asan_init" in program or b"__gcov" in program

    def is_small() -> bool:
        return (is_watched or not memory.exists()
                or int(memory.read_text().split("Anonymous:")[1].split()[0]) < 1200)

    # Free pages are returned once per second.
    end = time.monotonic() + limit_s
    while not (was_small := is_small()) and time.monotonic() < end:
        time.sleep(0.1)
    node.shut_down(process)
    assert node.said.count(" 3000 rows synced") == streams, node.said
    return was_small


def stays_small(node: Node) -> None:
    """Rows that wait for their group take no memory.

    The order in which the writer threads run can leave some 60 KiB more in partly
    used pages. Retained rows would show in every run, so the best one counts.
    """
    for run, limit_s in enumerate((10, 10, 10, HANG_LIMIT_S)):
        node.state = node.folder / f"state{run}"
        if record_twenty_files(node, limit_s):
            return
    raise AssertionError("the recorder keeps over 1,200 KiB")


CASES: Iterable[Callable[[Node], None]] = (
    records_what_is_printed, goes_on_at_the_next_start, keeps_tables_apart,
    keeps_a_table_that_grows, follows_a_file,
    follows_a_file_that_is_written_anew, waits_for_another_recorder,
    reads_to_the_end_of_a_moved_file, reads_to_the_end_of_a_copied_file,
    reads_a_copy_at_the_next_start, passes_over_no_row_of_another_file,
    reads_a_file_that_was_moved_behind_its_back,
    counts_back_by_the_clock_of_the_stream,
    keeps_what_follows_a_zero_byte,
    takes_datagrams, puts_what_speaks_together_into_a_row,
    refuses_wrong_settings, reads_settings,
    reads_settings_again, says_that_its_clock_is_another, waits_for_no_program,
    misses_nothing_while_it_reads_settings, handles_signals_during_a_reload,
    reports_a_loss_when_stopped_during_a_reload,
    loses_nothing_when_killed, reads_each_line_once,
    gathers_each_line_once, joins_each_line_of_its_parts_once, joins_every_cell_of_its_parts,
    keeps_all_when_power_fails, knows_what_it_said_when_power_fails,
    waits_for_a_full_disk, waits_for_a_disk_that_is_read_only,
    keeps_the_end_of_a_table_on_a_full_disk,
    ends_on_a_slow_disk, loses_no_row_with_its_coder, takes_a_clock_that_is_set, says_what_it_could_not_keep, passes_a_damaged_file,
    gives_columns_of_all_days,
    passes_damaged_state, names_columns_again_where_its_file_is_gone,
    takes_old_files_away,
    shares_no_stream, shows_a_row, takes_years_of_history, tells_which_column_lies,
    tells_what_a_file_has_of_the_past,
    is_quiet_about_strangers, codes_old_days_anew, stays_small)


if __name__ == "__main__":
    sys.exit(main(CASES))
