#!/usr/bin/env python3
"""reference_faults.py: damaged pages, and faults that the tests must find.

usage: reference_faults.py QRES CC LIBQRES [planted] [SEED]

Bytes of pages are changed, under a right checksum: nothing but the pages' own
rules can notice. The C decoder and the reference must agree on each, and what
they read must not be what was written. With `planted`, each fault of FAULTS is
then planted in a copy of core, which is built and reads the files of
reference_tables.py: one at least must become other rows than the reference
says, or none. Prints TAP.
"""
import functools
import hashlib
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, "spec/reference")

import qres_reference as reference  # noqa: E402
import reference_tables as tables  # noqa: E402
from entropy import Bytes, Refused  # noqa: E402
from reference_differential import SEED, Test, chunk  # noqa: E402

# Name, text in files of core or their doors, what it is replaced by.
FAULTS = (
    ("the neuron rounds down", "sum + ((int64_t)1 << (n - 1))", "sum"),
    ("weights are rounded down", "neuron->inputs[i] + half",
     "neuron->inputs[i]"),
    ("the line need not halve the error", "line < last >> 1 &&",
     "line < last &&"),
    ("the neuron need not earn", "define BANK_CREDIT_PRICE        12",
     "define BANK_CREDIT_PRICE        0"),
    ("the fast spread takes 7 of 16", "spread.fast + 8 * used",
     "spread.fast + 7 * used"),
    ("a Rice code is long at 23", "QRES_RICE_QUOTIENT_MAX 24",
     "QRES_RICE_QUOTIENT_MAX 23"),
    ("the Rice parameter is 1 lower", "qres_model_spread(model) >> 4",
     "qres_model_spread(model) >> 5"),
    ("exponents with k = 3", "bits += qres_bit_reader_get(reader, 2)",
     "bits += qres_bit_reader_get(reader, 3)"),
    ("the slow estimate is faster", "QRES_BIT_SLOW_SHIFT 7",
     "QRES_BIT_SLOW_SHIFT 6"),
    ("the range coder's clamp is off by one",
     "part = part < last ? part : last", "part = part <= last ? part : last + 1"),
    ("marks know one row before", "history << 1 | bit) & 3",
     "history << 1 | bit) & 1"),
    ("quick classes are a step apart",
     "qres_residual_step(octave + 4, view->size)",
     "qres_residual_step(octave + 3, view->size)"),
    ("the quick estimates are quicker", "QRES_RESIDUAL_QUICK 5",
     "QRES_RESIDUAL_QUICK 4"),
    ("the shipped prior is another one", "prior_table[QRES_PRIOR_SIZE] = {",
     "prior_table[QRES_PRIOR_SIZE] = { 0,"),
    ("another spread's context", "spread >> (bits - 3)",
     "spread >> (bits - 2)"),
    ("gaps of alphabets with another k", "state->mean >> 5",
     "state->mean >> 4"),
    ("a NaN loses its payload", "<< 52 | mantissa << 29;",
     "<< 52 | (mantissa & 0x700000) << 29;"),
    ("exceptions are a bit shorter", "extra > 64 - width",
     "extra >= 64 - width"),
    ("the history keeps samples", "known = sample - slack",
     "known = sample"),
    ("a jump is four means", "JUMP_MEANS  4", "JUMP_MEANS  2"),
    ("the level is lost", "forward->level + error", "error"),
    ("cells are twice as wide", "define QRES_GRID_SPREAD_BITS 6",
     "define QRES_GRID_SPREAD_BITS 5"),
    ("cells are not rounded", "(((uint64_t)1 << width) >> 1)) >> width",
     "(((uint64_t)1 << width) >> 2)) >> width"),
    ("tens are wider by one", "define TENS_SPREAD  6",
     "define TENS_SPREAD  3"),
    ("a first digit may be zero", "qres_range_get_uniform(in, 9) + 1",
     "qres_range_get_uniform(in, 9)"),
    ("an octave less at zero", "define QRES_GRID_OCTAVES     24",
     "define QRES_GRID_OCTAVES     2"),
    ("bits at the end may be anything", "< 8 && reader->held == 0",
     "< 8"),
)
SIZE_MAX = 6000
MUTANTS = 10


