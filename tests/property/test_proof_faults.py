#!/usr/bin/env python3
"""test_proof_faults.py: each rule of norm proofs and masked sums, left out once.

usage: test_proof_faults.py CC LIBQRES SODIUM CMOCKA [all]

A fault is planted in a copy of one file of host/swarm/proof, host/swarm/crypto or
host/swarm/masking. The tests must then fail in the row that is made for that rule: a
forgery that only a verifier without it accepts, or else a proof whose bytes
change. Without `all` a few are tried. All verdicts must also be the same without
products of 128 bits, as on 32-bit processors. Prints TAP.
"""
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

PROGRAMS = {"forgeries": "tests/unit/test_proof_forgeries.c",
            "norm": "tests/unit/test_proof_norm.c",
            "ristretto": "tests/unit/test_crypto_ristretto.c",
            "sum": "tests/unit/test_crypto_sum.c",
            "masking": "tests/unit/test_masking.c",
            "liars": "tests/unit/test_masking_liars.c",
            "audit": "tests/unit/test_masking_audit.c"}
SOURCES = ["host/swarm/crypto/ristretto.c", "host/swarm/crypto/public_sum.c",
           *(f"host/swarm/proof/{name}.c" for name in (
               "commitment", "norm_equation", "norm_prove", "norm_relation",
               "norm_verify", "proof_context", "transcript"))]
MASKING = ["host/swarm/crypto/modelled_signer.c",
           *(f"host/swarm/privacy/{name}.c" for name in (
               "change_lanes", "noise_share", "privacy_budget")),
           *(f"host/swarm/masking/{name}.c" for name in (
               "mask_aggregator", "mask_audit", "mask_complaint", "mask_hash",
               "mask_member", "mask_message", "mask_norm", "mask_opening",
               "mask_round", "mask_update", "pads", "sealing", "shamir"))]
OF_MASKING = ("masking", "liars", "audit")
RELATION, EQUATION, VERIFY, GROUP, CONTEXT = (
    "host/swarm/proof/norm_relation.c", "host/swarm/proof/norm_equation.c",
    "host/swarm/proof/norm_verify.c", "host/swarm/crypto/ristretto.c",
    "host/swarm/proof/proof_context.c")
MEMBER, UPDATE, AUDIT = (f"host/swarm/masking/mask_{name}.c"
                         for name in ("member", "update", "audit"))


class Fault(NamedTuple):
    name: str
    path: str
    old: str  # a regular expression that occurs once
    new: str
    row: str  # that must fail
    program: str = "forgeries"


def absorbs() -> Iterator[Fault]:
    """Every message of the conversation, and every field of the context."""
    rows = {"suite": "least", "gens": "least", "param": "least",
            "ctx": "least", "V": "chosen-last-V", "A": "chosen-last-A",
            "L": "chosen-last-L1", "R": "chosen-last-R1",
            "A1": "chosen-last-A1", "B1": "chosen-last-B1"}
    for label, row in rows.items():
        yield Fault(f"absorb {label}", RELATION,
                    rf'transcript_absorb\(transcript, "{label}",[^;]*;', "",
                    row)
    for field in ("swarm", "roster", "sender", "parent"):
        yield Fault(f"context without {field}", CONTEXT,
                    rf"qres_blake3_push\(&hash, context->{field}[^;]*;", "",
                    "least")
    for field in ("epoch", "round", "group", "profile", "purpose"):
        yield Fault(f"context without {field}", CONTEXT,
                    rf"push_number\(&hash, context->{field}[^;]*;", "",
                    "least")


def challenges() -> Iterator[Fault]:
    """A challenge that is always 1."""
    rows = {"zeta": "zeta-shift", "y": "bits-that-cancel",
            "z": "equations-that-cancel", "omega": "u-component"}
    for label, row in rows.items():
        yield Fault(f"{label} is 1", RELATION,
                    rf'(zeros \+?= squeeze_scalar\(transcript, "{label}"[^;]*;)',
                    rf"\1 challenges->{label} = scalar_unsigned(1);", row)


