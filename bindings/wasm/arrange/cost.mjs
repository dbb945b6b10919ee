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
const KIND_BITS = 2; // an index in SEQUENCE_SIZES

const sequenceCost = (size, others) => 1 / (size * (1 + REPEAT_WEIGHT * others));
const byteSaving = (others) => BYTE_WEIGHT * Math.log2(others + 5);

function hashSequence(bytes, at, size) {
  let hash = size;

  for (let i = 0; i < size; i++) hash = Math.imul(hash ^ bytes[at + i], 0x9e3779b1);
  return hash >>> (32 - HASH_BITS);
}

export class CostModel {
  #sequenceCounts = new Int32Array(1 << HASH_BITS);
  #byteCounts = new Int32Array(256);
  #slots; // for each position and sequence size, the index in #sequenceCounts
  #removed; // the entries of #slots that a change affects
  #added; // their new values
  #affectedCount = 0;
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
    [this.#slots, this.#removed, this.#added] =
      Array.from({ length: 3 }, () => new Int32Array(this.bytes.length << KIND_BITS));
  }

  /** Counts the surroundings of the next function. */
  advanceTo({ code, end }) {
    const high = Math.min(this.bytes.length - PADDING_SIZE, end.at + REACH_SIZE);

    while (this.#high < high) this.#countAt(this.#high++, 1);
    while (this.#low < code[0].at - REACH_SIZE) this.#countAt(this.#low++, -1);
  }

  /** Writes `values` to the ascending `positions` and returns true, unless that costs too much. */
  tryChange(positions, values) {
    const { bytes } = this;
    const counts = this.#sequenceCounts;
    const slots = this.#slots;
    const removed = this.#removed;
    const added = this.#added;
    const before = positions.map((at) => bytes[at]);
    const cost = this.#countAround(positions, false);
    const count = this.#affectedCount;

    for (let i = 0; i < positions.length; i++) bytes[positions[i]] = values[i];
    if (this.#countAround(positions, true) < cost + this.tolerance) {
      for (let i = 0; i < count; i++) slots[removed[i]] = added[i];
      return true;
    }
    for (let i = 0; i < count; i++) {
      counts[added[i]]--;
      counts[slots[removed[i]]]++;
    }
    for (let i = 0; i < positions.length; i++) {
      this.#byteCounts[values[i]]--;
      this.#byteCounts[(bytes[positions[i]] = before[i])]++;
    }
    return false;
  }

  #countAt(at, step) {
    this.#byteCounts[this.bytes[at]] += step;
    for (let kind = 0; kind < SEQUENCE_SIZES.length; kind++) {
      const entry = (at << KIND_BITS) | kind;

      if (step > 0) this.#slots[entry] = hashSequence(this.bytes, at, SEQUENCE_SIZES[kind]);
      this.#sequenceCounts[this.#slots[entry]] += step;
    }
  }

  /** Adds or removes all that covers the positions, and returns its cost. */
  #countAround(positions, adds) {
    const { bytes } = this;
    const counts = this.#sequenceCounts;
    const slots = this.#slots;
    const log = adds ? this.#added : this.#removed;
    let count = 0;
    let cost = 0;
    let next = 0;

    for (let i = 0; i < positions.length; i++) {
      const position = positions[i];
      const byte = bytes[position];

      cost -= byteSaving(adds ? this.#byteCounts[byte]++ : --this.#byteCounts[byte]);
      for (let kind = 0; kind < SEQUENCE_SIZES.length; kind++) {
        const size = SEQUENCE_SIZES[kind];

        for (let at = Math.max(next, position - size + 1); at <= position; at++) {
          const index = adds ? hashSequence(bytes, at, size) : (at << KIND_BITS) | kind;

          log[count++] = index;
          cost += sequenceCost(size, adds ? counts[index]++ : --counts[slots[index]]);
        }
      }
      next = position + 1;
    }
    this.#affectedCount = count;
    return cost;
  }
}
