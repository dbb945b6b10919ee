#!/usr/bin/env python3
"""test_masked.py: recorders add up their models, and nobody sees one alone.

Usage: test_masked.py BUILD [long]. Prints TAP. All sockets are of this machine, on
ports that were free a moment ago. A round ends as soon as all have spoken; its
length is for those that have not.
"""

from __future__ import annotations

import random
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from harness import BUILD, HANG_LIMIT_S, NAMES, free_ports, run_program, tap, wait_until
from recorder_group import RecorderGroup
from vector_swarm import calm_readings

IS_LONG = sys.argv[2:] == ["long"]
PERIOD_S = 40 if IS_LONG else 24  # of masked rounds; a step of them waits a quarter
LEAD_S = 4  # before the first of them, to find each other
READINGS = 1100
NO_PART = "the node publishes no model updates"  # it records, and tells no model

Nodes = dict[int, dict[str, Any]]


def qres(folder: Path, *words: str) -> str:
    done = run_program("qres", *words, cwd=folder)
    assert done.returncode in (0, 1), done
    return done.stdout


class Swarm(RecorderGroup):
    """Node N is recorder N; `faults` has what some do wrong."""

    def __init__(self, folder: Path, count: int, faults: dict[int, str],
                 *options: str, roster: tuple[str, ...] = ()) -> None:
        super().__init__(BUILD, folder)
        self.options = options
        self.ports = free_ports(count)
        qres(folder, "swarm", "init", "fleet", "--nodes", str(count), "--round", "1",
             "--contacts", f"127.0.0.1:{self.ports[0]}", "--quiet")
        founded_s = int(time.time())
        qres(folder, "swarm", "roster", "fleet", "--round", str(PERIOD_S), "--quiet",
             *roster)
        # The first masked round begins soon.
        now_s = int(time.time())
        self.environment["QRES_CLOCK"] = f"{now_s},{founded_s + PERIOD_S - LEAD_S},1"
        for number in range(1, count + 1):
            self.start(number, faults.get(number))

    def start(self, number: int, fault: str | None = None) -> None:
        member = self.launch(
            number, "state", "--stdin", f"t{number}", "--masked", "yes", "--join",
            f"fleet/node-{number:02}.join", "--listen",
            f"127.0.0.1:{self.ports[number - 1]}", *self.options,
            program="qresd" if fault is None else "qresd_faulty", QRES_FAULTY=fault or "")
        member.write("".join(f"{value:.2f}\n" for value in calm_readings(number, READINGS)))

    def read_more(self) -> None:
        """An update goes into one sum: the next one needs new readings."""
        for member in self.members.values():
            if member.poll() is not None or member.stdin is None:
                continue
            with suppress(BrokenPipeError):  # it may vanish any time
                member.stdin.write("".join(f"{20 + random.gauss(0, 1):.2f}\n"
                                           for _ in range(10)))
                member.stdin.flush()

    def look(self) -> Nodes:
        return self.nodes("state")

    def wait_for(self, what: Callable[[Nodes], bool]) -> Nodes:
        def find() -> list[Nodes]:
            self.read_more()
            nodes = self.look()
            return [nodes] if what(nodes) else []

        return wait_until(find, lambda: f"{self.look()}\n{self.logs()}")[0]

    def logs(self) -> str:
        return "\n".join(map(self.full_log, self.recorders))

    def end(self) -> None:
        for member in self.members.values():
            member.terminate()
        for member in self.members.values():
            member.wait(timeout=HANG_LIMIT_S)


def have_one_sum(nodes: Nodes, count: int, updates: int) -> bool:
    """That many nodes know the sum of one round, and it is that of their own."""
    masked = [node["masked"] for node in nodes.values()]
    return (len(masked) == count
            and len({each["round"] for each in masked}) == 1
            and all(each["updates"] == updates for each in masked)
            and len({tuple(each["sum"]) for each in masked}) == 1)


def check_sum(nodes: Nodes) -> None:
    owns = [node["masked"]["own"] for node in nodes.values()]
    total = next(iter(nodes.values()))["masked"]["sum"]
    assert [sum(values) for values in zip(*owns, strict=True)] == total, nodes
    assert any(total)