OMEGA, *OTHERS = reversed([*challenges()])
QUICK = [
    OMEGA,
    Fault("equal weights", VERIFY,
          r'transcript_squeeze\(&transcript, "w", weight.bytes, 16\);', "",
          "errors_do_not_cancel", "norm"),
]
FAULTS = [
    *QUICK,
    *OTHERS,
    *absorbs(),
    Fault("the identity is a point", GROUP,
          r"sodium_is_zero\(bytes, POINT_SIZE\) \?", "0 ?", "identity-as-B1"),
    Fault("weights without the proofs", VERIFY,
          r'transcript_absorb\(transcript, "proof",[^;]*;', "",
          "weights_depend_on_the_proofs"),
    Fault("coordinates without a range", RELATION,
          r"(for \(uint32_t j = 0; j < shape->dimension; j\+\+\) \{)",
          r"\1 power = scalar_unsigned(0);", "root-of-minus-one"),
    Fault("unused slots are free", RELATION,
          r"(\n        power = scalar_multiply\(&power, z\);\n    \}\n"
          r"    for \(uint32_t j)",
          "if (i >= shape->dimension * (1 + shape->value_bits) +"
          " shape->slack_bits) {"
          " weights->left[i] = weights->right[i] = scalar_unsigned(0);"
          r" sum = scalar_subtract(&sum, &power); }\1", "unused-slot"),
    Fault("scalars above the order", GROUP, r"if \(borrow == 0\)",
          "if (borrow > 1)", "order-added-to-h"),
    Fault("bit 255 of points", GROUP,
          r"\(bytes\[POINT_SIZE - 1\] & 0x80\) != 0 \|\|", "",
          "second_spellings_of_points_are_refused", "ristretto"),
    Fault("bytes that are no point", GROUP,
          r"crypto_core_ristretto255_is_valid_point\(bytes\) != 1", "0",
          "identity_stands_in_sums_only", "ristretto"),
    Fault("any size", EQUATION, r"claim->size != parts->shape.size", "0",
          "size_and_order_count", "norm"),
    Fault("a bound of 0", RELATION, r"bound_squared == 0 \|\|", "",
          "rules_without_a_proof_are_refused", "norm"),
    Fault("a bound of 2^62", RELATION, r"\|\| bound_squared >> 62 != 0", "",
          "rules_without_a_proof_are_refused", "norm"),
    Fault("513 dimensions", RELATION,
          r"dimension > NORM_DIMENSION_MAX", "dimension > 513",
          "rules_without_a_proof_are_refused", "norm"),
    Fault("no claims are all good", VERIFY,
          r"if \(count == 0\) \{\s*return QRES_E_ARG;",
          "if (count == 0) { return QRES_OK;",
          "batch_of_none_proves_nothing", "norm"),
    Fault("keys that all can guess", "host/swarm/masking/pads.c",
          r"(int mask_key_is_good\([^{]*\{)", r"\1 if (key != NULL) return 1;",
          "keys_of_small_order", "liars"),
    Fault("secrets for a round twice", MEMBER,
          r"member->round->number < event->mark.round", "0",
          "no_secret_is_used_twice", "masking"),
    Fault("an answer to each manifest", MEMBER,
          r"member->phase = MASK_ANSWERED;", "", "second_manifest", "liars"),
    Fault("an answer to who left it out", MEMBER,
          r"if \(member->is_in\)", "if (1)",
          "manifest_that_omits_an_upload", "liars"),
    Fault("a list of too few", MEMBER,
          r"return count >= round->threshold \?", "return count != 0 ?",
          "partners_that_are_too_few", "liars"),
    Fault("uploads over any list", UPDATE,
          r"memcmp\(bytes \+ MASK_BODY, partners, MASK_HASH_SIZE\) != 0", "0",
          "two_lists_of_partners", "liars"),
    Fault("uploads with any proof", UPDATE,
          r"prover->verify\(prover->context, claims, count\)", "QRES_OK",
          "upload_without_a_good_proof", "liars"),
    Fault("any sum", UPDATE,
          r"return point_equal\(&expected, &total->commitments\) \?",
          "return 1 ?", "aggregator_alters_a_lane", "liars"),
    Fault("lanes that wrap", UPDATE,
          r"\(uint64_t\)\(sums\[i\] \* sums\[i\]\) > most", "0",
          "sums_are_bounded", "masking"),
    Fault("proofs of who was not drawn", AUDIT,
          r"!is_in\(audit->drawn, bytes\[1\]\)", "0",
          "proofs_of_others_are_refused", "audit"),
    Fault("a draw by any sum", AUDIT,
          r"memcmp\(hash, sum \+ MASK_BODY, MASK_HASH_SIZE\) != 0", "0",
          "draw_depends_on_the_sum", "audit"),
]


