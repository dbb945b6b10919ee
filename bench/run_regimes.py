#!/usr/bin/env python3
"""run_regimes.py: measures the warning time and false alarms of anomaly detection.

Usage: run_regimes.py QRES [--check]

Writes regimes.md, regimes.csv (all curves) and regimes.svg in bench/results. --check
fails if a target is missed. Synthetic streams use fixed seeds.

Requires the datasets of fetch_data.py, and exits with code 77 without them.

The baselines are a z-score and Page's CUSUM on the raw samples. Both use the mean and
standard deviation of the previous 1,000 samples or, on synthetic streams, of the
first 1,000, which contain no anomaly.

The warning time runs from the first alarm after a ramp starts until the noise-free
ramp reaches a fixed level. A false alarm is one that begins in a stream without
anomalies. In the threshold curves, alarms within 64 samples of each other count once.
"""

import csv
import json
import math
import pathlib
import random
import re
import statistics
import struct
import subprocess
import sys
import tempfile

import figures

GAP = 64           # quiet ticks between two alarms
LEVEL = 10.0       # that a ramp crosses
NOISES = (0.1, 0.2, 0.4, 0.8, 1.6)
SLOPES = tuple(0.05 * 40 ** (i / 19) for i in range(20))
REPEATS = 3
CALM_TICKS = 40000
OURS = [0.5 + 0.05 * i for i in range(50)]
SCORES = [2 + 0.1 * i for i in range(81)]
SUMS = [2 + 0.25 * i for i in range(153)] + list(range(45, 200, 5))
COLOURS = {"qres": "#0b62d6", "z-score": "#8a929c", "CUSUM": "#d07a12"}
LINE = re.compile(r'"alarm": ([0-9.]+), .*"error_regime": "(\w+)"')


# ---- the three detectors ----------------------------------------------------


class Qres:
    def __init__(self, command, folder):
        self.command, self.path = command, pathlib.Path(folder) / "a.raw"

    def run(self, samples):
        """Per sample how near to PRESTORM, and the regime."""
        self.path.write_bytes(struct.pack(f"<{len(samples)}d", *samples))
        text = subprocess.run(
            [self.command, "neuron", self.path, "--type", "f64le", "--json"],
            capture_output=True, text=True, check=True).stdout
        rows = [(float(a), r) for a, r in LINE.findall(text)]
        assert len(rows) == len(samples)
        return [a for a, _ in rows], [r for _, r in rows]


def moments(samples, window):
    """Mean and deviation before each sample: of `window`, or the first."""
    total = squares = count = 0
    first = samples[0]
    for i, x in enumerate(samples):
        mean = total / count if count else 0.0
        spread = math.sqrt(max(squares / count - mean * mean, 0)) if count \
            else 0.0
        yield first + mean, max(spread, 1e-9)
        if window is None and i >= 1000:
            continue
        total += x - first
        squares += (x - first) ** 2
        count += 1
        if window is not None and count > window:
            old = samples[i - window] - first
            total -= old
            squares -= old * old
            count -= 1


def peers(samples, window):
    """|z| and the larger of both CUSUMs (allowance 0.5), per sample."""
    scores, sums, up, down = [], [], 0.0, 0.0
    for i, (x, (mean, spread)) in enumerate(zip(samples,
                                                moments(samples, window))):
        z = (x - mean) / spread if i >= 100 else 0.0
        z = max(min(z, 1e6), -1e6)
        up, down = max(0.0, up + z - 0.5), max(0.0, down - z - 0.5)
        if window is not None and max(up, down) > 200:
            up = down = 0.0  # a new level: begin again
        scores.append(abs(z))
        sums.append(max(up, down))
    return {"z-score": scores, "CUSUM": sums}


def alarms(values, threshold):
    """Where an alarm begins: above, after GAP ticks of quiet."""
    last = -GAP - 1
    for i, value in enumerate(values):
        if value > threshold:
            if i - last > GAP:
                yield i
            last = i


def entries(regimes, wanted=("prestorm", "storm")):
    before = "calm"
    for i, regime in enumerate(regimes):
        if regime in wanted and before not in ("prestorm", "storm"):
            yield i
        before = regime


