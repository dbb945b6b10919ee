#!/usr/bin/env python3
"""firmware_report.py: measures memory and instruction counts on small CPUs.

    firmware_report.py             print the level 0 codec table as Markdown
    firmware_report.py packets     print the table for packets of 256 rows
    firmware_report.py rooms       print the text, data and bss of each module
    firmware_report.py stack       print the largest frames on Cortex-M3 at -Os
    firmware_report.py gate        check the limits, one TAP row per limit
    firmware_report.py check       compare both tables with the documentation
    firmware_report.py exact       check the instruction counter: two runs must
                                   agree, and 1,000 more iterations of a
                                   two-instruction loop must add 2,000

The tables are published in bench/results/firmware-footprint.md; --write
updates them. QEMU counts instructions (-icount) with the board's own timer, so
the counts do not depend on the host. Exit status: 0 on success, 1 on failure,
77 if a tool is missing. Requires only the standard library.
"""

import argparse
import os
import re
import sys

from platforms import (FIRMWARE, LARGE_MICROBIT, TOP, WARNINGS, Failure,
                       core_sources, fingerprint, made_before, remember,
                       run_command, targets)

SKIPPED = 77
TEXT_MAX = 8192         # bytes, level 0, encoder and decoder, Cortex-M3
CHANNEL_MAX = 256       # bytes of state a channel
PACKET_TEXT_MAX = 16384 # bytes, packets of both levels, one way, -Os
PACKET_CHANNEL_MAX = (256, 1536)  # bytes of state a channel, by level
PACKET_INSTRUCTIONS_MAX = {"-Os": 1400, "-O3": 1200}  # a sample, any level
# A sample, each way, on Cortex-M3: what was measured and 1 %, so that it
# cannot grow unseen.
INSTRUCTIONS_MAX = {"-Os": 410, "-O2": 414, "-O3": 380}
LEVELS = ("-Os", "-O3")
ICOUNT = ["-icount", "shift=6,sleep=off"]

CPUS = {
    "Cortex-M0": ("cortex-m0", "counter_microbit.c", []),
    "Cortex-M3": ("cortex-m3", "counter_mps2.c", []),
    "Cortex-M4": ("cortex-m4", "counter_mps2.c", []),
    "Cortex-M33": ("cortex-m33", "counter_mps2.c", ["-DBOARD_AN505"]),
    "RV32IMAC": ("rv32", "counter_riscv.c", []),
}


def linked_sources():
    """Core's files in the room of packets and below: all that is measured."""
    with open(os.path.join(TOP, "tools", "layers.txt")) as file:
        rooms = re.search(r"^packet:(.*)$", file.read(), re.M)[1].split()
    # Only pages use these modules, so the linker would discard all their code.
    rooms = [room for room in rooms if room not in ("lanes", "mix", "quick")]
    return [path for path in core_sources()
            if os.path.basename(os.path.dirname(path)) in ["packet", *rooms]]


class Board:
    """One CPU at one optimisation level, and core compiled for it."""

    def __init__(self, cpu, level, folder):
        prefix, counter, defines = CPUS[cpu]
        row = next(target for target in targets()
                   if target.name.startswith(prefix + "-"))
        self.cpu, self.level, self.row = cpu, level, row
        self.flags = [flag.replace("-large", "") for flag in row.flags
                      if not re.match(r"-O|-DQRES_SMALL", flag)]
        self.flags += [level, "-DQRES_SMALL", *defines]
        self.counter = os.path.join(FIRMWARE, counter)
        self.folder = os.path.join(folder, prefix + level)
        self.tool = row.compiler[:-len("gcc")]

    def compile(self, sources, *extra):
        """Objects of the sources, with stack usage and call graph."""
        os.makedirs(self.folder, exist_ok=True)
        objects = []
        compile_flags = [flag for flag in self.flags
                         if not flag.startswith(("-Wl", "-nostdlib"))]
        for source in sources:
            stem = os.path.splitext(os.path.basename(source))[0]
            objects.append(os.path.join(self.folder, stem + ".o"))
            command = [self.row.compiler, "-std=c11", *WARNINGS,
                       *compile_flags, "-fcallgraph-info=su",
                       "-I" + os.path.join(TOP, "include"), *extra,
                       "-c", source, "-o", objects[-1]]
            key = fingerprint(command, [source])
            if not made_before(objects[-1], key):
                run_command(command, "compile")
                remember(objects[-1], key)
        return objects

    def link(self, program, extra=()):
        """Links firmware/<program>.c with core; returns ELF and map."""
        output = os.path.join(self.folder, program)
        board = self.row.port_sources()
        objects = self.compile([os.path.join(FIRMWARE, program + ".c"),
                                os.path.join(FIRMWARE, "stack.c"),
                                self.counter, *board], "-I" + FIRMWARE,
                               "-I" + os.path.join(TOP, "tests/conformance"),
                               *extra)
        run_command([self.row.compiler, *self.flags, *objects,
                     *self.compile(linked_sources()),
                     "-Wl,-Map=" + output + ".map", "-o", output, "-lgcc"],
                    "link of " + program)
        return output, output + ".map"

    def run(self, output):
        """Lines `name value...` that the program printed."""
        runner = [word for word in self.row.runner
                  if word not in LARGE_MICROBIT]
        text = run_command([runner[0], *ICOUNT, *runner[1:], output],
                           "run on " + self.cpu)
        return dict(line.split(maxsplit=1)
                    for line in text.replace("\r", "").splitlines())


