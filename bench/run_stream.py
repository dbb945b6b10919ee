#!/usr/bin/env python3
"""run_stream.py: measures predictive suppression on the public datasets.

Usage: run_stream.py QRES [--check]

Simulates both ends of a stream with error bounds of 0, 1, 2 and 10 units of each
column's last digit. At 2 units, it also loses 30% and 90% of the frames and
retransmission requests, except during the last two heartbeat intervals.

The baselines are the raw samples in each column's narrowest integer type, one-row
packets, and send-on-delta with the same bounds. A send-on-delta message contains 4
bytes of overhead, the number of rows skipped, a column mask and the changed values.

Writes bench/results/silence.md. --check fails if a target is missed.

Requires the datasets of fetch_data.py, and exits with code 77 without them.
"""
import json
import pathlib
import subprocess
import sys
import tempfile

import public_data
import silence_bounds

BOUNDS = ("0", "1r", "2r", "10r")
LOSSES = ("0.3", "0.9")
# Seconds from row to row, where the set's own description tells.
PERIODS = {"jena_2016h1": 600, "etth1": 3600, "household": 60,
           "beijing_pm25": 3600, "beijing_nan": 3600, "airquality_uci": 3600,
           "daphnet_acc": 1 / 64, "mitbih_100": 1 / 360}
SETS = ("airquality_uci", "beijing_nan", "beijing_pm25", "daphnet_acc",
        "ecg5000", "etth1", "household", "italypower", "jena_2016h1",
        "mitbih_100", "motestrain", "smoothsine_proxy", "wafer", "wsn_tmote")
# Written by floats of 32 bits: only as such they have a last digit.
SINGLES = ("etth1",)
COLUMNS_MAX = 24
ROWS_MAX = 60000


def shorten(path, folder):
    """The file, or its first rows if it has very many; and its columns."""
    with open(path, encoding="utf-8") as file:
        lines = [line for line, _ in zip(file, range(ROWS_MAX + 1))]
    out = folder / path.name
    out.write_text("".join(lines))
    return out, lines[0].count(",") + 1


def heartbeat(name):
    """An hour within 24 to 1,024 rows; 512 where no period is known."""
    rows = 3600 / PERIODS[name] if name in PERIODS else 512
    return str(int(min(max(rows, 24), 1024)))


def view(name):
    return "f32" if name in SINGLES else "f64"


def simulate(qres, path, *words):
    """What both ends say; the command fails if a sample is not as said."""
    done = subprocess.run([qres, "stream", "simulate", path, "--view",
                           view(path.stem), "--json", "--heartbeat",
                           heartbeat(path.stem), *words],
                          capture_output=True, text=True, check=False)
    if not done.stdout:
        raise SystemExit(f"{path.name} {words}: {done.stderr}")
    return json.loads(done.stdout)


def packets(qres, path, folder):
    done = subprocess.run([qres, "packets", "encode", path, "--view",
                           view(path.stem),
                           "--rows", "1", "-o", folder / "packets", "-f",
                           "--json"], capture_output=True, text=True,
                          check=True)
    return json.loads(done.stdout)["packet_bytes"]


def amount(size, rows, period):
    """Bytes a day where the period is known, else a row."""
    if period:
        return f"{size / rows * 86400 / period:,.0f}"
    return f"{size / rows:.2f}/row"


class Set:
    """All runs of one set."""

    def __init__(self, qres, path, folder):
        short, self.columns = shorten(path, folder)
        self.name = path.stem
        if self.columns > COLUMNS_MAX:
            return
        self.period = PERIODS.get(self.name)
        self.runs = {bound: simulate(qres, short, "--bound", bound)
                     for bound in BOUNDS}
        self.losses = {loss: simulate(qres, short, "--bound", "2r",
                                      "--loss", loss) for loss in LOSSES}
        self.rows = self.runs["0"]["rows"]
        self.packets = packets(qres, short, folder)

    def amount(self, size):
        return amount(size, self.rows, self.period)

    def all_runs(self):
        yield from self.runs.values()
        yield from self.losses.values()

    def line(self):
        line = [self.name, str(self.columns), f"{self.rows:,}",
                self.amount(self.runs["0"]["own_width_bytes"]),
                self.amount(self.packets)]
        for run in self.runs.values():
            silent = 100 * run["silent_rows"] / self.rows
            expected = (100 * run["expected_samples"]
                        / (self.rows * self.columns))
            line += [f"{self.amount(run['send_on_delta_bytes'])} / "
                     f"{self.amount(run['bytes'])}",
                     f"{expected:.0f} / {silent:.0f} %"]
        return line

    def loss_lines(self):
        for loss, run in self.losses.items():
            total = sum(run["samples"].values())
            yield [self.name, f"{float(loss):.0%}"] + [
                f"{100 * run['samples'][status] / total:.2f} %"
                for status in ("exact", "confirmed", "provisional", "unknown")
            ] + [f"{run.get('rows_to_recover', 'never')} of "
                 f"{run['heartbeat_rows']}",
                 f"{run['bytes'] / self.runs['2r']['bytes']:.2f}",
                 str(run["keys"])]