class Core:
    """A copy of core with a small program; a fault compiles what it alters."""

    def __init__(self, compiler, scratch):
        self.compiler = compiler
        self.scratch = scratch
        self.tree = tempfile.mkdtemp(dir=scratch)
        for folder in ("core", "include"):
            shutil.copytree(folder, os.path.join(self.tree, folder))
        main = shutil.copy("tests/reference/reference_read.c", self.tree)
        self.sources = {}
        for folder, _, names in os.walk(self.tree):
            for path in (os.path.join(folder, name) for name in names):
                with open(path, encoding="utf-8") as file:
                    self.sources[path] = file.read()
        self.reads = {}  # object's source: files that it is made of
        objects = {path: self.compile(path) for path in self.sources
                   if path.endswith(".c")}
        linked = self.trace_link(objects[main], objects.values())
        self.objects = {path: made for path, made in objects.items()
                        if os.path.basename(made) in linked}

    def run(self, *arguments):
        done = subprocess.run([self.compiler, *arguments],
                              capture_output=True, check=False)
        if done.returncode:
            raise AssertionError(done.stderr.decode()[:500])
        return done.stdout

    def trace_link(self, main, objects):
        """The linker's list of the objects that the program requires."""
        library = os.path.join(self.scratch, "core.a")
        subprocess.run(["ar", "rcs", library, *objects], check=True)
        return self.run(main, library, "-o", os.devnull,
                        "-Wl,--trace,--trace").decode()

    def compile(self, path):
        """The object of a file as it is now; one text is compiled once."""
        text = self.run("-std=c11", "-DMODEL_VECTORS=0", "-E", "-P",
                        f"-I{self.tree}/include", path, "-MD", "-MF",
                        f"{self.scratch}/reads")
        if path not in self.reads:
            with open(f"{self.scratch}/reads", encoding="utf-8") as file:
                self.reads[path] = {os.path.normpath(name)
                                    for name in file.read().split()}
        stem = os.path.join(self.scratch, hashlib.sha256(text).hexdigest())
        if not os.path.exists(stem + ".o"):
            with open(stem + ".i", "wb") as file:
                file.write(text)
            self.run("-std=c11", "-w", "-O0", "-c", stem + ".i", "-o",
                     stem + ".o")
        return stem + ".o"

    def plant(self, old, new):
        """Builds with a fault; the path of the program."""
        changed = [path for path, text in self.sources.items()
                   if old and old in text]
        if old and not changed:
            raise AssertionError(f"write this fault anew, core has no {old}")
        for path in changed:
            with open(path, "w", encoding="utf-8") as file:
                file.write(self.sources[path].replace(old, new))
        objects = [made if self.reads[path].isdisjoint(changed)
                   else self.compile(path)
                   for path, made in self.objects.items()]
        for path in changed:
            with open(path, "w", encoding="utf-8") as file:
                file.write(self.sources[path])
        program = os.path.join(tempfile.mkdtemp(dir=self.scratch), "read")
        self.run("-o", program, *objects)
        return program


def read_all(program, paths):
    """A line for each file; what a crash leaves out is a line as well."""
    done = subprocess.run([program, *paths], capture_output=True, check=False)
    lines = done.stdout.decode().splitlines()
    return lines + ["crash"] * (len(paths) - len(lines))


def line_of(rows):
    """What reference_read.c prints."""
    value = 0xCBF29CE484222325
    for byte in rows:
        value = (value ^ byte) * 0x100000001B3 % 2**64
    return f"{len(rows)} {value:016x}"


class Once:
    """Decodes a page once that is in many files; most of a changed file is."""

    def __init__(self):
        self.known = {}
        self.decode = reference.decode_column

    def __call__(self, column, rows, page, signals):
        key = column, rows, page
        if signals:
            return self.decode(column, rows, page, signals)
        if key not in self.known:
            self.known[key] = self.decode(column, rows, page, signals)
        return self.known[key]


# One text, one schema: its columns are then the same objects in all files.
reference.read_schema = functools.lru_cache(reference.read_schema)
reference.decode_column = Once()


def reference_line(content):
    try:
        return line_of(b"".join(
            reference.raw_rows(part) for part in reference.read_file(content)
            if isinstance(part, reference.Group)))
    except Refused as refused:
        return "QRES_E_" + refused.code


def refused(line):
    return line.startswith("QRES_E_")


def same(line, wanted):
    """Where several faults meet, any of their codes may come (6)."""
    return line == wanted or (refused(line) and refused(wanted))


def mutant(r, content, place):
    """The file with the page byte at `place` changed, checksums right."""
    data = Bytes(content)
    reference.read_magic(data)
    out = content[:8]
    for kind, payload, pages in page_chunks(data):
        if pages is not None and 0 <= place < len(payload) - pages:
            changed = bytearray(payload)
            changed[pages + place] ^= r.choice((1 << r.randrange(8),
                                                r.randint(1, 255)))
            payload = bytes(changed)
        if pages is not None:
            place -= len(payload) - pages
        out += chunk(kind, payload)
    return out


def page_chunks(data):
    """Chunks, and where in a GROUP the pages begin."""
    columns = 0
    while data.left():
        kind, payload = reference.read_chunk(data)
        pages = None
        if kind == reference.SCHEMA:
            columns = len(reference.read_schema(payload).columns)
        elif kind == reference.GROUP:
            head = Bytes(payload)
            for _ in range(2 + columns):
                head.varint()
            pages = head.at
        yield kind, payload, pages