# ---- drawn streams ----------------------------------------------------------


def calm_streams():
    """Kind, samples of 0.01."""
    for kind in ("white", "Laplace", "correlated", "walk", "daily"):
        for seed in range(2):
            r = random.Random(f"{kind} {seed}")
            x, out = 0.0, []
            for t in range(CALM_TICKS):
                g = r.gauss(0, 1)
                if kind == "Laplace":
                    x = r.expovariate(1.414) * r.choice((1, -1))
                elif kind == "correlated":
                    x = 0.9 * x + 0.436 * g
                elif kind == "walk":
                    x += g
                else:
                    x = g + (20 * math.sin(t * math.tau / 144)
                             if kind == "daily" else 0)
                out.append(round(x, 2))
            yield kind, out


def ramp(noise, slope, repeat):
    """Samples, the start and the true onset."""
    r = random.Random(f"{noise} {slope} {repeat}")
    start = 3000 + r.randrange(256)
    onset = start + math.ceil(LEVEL / slope)
    return [round(r.gauss(0, noise) + max(t - start, 0) * slope, 2)
            for t in range(onset + 120)], start, onset


def measure_calm(qres):
    """False alarms per 10,000: {method: {kind: [per threshold]}}."""
    rates, ticks, shipped = {}, {}, {}
    for kind, samples in calm_streams():
        near, regimes = qres.run(samples)
        values = {"qres": near, **peers(samples, None)}
        ticks[kind] = ticks.get(kind, 0) + len(samples) - 1000
        for name, series in values.items():
            grid = {"qres": OURS, "z-score": SCORES, "CUSUM": SUMS}[name]
            row = rates.setdefault(name, {}).setdefault(kind, [0] * len(grid))
            for i, threshold in enumerate(grid):
                row[i] += sum(1 for at in alarms(series, threshold)
                              if at >= 1000)
        count = shipped.setdefault(kind, [0, 0])
        count[0] += sum(1 for _ in entries(regimes))
        count[1] += sum(1 for a, b in zip(regimes, regimes[1:])
                        if b == "storm" != a)
    for kinds in rates.values():
        for kind, row in kinds.items():
            kinds[kind] = [1e4 * n / ticks[kind] for n in row]
    return rates, {kind: [1e4 * n / ticks[kind] for n in count]
                   for kind, count in shipped.items()}, ticks


def first_above(series, threshold, start):
    return next((i for i in range(start + 1, len(series))
                 if series[i] > threshold), None)


def measure_ramps(qres):
    out = []
    for noise in NOISES:
        for slope in SLOPES:
            for repeat in range(REPEATS):
                samples, start, onset = ramp(noise, slope, repeat)
                near, regimes = qres.run(samples)
                pre = next((i for i in range(start + 1, len(samples))
                            if regimes[i] in ("prestorm", "storm")), None)
                storm = next((i for i in range(start + 1, len(samples))
                              if regimes[i] == "storm"), None)
                out.append({"noise": noise, "slope": slope, "start": start,
                            "onset": onset, "pre": pre, "storm": storm,
                            "series": {"qres": near,
                                       **peers(samples, None)}})
    return out


def leads(ramps, name, threshold):
    """Lead of each ramp; None where the alarm is not before the end."""
    for each in ramps:
        at = first_above(each["series"][name], threshold, each["start"])
        yield None if at is None else each["onset"] - at


def middle(values, missing=-999):
    return statistics.median(missing if v is None else v for v in values)


# ---- labelled streams -------------------------------------------------------


def nab(data):
    """Name, values, a set of labelled spans of rows."""
    folder = data / "tables" / "nab"
    windows = {key.split("/")[1]: value for key, value in json.loads(
        (folder / "combined_windows.json").read_text()).items()}
    for path in sorted(folder.glob("*.csv")):
        rows = list(csv.reader(open(path, newline="")))[1:]
        spans = [(a[:19], b[:19]) for a, b in windows.get(path.name, [])]
        yield path.name, [float(r[1]) for r in rows], [
            [i for i, r in enumerate(rows) if a <= r[0] <= b]
            for a, b in spans]


