"""learning_tasks.py: the data, networks and local work of the comparison."""
import functools
import gzip
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from . import activity
from .lenet import LeNet
from .network import Labels, Layer, Network

Examples = tuple[NDArray[Any], Labels]

TOPICS = ("computers", "science", "politics", "work", "law", "food")
ALPHABET = b" abcdefghijklmnopqrstuvwxyz.,'-"  # other characters share one symbol
SYMBOLS = len(ALPHABET) + 1
CONTEXT = 8  # characters
PEOPLE = 30


class Sources(NamedTuple):
    fashion_mnist: Path
    fortunes: Path


class Data(NamedTuple):
    members: list[Examples]
    validation: Examples
    test: Examples


def read_file(path: Path, package: str) -> bytes:
    if not path.is_file():
        print(f"SKIPPED: {path} not found; install Debian's {package}", file=sys.stderr)
        sys.exit(77)
    return path.read_bytes()


@functools.cache
def read_images(directory: Path, part: str) -> Examples:
    def read(name: str, header_size: int) -> NDArray[np.uint8]:
        data = read_file(directory / f"{part}-{name}-ubyte.gz", "dataset-fashion-mnist")
        return np.frombuffer(gzip.decompress(data), np.uint8, offset=header_size)

    return (read("images-idx3", 16).reshape(-1, 784).astype(np.float32) / 255,
            read("labels-idx1", 8).astype(np.int64))


def load_images(sources: Sources, seed: int) -> Data:
    images, labels = read_images(sources.fashion_mnist, "train")
    quarters = np.random.default_rng(seed).permutation(len(labels)).reshape(4, -1)
    members = [(images[rows], labels[rows]) for rows in quarters]
    images, labels = read_images(sources.fashion_mnist, "t10k")
    return Data(members, (images[-2000:], labels[-2000:]),
                (images[:4000], labels[:4000]))


def load_activities(sources: Sources, seed: int) -> Data:
    task = activity.Task(activity.find_data(), "pooled", seed)
    return Data(task.members, task.validation, task.test)


def hold_out(examples: Examples, groups: Labels, owners: Labels) -> Data:
    """The last fifth of each group is for testing, the tenth before for validation."""
    inputs, labels = examples
    position = np.zeros(len(labels))
    for group in np.unique(groups):
        position[groups == group] = np.linspace(0, 1, np.count_nonzero(groups == group))
    validation, test, *members = (
        (inputs[rows], labels[rows]) for rows in (
            (position >= 0.7) & (position < 0.8), position >= 0.8,
            *((position < 0.7) & (owners == owner) for owner in np.unique(owners))))
    return Data(members, validation, test)


def load_people(sources: Sources, seed: int) -> Data:
    directory = activity.find_data()
    _, activities, people = activity.read_windows(directory)
    labels = (people - 1) * activity.CLASSES + activities
    return hold_out((activity.read_inputs(directory, False), labels), labels,
                    np.random.default_rng(seed).integers(4, size=len(labels)))


def load_text(sources: Sources, seed: int) -> Data:
    """Cuts each topic into disjoint windows: a context and its next character."""
    codes = np.array([ALPHABET.find(byte) + 1 for byte in range(256)])
    topics = []
    for topic in TOPICS:
        words = read_file(sources.fortunes / topic, "fortunes").lower().split()
        text = codes[np.frombuffer(b" ".join(words), np.uint8)]
        topics.append(text[len(text) % (CONTEXT + 1):].reshape(-1, CONTEXT + 1))
    windows = np.concatenate(topics)
    owners = np.repeat(np.arange(len(topics)), [len(each) for each in topics])
    return hold_out((np.eye(SYMBOLS, dtype=np.uint8)[windows[:, :-1]], windows[:, -1]),
                    owners, owners)


@dataclass(frozen=True)
class Workload:
    description: str
    load: Callable[[Sources, int], Data]
    network: Network
    optimiser: str  # a key of local_training.OPTIMISERS
    rate: float  # at which tuning starts
    steps: int
    batches: int  # per step
    batch_size: int = 32


WORKLOADS = {
    "mlp": Workload(
        "Fashion-MNIST in four random quarters; layers of 784, 64 and 10",
        load_images, Network(Layer(784, 64), Layer(64, 10)), "momentum", 0.025, 75, 30),
    "lenet": Workload(
        "The same data; LeNet in PyTorch", load_images, LeNet(), "momentum", 0.025, 75,
        20),
    "activity": Workload(
        "Motion sensors of 16 people with three of six activities each; two "
        "convolutions", load_activities, activity.NETWORKS["pooled"], "sgd", 0.1, 100,
        activity.BATCHES, activity.BATCH_SIZE),
    "people": Workload(
        "Spectra of the same sensors on four members; 180 classes, one per person and "
        "activity", load_people,
        Network(Layer(204, 128), Layer(128, PEOPLE * activity.CLASSES)), "adam", 0.01,
        50, 30),
    "text": Workload(
        "The next character of fortune cookies; six members with one topic each, "
        "whose sizes differ sevenfold", load_text,
        Network(Layer(SYMBOLS, 32, 1), Layer(CONTEXT * 32, 384), Layer(384, SYMBOLS)),
        "adam", 0.002, 50, 20),
}