def page_bytes(content):
    data = Bytes(content)
    reference.read_magic(data)
    return sum(len(payload) - pages for _, payload, pages in page_chunks(data)
               if pages is not None)


def clamped():
    """A file with a page that needs the clamp of get_bits (2.5)."""
    page = bytes.fromhex("24 00 00 7f ff f4")
    return (reference.MAGIC + reference.VERSION
            + chunk(reference.SCHEMA, bytes.fromhex("00 01 00 01"))
            + chunk(reference.GROUP, bytes([0, 1, len(page)]) + page)
            + chunk(reference.END, bytes(10)))


class Faults:
    """Files and what the reference makes of them."""

    def __init__(self, qres, program, scratch, seed):
        self.random = random.Random(seed)
        self.program = program
        self.scratch = scratch
        self.names, self.sound, self.changed = [], [], []
        self.silent = 0
        test = Test(os.path.abspath(qres), scratch)
        for source in (*tables.corner_sources(seed),
                       *tables.raw_sources(seed)):
            if len(source.content) <= SIZE_MAX:
                self.names.append(source.name)
                self.add(test.compress(source), source.content)
        self.sound_paths = self.write([c for c, _ in self.sound])
        self.changed_paths = self.write([c for c, _ in self.changed])

    def add(self, content, rows):
        self.sound.append((content, line_of(rows)))
        size = page_bytes(content)
        for _ in range(MUTANTS):
            place = self.random.randrange(size)
            other = mutant(self.random, content, place)
            self.changed.append((other, reference_line(other)))

    def write(self, contents):
        folder = tempfile.mkdtemp(dir=self.scratch)
        paths = []
        for i, content in enumerate(contents):
            paths.append(os.path.join(folder, str(i)))
            with open(paths[-1], "wb") as file:
                file.write(content)
        return paths

    def control(self):
        """The code without a fault reads what was written."""
        lines = read_all(self.program, self.sound_paths)
        if lines != [line for _, line in self.sound]:
            raise AssertionError("other rows")
        return f"{len(lines)} files agree"

    def planted(self, core, old, new):
        """A fault is found in a file, or else in a changed one."""
        program = core.plant(old, new)
        for paths, pairs, kind in (
                (self.sound_paths, self.sound, "files"),
                (self.changed_paths, self.changed, "changed files")):
            found = sum(not same(a, b) for a, (_, b) in zip(
                read_all(program, paths), pairs))
            if found:
                return f"found by {found} {kind}"
        raise AssertionError("not found")

    def clamp(self):
        content = clamped()
        line = read_all(self.program, self.write([content]))[0]
        if refused(line) or line != reference_line(content):
            raise AssertionError(f"C: {line}, {reference_line(content)}")
        self.changed.append((content, line))
        self.changed_paths += self.write([content])
        return line

    def mutated(self, i):
        """Changed bytes: both decoders agree on what they mean."""
        part = slice(i * MUTANTS, (i + 1) * MUTANTS)
        silent = codes = 0
        for line, (content, wanted) in zip(read_all(
                self.program, self.changed_paths[part]), self.changed[part]):
            if not same(line, wanted):
                raise AssertionError(
                    f"C: {line}, reference: {wanted}; {content.hex()}")
            silent += wanted == self.sound[i][1]
            codes += line != wanted
        self.silent += silent
        return f"{silent} of {MUTANTS} silent, {codes} by another code"

    def noticed(self):
        """Only the last bits of a range page may be one way or another."""
        total = len(self.names) * MUTANTS
        if 50 * self.silent > total:
            raise AssertionError(f"{self.silent} of {total} are silent")
        return f"{total - self.silent} of {total} refused or other rows"


def main(arguments):
    qres, compiler, library, *more = arguments
    is_planting = more[:1] == ["planted"]
    seed = int(more[is_planting]) if len(more) > is_planting else SEED
    count = failed = 0
    with tempfile.TemporaryDirectory() as scratch:
        program = os.path.join(scratch, "read")
        subprocess.run([compiler, "-Iinclude", "-o", program,
                        "tests/reference/reference_read.c", library],
                       check=True)
        faults = Faults(qres, program, scratch, seed)
        cases = [("no fault", faults.control, ()),
                 ("a page that needs the clamp", faults.clamp, ())]
        cases += [(f"changed pages: {name}", faults.mutated, (i,))
                  for i, name in enumerate(faults.names)]
        cases += [("changed pages are noticed", faults.noticed, ())]
        if is_planting:
            core = Core(compiler, scratch)
            cases += [(f"planted in C: {name}", faults.planted,
                       (core, old, new)) for name, old, new in FAULTS]
        for name, case, given in cases:
            count += 1
            try:
                said = case(*given)
                print(f"ok {count} - {name}\n# {said}")
            except AssertionError as error:
                failed += 1
                print(f"not ok {count} - {name}\n# seed {seed}: {error}")
    print(f"1..{count}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
