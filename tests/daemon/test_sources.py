#!/usr/bin/env python3
"""test_sources.py: replaced files, FIFOs, serial ports and dropped datagrams.

Usage: test_sources.py BUILD [CASE...]. Prints TAP.
"""

import os
import pty
import re
import shutil
import signal
import socket
import subprocess
import sys
import termios
import time
import urllib.request

from harness import BUILD, compile_library, controlled_disk, count, free_ports, main

HEAD = "a,b\n"


def table(*ranges):
    return ["a,b", *(row for pair in ranges for row in count(*pair).split())]


def await_row(node, number, stream="x"):
    node.wait_for(lambda: node.rows(stream)[-1:] == count(number, number + 1).split())


def follow_until(node, path, number):
    process = node.start("--follow", f"x={path}")
    await_row(node, number)
    node.shut_down(process)


def replace(path, text):
    """As rsync and editors do."""
    path.with_name("next").write_text(text)
    path.with_name("next").rename(path)


def append(path, text):
    with path.open("a") as file:
        file.write(text)


# ---- a followed file is identified by its content ---------------------------


def longer_copy_while_running(node):
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 100) + "100,")
    process = node.start("--follow", f"x={log}")
    await_row(node, 99)
    for end in (110, 120, 9000):
        replace(log, HEAD + count(0, end))
        await_row(node, end - 1)
    node.shut_down(process)
    assert node.rows() == table((0, 9000))
    assert node.rows("x.text") == []


def longer_copy_between_runs(node):
    """After an orderly end and after a kill."""
    log = node.folder / "log"
    for end, number in ((2, signal.SIGTERM), (900, signal.SIGKILL), (950, 15)):
        replace(log, HEAD + count(0, end))
        process = node.start("--follow", f"x={log}")
        await_row(node, end - 1)
        process.send_signal(number)
        node.end(process)
    assert node.rows() == table((0, 950))


def state_and_file_restored_elsewhere(node):
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 500))
    follow_until(node, log, 499)
    node.state = shutil.copytree(node.state, node.folder / "restored")
    copy = node.folder / "copy"
    copy.write_text(HEAD + count(0, 501))
    follow_until(node, copy, 500)
    assert node.rows() == table((0, 501))


def card_mounted_after_the_start(node):
    """Its files have other inodes, and the log was rotated meanwhile."""
    card, other = node.folder / "card", node.folder / "other"
    card.mkdir()
    (card / "log").write_text(HEAD + count(0, 50))
    follow_until(node, card / "log", 49)
    other.mkdir()
    (other / "log.1").write_text(HEAD + count(0, 60))
    (other / "log").write_text(HEAD + count(60, 70))
    card.rename(node.folder / "unmounted")
    process = node.start("--follow", f"x={card}/log")
    node.hear(process, "waiting for")
    other.rename(card)
    await_row(node, 69)
    node.shut_down(process)
    assert node.rows() == table((0, 70))


def rotated_file_gets_the_old_inode(node):
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 50))
    follow_until(node, log, 49)
    log.write_text(HEAD + count(900, 990))
    log.rename(f"{log}.1")
    log.write_text(HEAD + count(0, 51))
    follow_until(node, log, 50)
    assert node.rows() == table((0, 51))


def slow_copy_in_place(node):
    """As cp, scp and rsync --inplace write: empty, then growing."""
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 5000))
    process = node.start("--follow", f"x={log}")
    await_row(node, 4999)
    text = HEAD + count(0, 5010)
    with log.open("w", buffering=1) as file:
        time.sleep(1.2)
        file.write(text[:20001])
        file.flush()
        node.hear(process, "is a shorter copy")
        file.write(text[20001:])
    await_row(node, 5009)
    node.shut_down(process)
    assert node.rows() == table((0, 5010))


def older_backup_that_continues(node):
    """Once while the recorder runs and once while it does not."""
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 120))
    process = node.start("--follow", f"x={log}")
    await_row(node, 119)
    replace(log, HEAD + count(0, 80))
    node.hear(process, "is a shorter copy")
    append(log, count(200, 205))
    await_row(node, 204)
    node.shut_down(process)
    replace(log, HEAD + count(0, 40) + count(300, 500))
    follow_until(node, log, 499)
    assert node.rows() == table((0, 120), (200, 205), (300, 500))