def check_sum_of(nodes: Nodes, honest: set[int]) -> None:
    """Node 2 hands in another model than it says: the first value alone, and that too long."""
    owns = [nodes[serial]["masked"]["own"] for serial in honest]
    owns.append([3 << 16] + [0] * 7)
    total = nodes[1]["masked"]["sum"]
    assert [sum(values) for values in zip(*owns, strict=True)] == total, nodes


def sum_is_that_of_all(folder: Path) -> None:
    """It is what members say, so it becomes their common model. Who deals wrong shares
    is named by the one that got them, which sends no complaint."""
    swarm = Swarm(folder, 6, {2: "deal"})
    try:
        check_sum(swarm.wait_for(lambda nodes: have_one_sum(nodes, 6, 6)))
        logs = [swarm.full_log(number) for number in range(1, 7)]
        named = [log for log in logs if "node 2 violated the protocol" in log]
        assert len(named) == 1 and "distributed key shares" in named[0], logs
        swarm.wait_for(lambda nodes: len({node["model"] for node in nodes.values()}) == 1
                       and nodes[1]["authors"] == 6)
    finally:
        swarm.end()


def rosters_that_do_not_count(folder: Path) -> None:
    """Each stops the start, and is named. A damaged file of the own does not."""
    for name in "fleet", "other":
        qres(folder, "swarm", "init", name, "--nodes", "5", "--quiet")
    roster = folder / "fleet/masked.roster"

    def refuses(wanted: str, *words: str) -> None:
        done = run_program("qresd", "--state", "refusing", "--stdin", "t",
                           *(words or ("--masked", "yes")), "--join",
                           "fleet/node-01.join", "--listen",
                           f"127.0.0.1:{free_ports(1)[0]}", cwd=folder, input="")
        assert (done.returncode == 0) == (wanted in {"", NO_PART}), done
        assert wanted in done.stderr, done

    refuses("masked.roster: cannot read")
    qres(folder, "swarm", "roster", "other")
    shutil.copy(folder / "other/masked.roster", roster)
    refuses("the roster (list of participating nodes) belongs to another swarm")
    roster.unlink()
    qres(folder, "swarm", "roster", "fleet")
    refuses("")
    for words in ("--sync", "1s"), ("--preset", "minimal"):
        refuses("restore `masked = yes` (--masked yes), or end that with `masked = no`",
                *words)
    whole = roster.read_bytes()
    roster.write_bytes(whole[:100] + bytes([whole[100] ^ 1]) + whole[101:])
    refuses("the roster (list of participating nodes) is not signed")
    roster.write_bytes(whole[:-1])
    refuses("corrupt, or not a roster")
    roster.write_bytes(whole)
    (memory,) = (folder / "refusing/swarm").glob("*")
    (memory / "masked").write_bytes(b"QRMK")
    refuses(NO_PART)
    refuses("", "--masked", "no")
    (memory / "masked").unlink()
    qres(folder, "swarm", "roster", "fleet", "--audit", "25")
    refuses("was created with --audit", "--masked", "yes",
            "--proofs-always", "yes")


def found_with_dropouts(folder: Path) -> Swarm:
    """Node 7 ends before its update leaves, node 8 when it is in the sum. On a machine that
    is busy others may be late as well; then it is tried again."""
    while True:
        own = Path(tempfile.mkdtemp(dir=folder))
        swarm = Swarm(own, 8, {7: "3", 8: "5"})
        nodes = swarm.wait_for(lambda nodes: have_one_sum(nodes, 6, 7) or any(
            sum(node["masked"]["void"].values()) for node in nodes.values()))
        if have_one_sum(nodes, 6, 7):
            return swarm
        swarm.end()


