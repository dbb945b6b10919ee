#!/usr/bin/env python3
"""test_released_state.py: qresd resumes from the state and settings of releases.

Usage: test_released_state.py BUILD [CASE...]. Prints TAP. test_released.py checks
the rows that the stored archives contain; these cases check that they survive.
The cases of release 0.3 are here, and later ones in modules named for their release.
Cases that start a whole swarm, and other slow ones, run only if they are named.
"""

import json
import os
import shutil
import sys
from functools import partial
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))

import archive_0_4
import archive_0_5
import archive_0_6
import archive_0_7
import features_0_4
import features_0_5
import features_0_6
import merges_0_7
import outages_0_7
import swarms_0_5
import swarms_0_6
import swarms_0_7
import tap
from released_recorder import (
    STORED,
    WRITTEN_S,
    Recorder,
    clock,
    members,
    parse_settings,
    run,
)

BUILD = Path(sys.argv[1]).resolve()


def query(state, stream):
    done = run(BUILD / "qres", "query", "--state", state, stream)
    assert done.returncode == 0, done.stderr
    return done.stdout


def settings(work):
    """Each file, and what --show printed for it, still has the same meaning."""
    for shown in sorted((STORED / "shown").iterdir()):
        for file in STORED / "settings" / shown.name, shown:
            done = run(BUILD / "qresd", "--config", file, "--show", cwd=work,
                       env={**os.environ, "QRES_STATE": "state"})
            assert done.returncode == 0, done.stderr
            lost = parse_settings(shown.read_bytes()) - parse_settings(done.stdout)
            assert not lost, (file, lost)


def crashed_recorder(work):
    """Rows in write-ahead logs are kept, and no followed line is read twice."""
    state = work / "state"
    shutil.copytree(STORED / "state", state)
    shutil.copytree(STORED / "sources", work / "sources")
    before = {path.name: query(state, path.name)
              for path in (state / "archive").iterdir()}
    words = ["--stdin", "cpu"]
    for stream in "air", "home/north", "home/south":
        source = work / "sources" / f"{Path(stream).name}.csv"
        words += ["--follow", f"{stream}={source}"]
        # A position begins with the inode, which an upgrade in place keeps.
        position = state / "follow" / stream.replace("/", ".")
        position.write_bytes(
            b"%d %s" % (source.stat().st_ino, position.read_bytes().split(b" ", 1)[1]))
    line = b"2016-04-20T02:00,8.8,20.1,,9.0\n"
    with (work / "sources/air.csv").open("ab") as air:
        air.write(line)

    def check():
        for stream in "home", "named", "device", "cpu.text":
            assert query(state, stream) == before[stream], stream
        assert query(state, "air") == before["air"] + line
        *old, new = query(state, "cpu").splitlines(True)
        assert b"".join(old) == before["cpu"] and new.endswith(b",1,2,3,4.5\n"), new
        assert set(before["air.hours"].splitlines()) <= set(
            query(state, "air.hours").splitlines())

    with Recorder(BUILD, work, words, WRITTEN_S + 9000) as recorder:
        recorder.process.stdin.write(b" r free si load\n 1 2 3 4.5\n")
        recorder.status(lambda status: all(
            stream["rows_safe"] for stream in status["streams"]
            if stream["name"] in ("air", "cpu")))
    check()
    done = run(BUILD / "qresd", "--state", state, *words, "--tend",
               env=clock(WRITTEN_S + 3 * 86400))
    assert done.returncode == 0, done.stderr
    check()


def member(work):
    """A member keeps its model, its spent privacy budget and its member list."""
    words = ["--stdin", "air", "--privacy", 8, "--http", 0]
    with (members(work, "trial") as join,
          Recorder(BUILD, work, words + join, WRITTEN_S + 3600) as recorder):
        node = recorder.status(lambda status: status["node"]["members"][5])["node"]
        gene = json.loads(recorder.request("/api/v1/genes")[1])["genes"][0]
    assert (node["swarm"], node["serial"]) == ("trial", 2), node
    assert sorted(each["serial"] for each in node["members"]) == [1, 2, 3, 4, 5, 6]
    budget = {"epsilon": 8, "delta": 1e-06, "spent_epsilon": 3.644029, "releases": 1,
              "releases_left": 3, "speaks": True}
    assert {key: node["privacy"][key] for key in budget} == budget, node["privacy"]
    assert (gene["id"], gene["epoch"]) == (
        "10f012e487f0ab37b50ec661785f47274fae8e9a94e487fab0fe15d0391dc38e", 4), gene


def neighbour(work):
    """A neighbour still knows which sensor drifts, and since when."""
    shutil.copytree(STORED / "member/archive", work / "state/archive")
    before = query(work / "state", "hill")
    start_us = (STORED / "member/hill.blank").read_bytes()[112:120]
    # Two rounds before its last one, so that it misses no other member.
    now_s = int.from_bytes(start_us, "little") // 10**6 + 21 * 86400 + 43200
    with (members(work, "hill") as join,
          Recorder(BUILD, work, ["--stdin", "air", *join], now_s) as recorder):
        status = recorder.status(lambda status: status["neighbourhood"]["places"])
    suspects = [(each["place"], each["since_s"])
                for each in status["neighbourhood"]["places"]
                if each["state"] == "suspect"]
    assert suspects == [(2, 1460548800)], suspects
    assert query(work / "state", "hill").startswith(before)


def event_log(work):
    """The log is read to its end. A later node may act differently: exit code 1."""
    done = run(BUILD / "qres-sim", "replay", STORED / "member/node.events",
               "--json", "-", cwd=work)
    assert done.returncode in (0, 1), done.stderr
    report = json.loads(done.stdout)
    assert (report["events"], report["left_out_bytes"]) == (423, 0), report
    assert report["nodes"][0]["serial"] == 2, report


def main():
    slow = (*features_0_4.SLOW_CASES, *swarms_0_5.CASES, *swarms_0_6.SLOW_CASES,
            *archive_0_7.SLOW_CASES, *outages_0_7.CASES, *swarms_0_7.SLOW_CASES)
    # The name of a case ends like that of its module, as in backup_0_4.
    later = [(case.__name__ + case.__module__[-4:], partial(case, BUILD))
             for case in (*archive_0_5.CASES, *archive_0_4.CASES, *features_0_5.CASES,
                          *features_0_4.CASES, *archive_0_6.CASES, *features_0_6.CASES,
                          *swarms_0_6.CASES, *archive_0_7.CASES, *merges_0_7.CASES,
                          *swarms_0_7.CASES, *(slow if sys.argv[2:] else ()))]
    return tap.run([crashed_recorder, *later, member, neighbour, event_log, settings],
                   sys.argv[2:], fixture=tap.temporary_directory, parallel=6)


sys.exit(main())
