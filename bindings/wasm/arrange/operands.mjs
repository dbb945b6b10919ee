/*
 * operands.mjs: exchanges the operands of integer operations, as in b > a for a < b.
 *
 * Bindings: wasm, build step.
 */
import { OP } from "./binary.mjs";

// eq, ne, add, mul, and, or and xor; then lt and le, which precede gt and ge by 2.
const COMMUTATIVE = [0x46, 0x47, 0x6a, 0x6c, 0x71, 0x72, 0x73, 0x51, 0x52, 0x7c, 0x7e, 0x83, 0x84, 0x85];
const LESS = [0x48, 0x49, 0x4c, 0x4d, 0x53, 0x54, 0x57, 0x58];
const MIRRORED = new Map([
  ...COMMUTATIVE.map((op) => [op, op]),
  ...LESS.flatMap((op) => [[op, op + 2], [op + 2, op]]),
]);

// Instructions with one result and no side effect: first and last opcode, operands.
const PURE = [
  [OP.get, OP.get, 0],
  [0x1b, 0x1b, 3], // select
  [0x28, 0x35, 1], // loads
  [0x41, 0x44, 0], // constants
  [0x45, 0x45, 1], [0x46, 0x4f, 2], [0x50, 0x50, 1], [0x51, 0x66, 2], // comparisons
  [0x67, 0x69, 1], [0x6a, 0x78, 2], [0x79, 0x7b, 1], [0x7c, 0x8a, 2], // integer arithmetic
  [0xa7, 0xc4, 1], // conversions
];
const PURE_BY_OPCODE = Array.from({ length: 256 }, (_, op) =>
  PURE.find(([first, last]) => op >= first && op <= last));

/** The start of the expression without side effects that ends before `end`, or -1. */
function findStart(code, end) {
  for (let i = end - 1, missing = 1; i >= 0; i--) {
    const found = PURE_BY_OPCODE[code[i].op];

    if (!found) break;
    missing += found[2] - 1;
    if (missing === 0) return i;
  }
  return -1;
}

export function improveOperands({ code }, model) {
  code.forEach((operation, end) => {
    const op = MIRRORED.get(operation.op);
    const middle = op ? findStart(code, end) : -1;
    const start = findStart(code, middle);

    if (start < 0) return;
    const [left, right] = [[start, middle], [middle, end]].map(([from, to]) => ({
      code: code.slice(from, to),
      bytes: model.bytes.slice(code[from].at, code[to].at),
    }));
    const values = [...right.bytes, ...left.bytes, op];

    if (model.tryChange(values.map((_, i) => code[start].at + i), values)) {
      for (const instruction of left.code) instruction.at += right.bytes.length;
      for (const instruction of right.code) instruction.at -= left.bytes.length;
      code.splice(start, end - start, ...right.code, ...left.code);
      operation.op = op;
    }
  });
}