def older_backup_of_a_long_file(node):
    """Where the marks are sparse, no row is lost and repeats are announced."""
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 20000))
    follow_until(node, log, 19999)
    replace(log, HEAD + count(0, 19000) + count(30000, 31000))
    follow_until(node, log, 30999)
    found = node.rows()
    assert found[:20001] + found[-1000:] == table((0, 20000), (30000, 31000))
    assert 0 < len(found) - 21001 < 500
    assert "may be recorded twice" in node.said, node.said


def other_file_with_the_same_ends(node):
    """The header and the last 64 bytes before the position are the same."""
    log = node.folder / "log"
    rest = ",0" * 40
    head = "n" + ",c" * 40 + "\n"
    for first in (100, 200):
        log.write_text(head + "".join(f"{first + i}{rest}\n" for i in range(20)))
        process = node.start("--follow", f"x={log}")
        node.wait_for(lambda last=f"{first + 19}{rest}": last in node.rows())
        node.shut_down(process)
    assert len(node.rows()) == 41


def rotated_log_of_constant_readings(node):
    log = node.folder / "log"
    log.write_text("0\n" * 3)
    process = node.start("--follow", f"x={log}")
    node.wait_for(lambda: node.has_safe("x", 3))
    for suffix, lines, total in ((".1", 5, 8), ("-20261220", 9, 17)):
        log.rename(f"{log}{suffix}")
        replace(log, "0\n" * lines)
        node.wait_for(lambda total=total: node.has_safe("x", total))
    log.write_text("0\n" * 2)
    node.wait_for(lambda: node.has_safe("x", 19))
    node.shut_down(process)


def rotated_logs_with_the_same_preamble(node):
    """By renaming and by copytruncate, and while no recorder is running."""
    log = node.folder / "log"
    top = "".join(f"# setting {name}\n" for name in "abcdefghij") + HEAD
    log.write_text(top + count(0, 20))
    process = node.start("--follow", f"x={log}")
    for first, rotate in ((20, os.rename), (40, shutil.copy)):
        await_row(node, first - 1)
        rotate(log, f"{log}.1")
        log.write_text(top + count(first, first + 20))
    await_row(node, 59)
    node.shut_down(process)
    shutil.copy(log, f"{log}.1")
    log.write_text(top + count(60, 65))
    follow_until(node, log, 64)
    assert node.rows() == table((0, 65))


def writer_that_reopens_late(node):
    """logrotate creates the new file before it signals the writer."""
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 20))
    process = node.start("--follow", f"x={log}")
    await_row(node, 19)
    old = log.rename(f"{log}.1")
    log.touch()
    for number in (20, 21):
        append(old, count(number, number + 1))
        await_row(node, number)
    append(log, count(22, 25))
    await_row(node, 24)
    node.shut_down(process)
    assert node.rows() == table((0, 25))


def edit_above_an_incomplete_line(node):
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 20) + "20,4")
    process = node.start("--follow", f"x={log}")
    await_row(node, 19)
    replace(log, HEAD + count(0, 19) + "19,361.0\n" + count(20, 21))
    await_row(node, 20)
    node.shut_down(process)
    assert node.rows() == [*table((0, 20)), "19,361.0", "20,400"]


def unreadable_position_repeats_nothing(node):
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 5))
    follow_until(node, log, 4)
    position = node.state / "follow/x"
    saved = position.rename(node.folder / "saved")
    position.symlink_to("x")  # opening it fails with ELOOP
    process = node.start("--follow", f"x={log}")
    node.hear(process, "cannot read the saved read position")
    saved.rename(position)
    append(log, count(5, 7))
    await_row(node, 6)
    node.shut_down(process)
    assert node.rows() == table((0, 7))


def stop_during_a_slow_retry(node):
    """Lines that were read during the retry are written before the end."""
    library = controlled_disk(node)
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 3))
    process = node.start("--follow", f"x={log}", preload=library)
    node.wait_for(lambda: node.has_safe("x", 3))
    (node.folder / "broken").touch()
    append(log, count(3, 6))
    node.hear(process, "writing failed")
    (node.folder / "broken").rename(node.folder / "slow")
    node.wait_for((node.folder / "entered").exists)
    append(log, count(6, 12))
    node.wait_for(lambda: node.stream_status()["rows_read"] == 12)
    process.terminate()
    time.sleep(6.5)  # longer than the recorder retries a failing disk at its end
    (node.folder / "slow").unlink()
    assert node.end(process) == 0, node.said
    assert node.rows() == table((0, 12))