def board_of(cpu, level, options):
    board = Board(cpu, level, options.build)
    tool = board.row.missing()
    if tool is not None:
        print(f"firmware_report: {tool} not found; "
              "run tools/install-packages firmware")
        sys.exit(1 if options.require_all else SKIPPED)
    return board


def sizes_of(board, objects):
    """text, data, bss summed over objects."""
    text = run_command([board.tool + "size", *objects], "size")
    rows = [line.split()[:3] for line in text.splitlines()[1:]]
    return [sum(int(row[i]) for row in rows) for i in range(3)]


def flash_of(map_path):
    """Bytes in flash by owner: core, compiler (libgcc), memory, rest."""
    with open(map_path) as file:
        text = file.read().split("Linker script and memory map")[1]
    owners = {"core": 0, "compiler": 0, "memory": 0, "rest": 0}
    core = {os.path.splitext(os.path.basename(path))[0] + ".o"
            for path in core_sources()}
    for address, size, path in re.findall(
            r"^ \.(?:text|rodata|srodata|data)\S*\s+(0x[0-9a-f]+)\s+"
            r"(0x[0-9a-f]+) (\S+)$", text, re.M):
        name = os.path.basename(path)
        owner = ("compiler" if "libgcc.a(" in path else
                 "core" if name in core else
                 "memory" if name == "memory.o" else "rest")
        owners[owner] += int(size, 16)
    return owners


def frames_of(objects):
    """(bytes, function, place) of each function, the largest first."""
    frames = []
    for path in objects:
        with open(os.path.splitext(path)[0] + ".ci") as file:
            frames += [(int(size), name.split(":")[-1], place)
                       for name, place, size in re.findall(
                           r'label: "([^"\\]+)\\n([^"\\]+)\\n'
                           r'(\d+) bytes \(', file.read())]
    return sorted(frames, reverse=True)


def command_rooms(options):
    """One line a CPU, level and room."""
    print("%-11s %-4s %-6s %7s %6s %6s" % ("cpu", "", "module", "text", "data",
                                           "bss"))
    for cpu in CPUS:
        for level in LEVELS:
            board = board_of(cpu, level, options)
            rooms = {}
            for source, obj in zip(core_sources(),
                                   board.compile(core_sources())):
                room = os.path.basename(os.path.dirname(source))
                rooms.setdefault(room, []).append(obj)
            for room, objects in rooms.items():
                print("%-11s %-4s %-6s %7d %6d %6d"
                      % (cpu, level, room, *sizes_of(board, objects)))
    return 0


def core_frames(options):
    board = board_of("Cortex-M3", "-Os", options)
    return frames_of(board.compile(core_sources()))


def command_stack(options):
    for size, name, place in core_frames(options)[:20]:
        print("%5d %-32s %s" % (size, name, os.path.relpath(
            place.split(":")[0], TOP)))
    return 0


