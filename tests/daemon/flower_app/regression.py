"""regression.py: a Flower app that fits a line, and records what its clients do."""

import json
import os
import time
from pathlib import Path

import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.clientapp import ClientApp
from flwr.serverapp import ServerApp, strategy
from regression_data import descend, load, squared_error

client, server = ClientApp(), ServerApp()


def load_partition(context):
    return load(context.node_config["partition-id"],
                context.node_config["num-partitions"])


@client.train()
def train(message, context):
    partition, config = context.node_config["partition-id"], message.content["config"]
    number, arrays = config["server-round"], message.content["arrays"]
    memory = context.state.setdefault("memory", ConfigRecord({"calls": 0}))
    memory["calls"] += 1
    Path(f"began-{partition}-{number}").touch()
    for gate in context.run_config["gates"].split(","):
        while gate.startswith(f"{partition} {number} ") and not os.path.exists(
                gate.split()[2]):
            time.sleep(0.02)
    if number == context.run_config["failing-round"] and partition % 2 == 0:
        raise RuntimeError("the sensor is unplugged")
    x, y = load_partition(context)
    w = arrays["w"].numpy()
    reply = RecordDict({"metrics": MetricRecord({
        "pair": [partition, 1], "many": list(range(9)), "num-examples": len(y),
        "loss": squared_error(w, x, y), "calls": memory["calls"], "nan": float("nan"),
        "a_name_of_more_than_24_characters": 1})})
    arrays["w"] = Array(descend(w, x, y, config["rate"], config.get("proximal-mu", 0)))
    arrays["counts"] = Array(arrays["counts"].numpy() + 1)
    reply["arrays"] = arrays
    return Message(reply, reply_to=message)


@client.evaluate()
def evaluate(message, context):
    x, y = load_partition(context)
    error = squared_error(message.content["arrays"]["w"].numpy(), x, y)
    number = message.content["config"]["server-round"]
    Path(f"evaluated-{context.node_config['partition-id']}-{number}").touch()
    metrics = MetricRecord({"error": error, "num-examples": len(y)})
    return Message(RecordDict({"metrics": metrics}), reply_to=message)


class Proximal(strategy.FedProx):
    def __init__(self, **settings):
        super().__init__(proximal_mu=0.5, train_metrics_aggr_fn=max, **settings)

    def start(self, grid, initial_arrays, num_rounds=1, **settings):
        return super().start(grid, initial_arrays, num_rounds, **settings)


@server.main()
def main(grid, context):
    config = context.run_config
    kind = globals().get(config["strategy"]) or getattr(strategy, config["strategy"])
    chosen = kind(fraction_train=config["fraction"],
                  fraction_evaluate=config["evaluating"],
                  min_available_nodes=config["minimum"])
    arrays = ArrayRecord({"w": Array(np.random.normal(size=config["features"])),
                          "counts": Array(np.arange(2))})
    report = {"train": [], "evaluate": [], "central": []}
    for rounds in filter(None, (config["rounds"], config["more-rounds"])):
        options = {}
        if last := config["stopping-round"]:
            options["should_stop"] = lambda number, _, last=last: number == last
        result = chosen.start(
            grid, arrays, num_rounds=rounds,
            train_config=ConfigRecord({"rate": config["rate"]}),
            evaluate_fn=lambda _, given: MetricRecord(
                {"w": given["w"].numpy().tolist()}), **options)
        arrays = result.arrays
        for key, found in (("train", result.train_metrics_clientapp),
                           ("evaluate", result.evaluate_metrics_clientapp),
                           ("central", result.evaluate_metrics_serverapp)):
            report[key] += [dict(found.get(i + 1, {})) for i in range(last or rounds)]
    report["arrays"] = {name: each.numpy().tolist() for name, each in arrays.items()}
    Path("result.json").write_text(json.dumps(report))