def judge(found, truth):
    """Alarms inside a window, all alarms, windows hit."""
    inside = sum(1 for at in found if any(s and s[0] <= at <= s[-1]
                                          for s in truth))
    hit = sum(1 for s in truth if s and any(s[0] <= at <= s[-1]
                                            for at in found))
    return inside, len(found), hit


def measure_labelled(qres, streams, grids):
    """Sums of judge() by method and threshold; "shipped" is the regime."""
    sums, windows = {}, 0
    for _, values, truth in streams:
        begin = max(len(values) * 15 // 100, 800)
        near, regimes = qres.run(values)
        truth = [[i for i in span if i >= begin] for span in truth]
        windows += sum(1 for span in truth if span)
        series = {"qres": near, **peers(values, 1000)}
        found = {(name, t): list(alarms(series[name], t))
                 for name, grid in grids.items() for t in grid}
        found["shipped", 0] = list(entries(regimes))
        found["storm", 0] = list(entries(regimes, ("storm",)))
        for key, at in found.items():
            new = judge([i for i in at if i >= begin], truth)
            sums[key] = [a + b for a, b in zip(sums.get(key, (0, 0, 0)), new)]
    return {key: (inside / max(alarm_count, 1), hit / max(windows, 1),
                  alarm_count)
            for key, (inside, alarm_count, hit) in sums.items()}, windows


# ---- tables and drawing -----------------------------------------------------


def at_rate(grid, rates, wanted):
    """The least threshold with at most the wanted false alarms."""
    return next((t for t, rate in zip(grid, rates) if rate <= wanted),
                grid[-1])


def delays(ramps, storm_rate, cusum_rates):
    """Ticks from a CUSUM of equal false alarms to our STORM."""
    threshold = at_rate(SUMS, cusum_rates, storm_rate)
    out = []
    for each in ramps:
        at = first_above(each["series"]["CUSUM"], threshold, each["start"])
        if at is not None:
            out.append(999 if each["storm"] is None else each["storm"] - at)
    return threshold, out


def write_curves(rates, ramps, labelled, out):
    writer = csv.writer(out, lineterminator="\n")
    writer.writerow(["method", "threshold", "false_white", "false_all_kinds",
                     "lead_median", "before_onset", "nab_precision",
                     "nab_recall"])
    curves = {}
    for name, grid in (("qres", OURS), ("z-score", SCORES), ("CUSUM", SUMS)):
        for i, t in enumerate(grid):
            found = list(leads(ramps, name, t))
            kinds = [row[i] for row in rates[name].values()]
            point = (t, rates[name]["white"][i], sum(kinds) / len(kinds),
                     middle(found), sum(1 for v in found if v is not None
                                        and v > 0) / len(found),
                     *labelled[name, t][:2])
            curves.setdefault(name, []).append(point)
            writer.writerow([name] + [f"{v:.4g}" for v in point])
    return curves


def from_most(points, count):
    """Without thresholds so low that all alarms run into one."""
    most = max(range(len(points)), key=lambda i: count(points[i]))
    return points[most:]


def draw(curves, labelled, out):
    """Left: lead against false alarms. Right: NAB, precision and recall."""
    print('<svg xmlns="http://www.w3.org/2000/svg" width="960" height="400" '
          'viewBox="0 0 960 400" font-family="Helvetica, Arial, sans-serif" '
          'font-size="13"><rect width="100%" height="100%" fill="#ffffff"/>',
          file=out)

    def text(x, y, words, more=""):
        print(f'<text x="{x:.1f}" y="{y:.1f}" fill="#424a53" {more}>{words}'
              '</text>', file=out)

    def path(points, colour):
        print(f'<path fill="none" stroke="{colour}" stroke-width="2" d="M'
              + "L".join(f"{x:.1f} {y:.1f}" for x, y in points) + '"/>',
              file=out)

    def rate_x(rate):
        return 70 + 360 * (math.log10(min(max(rate, 0.1), 100)) + 1) / 3

    def lead_y(lead):
        return 340 - 260 * min(max(lead, 0), 40) / 40

    text(70, 28, f"Warning time on {len(SLOPES) * len(NOISES) * REPEATS} ramps",
         'font-weight="bold"')
    text(70, 46, "median in samples; the top left is best")
    for lead in (0, 10, 20, 30, 40):
        print(f'<path d="M70 {lead_y(lead)}H430" stroke="#e3e6ea"/>', file=out)
        text(60, lead_y(lead) + 4, lead, 'text-anchor="end"')
    for rate in (0.1, 1, 10, 100):
        print(f'<path d="M{rate_x(rate)} 80V340" stroke="#e3e6ea"/>', file=out)
        text(rate_x(rate), 358, rate, 'text-anchor="middle"')
    text(250, 380, "false alarms per 10,000 normal samples (clamped at 0.1)",
         'text-anchor="middle"')
    text(540, 28, "Precision and recall on NAB", 'font-weight="bold"')
    text(540, 46, "the square marks the default QRES settings")
    for part in (0, 0.25, 0.5, 0.75, 1):
        print(f'<path d="M540 {340 - 260 * part}H900M{540 + 360 * part} 80V340"'
              ' stroke="#e3e6ea"/>', file=out)
        text(530, 344 - 260 * part, part, 'text-anchor="end"')
        text(540 + 360 * part, 358, part, 'text-anchor="middle"')
    text(720, 380, "recall of anomaly windows", 'text-anchor="middle"')
    text(500, 70, "precision")
    for i, (name, points) in enumerate(curves.items()):
        path([(rate_x(p[2]), lead_y(p[3])) for p in from_most(
            points, lambda p: p[2])], COLOURS[name])
        path([(540 + 360 * p[6], 340 - 260 * p[5]) for p in from_most(
            points, lambda p: labelled[name, p[0]][2])], COLOURS[name])
        print(f'<path d="M{640 + 84 * i} 64h16" stroke="{COLOURS[name]}" '
              'stroke-width="3"/>', file=out)
        text(662 + 84 * i, 68, name)
    precision, recall, _ = labelled["shipped", 0]
    print(f'<rect x="{534 + 360 * recall:.1f}" y="{334 - 260 * precision:.1f}"'
          f' width="12" height="12" fill="{COLOURS["qres"]}"/>\n</svg>',
          file=out)


def best_near(labelled, name, alarm_count):
    """The threshold whose number of alarms is nearest to ours."""
    return min((key for key in labelled if key[0] == name),
               key=lambda key: abs(labelled[key][2] - alarm_count))


def labelled_rows(title, labelled, windows, out):
    shipped = labelled["shipped", 0]
    rows = [("QRES, prestorm or storm", shipped),
            ("QRES, storm without prestorm", labelled["storm", 0])]
    for name in ("z-score", "CUSUM"):
        key = best_near(labelled, name, shipped[2])
        rows.append((f"{name} above {key[1]:.2f}", labelled[key]))
    print(f"\n### {title} ({windows} windows)\n\n"
          "| detector | alarms | precision | recall |\n|---|---:|---:|---:|", file=out)
    for name, (precision, recall, count) in rows:
        print(f"| {name} | {count} | {precision:.2f} | {recall:.2f} |",
              file=out)


CALM_LABELS = {"white": "white noise", "Laplace": "Laplace noise",
               "correlated": "autocorrelated noise", "walk": "random walk",
               "daily": "daily cycle with noise"}
RAMPS_TEXT = """\
# Regimes: warning time and false alarms

Written by `bench/run_regimes.py build/release/qres`.

QRES assigns a *regime* to each sample of a stream: *calm* (normal), *prestorm* (an
early warning), *storm* (an anomaly) or *adapting*. This benchmark compares these
alarms with two standard detectors, a z-score and Page's CUSUM. The figure varies
each detector's threshold, and `regimes.csv` contains its data. Only alarms from
prediction errors count here; [trend warnings](warnings.md) and
[`qres anomalies`](anomalies.md) have their own benchmarks.

![Warning time, false alarms, precision and recall by threshold](regimes.svg)

## Ramps

Each synthetic ramp rises from noise to a level of {level:g}, which it reaches after
{fastest:.0f} to {slowest:.0f} samples. The test combines {slopes} slopes and
{noises} noise levels, with {repeats} ramps for each combination. The *warning time*
is the number of samples from the first prestorm or storm alarm until the noise-free
ramp reaches that level.

- Median warning time: **{median:g} samples**.
- 10th percentile: {tenth} samples.
- Ramps without an alarm: {missed}.

The table gives the median warning time in samples for each quarter of the slopes.

| noise (standard deviation) | gentlest slopes | gentle | steep | steepest |
|---:|---:|---:|---:|---:|"""
CALM_TEXT = """\

## False alarms

These synthetic streams contain no anomalies. Rates are per 10,000 samples.

| stream | samples | all alarms | storm alarms |
|---|---:|---:|---:|"""
DELAY_TEXT = """\

## Delay compared with CUSUM

The CUSUM threshold is {threshold:.2f}, at which it raises no more false alarms on
white noise than the storm alarm does. On the ramps, the storm alarm follows the
CUSUM alarm by this many samples:

- Median: **{median:g}**.
- 90th percentile: {ninetieth:g}.
- Ramps with a delay of at most 3: {share:.0f}%.

## Labelled data

The first 15% of each stream (at least 800 rows) is used only for training. The
z-score and CUSUM use the threshold whose number of alarms is closest to that of
QRES. *Precision* is the fraction of alarms inside an anomaly window, and *recall* is
the fraction of windows that contain an alarm. NAB is the Numenta Anomaly Benchmark."""


def write_report(calm, ramps, delay, sets, out):
    shipped, ticks = calm
    lead = [None if e["pre"] is None else e["onset"] - e["pre"]
            for e in ramps]
    print(RAMPS_TEXT.format(
        level=LEVEL, fastest=LEVEL / SLOPES[-1], slowest=LEVEL / SLOPES[0],
        slopes=len(SLOPES), noises=len(NOISES), repeats=REPEATS,
        median=middle(lead), missed=sum(1 for v in lead if v is None),
        tenth=sorted(-999 if v is None else v for v in lead)[len(lead) // 10]),
        file=out)
    for noise in NOISES:
        parts = [middle([v for v, e in zip(lead, ramps) if e["noise"] == noise
                         and SLOPES.index(e["slope"]) // 5 == part])
                 for part in range(4)]
        print(f"| {noise:g} | " + " | ".join(f"{p:g}" for p in parts) + " |",
              file=out)
    print(CALM_TEXT, file=out)
    for kind, (pre, storm) in shipped.items():
        print(f"| {CALM_LABELS[kind]} | {ticks[kind]:,} | {pre:.2f} | "
              f"{storm:.2f} |", file=out)
    threshold, late = delay
    print(DELAY_TEXT.format(
        threshold=threshold, median=middle(late),
        ninetieth=sorted(late)[len(late) * 9 // 10],
        share=100 * sum(1 for v in late if v <= 3) / len(late)), file=out)
    for title, labelled, windows in sets:
        labelled_rows(title, labelled, windows, out)


def main():
    command, data = figures.arguments(__doc__)
    with tempfile.TemporaryDirectory() as folder:
        qres = Qres(command, folder)
        rates, shipped, ticks = measure_calm(qres)
        ramps = measure_ramps(qres)
        grids = {"qres": OURS, "z-score": SCORES, "CUSUM": SUMS}
        labelled, windows = measure_labelled(qres, nab(data), grids)
        sets = [("NAB", labelled, windows)]
    least = 1e4 / ticks["white"]  # what can be counted at all
    delay = delays(ramps, max(shipped["white"][1], least),
                   rates["CUSUM"]["white"])
    with open(figures.results("regimes.csv"), "w") as out:
        curves = write_curves(rates, ramps, labelled, out)
    with open(figures.results("regimes.svg"), "w") as out:
        draw(curves, labelled, out)
    with open(figures.results("regimes.md"), "w") as out:
        write_report((shipped, ticks), ramps, delay, sets, out)
    print(figures.results("regimes.md").read_text())
    lead = middle([None if e["pre"] is None else e["onset"] - e["pre"]
                   for e in ramps])
    worst = max(pre for pre, _ in shipped.values())
    missed = lead < 4 or worst > 1 or middle(delay[1]) > 3
    return 1 if missed and "--check" in sys.argv else 0


if __name__ == "__main__":
    sys.exit(main())
