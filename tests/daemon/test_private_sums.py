#!/usr/bin/env python3
"""test_private_sums.py: class sums in a swarm from `swarm create --block-epsilon`.

usage: test_private_sums.py BUILD [CASE...]. Prints TAP.

The cases in MONTHS run only if named. They use the activity data of
bench/fetch_data.py, or seeded data without it.
"""
# ruff: noqa: E402

from __future__ import annotations

import dataclasses
import os
import re
import shutil
import sys
import warnings
from unittest import TestCase

import swarm_package
from harness import BUILD, NAMES, tap
from http_api import check_answer
from masked_swarm import MaskedSwarm
from stepped_swarm import DAY_S, SteppedSwarm
from swarm_package import raises
from trial_runs import temporary_trial

sys.path.append(str(swarm_package.ROOT / "bench"))
sys.path.append(str(swarm_package.ROOT / "spec/reference"))

import numpy as np
import public_data
import qres
from federated import timed_tasks
from store import crc32c

CLASSES, FEATURES = 6, 10
DAILY_BYTES = 8000
DEVIATION = 4.53  # of the noise at epsilon 1


def draw_windows(seed, classes=range(CLASSES), count=150):
    random = np.random.RandomState(seed)
    labels = random.choice(classes, count)
    return np.eye(FEATURES)[labels] + random.normal(0, 0.2, (count, FEATURES)), labels


def daily(count):
    """The start, end and block of windows that each have their own day."""
    days = np.arange(count).astype("M8[D]")
    return days, days, np.timedelta64(1, "D")


def seeded_sums(number, count=150):
    windows = draw_windows(number, (number + np.arange(3)) % CLASSES, count)
    return qres.class_sums(*windows, *daily(count), classes=CLASSES)


class SumsSwarm(SteppedSwarm):
    creation = "create", "fleet", "--model", "../zeros.npz", "--members"

    def __init__(self, trial, members, *options):
        os.environ["QRES_INITIAL"] = str(trial.directory / "zeros.npz")
        qres.save_weights(os.environ["QRES_INITIAL"], np.zeros((CLASSES, FEATURES)))
        super().__init__(BUILD, trial.directory / "swarm", members, *options)

    def wait(self, seconds):
        self.settle(self.controls)  # requests may have set timers
        self.advance(self.now_s + seconds)

    def connect(self):
        for number in self.numbers:
            self.start(number)
        self.wait(self.round_s)

    def has_model(self):
        return all(self.get(n, "/api/v1/model/history")["models"]
                   for n in self.controls)


def client_of(swarm, number):
    return qres.Swarm(f"http://127.0.0.1:{swarm.http[number]}", timeout=0)


def submit(swarm, number, sums):
    """As a program that is interrupted while it waits."""
    raises(qres.SwarmTimeoutError, "", client_of(swarm, number).average, sums)
    swarm.settle([number])


def collect(swarm, numbers):
    """Runs the program again on these members, which must all get one model."""
    clients = [client_of(swarm, number) for number in numbers]
    results = [client.average(seeded_sums(0)) for client in clients]
    assert len({client.last.digest for client in clients}) == 1
    assert len({result.matrix.tobytes() for result in results}) == 1
    assert clients[0].last.applied_steps == 1
    return results[0], clients[0].last.contributors


def releases(swarm):
    return [swarm.node(number)["privacy"]["releases"] for number in swarm.numbers]


def step_waits_for_everyone_across_restarts(trial):
    with SumsSwarm(trial, 5, "--block-epsilon", "20", "--round", "7200") as swarm:
        swarm.connect()
        sums = seeded_sums(1, 60)
        for number in 1, 2, 3, 4:
            submit(swarm, number, sums)
        swarm.wait(10 * swarm.round_s)  # an ordinary change would have expired
        for number in 1, 2, 5:
            swarm.kill(number)
        swarm.wait(swarm.round_s)
        for number in 1, 2:
            swarm.start(number)
        swarm.wait(2 * swarm.round_s)
        for number in 2, 3, 4:
            with TestCase().assertWarnsRegex(qres.Notice, "earlier sums"):
                submit(swarm, number, seeded_sums(4))  # must not replace the first
        swarm.start(5)
        swarm.wait(2 * swarm.round_s)
        submit(swarm, 5, sums)
        swarm.advance_until(swarm.has_model, "a model", 4)
        model, contributors = collect(swarm, swarm.numbers)
        assert contributors == (1, 2, 3, 4, 5) and releases(swarm) == [1] * 5
        assert np.abs(model.matrix - sums.matrix).max() < 1.5  # the noise is 0.15


