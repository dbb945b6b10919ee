#!/usr/bin/env python3
"""test_forward.py: one recorder forwards to another over HTTP.

Usage: test_forward.py BUILD [KILLS] [CASE...]. Prints TAP.
"""

import errno
import http.client
import os
import random
import shutil
import signal
import struct
import subprocess
import sys
import time
from pathlib import Path

from forward_peers import T0, Mock, Site, forward, lines, secret_file
from harness import (
    BUILD,
    HANG_LIMIT_S,
    KILLS,
    ROOT,
    compile_library,
    controlled_disk,
    copy_live_directory,
    main,
    tap,
)


def pair(node):
    central = Site(node, "central")
    return Site(node, "north", *forward(central.url)), central


def record_days_ago(node, days, text, *options):
    now = int(time.time())
    clock = f"{now},{now - days * 86400},1"
    process = node.start("--stdin", "x", *options, QRES_CLOCK=clock)
    assert node.end(process, text) == 0, node.said


def rows_arrive_unchanged_with_their_site(node):
    north, central = (site.start() for site in pair(node))
    north.put(
        f'K\\ ü,id=a\\,b t=0.30000000000000004,n=-9223372036854775808i {T0}\n'
        f'K\\ ü,id=c u=18446744073709551615u,on=t,s="a,\n\\"b",e="" {T0 + 1}\n'
        f'K\\ ü,id=c t="text",n=1i {T0 + 2}\nK\\ ü,id=c t=-0\nK\\ ü,id=c t=1e300\n'
    )
    north.wait(sent=5, backlog=0, is_up=True)
    assert central.table("K ü") == [
        row | {"site": "north"} for row in north.table("K ü")
    ]
    assert north.metric(f'qres_forward_sent_rows_total{{target="{central.url}"}}') == 5
    assert central.metric('qres_receive_rows_total{site="north"}') == 5
    assert "libcurl" not in Path(f"/proc/{north.process.pid}/maps").read_text()
    north.stop()
    central.stop()


def log_of_the_receiver_does_not_repeat_tags(node):
    north, central = (site.start() for site in pair(node))
    for end in range(2000, 12000, 2000):
        north.put(lines(end - 2000, end, "m,room=cellar"))
        central.expect(range(end))
    logs = [path.read_bytes() for path in central.node.state.glob("wal/*")]
    assert 1 <= b"".join(logs).count(b"room=cellar") < 5


def late_rows_and_updates_arrive_after_compaction(node):
    north, central = (site.start() for site in pair(node))
    north.put(f"m,id=a v=1,w=1 {T0}\nm,id=a v=2 {T0 + 1}")
    north.wait(sent=2)
    central.stop()
    north.put(f"m,id=a v=3,x=4 {T0}\nm,id=a v=5 1000000000")
    north.put("".join(f"m,id=b v=1,rare{i}=2 {T0 + 2 + i}\n" for i in range(600)))
    north.wait(backlog=602, is_up=False)
    north.stop()
    north.node.tend("x")
    central.start()
    north.start().wait(sent=602, backlog=0)
    assert central.table() == [row | {"site": "north"} for row in north.table()]


def table_rows_arrive_before_the_exit(node):
    central = Site(node, "central").start()
    options = (*forward(central.url), "--time-zone", "x=Europe/Berlin")
    head = "time,n,state\n"
    text = '2025-10-26 02:30:00,1,"a,b"\n2025-10-26 02:30:00,2.5,\n'
    assert node.record(head + text, *options) == 0
    text = "2025-10-26 04:00:00,3,on\n2025-01-01 01:00:00,0,late\n"
    assert node.record(head + text, *options) == 0
    assert "forwarded 2 rows" in node.said, node.said
    rows = central.table("x")
    site = (node.state / "forward/site").read_text().strip()
    assert [list(row.values()) for row in rows] == [
        ["2025-01-01T00:00:00Z", site, "0", "late"],
        ["2025-10-26T00:30:00Z", site, "1", "a,b"],
        ["2025-10-26T00:30:00Z", site, "2.5", ""],
        ["2025-10-26T03:00:00Z", site, "3", "on"],
    ], rows
    assert [path.name for path in central.node.state.glob("archive/*")] == ["x"]
    # Another file of the same name and length.
    for path in node.state.glob("archive/x/2025-01-01.qres*"):
        path.unlink()
    assert node.record(head + "2025-01-01 02:00:00,7,new\n") == 0
    assert node.record("", *options) == 0
    assert len(central.table("x")) == 5


