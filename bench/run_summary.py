#!/usr/bin/env python3
"""run_summary.py: compares QRES with the best other codec on each public dataset.

Usage: run_summary.py QRES [--check]

Writes the output of `qres bench --summary DATA` (as float32 and float64) and of
`qres bench --published DATA` to bench/results/summary.md.

Requires the datasets of fetch_data.py, and exits with code 77 without them.

--check fails if a synthetic series misses its published ratio, or if the geometric
mean of the QRES ratio divided by the best other ratio is below a target:

                 all datasets   excluding the three named in the report
  level 1        1.18           1.10
  level 2        1.31           1.18
  cold packets   1.25           1.18
  float64        1.15
"""

import json
import subprocess
import sys

import figures

WANTED = {"qres level 1": (1.18, 1.10), "qres level 2": (1.31, 1.18),
          "qres packets": (1.25, 1.18)}
WANTED_F64 = 1.15
SAID = {"SmoothSine (proxy)": 31.8, "Wafer (proxy)": 4.98,
        "ECG5000 (proxy)": 4.98}
RUNS = (("As float32", ["--summary"]),
        ("As float64", ["--summary", "--view", "f64"]),
        ("Datasets of the published benchmark", ["--published"]))


def bench(qres, data, options):
    return subprocess.run([qres, "bench", *options, str(data)], text=True,
                          capture_output=True, check=True).stdout


def means(qres, data, options):
    report = json.loads(bench(qres, data, ["--summary", "--json", *options]))
    found = {}
    for each in report["means"]:
        found.setdefault(each["name"], []).append(each["of_best"])
    return found


def misses(qres, data):
    """What is below its target."""
    single = means(qres, data, [])
    for name, wanted in WANTED.items():
        for mean, least in zip(single.get(name, []), wanted):
            if mean < least:
                yield f"{name}: {mean} is below the target of {least}"
    best = max(mean[0] for mean in means(qres, data,
                                         ["--view", "f64"]).values())
    if best < WANTED_F64:
        yield f"float64: {best} is below the target of {WANTED_F64}"
    for row in json.loads(bench(qres, data, ["--published", "--json"])):
        if "at most" in row["figure"] and "float32" in row["figure"]:
            reached = max(value for key, value in row.items()
                          if key.startswith("qres level"))
            if reached < SAID.get(row["series"], 0):
                yield f"{row['series']}: {reached} is below the published ratio"


INTRODUCTION = f"""\
# Comparison with the best other codecs

Written by `bench/run_summary.py build/release/qres` on {figures.processor()}.

Each section is the output of `qres bench` on the public datasets. A compression
ratio is the size of the raw samples divided by the compressed size. The results for
other codecs in the first two sections come from `bench/peers.csv`. In their names,
`pco` is Pcodec and `TP` is TurboPFor. A *cold packet* can be decoded without any
earlier packet.

A speed is the best of up to five runs inside `qres bench`. [peers.md](peers.md) gives
medians through the Python package, so its speeds differ. Compare speeds only within one
page, because pages can come from different processors.

In the last section, *proxy* marks a synthetic series, `bytes` is the mean size of a
sample in the narrowest type that holds it, and `published` is the ratio that the
first QRES benchmarks reported."""


def main():
    qres, data = figures.arguments(__doc__)
    with open(figures.results("summary.md"), "w") as out:
        print(INTRODUCTION, file=out)
        for title, options in RUNS:
            print(f"\n## {title}: `qres bench {' '.join(options)}`\n\n```\n"
                  f"{bench(qres, data, options).rstrip()}\n```", file=out)
    if "--check" not in sys.argv:
        return 0
    missed = list(misses(qres, data))
    print(*(missed or ["every target is met"]), sep="\n")
    return bool(missed)


sys.exit(main())
