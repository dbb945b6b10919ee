"""client_process.py: trains one pickled client, in a swarm or under a Flower server.

Usage: python -m federated.client_process DIRECTORY [MEMBER flower|secagg ADDRESS]
"""
import os
import pickle
import sys
from pathlib import Path

import numpy as np

from . import with_flower
from .changes import import_client


def main() -> None:
    directory, *flower = sys.argv[1:]
    path = Path(directory, flower[0] if flower else os.environ["QRES_MEMBER"])
    client = pickle.loads(path.read_bytes())
    if flower:
        with_flower.connect(with_flower.load(), client.fit, flower[2],
                            flower[1] == "secagg")
    else:
        import_client("flower_training").train_flower(client, steps=client.rounds)
    np.savez(path.with_suffix(".npz"), times=client.times, models=client.models)


if __name__ == "__main__":
    main()