def real_values_arrive_exactly(node):
    north, central = pair(node)
    central.start()
    text = (ROOT / "samples/jena.csv").read_text()
    assert north.node.record(text, *north.options) == 0
    sent, stored = north.table("x"), central.table("x")
    assert len(sent) == len(stored) == text.count("\n") - 1
    for name in list(sent[0])[1:]:
        assert [float(r[name]) for r in sent] == [float(r[name]) for r in stored]


def damaged_row_group_costs_only_its_rows(node):
    north, central = pair(node)
    source, path = node.folder / "x.csv", north.node.state / "archive/x/2025-01-01.qres"
    rows = (f"2025-01-01T00:00:00Z,{i},{i**3 % 99991}\n" for i in range(3000))
    source.write_text("time,n,v\n" + "".join(rows))
    path.parent.mkdir(parents=True)
    command = [BUILD / "qres", "compress", "--group", "1000", source, "-o", path]
    subprocess.run(command, check=True, capture_output=True)
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)
    central.start()
    north.start().wait(sent=2000, dropped=1000, backlog=0)
    assert central.numbers(stream="x") == [*range(1000), *range(2000, 3000)]


def unsynced_rows_are_not_sent(node):
    north, central = pair(node)
    central.start()
    trigger = north.node.folder / "broken"
    north.start(preload=controlled_disk(node)).put(lines(0, 5))
    north.wait(sent=5)
    trigger.touch()
    assert north.ask("POST", "/write", "m n=5i").status == 503
    north.wait(problem="cannot sync", sent=5, backlog=1)
    trigger.unlink()
    central.expect(range(6))


def backlog_of_several_windows_arrives_once(node):
    central, count = Site(node, "central").start("--anomaly-sensitivity", "off"), 70000
    more = ",a=1,b=2,c=3,d=4,e=5"
    rows = (f"m n={i}i{more} {T0 - i % 3 * 3000000 + i}\n" for i in range(count))
    assert node.record("".join(rows)) == 0
    text = "n,a,b,c,d,e\n" + "".join(f"{i},1,2,3,4,5\n" for i in range(count))
    sender = node.start("--stdin", "t", "--site", "north", *forward(central.url))
    assert node.end(sender, text) == 0
    assert central.metric('qres_receive_rows_total{site="north"}') == 2 * count
    for stream in "mt":
        numbers = central.numbers("--columns", "n", stream=stream)
        assert numbers == [*range(count)], (stream, len(numbers), node.said)


def kills_lose_and_duplicate_nothing(node):
    seed = random.randrange(1 << 32)
    print(f"# seed {seed}")
    dice, log = random.Random(seed), node.folder / "log"
    log.write_text("n,v\n")
    north, central = pair(node)
    north.options += ("--follow", f"t={log}", "--sync", "10ms")
    central.start()
    north.start()
    for first in range(0, 200 * KILLS, 200):
        with log.open("a") as file:
            file.writelines(f"{i},1\n" for i in range(first, first + 200))
        north.put(lines(first, first + 200))
        time.sleep(dice.random() * 0.2)
        victim = dice.choice([north, central])
        victim.kill()
        victim.start()
    central.expect(range(200 * KILLS))
    central.expect(range(200 * KILLS), stream="t")