def stream_fed_by_other_means_between_runs(node):
    """Rows from standard input are not mistaken for lines of the file."""
    log = node.folder / "log"
    log.write_text(HEAD + count(0, 5))
    follow_until(node, log, 4)
    assert node.record(HEAD + count(100, 103)) == 0
    append(log, count(5, 10))
    follow_until(node, log, 9)
    assert node.rows() == table((0, 5), (100, 103), (5, 10))


def read_error_is_reported_and_repeats_nothing(node):
    library = compile_library(
        """
        #include <errno.h>
        #include <stdio.h>
        #include <string.h>
        #include <sys/syscall.h>
        #include <unistd.h>
        ssize_t pread64(int fd, void *bytes, size_t size, off64_t offset) {
            char link[40], path[4096] = "";
            sprintf(link, "/proc/self/fd/%d", fd);
            if (readlink(link, path, sizeof path - 1) > 0 &&
                strstr(path, "/card.csv") && access("broken", F_OK) == 0) {
                errno = EIO;
                return -1;
            }
            return syscall(SYS_pread64, fd, bytes, size, offset);
        }
        """,
    )
    log = node.folder / "card.csv"
    log.write_text(HEAD + count(0, 30))
    process = node.start("--follow", f"x={log}", preload=library)
    await_row(node, 29)
    (node.folder / "broken").touch()
    node.hear(process, f"cannot read {log}: Input/output error")
    append(log, count(30, 40))
    (node.folder / "broken").unlink()
    await_row(node, 39)
    node.shut_down(process)
    assert node.rows() == table((0, 40))


# ---- FIFOs and serial ports -------------------------------------------------


def fifo_without_a_writer_blocks_nothing(node):
    os.mkfifo(node.folder / "fifo")
    os.mkfifo(node.folder / "log.1")
    (node.folder / "log").write_text(HEAD + count(0, 5))
    process = node.start("--follow", "f=fifo", "--follow", "x=log")
    await_row(node, 4)
    replace(node.folder / "log", HEAD + count(5, 7))
    await_row(node, 6)
    node.shut_down(process)


def fifo_with_one_writer_after_another(node):
    fifo = node.folder / "fifo"
    os.mkfifo(fifo)
    process = node.start("--follow", f"x={fifo}", *node.restartable())
    fifo.write_text(HEAD + count(0, 5).rstrip())  # closing ends the line
    await_row(node, 4)
    for number in range(5, 25):
        fifo.write_text(count(number, number + 1))
    fifo.write_text(count(25, 60000))  # more than may wait for the disk
    await_row(node, 59999)
    process.send_signal(signal.SIGHUP)
    process.wait_for_log("(?s)reloading.*recording to")
    node.reload_by_restart(process)
    node.hear(process, "restart qresd")
    fifo.unlink()
    os.mkfifo(fifo)
    with fifo.open("w") as writer:
        writer.write(count(60000, 60002) + "60002,12")
        writer.flush()
        node.shut_down(process)
    assert node.rows() == table((0, 60002))
    assert node.rows("x.text") == ["line", '"60002,12"']


def fifo_as_a_part_and_in_a_test(node):
    fifo = node.folder / "fifo"
    os.mkfifo(fifo)
    process = node.start("--test", "--follow", f"x={fifo}")
    fifo.write_text(HEAD + "1,2\n")
    assert node.end(process) == 0 and node.printed.endswith("Z,1,2\n"), node.said
    process = node.start("--follow", f"x/p={fifo}")
    fifo.write_text(HEAD + count(0, 3))
    await_row(node, 2)
    node.shut_down(process)
    assert node.rows() == ["p.a,p.b", *count(0, 3).split()]


def plug(node, speed):
    """The device side of a new terminal, at the path "port"."""
    device, port = pty.openpty()
    mode = termios.tcgetattr(port)
    mode[4] = mode[5] = speed
    termios.tcsetattr(port, termios.TCSANOW, mode)
    (node.folder / "next").symlink_to(os.ttyname(port))
    (node.folder / "next").rename(node.folder / "port")
    node.wait_for(lambda: not termios.tcgetattr(port)[3] & termios.ECHO)
    os.close(port)
    return device


def serial_port_that_is_plugged_in_again(node):
    process = node.start("--follow", "x=port")
    device = plug(node, termios.B115200)
    os.write(device, (HEAD + count(0, 20)).replace("\n", "\r\n").encode() + b"20,4")
    await_row(node, 19)
    os.set_blocking(device, False)
    try:
        echo = os.read(device, 100)
    except BlockingIOError:
        echo = b""
    assert echo == b""
    (node.folder / "port").unlink()
    os.close(device)
    node.hear(process, "cannot read port")
    device = plug(node, termios.B9600)
    assert termios.tcgetattr(device)[4] == termios.B115200
    os.write(device, count(21, 30).replace("\n", "\r").encode())
    await_row(node, 29)
    node.shut_down(process)
    os.close(device)
    assert node.rows() == table((0, 20), (21, 30))
    assert node.rows("x.text") == ["line", '"20,4"']