class Build:
    """Objects in a folder, and programs that are linked from them."""

    def __init__(self, tools: list[str], folder: str, *options: str) -> None:
        self.compiler, *self.libraries = tools
        self.options = options
        self.folder = Path(folder)

    def find(self, path: str) -> Path:
        """The object of a source, compiled the first time."""
        made = self.folder / f"{Path(path).stem}.o"
        return made if made.exists() else self.compile(Path(path), made.stem)

    def compile(self, source: Path, name: str) -> Path:
        made = self.folder / f"{name}.o"
        subprocess.run(
            [self.compiler, "-std=c11", "-O1", "-w", "-c", str(source), "-o",
             str(made), "-DQRES_SLOW_BUILD",
             "-DQRES_CHECKED", "-D_POSIX_C_SOURCE=200809L", "-Iinclude",
             "-Itests/support", "-Itests/unit", "-Ihost/swarm/crypto", "-Ihost/swarm/proof",
             "-Ihost/swarm/masking", "-Ihost/swarm/privacy", "-Ihost/base/io",
             "-Ihost/base/collections", "-Ihost/base/platform",
             "-ffunction-sections",
             *self.options], check=True)
        return made

    def failures(self, program: str, path: str = "", text: str = "") -> str:
        """Runs it with another text of one file; the rows that failed."""
        changed = None
        if path:
            source = self.folder / Path(path).name
            source.write_text(text)
            changed = self.compile(source, "changed")
        sources = [*SOURCES, *(MASKING if program in OF_MASKING else [])]
        objects = [changed if changed and other == path else self.find(other)
                   for other in (*sources, PROGRAMS[program])]
        made = self.folder / "program"
        subprocess.run([self.compiler, "-o", str(made), *map(str, objects),
                        *self.libraries, "-lm", "-Wl,--gc-sections"], check=True)
        run = subprocess.run([str(made)], stdout=subprocess.PIPE, text=True,
                             stderr=subprocess.DEVNULL, check=False,
                             env={**os.environ,
                                  "CMOCKA_MESSAGE_OUTPUT": "TAP"})
        rows = re.findall(r"^not ok \d+ - (\S+)", run.stdout, re.MULTILINE)
        return " ".join(rows) or ("crashed" if run.returncode else "")


def main() -> int:
    everything = sys.argv[5:] == ["all"]
    faults = FAULTS if everything else QUICK
    wrong = 0
    print(f"1..{len(faults) + 2}")
    with tempfile.TemporaryDirectory() as folder:
        build = Build(sys.argv[1:5], folder, "-U__SIZEOF_INT128__")
        bad = build.failures("sum") + build.failures("forgeries")
        print("not ok" if bad else "ok", "1 - products of 64 bits", bad)
        wrong += bad != ""
    with tempfile.TemporaryDirectory() as folder:
        build = Build(sys.argv[1:5], folder)
        bad = build.failures("forgeries")
        print("not ok" if bad else "ok", "2 - without a fault", bad)
        wrong += bad != ""
        for i, fault in enumerate(faults):
            text = Path(fault.path).read_text(encoding="ascii")
            text, count = re.subn(fault.old, fault.new, text)
            found = build.failures(fault.program, fault.path, text)
            good = count == 1 and fault.row in found.split()
            wrong += not good
            print("ok" if good else "not ok", i + 3, "-", fault.name,
                  "" if good else f"# planted {count} times, fails: {found}")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