def lost_replies_and_power_cuts_duplicate_nothing(node):
    central = Site(node, "central")
    central.start(preload=central.node.note_synced())
    loses = [True]

    def relay(body):
        link = http.client.HTTPConnection("127.0.0.1", central.port, HANG_LIMIT_S)
        kind = "application/vnd.qres.forward" if body else "text/plain"
        link.request("POST", "/write", body, {"Content-Type": kind})
        reply = link.getresponse().read()
        is_lost = loses and body[4:5] == b"\2"
        return (502, b"", {}) if is_lost else (200, reply, {"X-Qres-Forward": "1"})

    north = Site(node, "north", *forward(Mock(relay).url)).start()
    north.put(lines(0, 10))
    north.wait(problem="502", backlog=10)
    central.kill()
    central.node.disk.cut_power()
    assert central.numbers() == [*range(10)]
    central.start().stop()  # the receipt is now in its file
    north.put(lines(10, 20))
    central.start()
    loses.clear()
    north.wait(sent=20, backlog=0)
    central.expect(range(20))
    assert central.metric("qres_receive_duplicates_total") >= 1


def full_disk_at_the_receiver_only_delays_rows(node):
    north, central = pair(node)
    central.start(preload=central.node.note_synced())
    north.start().put(lines(0, 10))
    north.wait(sent=10)
    central.node.disk.plan(fail=1, count=10**9, error=errno.ENOSPC)
    north.put(lines(10, 20))
    north.wait(problem="No space", backlog=10, rejected=0)
    central.node.disk.plan()
    north.wait(sent=20)
    central.expect(range(20))


def restored_and_wiped_gateways_lose_nothing(node):
    north, central = (site.start() for site in pair(node))
    state, backup = north.node.state, node.folder / "backup"
    north.put(lines(0, 10))
    north.wait(sent=10)
    copy_live_directory(state, backup, "run")
    north.put(lines(10, 30))
    north.wait(sent=30)
    north.kill()
    central.stop()
    shutil.rmtree(state)
    backup.rename(state)
    north.start().put(lines(30, 100))  # at positions that the receiver has seen
    central.start().expect(range(100))
    for first, directory in (100, state / "archive/m"), (110, state):
        north.stop()
        shutil.rmtree(directory)
        north.start().put(lines(first, first + 10))
        central.expect(range(first + 10))


def clones_are_both_stored_and_reported(node):
    north, central = (site.start() for site in pair(node))
    north.put(lines(0, 10))
    north.wait(sent=10)
    clone = Site(node, "clone", *north.options)
    clone.name = "north"
    copy_live_directory(north.node.state, clone.node.state, "run")
    for first, site in (10, clone.start()), (20, north):
        site.put(lines(first, first + 10))
        central.expect(range(first + 10))
    central.hear("north: two senders use this site name")


def chains_work_and_loops_end(node):
    a, b, c = (Site(node, name) for name in "abc")
    for site, target in (a, b), (b, c), (c, a):
        site.start(*forward(target.url))
    a.put(f"m n=1i {T0}\nm,site=b n=2i {T0 + 1}")  # a device's own tag
    c.wait(rejected=2, sent=0, backlog=0)
    c.hear("forwarding loop")
    assert [row["site"] for row in c.table()] == ["b/a", "b/a/b"]
    assert a.numbers() == [1, 2]


def own_address_is_refused_and_holds_up_no_other(node):
    north, central = pair(node)
    central.start()
    north.start(*forward(north.url)).put(lines(0, 3))
    north.wait(1, problem="forwarding loop", backlog=3)
    north.wait(0, sent=3)
    assert north.numbers() == [0, 1, 2]


def rejected_rows_can_be_posted_later(node):
    north, central = pair(node)
    central.start("--post", "m", "--max-series", "1")
    north.start().put(lines(0, 5) + "other,id=a n=1\nother,id=b n=2")
    north.wait(rejected=5, sent=2, backlog=0)
    north.hear("belongs to another source")
    central.stop()
    assert central.start().write(north.rejected_text(), "/write").status == 204
    assert central.numbers() == [4]  # line protocol merges equal times
    assert central.numbers(stream="other") == [1, 2]