def measure(board):
    """What firmware/measure.c printed, and the flash of its parts."""
    output, _ = board.link("measure")
    values = {name: int(value) for name, value in board.run(output).items()}
    for part, define in (("encoder", 1), ("decoder", 2), ("both", 3)):
        _, map_path = board.link("footprint", ["-DPARTS=%d" % define])
        values["flash." + part] = flash_of(map_path)
    return values


def a_sample(values, name):
    return -(-values[name] // values["samples"])


def table_lines(options):
    """The Markdown table of the level 0 codec."""
    yield ("| CPU | Build | Flash: encoder / decoder / both | RAM per channel: "
           "encoder / decoder | Stack: encoder / decoder | "
           "Instructions per sample: encode / decode |")
    yield "|---|---|---|---|---|---|"
    for cpu in options.cpu:
        for level in LEVELS:
            values = measure(board_of(cpu, level, options))
            flash = [sum(values["flash." + part][owner] for owner in
                         ("core", "compiler", "memory"))
                     for part in ("encoder", "decoder", "both")]
            yield ("| %s | %s | %d / %d / %d | %d / %d | %d / %d | %d / %d |"
                   % (cpu, level, *flash,
                      values["state.encode"], values["state.decode"],
                      values["stack.encode"], values["stack.decode"],
                      a_sample(values, "wave.encode"),
                      a_sample(values, "wave.decode")))


def measure_packets(board):
    """What firmware/measure_packets.c printed, and the flash of its parts."""
    output, _ = board.link("measure_packets")
    values = {name: int(value) for name, value in board.run(output).items()}
    for part, define in (("encoder", 1), ("decoder", 2), ("both", 3),
                         ("taps", 5)):
        _, map_path = board.link("footprint_packets", ["-DPARTS=%d" % define])
        flash = flash_of(map_path)
        values["flash." + part] = sum(flash[owner] for owner in
                                      ("core", "compiler", "memory"))
    return values


def packet_lines(options):
    """The Markdown table of packets."""
    yield ("| Packet CPU | Build | Flash: encoder / decoder / both / "
           "cross-column encoder | RAM per channel: level fast / level edge / "
           "cross-column | RAM per link: encoder / decoder | Stack at level edge: "
           "encoder / decoder | Instructions per sample at level fast: encode / "
           "decode | At level edge: encode / decode | Cross-column: encode / "
           "decode |")
    yield "|---|---|---|---|---|---|---|---|---|"
    for cpu in options.cpu:
        for level in LEVELS if cpu in PACKET_CPUS else ():
            values = measure_packets(board_of(cpu, level, options))
            yield ("| %s | %s | %d / %d / %d / %d | %d / %d / %d | %d / %d | "
                   "%d / %d | %d / %d | %d / %d | %d / %d |"
                   % (cpu, level,
                      *[values["flash." + part]
                        for part in ("encoder", "decoder", "both", "taps")],
                      values["state.level0"], values["state.level1"],
                      values["state.level1"] + values["state.taps"],
                      values["state.encoder"], values["state.decoder"],
                      values["level1.stack_encode"],
                      values["level1.stack_decode"],
                      *[a_sample(values, "%s.%s" % (name, way))
                        for name in ("level0", "level1", "taps")
                        for way in ("encode", "decode")]))


PAGE = os.path.join(TOP, "bench", "results", "firmware-footprint.md")
PACKET_CPUS = ("Cortex-M0", "Cortex-M3", "RV32IMAC")
TABLES = {"| CPU |": table_lines, "| Packet CPU |": packet_lines}


def written_table(text, head):
    start = text.index(head)
    return text[start:text.index("\n\n", start)]


def print_table(options, head):
    lines = []
    for line in TABLES[head](options):
        print(line, flush=True)
        lines.append(line)
    if options.write:
        with open(PAGE, encoding="utf-8") as file:
            old = file.read()
        with open(PAGE, "w", encoding="utf-8") as file:
            file.write(old.replace(written_table(old, head),
                                   "\n".join(lines)))
    return 0


def command_table(options):
    return print_table(options, "| CPU |")


def command_packets(options):
    return print_table(options, "| Packet CPU |")


def command_check(options):
    """Compares the documented tables with a new measurement."""
    with open(PAGE, encoding="utf-8") as file:
        text = file.read()
    good = True
    for head, table in TABLES.items():
        written = [line for line in written_table(text, head).splitlines()
                   if line.split("|")[1].strip() not in CPUS or
                   line.split("|")[1].strip() in options.cpu]
        measured = list(table(options))
        for line in measured:
            if line not in written:
                print("measured:   " + line)
        for line in written:
            if line not in measured:
                print("documented: " + line)
        good = good and written == measured
    return 0 if good else 1


class Rows:
    """TAP rows, printed at the end."""

    def __init__(self):
        self.rows = []

    def add(self, name, value, limit):
        self.rows.append((value <= limit,
                          "%s: %d, limit %d" % (name, value, limit)))

    def finish(self):
        print("1..%d" % len(self.rows))
        for number, (good, text) in enumerate(self.rows, 1):
            print("%sok %d - %s" % ("" if good else "not ", number, text))
        return 0 if all(good for good, _ in self.rows) else 1


def gate_packets(rows, options):
    """The limits of packets on Cortex-M3."""
    for build in LEVELS:
        values = measure_packets(board_of("Cortex-M3", build, options))
        for part in ("encoder", "decoder") if build == "-Os" else ():
            rows.add("packet %s%s, text, bytes" % (part, build),
                     values["flash." + part], PACKET_TEXT_MAX)
        for level, limit in enumerate(PACKET_CHANNEL_MAX):
            name = "level%d" % level
            rows.add("packet level %d%s, bytes of state per channel"
                     % (level, build), values["state." + name] +
                     (values["state.taps"] if level else 0), limit)
            for way in ("encode", "decode"):
                rows.add("packet level %d %s%s, instructions per sample"
                         % (level, way, build),
                         a_sample(values, name + "." + way),
                         PACKET_INSTRUCTIONS_MAX[build])


def command_gate(options):
    """The limits of level 0 and of packets on Cortex-M3."""
    rows = Rows()
    for level, instructions in INSTRUCTIONS_MAX.items():
        if level not in LEVELS and not options.all_levels:
            continue
        values = measure(board_of("Cortex-M3", level, options))
        flash = values["flash.both"]
        rows.add("level 0 text%s, bytes" % level,
                 flash["core"] + flash["compiler"] + flash["memory"],
                 TEXT_MAX)
        for way in ("encode", "decode"):
            rows.add("%s%s, bytes of state per channel" % (way, level),
                     values["state." + way], CHANNEL_MAX)
            rows.add("%s%s, instructions per sample" % (way, level),
                     a_sample(values, "wave." + way), instructions)
    gate_packets(rows, options)
    return rows.finish()


def command_exact(options):
    """The counter is exact on each CPU."""
    good = True
    for cpu in options.cpu:
        board = board_of(cpu, "-Os", options)
        output, _ = board.link("measure")
        first, second = board.run(output), board.run(output)
        more = int(first["loop_twice"]) - int(first["loop"])
        same = first == second
        print("%-11s %s instructions in both runs, %d for 1,000 iterations of "
              "a two-instruction loop"
              % (cpu, first["wave.encode"] if same else "different", more))
        # Timers tick faster than instructions, not in step with them.
        good = good and same and abs(more - 2000) <= 1
    return 0 if good else 1


def main():
    commands = {"table": command_table, "check": command_check,
                "rooms": command_rooms, "stack": command_stack,
                "packets": command_packets, "gate": command_gate,
                "exact": command_exact}
    parser = argparse.ArgumentParser(
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--build",
                        default=os.path.join(TOP, "build", "firmware"))
    parser.add_argument("--cpu", action="append", choices=CPUS,
                        help="measure only this CPU (repeatable)")
    parser.add_argument("--all-levels", action="store_true",
                        help="gate: check -O2 in addition to -Os and -O3")
    parser.add_argument("--require-all", action="store_true",
                        help="fail instead of skipping if a tool is missing")
    parser.add_argument("--write", action="store_true",
                        help="update the table in the documentation")
    parser.add_argument("command", nargs="?", default="table",
                        choices=sorted(commands))
    options = parser.parse_args()
    if options.write and options.cpu:
        parser.error("--write updates all rows and cannot be used with --cpu")
    options.cpu = options.cpu or list(CPUS)
    try:
        return commands[options.command](options)
    except Failure as failure:
        print(failure)
        return 1


if __name__ == "__main__":
    sys.exit(main())