def late_member_gets_the_model_for_free(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "43200") as swarm:
        swarm.connect()
        for number in 1, 2, 3:
            submit(swarm, number, seeded_sums(number, 0))
        swarm.wait(2.4 * DAY_S)
        assert not swarm.has_model()
        for number in 1, 2, 3:  # the wait does not begin again
            swarm.kill(number)
            swarm.start(number)
        swarm.advance_until(swarm.has_model, "a model", 4)
        model, contributors = collect(swarm, swarm.numbers)
        assert contributors == (1, 2, 3) and releases(swarm) == [1, 1, 1, 0]
        assert 0.5 < model.matrix.std() * 3**0.5 / DEVIATION < 1.7


def failed_writes_cost_no_release(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "20", "--round", "60") as swarm:
        swarm.connect()
        state, sums = next(swarm.directory.glob("state1/swarm/*/")), seeded_sums(1, 60)
        (state / "release").mkdir()
        raises(qres.UsageError, "spent no budget", client_of(swarm, 1).average, sums)
        (state / "budget").unlink()
        (state / "release").rename(state / "budget")
        submit(swarm, 1, seeded_sums(4))  # saved, but neither charged nor sent
        swarm.kill(1)
        assert (state / "release").is_file()
        (state / "budget").rmdir()
        swarm.start(1)
        swarm.wait(2 * swarm.round_s)
        for number in swarm.numbers:
            submit(swarm, number, sums)
        swarm.advance_until(swarm.has_model, "a model", 4)
        model, contributors = collect(swarm, swarm.numbers)
        assert contributors == (1, 2, 3, 4) and releases(swarm) == [1] * 4
        assert np.abs(model.matrix - sums.matrix).max() < 1.5


def lost_state_repeats_the_release(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "20", "--round", "60") as swarm:
        swarm.connect()
        sums = seeded_sums(1, 60)
        submit(swarm, 2, sums)
        release = next(swarm.directory.glob("state2/swarm/*/release"))
        first, privacy = release.read_bytes(), swarm.node(2)["privacy"]
        swarm.kill(2)
        shutil.rmtree(swarm.directory / "state2")
        swarm.start(2)
        assert swarm.node(2)["privacy"] == privacy
        with TestCase().assertWarnsRegex(qres.Notice, "earlier sums"):
            submit(swarm, 2, seeded_sums(4))
        for number in 1, 3, 4:
            submit(swarm, number, sums)
        swarm.advance_until(swarm.has_model, "a model", 6)
        model, contributors = collect(swarm, swarm.numbers)
        assert contributors == (1, 2, 3, 4) and release.read_bytes() == first
        assert np.abs(model.matrix - sums.matrix).max() < 1.5