def sender_is_restarted_and_reloaded(node):
    token = secret_file(node, text="a-token-for-this-test")
    north, central = pair(node)
    central.start("--token-file", token)
    north.start("--forward-credentials-file", token).put(lines(0, 10))
    north.wait(sent=10)
    north.kill_children()
    north.put(lines(10, 20))
    central.expect(range(20))
    north.hear("resumed")
    north.node.heard = ""
    north.process.send_signal(signal.SIGHUP)
    north.hear("recording to")
    north.put(lines(20, 30))
    central.expect(range(30))
    north.wait(sent=40, backlog=0)  # the killed sender had not saved its cursor


def expired_pair(node):
    north, central = pair(node)
    record_days_ago(north.node, 9, "n,v\n1,1\n2,2\n")
    record_days_ago(north.node, 9, "m,id=a n=1i\nm,id=a n=2i\nm,id=a n=3i\n")
    assert north.node.end(north.node.start("--trust-clock")) == 0
    return north, central


def retention_spares_unsent_rows(node):
    north, central = expired_pair(node)
    options = ("--keep-days", "1", *north.options)
    assert north.node.record("", *options) == 0
    assert north.numbers() == [1, 2, 3]
    central.start()
    assert north.node.record("", *options) == 0
    assert (central.numbers(), central.numbers(stream="x")) == ([1, 2, 3], [1, 2])
    assert north.node.record("", *options) == 0
    assert north.table() == north.table("x") == []
    assert "not yet forwarded" not in north.node.said


def size_limit_drops_and_reports_unsent_rows(node):
    north, central = expired_pair(node)
    north.start("--keep-size", "1").hear("deleted up to 5 rows that were not yet")
    central.start()
    north.put(lines(7, 8))
    north.wait(dropped=5, sent=1, backlog=0)


def full_disk_drops_expired_unsent_rows(node):
    north, _ = expired_pair(node)
    library = compile_library(
        "#include <sys/statvfs.h>\n"
        "int statvfs64(const char *path, struct statvfs64 *disk) {\n"
        "*disk = (struct statvfs64){.f_frsize = 4096, .f_blocks = 1000}; return 0; }"
    )
    north.start("--keep-days", "1", preload=library).wait(dropped=5)


def damaged_segment_is_skipped_and_counted(node):
    north, central = expired_pair(node)
    (segment,) = north.node.state.glob("archive/m/series/*.qres")
    segment.write_bytes(segment.read_bytes()[:40])
    central.start()
    north.start().put(lines(7, 8))
    north.wait(dropped=3, sent=3, backlog=0)
    north.hear("unreadable rows")


def three_months(first, end):
    """Months too far apart to share a segment, with interleaved positions."""
    return "".join(
        f"m,id=a n={i}i {1600000000 + i % 3 * 40000000 + i}\n"
        for i in range(first, end)
    )


def damage_is_not_counted_for_other_months(node):
    north, central = pair(node)
    record_days_ago(north.node, 9, three_months(0, 900))
    _, segment, _ = sorted(north.node.state.glob("archive/m/series/*.qres"))
    segment.write_bytes(segment.read_bytes()[:40])
    central.start()
    north.start().hear("unreadable rows")
    target = north.wait(sent=600, backlog=0)
    assert target["dropped"] == 300, target


def deleted_rows_are_counted_once(node):
    north, central = pair(node)
    central.start()
    record_days_ago(north.node, 9, three_months(0, 300), *north.options)
    central.stop()
    record_days_ago(north.node, 9, three_months(300, 900))
    north.node.tend("x")
    north.start("--keep-size", "1").hear("that were not yet forwarded")
    assert north.target()["dropped"] == 600, north.target()