def targets(sets):
    """Yields each measure, whether it passes the check, and its result."""
    runs = [run for one in sets for run in one.all_runs()]
    wrong = sum(run["broken"] for run in runs)
    settled = sum(run["samples"]["exact"] + run["samples"]["confirmed"]
                  for run in runs)
    worst = max(run["worst_error_of_bound"] for run in runs)
    yield ("exact and confirmed samples outside their bounds, with and "
           "without loss", wrong == 0 and worst <= 1,
           f"{wrong} violations in {settled:,} samples; the largest error is "
           f"{worst:.3f} times its bound")
    late = [one.name for one in sets for run in one.losses.values()
            if run.get("rows_to_recover", 2**64) > run["heartbeat_rows"]]
    most = max(run.get("rows_to_recover", 0) for one in sets
               for run in one.losses.values())
    yield ("streams not recovered one heartbeat interval after the last loss",
           not late, ", ".join(late) or f"none; recovery takes at most {most} rows")
    larger = [f"{one.name} at {bound}" for one in sets
              for bound, run in one.runs.items()
              if run["bytes"] > run["send_on_delta_bytes"]]
    yield ("streams that send more bytes than send-on-delta", not larger,
           ", ".join(larger) or f"none of {len(sets) * len(BOUNDS)}")


def table(head, rows):
    yield "| " + " | ".join(head) + " |\n"
    yield "|---" * len(head) + "|\n"
    for row in rows:
        yield "| " + " | ".join(row) + " |\n"


HEAD = """# Predictive suppression on the public datasets

Written by `bench/run_stream.py build/release/qres`.

"""
TIGHT_HEAD = """
## Tight bounds

With predictive suppression, `qres stream` omits a row when the receiver can predict
all its values within the error bound. Traffic is in bytes per day, or bytes per row
(`/row`) if the dataset has no known sampling period. It includes 4 bytes of overhead
per frame, but no network headers.

- **0**, **1r**, **2r**, **10r**: the error bound, in units of each column's last
  digit. Columns without a last digit, such as z-normalised series, stay exact.
- **raw**: every sample stored in the narrowest type that holds its column.
- **one-row packets**: lossless QRES packets of one row each.
- **send-on-delta / QRES**: the traffic of a sender that transmits a value whenever
  it changes by more than the bound, and the traffic of `qres stream`.
- **predicted**: the percentages of samples and of whole rows that the receiver
  predicts within the bound. Only whole rows are suppressed.

The sender transmits a heartbeat after one hour of suppressed rows, limited to
between 24 and 1,024 rows, or after 512 rows if the period is unknown.

"""
LOSSES_HEAD = """
## Frame loss with a bound of 2r

Frames and retransmission requests are lost at the given rate, except during the last
two heartbeat intervals. Four columns give the percentage of samples with each final
status at the receiver: *exact*, *confirmed* (within the bound), *provisional* (an
unconfirmed prediction) or *unknown* (affected by a loss).

- **rows to recover**: the rows from the last loss until all values are known again,
  out of the rows in a heartbeat interval.
- **relative traffic**: the bytes sent, including retransmissions, divided by the
  bytes sent without loss.
- **key frames**: the number of frames from which a receiver can restart.

"""


def write(path, sets, practical):
    head = ["dataset", "columns", "rows", "raw", "one-row packets"]
    for bound in BOUNDS:
        head += [f"{bound}: send-on-delta / QRES", "predicted: samples / rows"]
    with open(path, "w", encoding="utf-8") as out:
        out.write(HEAD + silence_bounds.METHOD)
        titles, *rows = silence_bounds.report(practical)
        out.writelines(table(titles, rows))
        out.write(TIGHT_HEAD)
        out.writelines(table(head, [one.line() for one in sets]))
        out.write(LOSSES_HEAD)
        out.writelines(table(["dataset", "loss", "exact", "confirmed",
                              "provisional", "unknown", "rows to recover",
                              "relative traffic", "key frames"],
                             [line for one in sets
                              for line in one.loss_lines()]))
        out.write("\n## Error bounds, recovery and traffic\n\n")
        out.writelines(table(["measure", "result"],
                             [[text, figure] for text, _, figure in targets(sets)]))


def main():
    words = [word for word in sys.argv[1:] if word != "--check"]
    qres = str(pathlib.Path(words[0]).resolve())
    tree = pathlib.Path(__file__).resolve().parent.parent
    data = public_data.require("data", "corpus/stations", "corpus/tables")
    corpus = public_data.ROOT / "corpus"
    sets = []
    with tempfile.TemporaryDirectory() as folder:
        practical = [silence_bounds.measure(qres, one, pathlib.Path(folder))
                     for one in silence_bounds.load(data, corpus)]
        for name in SETS:
            if not (data / f"{name}.csv").is_file():
                continue
            one = Set(qres, data / f"{name}.csv", pathlib.Path(folder))
            if one.columns > COLUMNS_MAX:
                print(f"# skipped {name}: more than {COLUMNS_MAX} columns")
                continue
            sets.append(one)
            print(" | ".join(one.line()), flush=True)
    write(tree / "bench/results/silence.md", sets, practical)
    missed = [text for text, met, _ in targets(sets) if not met]
    missed += silence_bounds.regressions(practical)
    for text in missed:
        print(f"# missed target: {text}")
    return 1 if missed and "--check" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())
