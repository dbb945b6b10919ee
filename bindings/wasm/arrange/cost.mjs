/*
 * cost.mjs: estimates how a change to the code affects its compressed size.
 *
 * Bindings: wasm, build step. A byte sequence is cheap if it also occurs nearby,
 * and a byte is cheap if it is frequent. The weights are empirical. Calling zlib
 * instead would be slower and make the module depend on zlib's version.
 */
import { encodeInstructions } from "./binary.mjs";

const SEQUENCE_SIZES = [4, 6, 8];
const REPEAT_WEIGHT = 4;
const BYTE_WEIGHT = 0.1;
const REACH_SIZE = 16384; // to both sides of a function
const PADDING_SIZE = 8;
const HASH_BITS = 20;

export class CostModel {
  #sequenceCounts = new Int32Array(1 << HASH_BITS);
  #byteCounts = new Int32Array(256);
  #low = 0;
  #high = 0;

  /** Sets `at` of each instruction to its position in `bytes`. */
  constructor(functions, tolerance) {
    const padding = Array(PADDING_SIZE).fill(0);
    const bytes = [...padding];

    for (const func of functions) {
      encodeInstructions(func).forEach((encoded, i) => {
        func.code[i].at = bytes.length;
        bytes.push(...encoded);
      });
    }
    this.tolerance = tolerance;
    this.bytes = Uint8Array.from(bytes.concat(padding));
  }

  /** Counts the surroundings of the next function. */
  advanceTo({ code, end }) {
    const high = Math.min(this.bytes.length - PADDING_SIZE, end.at + REACH_SIZE);

    while (this.#high < high) this.#countAt(this.#high++, 1);
    while (this.#low < code[0].at - REACH_SIZE) this.#countAt(this.#low++, -1);
  }

  /** Writes `values` to the ascending `positions` and returns true, unless that costs too much. */
  tryChange(positions, values) {
    const before = positions.map((at) => this.bytes[at]);
    const write = (bytes) => positions.forEach((at, i) => (this.bytes[at] = bytes[i]));
    const cost = this.#countAround(positions, -1);

    write(values);
    if (this.#countAround(positions, 1) < cost + this.tolerance) return true;
    this.#countAround(positions, -1);
    write(before);
    this.#countAround(positions, 1);
    return false;
  }

  #countSequence(at, size, step) {
    let hash = size;

    for (let i = 0; i < size; i++) hash = Math.imul(hash ^ this.bytes[at + i], 0x9e3779b1);
    const others = (this.#sequenceCounts[hash >>> (32 - HASH_BITS)] += step) - Math.max(step, 0);

    return 1 / (size * (1 + REPEAT_WEIGHT * others));
  }

  #countAt(at, step) {
    this.#byteCounts[this.bytes[at]] += step;
    for (const size of SEQUENCE_SIZES) this.#countSequence(at, size, step);
  }

  /** Adds (step 1) or removes (-1) all that covers the positions, and returns its cost. */
  #countAround(positions, step) {
    let cost = 0;
    let next = 0;

    for (const position of positions) {
      const others = (this.#byteCounts[this.bytes[position]] += step) - Math.max(step, 0);

      cost -= BYTE_WEIGHT * Math.log2(others + 5);
      for (const size of SEQUENCE_SIZES) {
        for (let at = Math.max(next, position - size + 1); at <= position; at++) {
          cost += this.#countSequence(at, size, step);
        }
      }
      next = position + 1;
    }
    return cost;
  }
}