def set_credential_acl(path, *extra, group=0, others=0):
    """As systemd's LoadCredential does. An entry is a tag, permissions and an ID."""
    entries = [(1, 4, 0), (2, 4, os.geteuid()), (4, group, 0), (16, 4, 0),
               (32, others, 0), *extra]
    packed = b"".join(struct.pack("<HHI", *entry) for entry in sorted(entries))
    try:
        os.setxattr(path, "system.posix_acl_access", struct.pack("<I", 2) + packed)
    except OSError as error:
        if error.errno != errno.ENOTSUP:
            raise
        raise tap.Skip("not applicable: the file system has no ACLs") from error


def an_acl_exposes_a_secret_only_if_it_admits_others(node):
    secret = secret_file(node, text="me:0123456789abcdef")
    options = ("--http", "0", "--token-file", secret, "--webhook", Mock().url,
               "--webhook-credentials-file", secret)
    set_credential_acl(secret)
    assert Path(secret).stat().st_mode & 0o777 == 0o440
    process = node.start("--stdin", "x", *options)
    node.wait_for_http()
    node.shut_down(process)
    assert "other users" not in node.said, node.said
    other_user, named_group = (2, 4, os.geteuid() + 1), (8, 4, os.geteuid())
    for extra, rights in (([other_user], {}), ([named_group], {}),
                          ([], {"group": 4}), ([], {"others": 4})):
        set_credential_acl(secret, *extra, **rights)
        shutil.rmtree(node.state, ignore_errors=True)
        assert node.record("", *options) == 3, (extra, rights, node.said)
        assert node.said.count("other users can access") == 2, node.said


def invalid_settings_are_explained_without_secrets(node):
    url = "http://127.0.0.1:1"
    for options, message in (
        ("--forward http://user:hunter2@127.0.0.1", "forward-credentials-file"),
        (f"--forward {url}/write?db=a&p=hunter2", "forward-credentials-file"),
        ("--forward ftp://127.0.0.1", "expected http"),
        (f"--forward {url} --forward {url}", "duplicate forward URL"),
        (f"--forward-interval 1s --forward {url}", "after the forward URL"),
        (f"--forward {url} --forward-interval 0s", "expected an interval"),
        (f"--forward {url} --forward-ca-file ca", "require TLS"),
        (f"--forward {url} --forward-credentials-file none", "cannot read"),
        ("--forward mqtt://127.0.0.1:1", "requires forward-secret-file"),
        (f"--forward {url} --forward-kind other", "victoriametrics"),
        ("--site a/b", "invalid site value"),
        ("--receive qres", "requires a broker"),
    ):
        assert node.record("", *options.split()) == 2, options
        assert message in node.said and "hunter2" not in node.said, node.said


CASES = (
    rows_arrive_unchanged_with_their_site,
    log_of_the_receiver_does_not_repeat_tags,
    late_rows_and_updates_arrive_after_compaction,
    table_rows_arrive_before_the_exit,
    real_values_arrive_exactly,
    damaged_row_group_costs_only_its_rows,
    unsynced_rows_are_not_sent,
    backlog_of_several_windows_arrives_once,
    kills_lose_and_duplicate_nothing,
    lost_replies_and_power_cuts_duplicate_nothing,
    full_disk_at_the_receiver_only_delays_rows,
    restored_and_wiped_gateways_lose_nothing,
    clones_are_both_stored_and_reported,
    chains_work_and_loops_end,
    own_address_is_refused_and_holds_up_no_other,
    rejected_rows_can_be_posted_later,
    sender_is_restarted_and_reloaded,
    retention_spares_unsent_rows,
    size_limit_drops_and_reports_unsent_rows,
    full_disk_drops_expired_unsent_rows,
    damaged_segment_is_skipped_and_counted,
    damage_is_not_counted_for_other_months,
    deleted_rows_are_counted_once,
    an_acl_exposes_a_secret_only_if_it_admits_others,
    invalid_settings_are_explained_without_secrets,
)

if __name__ == "__main__":
    sys.exit(main(CASES))