def serial_port_opened_within_a_line(node):
    """The mock gives a terminal modem lines, and stops the clock of libuv."""
    library = compile_library(
        """
        #include <sys/syscall.h>
        #include <asm/ioctls.h>
        #include <unistd.h>
        int ioctl(int fd, unsigned long request, void *argument) {
            return request == TIOCMGET ? 0 : syscall(SYS_ioctl, fd, request, argument);
        }
        unsigned long long uv_hrtime(void) { return 1; }
        """,
    )
    process = node.start("--follow", "x=port", preload=library)
    device = plug(node, termios.B9600)
    os.write(device, b"5,1013\n21.5,1013\n")
    node.wait_for(lambda: node.rows() == ["c1,c2", "21.5,1013"])
    node.shut_down(process)
    os.close(device)
    assert node.rows("x.text") == ["line", '"5,1013"']


def paths_that_cannot_be_followed(node):
    with socket.socket(socket.AF_UNIX) as server:
        server.bind(f"/proc/self/fd/{os.open(node.folder, os.O_RDONLY)}/socket")
        for path in ("socket", os.devnull):
            assert node.end(node.start("--test", "--follow", f"x={path}")) == 3
            assert f"{path}: Operation not supported" in node.said, node.said


# ---- datagrams --------------------------------------------------------------

SENT = 20000


def flood(process, port):
    """More datagrams than the receive buffer holds, while nothing reads them."""
    process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WNOWAIT)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for number in range(SENT):
            sender.sendto(b"%d,7" % number, ("127.0.0.1", port))


def kernel_drops_are_counted(node):
    (port,) = free_ports(1)
    has_http = b"/api/v1/streams" in (BUILD / "qresd").read_bytes()
    process = node.start("--udp", f"x={port}", *["--http", "0"] * has_http)
    node.hear(process, "listening on" if has_http else "recording to")
    flood(process, port)
    process.send_signal(signal.SIGCONT)
    node.hear(process, "the kernel has dropped")
    dropped = node.stream_status()["datagrams_dropped"]
    assert dropped > 0
    node.wait_for(lambda: node.has_safe("x", SENT - dropped))
    text = subprocess.check_output(
        [BUILD / "qres", "node", "status", "--state", node.state], text=True
    )
    assert f"{dropped} datagrams dropped" in text, text
    if has_http:
        address = re.search(r"http://[\w.]+:\d+", node.heard)[0]
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        metrics = direct.open(f"{address}/metrics").read().decode()
        assert f'datagrams_dropped_total{{stream="x"}} {dropped}\n' in metrics
    process.terminate()
    assert node.end(process) == 3


def queued_datagrams_are_read_at_the_end(node):
    (port,) = free_ports(1)
    process = node.start("--udp", f"x={port}")
    node.hear(process, "recording to")
    flood(process, port)
    process.terminate()
    process.send_signal(signal.SIGCONT)
    assert node.end(process) == 3
    dropped = int(re.findall(r"kernel has dropped (\d+)", node.said)[-1])
    assert len(node.rows()[1:]) + dropped == SENT


CASES = (
    stop_during_a_slow_retry,
    rotated_logs_with_the_same_preamble,
    writer_that_reopens_late,
    edit_above_an_incomplete_line,
    unreadable_position_repeats_nothing,
    longer_copy_while_running,
    longer_copy_between_runs,
    state_and_file_restored_elsewhere,
    card_mounted_after_the_start,
    rotated_file_gets_the_old_inode,
    slow_copy_in_place,
    older_backup_that_continues,
    older_backup_of_a_long_file,
    other_file_with_the_same_ends,
    rotated_log_of_constant_readings,
    stream_fed_by_other_means_between_runs,
    read_error_is_reported_and_repeats_nothing,
    fifo_without_a_writer_blocks_nothing,
    fifo_with_one_writer_after_another,
    fifo_as_a_part_and_in_a_test,
    serial_port_that_is_plugged_in_again,
    serial_port_opened_within_a_line,
    paths_that_cannot_be_followed,
    kernel_drops_are_counted,
    queued_datagrams_are_read_at_the_end,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
