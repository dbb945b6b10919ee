"""flower_groups.py: makes a Flower strategy sample whole groups of a masked swarm.

A group counts only if all its members train, or evaluate. Each member therefore decides
for its own group, from values that all members share. This module requires Flower.
"""

from __future__ import annotations

import math
import random
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any

from flwr.app import ConfigRecord

from .errors import notify
from .flower_grid import ListingGrid, Refusal, SwarmGrid

GROUP_SIZE_MIN = 3
EXCESS_MAX = 2  # of the members that train, over the number that the app asks for
PURPOSES = {"train": "training", "evaluate": "evaluation"}  # by Flower's kind of round


@contextmanager
def replacing(strategy: Any, name: str, value: Any) -> Iterator[None]:
    before = getattr(strategy, name)
    setattr(strategy, name, value)
    try:
        yield
    finally:
        setattr(strategy, name, before)


def count_wanted(strategy: Any, kind: str, members: int) -> int:
    """Returns the size of FedAvg's sample."""
    return int(max(members * getattr(strategy, f"fraction_{kind}"),
                   getattr(strategy, f"min_{kind}_nodes")))


def count_groups(strategy: Any, kind: str, members: int, founders: int,
                 groups: int) -> int:
    """Returns how many of the founding groups take part in each round."""
    wanted = count_wanted(strategy, kind, members)
    count = max(1, round(wanted * groups / members))
    # Groups differ by at most one member, and the smallest may be drawn.
    size, larger = divmod(founders, groups)
    while count < groups and (count * size + max(count - groups + larger, 0)
                              < getattr(strategy, f"min_{kind}_nodes")):
        count += 1
    # A larger sample changes training, but only makes an evaluation more accurate.
    if kind == "train" and ((wanted < members and groups == 1)
                            or count * members / groups > EXCESS_MAX * wanted):
        remedy = f"create the swarm with --group {GROUP_SIZE_MIN}"
        if founders < 2 * GROUP_SIZE_MIN:
            remedy += f" and at least {2 * GROUP_SIZE_MIN} members"
        elif founders // GROUP_SIZE_MIN <= groups:
            remedy = "omit --masked"
        needed = members if groups == 1 else math.ceil(members / groups / EXCESS_MAX)
        raise Refusal(f"the app samples {wanted} of {members} members for training, "
                      f"but with masks only whole groups of {size} or more can train; "
                      f"raise fraction_train or min_train_nodes to sample {needed}, "
                      f"or {remedy}")
    return count


def configure_all(strategy: Any, kind: str, configure: Any, members: int,
                  *arguments: Any, **keywords: Any) -> list[Any]:
    """Returns the strategy's message for every member, unless it samples none."""
    with replacing(strategy, name := f"fraction_{kind}",
                   float(getattr(strategy, name) > 0)):
        messages = list(configure(*arguments, **keywords))
    if 0 < len(messages) < members:
        raise Refusal(f"configure_{kind}() of {type(strategy).__name__} selects its "
                      f"own nodes, but with masks only whole groups can {kind}; sample "
                      f"with fraction_{kind}, or omit --masked")
    return messages


def check_sampling(strategy: Any, arguments: dict[str, Any], members: int,
                   groups: int) -> None:
    """Refuses or describes the sampling of a new swarm. `arguments` are of start()."""
    for kind, purpose in PURPOSES.items():
        if getattr(strategy, f"fraction_{kind}") == 0:
            continue
        count = count_groups(strategy, kind, members, members, groups)
        config = arguments.get(f"{kind}_config") or ConfigRecord()
        configure_all(strategy, kind, getattr(strategy, f"configure_{kind}"), members,
                      1, arguments["initial_arrays"], config, ListingGrid(members))
        if (wanted := count_wanted(strategy, kind, members)) < members:
            notify(f"the app samples {wanted} of {members} members for {purpose}; with "
                   f"masks, each round {kind}s {count} of {groups} whole groups, "
                   "although Flower's log counts all nodes as sampled")


@contextmanager
def sample_groups(strategy: Any, grid: SwarmGrid, founders: int,
                  seed: str) -> Iterator[None]:
    """Withholds this member's messages in rounds without its group."""
    policy = grid.policy

    def is_sampled(kind: str, server_round: int) -> bool:
        key = f"{seed} {server_round}{'' if kind == 'train' else kind}"
        if groups := policy.founding_groups:
            count = count_groups(strategy, kind, grid.members, founders, groups)
            drawn = random.Random(key).sample(range(groups), count)
            return policy.group_id - 1 in drawn
        # Other members know nothing of an added group, so it draws for itself.
        return (random.Random(f"{key} {policy.group_id}").random()
                < count_wanted(strategy, kind, grid.members) / grid.members)

    def configure_groups(kind: str, configure: Any, server_round: int, *rest: Any,
                         **keywords: Any) -> list[Any]:
        messages = configure_all(strategy, kind, configure, grid.members, server_round,
                                 *rest, **keywords)
        return messages if not messages or is_sampled(kind, server_round) else [
            each for each in messages if each.metadata.dst_node_id != grid.node_id]

    with ExitStack() as stack:
        for kind in PURPOSES:  # only exact swarms mask their evaluations
            if policy.group and (kind == "train" or grid.is_exact):
                name = f"configure_{kind}"
                stack.enter_context(replacing(strategy, name, partial(
                    configure_groups, kind, getattr(strategy, name))))
        yield