def restored_state_releases_nothing_new(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        swarm.connect()
        (swarm.directory / "fleet/node-03.join.release/obstacle").mkdir(parents=True)
        for number in 2, 3:
            budget = next(swarm.directory.glob(f"state{number}/swarm/*/budget"))
            backup = bytearray(budget.read_bytes()[:-4])
            backup[48:56] = (int(budget.stat().st_ctime) - 600).to_bytes(8, "little")
            submit(swarm, number, seeded_sums(1))
            privacy = swarm.node(number)["privacy"]
            swarm.kill(number)
            for name in "release", "submission":
                budget.with_name(name).unlink()
            budget.write_bytes(backup + crc32c(backup).to_bytes(4, "little"))
            swarm.start(number)
            assert swarm.node(number)["privacy"] == privacy
        assert client_of(swarm, 2).policy().has_sums
        raises(qres.UsageError, "names and restart it", client_of(swarm, 3).average,
               seeded_sums(1))
        swarm.kill(3)
        budget.unlink()
        swarm.start(3)
        submit(swarm, 3, seeded_sums(1))
        assert "do not submit them again" in swarm.log(3), swarm.log(3)


class BareNameSwarm(SumsSwarm):
    """As in the manual, the path of a join file has no directory."""

    def arguments(self, number):
        words = super().arguments(number)
        shutil.copy(self.directory / words[3], self.directory)
        words[3] = os.path.basename(words[3])
        return words


def copy_is_written_beside_a_bare_name(trial):
    with BareNameSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        copy = swarm.directory / "node-02.join.release"

        def restart_as_after_0_6():
            swarm.kill(2)
            copy.unlink()
            copy.mkdir()
            swarm.start(2)
            assert copy.read_bytes() == first

        swarm.connect()
        submit(swarm, 2, seeded_sums(2))
        first = copy.read_bytes()
        restart_as_after_0_6()
        swarm.kill(2)
        shutil.rmtree(swarm.directory / "state2")
        swarm.start(2)
        assert releases(swarm) == [0, 1, 0, 0]
        for number in 1, 3, 4:
            submit(swarm, number, seeded_sums(number))
        swarm.advance_until(swarm.has_model, "a model", 6)
        restart_as_after_0_6()


def lose_state(swarm, number):
    swarm.kill(number)
    shutil.rmtree(swarm.directory / f"state{number}")
    swarm.start(number)


def unusable_copy_prevents_a_second_release(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        copy = swarm.directory / "fleet/node-02.join.release"

        def check_refusal():
            lose_state(swarm, 2)
            for part in "fleet/node-02.join.release shows", "then restart qresd":
                raises(qres.UsageError, part, client_of(swarm, 2).average,
                       seeded_sums(2))
            assert not list(swarm.directory.glob("state2/swarm/*/release"))

        swarm.connect()
        submit(swarm, 2, seeded_sums(2))
        first, made_s = copy.read_bytes(), copy.stat().st_mtime
        for damaged in b"", bytes(len(first)), first[:-9], first[:20]:
            copy.write_bytes(damaged)
            check_refusal()
            assert copy.read_bytes() == damaged
        os.utime(copy, (0, 0))  # it still names the member
        check_refusal()
        copy.unlink()
        copy.mkdir()
        check_refusal()
        os.utime(copy, (made_s + 60,) * 2)
        os.utime(copy.with_suffix(""), (made_s + 120,) * 2)  # deployed again
        check_refusal()
        copy.rmdir()
        copy.write_bytes(first)
        swarm.kill(2)
        swarm.start(2)
        submit(swarm, 2, seeded_sums(3))
        assert releases(swarm) == [0, 1, 0, 0] and copy.read_bytes() == first


def leftovers_of_an_older_swarm_refuse_nothing(trial):
    """With a traffic limit, round 0 starts long before the swarm is created."""
    with SumsSwarm(trial, 4, "--block-epsilon", "1",
                   "--daily-bytes", str(DAILY_BYTES)) as swarm:
        copies = [swarm.directory / f"fleet/node-0{n}.join.release" for n in (1, 2, 3)]
        copies[0].mkdir()
        copies[1].write_bytes(b"QRSR")
        for copy in copies[:2]:
            os.utime(copy, (copy.with_suffix("").stat().st_mtime - 120,) * 2)
        swarm.connect()
        for number in 1, 2:
            submit(swarm, number, seeded_sums(number))
        shutil.copy(copies[0], copies[2])  # recent, but intact and not its own
        lose_state(swarm, 3)
        submit(swarm, 3, seeded_sums(3))
        assert releases(swarm) == [1, 1, 1, 0]


def copy_is_found_through_a_link(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        link = swarm.directory / "fleet/node-02.join"
        link.rename(swarm.directory / "real.join")
        link.symlink_to("../real.join")
        swarm.connect()
        submit(swarm, 2, seeded_sums(2))
        for name in "fleet/node-02.join.release", "real.join.release":
            copy = swarm.directory / name
            first = copy.read_bytes()
            copy.unlink()
            lose_state(swarm, 2)
            assert releases(swarm) == [0, 1, 0, 0] and copy.read_bytes() == first


def service_is_told_to_load_the_copy(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        swarm.environment["CREDENTIALS_DIRECTORY"] = "fleet"
        swarm.connect()
        (swarm.directory / "fleet/node-02.join.release/obstacle").mkdir(parents=True)
        submit(swarm, 2, seeded_sums(2))
        assert "LoadCredential=node-02.join.release:" in swarm.log(2), swarm.log(2)


def copy_serves_only_its_own_member(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        swarm.connect()
        submit(swarm, 2, seeded_sums(1))
        fleet = swarm.directory / "fleet"
        shutil.copy(fleet / "node-02.join.release", fleet / "node-03.join.release")
        fleet.chmod(0o500)  # as /etc is for the service
        for number in 2, 3:
            swarm.kill(number)
            shutil.rmtree(swarm.directory / f"state{number}")
            swarm.start(number)
        fleet.chmod(0o700)
        assert releases(swarm) == [0, 1, 0, 0]
        assert "warning: only" not in swarm.log(2), swarm.log(2)


def status_names_the_missing_sums(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        swarm.start_all()
        swarm.post_rows(1, range(300))
        for number in 1, 2, 3:
            submit(swarm, number, seeded_sums(number))
        swarm.wait(5 * swarm.round_s)
        text = trial.call("qres", "node", "status", "--state", "swarm/state1").stdout
        assert "node 4 is yet to submit" in text, text
        assert "column value" in text and "trains the node" not in text, text


def replacement_is_warned_of_an_earlier_release(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        swarm.connect()
        submit(swarm, 2, seeded_sums(1))
        swarm.kill(2)
        assert "add up" not in swarm.log(2), swarm.log(2)
        done = trial.call("qres", "swarm", "replace", "-q", "swarm/fleet/node-02.join")
        assert "if node 2 has spent any" in done.stderr, done
        swarm.reserve_ports(2)
        (swarm.directory / "state2").rename(swarm.directory / "state6")
        swarm.start(6)
        assert "released class sums before" in swarm.log(6), swarm.log(6)


def only_class_sums_are_accepted(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "1", "--round", "60") as swarm:
        swarm.connect()
        client, sums = client_of(swarm, 1), seeded_sums(1)
        client.join()
        raises(qres.UsageError, "class_sums", client.average, sums.matrix)
        raises(qres.UsageError, "unchanged result", client.average,
               dataclasses.replace(sums, matrix=2 * sums.matrix))
        raises(qres.UsageError, "has the shape (6, 10)", client.average,
               qres.class_sums(np.ones((1, 6)), [0], *daily(1), classes=10))
        assert releases(swarm) == [0] * 4


def settings_can_only_tighten_the_join_file(trial):
    with SumsSwarm(trial, 4, "--block-epsilon", "2", "--privacy-blocks", "80",
                   "--round", "60") as swarm:
        for path in swarm.directory.glob("fleet/*.join"):
            path.unlink()
        swarm.run("qres", "swarm", "add", "fleet", "--nodes", "3", check=True)
        swarm.reserve_ports(3)
        for number, own, epsilon in (5, "0.5", 0.5), (6, "8", 2):
            swarm.start(number, "--privacy", own, "--privacy-blocks", "80")
            block = swarm.node(number)["privacy"]["block"]
            assert (block["epsilon"], block["blocks"]) == (epsilon, 80), block
            shown = swarm.get(number, "/api/config")["settings"]["privacy"]
            assert shown["block"]["epsilon"] == epsilon, shown
        for path in "/api/config", "/api/status", "/api/v1/model/policy":
            check_answer("GET", path, swarm.recorders[5].request("GET", path))
        done = trial.call("qresd", "--state", "refused", *swarm.arguments(7)[-2:],
                          "--join", "swarm/fleet/node-07.join", "--privacy", "8")
        assert done.returncode != 0 and "`privacy-blocks` to 80" in done.stderr, done


def create_refuses_unsuitable_facts(trial):
    for weights, options, message in (
            (np.ones((2, 2)), "1", "512 zeros"), (np.zeros((2, 257)), "1", "512 zeros"),
            (np.zeros((2, 2)), "0", "expected 0.1 to 20"),
            (np.zeros((2, 2)), "1 --privacy-blocks 1001", "1 to 1000"),
            (np.zeros((2, 2)), "1 --range 80", "with --privacy-blocks"),
            (np.zeros((2, 2)), "1 --always-on 3", "at least 4 always-on"),
            (np.zeros((2, 2)), "1 --microcontrollers", "requires qresd")):
        qres.save_weights(trial.directory / "w.npz", weights, replace=True)
        done = trial.call(*"qres swarm create s --members 4 --model w.npz "
                          f"--block-epsilon {options}".split())
        assert done.returncode == 2 and message in done.stderr, done
    create = ["qres", "swarm", "create", "s", "--members", "4", "--model", "w.npz"]
    for option in "--epsilon", "--privacy-blocks":
        done = trial.call(*create, option, "1")
        assert done.returncode == 2 and "--block-epsilon" in done.stderr, done
    assert "noise outweighs" in trial.call(*create, "--block-epsilon", "0.1").stderr


def run_does_not_wait_for_a_revoked_member(trial):
    qres.save_weights(trial.directory / "initial.npz", np.zeros((2, 2)), replace=True)
    trial.create(5, "--block-epsilon", "8")
    trial.call("qres", "cert", "revoke", "trial", "5")
    done = trial.call("qres", "swarm", "run", "trial", "--", "true")
    assert done.returncode == 1 and "would wait 3 days" in done.stderr, done


def times_without_a_unit_release_nothing(trial):
    qres.save_weights(trial.directory / "initial.npz", np.zeros((2, 2)), replace=True)
    trial.create(4, "--block-epsilon", "1", "--privacy-blocks", "20")
    trial.run(trial.script("""
        times = 1.79e12 + 86400 * np.arange(300)
        qres.Swarm().average(qres.class_sums(np.ones((300, 2)), [0] * 300, times, times,
                                             np.timedelta64(1, "D"), classes=2))
    """), status=1)
    assert "a number has no unit" in trial.errors, trial.errors
    assert not list(trial.directory.glob("trial/**/*release"))


def replacement_keeps_the_data_of_the_others(trial):
    qres.save_weights(trial.directory / "initial.npz", np.zeros((2, 2)), replace=True)
    trial.create(4, "--block-epsilon", "8")
    trial.call("qres", "swarm", "replace", "trial/node-02.join")
    trial.run(["sh", "-c", 'grep -l "$QRES_SWARM_URL$" trial/run/*.log'], status=1)
    assert trial.lines == [f"[{member}] trial/run/node-0{node}.log"
                           for member, node in enumerate((1, 6, 3, 4))], trial.lines


def masked_swarm_averages_class_sums(trial):
    with MaskedSwarm(BUILD, trial.directory / "swarm", 5, "--vector", "4", "--epsilon",
                     "20", "--privacy-blocks", "50", "--round", "60") as swarm:
        swarm.connect()
        sums = qres.class_sums([[3, 4]] * 30, [1] * 30, *daily(30), classes=2)
        for number in swarm.numbers:
            submit(swarm, number, sums)
        swarm.finish_step()
        model = client_of(swarm, 1).average(sums)
        assert np.abs(model.matrix - [[0, 0], [18, 24]]).max() < 1, model


def example_runs_once_and_keeps_its_model(trial):
    example = [sys.executable, "-B",
               str(swarm_package.ROOT / "examples/python/train_privately.py")]
    assert trial.call(*example, "initial.npz").returncode == 0
    trial.create(6, "--block-epsilon", "8")  # the noise is not seeded
    trial.run(example)
    first = trial.lines
    assert re.search(r"epsilon 8 per block \(\d+ per member\)", trial.errors)
    assert "6 of 6 members" in trial.errors
    alone, together = np.array([re.findall(r"([\d.]+)%", line) for line in first],
                               dtype=float).T
    assert len(set(together)) == 1 and together[0] > alone.max() + 5, first
    (trial.directory / "trial/model.npz").unlink()
    trial.run(example)
    assert trial.lines == first and "the model is final" in trial.errors
    assert (trial.directory / "trial/model.npz").exists()
    copies = {path: path.read_bytes() for path in trial.directory.glob("*/*.release")}
    shutil.rmtree(trial.directory / "trial/run")
    trial.run(example)
    assert "keep their first sums" in trial.errors and len(copies) == 6
    assert all(path.read_bytes() == copy for path, copy in copies.items())


def load_members():
    """Returns the sums of 16 members, and test features with their labels."""
    if not (directory := public_data.ROOT / "corpus/hapt").is_dir():
        print(f"# using seeded data: {directory} not found")
        return [seeded_sums(number) for number in range(16)], *draw_windows(99)
    task = timed_tasks.read_activity(directory).whiten()
    return ([qres.class_sums(*each.with_timestamps(), np.timedelta64(2560, "ms"),
                             classes=CLASSES) for each in task.deal(0)],
            task.test.features, task.test.labels)


def month(trial, loss=0, idle_days=0, absent=0):
    """Members submit an hour apart. Bytes include joining, and IPv4 and UDP headers."""
    members, features, labels = load_members()
    with SumsSwarm(trial, len(members), "--block-epsilon", "1",
                   "--daily-bytes", str(DAILY_BYTES)) as swarm:
        for number in swarm.numbers:
            swarm.environment["STEPPED_LOSS"] = f"{loss},{number}"
            swarm.start(number)
        swarm.wait(idle_days * DAY_S)
        for number, sums in zip(swarm.numbers, members[absent:]):
            swarm.wait(3600)
            submit(swarm, number, sums)
        swarm.advance_until(swarm.has_model, "a model", 20)
        days = swarm.now_s / DAY_S
        swarm.wait(30 * DAY_S - swarm.now_s)
        model, contributors = collect(swarm, swarm.numbers)
        daily = [size / 30 for size in swarm.bytes_sent(0, 30 * DAY_S).values()]
        together, *alone = (np.mean(each.predict(features) == labels)
                            for each in (model, *members))
        print(f"# {loss} % loss: steps of {swarm.round_s / 3600:.1f} h; "
              f"{len(contributors)} members in the model after {days:.1f} days; bytes "
              f"per day: mean {np.mean(daily):.0f}, busiest {max(daily):.0f}; "
              f"accuracy {together:.1%}, best member alone {max(alone):.1%}")
        assert max(daily) < DAILY_BYTES and sum(releases(swarm)) == len(contributors)
        assert len(contributors) == len(members) - absent and together > max(alone)


def lossy_month(trial):
    month(trial, 30)


def slow_month(trial):
    month(trial, 30, idle_days=20, absent=1)


CASES = [step_waits_for_everyone_across_restarts, late_member_gets_the_model_for_free,
         only_class_sums_are_accepted, settings_can_only_tighten_the_join_file,
         create_refuses_unsuitable_facts, masked_swarm_averages_class_sums,
         example_runs_once_and_keeps_its_model, failed_writes_cost_no_release,
         lost_state_repeats_the_release, restored_state_releases_nothing_new,
         replacement_is_warned_of_an_earlier_release,
         copy_is_written_beside_a_bare_name, service_is_told_to_load_the_copy,
         unusable_copy_prevents_a_second_release, copy_is_found_through_a_link,
         leftovers_of_an_older_swarm_refuse_nothing,
         copy_serves_only_its_own_member, status_names_the_missing_sums,
         replacement_keeps_the_data_of_the_others,
         times_without_a_unit_release_nothing,
         run_does_not_wait_for_a_revoked_member]
MONTHS = [month, lossy_month, slow_month]

if __name__ == "__main__":
    warnings.simplefilter("ignore", qres.Notice)
    qres.swarm_client.CATCH_UP_S = 0  # the clock stands still while a client waits
    sys.exit(tap.run(CASES + MONTHS if NAMES else CASES, NAMES,
                     fixture=temporary_trial))