def members_vanish_at_each_step(folder: Path) -> None:
    """Of eight, six are enough: also in the next round, which lacks two from the start. With
    five it is void."""
    swarm = found_with_dropouts(folder)
    try:
        check_sum(swarm.wait_for(lambda nodes: have_one_sum(nodes, 6, 6)))
        swarm.members[6].kill()
        before = swarm.look()[1]["masked"]["done"]
        nodes = swarm.wait_for(lambda nodes: any(node["masked"]["void"]["few keys"]
                                                 for node in nodes.values()))
        # The round in which it was killed may have had its sum.
        assert all(node["masked"]["done"] <= before + 1 for node in nodes.values()), nodes
    finally:
        swarm.end()


def roster_is_renewed(folder: Path) -> None:
    """While members run, also with longer rounds; an older one is refused."""
    swarm = Swarm(folder, 5, {})
    roster = folder / "fleet/masked.roster"
    try:
        old = roster.read_bytes()
        swarm.wait_for(lambda nodes: have_one_sum(nodes, 5, 5))
        swarm.qres("swarm", "roster", "fleet", "--round", str(2 * PERIOD_S), "--quiet")
        number = int.from_bytes(roster.read_bytes()[40:48], "little")
        swarm.wait_for(lambda nodes: len(nodes) == 5 and all(
            node["masked"]["roster"] == number for node in nodes.values()))
        swarm.wait_for(lambda nodes: all(node["masked"]["done"] >= 2
                                         for node in nodes.values()))
        roster.write_bytes(old)
        swarm.wait_for(lambda _: swarm.logs().count("the roster is older than") == 5)
        assert all(node["masked"]["roster"] == number for node in swarm.look().values())
    finally:
        swarm.end()


def release_is_in_each_sum(folder: Path) -> None:
    """A release within a privacy budget stands for months. It has noise enough to be known,
    so it goes into the next sum as well, also if its node is killed and started anew."""
    swarm = Swarm(folder, 5, {}, "--privacy", "8")
    try:
        first = swarm.wait_for(lambda nodes: have_one_sum(nodes, 5, 5))
        check_sum(first)
        swarm.kill(1)
        swarm.start(1)
        then = swarm.wait_for(lambda nodes: have_one_sum(nodes, 5, 5)
                              and nodes[1]["masked"]["round"] > first[1]["masked"]["round"])
        assert then[1]["masked"]["sum"] == first[1]["masked"]["sum"], then
        assert all(node["privacy"]["releases"] == 1 for node in then.values()), then
    finally:
        swarm.end()


def who_cannot_prove_is_left_out(folder: Path) -> None:
    """Updates come without proofs, and all are asked for theirs when the sum is known.
    Node 2 handed in one that is too long: it is named, and the next sum lacks it, also
    for a node that was killed meanwhile."""
    swarm = Swarm(folder, 6, {2: "long"}, roster=("--audit", "100"))
    honest = {1, 3, 4, 5, 6}
    try:
        check_sum_of(swarm.wait_for(lambda nodes: have_one_sum(nodes, 6, 6)), honest)
        nodes = swarm.wait_for(lambda nodes: all(
            node["masked"]["owing"] == [2] for node in nodes.values()
            if node["serial"] in honest))
        assert all(node["masked"]["proofs"] == "on demand" for node in nodes.values()), nodes
        swarm.kill(1)
        swarm.start(1)
        nodes = swarm.wait_for(lambda nodes: have_one_sum(
            {serial: node for serial, node in nodes.items() if serial in honest}, 5, 5))
        check_sum({serial: nodes[serial] for serial in honest})
        assert "node 2 is excluded from secure aggregation" in qres(
            folder, "node", "status", "--state", "state")
        for number in honest - {1}:
            log = swarm.full_log(number)
            assert log.count("no proof arrived") == 1, log
            assert "no proof arrived for the update of node 2 " in log, log
    finally:
        swarm.end()


def main() -> int:
    cases = ([members_vanish_at_each_step, release_is_in_each_sum, roster_is_renewed,
              who_cannot_prove_is_left_out] if IS_LONG else
             [rosters_that_do_not_count, sum_is_that_of_all])
    return tap.run(cases, [] if IS_LONG else NAMES, fixture=tap.temporary_directory)


if __name__ == "__main__":
    sys.exit(main())
