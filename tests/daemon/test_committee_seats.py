#!/usr/bin/env python3
"""test_committee_seats.py: added, replaced and renewed nodes train in a committee.

Usage: test_committee_seats.py BUILD [CASE...]. Prints TAP. A step lasts three days on
a stepped clock, and requires the votes of three of the four seats.
"""

import sys
from contextlib import contextmanager
from pathlib import Path

from harness import BUILD, NAMES, tap
from stepped_swarm import DAY_S, SteppedSwarm
from test_operations import STRIDE, install

STEPS_MAX = 6  # to recover, because a silent seat is tried in every fourth step


@contextmanager
def running():
    with (tap.temporary_directory() as directory,
          SteppedSwarm(BUILD, Path(directory) / "s", 4, "--vector=1", "--faults=1",
                       "--round", str(3 * DAY_S), "--validity", "30d") as swarm):
        swarm.reserve_ports(5)
        for number in swarm.numbers:
            swarm.start(number)
        swarm.advance(0.98 * swarm.round_s)
        assert trains(swarm, [1, 2, 3, 4])
        yield swarm


def trains(swarm, numbers):
    """Whether these nodes reach one new model to which exactly they contributed."""
    for _ in range(STEPS_MAX):
        step = round(swarm.now_s / swarm.round_s)
        models = swarm.train({number: [step / 64] for number in numbers})
        if (models[0].get("step") == step and models[0]["contributors"] == numbers
                and models == models[:1] * len(models)):
            return True
    return False


def only_a_replacement_fills_a_seat():
    with running() as swarm:
        swarm.qres("swarm", "add", "fleet")
        swarm.start(5)
        assert trains(swarm, [1, 2, 3, 4, 5])
        swarm.kill(2)
        swarm.kill(3)
        last = swarm.get(1, "/api/v1/model")
        swarm.qres("swarm", "add", "fleet")
        swarm.start(6)  # congruent to node 2, but without its seat
        assert not trains(swarm, [1, 4, 5, 6])
        assert swarm.get(6, "/api/v1/model") == last

        (swarm.directory / "fleet/node-03.join").unlink()
        assert "node 7" in swarm.qres("swarm", "replace", "fleet/node-03.join")
        assert "node 9" in swarm.qres("swarm", "replace", "fleet/node-05.join")
        swarm.kill(5)
        swarm.qres("cert", "revoke", "fleet", "3")
        assert install(swarm, 1, "revoked", of=3).returncode == 0
        swarm.start(7)
        swarm.start(9)
        assert trains(swarm, [1, 4, 6, 7, 9])


def replacements_of_a_quorum_keep_the_model():
    """They know the revocations, and meet each other before the last founder."""
    with running() as swarm:
        assert trains(swarm, [2, 3, 4])
        swarm.advance(swarm.now_s + 2 * swarm.round_s)  # node 1 saves the model
        trained = swarm.get(1, "/api/v1/model")
        for number in swarm.numbers:
            swarm.kill(number)
        for old in (2, 3, 4):
            swarm.qres("swarm", "replace", f"fleet/node-{old:02}.join")
            swarm.qres("cert", "revoke", "fleet", str(old))
        contact = f"--contacts=127.0.0.1:{swarm.udp[5]}"
        for new in (6, 7, 8):
            swarm.start(new, contact)
            for old in (2, 3, 4):
                assert install(swarm, new, "revoked", of=old).returncode == 0
        assert not trains(swarm, [6, 7, 8])
        swarm.start(1, contact)
        assert trains(swarm, [6, 7, 8])
        model = swarm.get(6, "/api/v1/model")
        assert model["applied_steps"] == trained["applied_steps"] + 1
        last = swarm.run("qres", "swarm", "replace", "fleet/node-01.join")
        assert last.returncode == 0 and "no founding aggregator" in last.stderr


def renewed_nodes_keep_their_seats():
    """Certificates for 30 days are valid for one epoch, which is 192 days."""
    with running() as swarm:
        swarm.qres("cert", "renew", "fleet", "1", "2", "3")
        for number in (1, 2, 3):
            assert install(swarm, number).returncode == 0
        swarm.advance(62.98 * swarm.round_s)
        assert trains(swarm, [1, 2, 3, 4])
        assert trains(swarm, [1, 2, 3])
        assert swarm.node(1)["certificate"]["serial"] == 1 + STRIDE
        assert swarm.node(4)["state"] == "expired"
        swarm.qres("cert", "renew", "fleet", "4")
        assert install(swarm, 4).returncode == 0
        swarm.kill(3)
        swarm.advance(swarm.now_s + 3 * swarm.round_s)
        assert trains(swarm, [1, 2, 4])


if __name__ == "__main__":
    CASES = (only_a_replacement_fills_a_seat, replacements_of_a_quorum_keep_the_model,
             renewed_nodes_keep_their_seats)
    sys.exit(tap.run([(case.__name__, case) for case in CASES], NAMES))
