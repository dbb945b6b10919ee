"""first_training.py: the installed wheel alone trains a model in a swarm.

Usage: first_training.py. It is also the script that each member runs.
"""

import http.client
import os
import subprocess
import sys
import sysconfig
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

import numpy as np
import qres

TRUTH = np.array([1.0, -2, 3])


def train(member):
    """Each member has data for only one of the weights."""
    swarm = qres.Swarm()
    model = swarm.join()
    for _ in swarm.steps(8):
        model["w"][member] = TRUTH[member]
        model = swarm.average(model)
    dashboard = http.client.HTTPConnection(urlsplit(swarm.url).netloc)
    dashboard.request("GET", "/")
    assert b"assets/" in dashboard.getresponse().read()


def main(work):
    def swarm(*words):
        subprocess.run(["qres", "swarm", *words], cwd=work, check=True,
                       env=dict(os.environ, PATH=sysconfig.get_path("scripts")))

    qres.save_weights(work / "initial.npz", {"w": np.zeros(3)})
    swarm("create", "trial", "--members", "3", "--model", "initial.npz")
    swarm("run", "trial", "--", sys.executable, Path(__file__).resolve())
    trained = qres.load_weights(work / "trial/model.npz")["w"]
    assert np.allclose(trained, TRUTH, rtol=0.1), trained


if "QRES_MEMBER" in os.environ:
    train(int(os.environ["QRES_MEMBER"]))
else:
    with tempfile.TemporaryDirectory() as directory:
        main(Path(directory))
