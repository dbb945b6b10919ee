/*
 * locals.mjs: numbers the locals so that similar code has the same bytes.
 *
 * Bindings: wasm, build step.
 */
import { OP, TYPE } from "./binary.mjs";
import { splitLocals } from "./live_ranges.mjs";

// These indices are also frequent opcodes, so they have short Huffman codes.
const FRAME_INDEX = OP.end;
const FIRST_I64_INDEX = OP.get;
const ONE_BYTE_MAX = 127;
const CHAIN_MAX = 12;

/** The local that the prologue sets to the stack pointer minus the frame size. */
const findFrame = ({ code }) =>
  code[0].op === OP.globalGet && code[3]?.op === OP.tee ? code[3].local : undefined;

/** Gives the lowest indices to the most used live ranges. */
export function assignLocals(func) {
  splitLocals(func);
  const types = [...func.parameters];
  const parameterCount = types.length;
  const frame = findFrame(func);
  const movable = func.locals
    .filter(({ isInitial, index }) => !isInitial || index >= parameterCount)
    .sort((a, b) => (b === frame) - (a === frame) || b.uses.length - a.uses.length);

  while (types.length < FIRST_I64_INDEX) types.push(TYPE.i32);
  for (const local of movable) local.index = -1;
  for (const type of Object.values(TYPE)) {
    for (const local of movable.filter((found) => found.type === type)) {
      const taken = new Set(local.conflicts.map(({ index }) => index));
      const first = local.isInitial ? parameterCount : local === frame ? FRAME_INDEX : 0;

      local.index = types.findIndex((found, i) => i >= first && found === type && !taken.has(i));
      if (local.index < 0) local.index = types.push(type) - 1;
    }
  }
  func.localTypes = types;
}

/** Merges two ascending arrays. */
function merge(a, b) {
  const merged = [];

  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    merged.push(j === b.length || (i < a.length && a[i] < b[j]) ? a[i++] : b[j++]);
  }
  return merged;
}

/** Exchanges two indices in a live range and all that it displaces: a Kempe chain. */
function tryIndex(func, model, local, index) {
  const difference = local.index ^ index;
  const hasParameter = Math.min(local.index, index) < func.parameters.length;
  const chain = [local];

  for (const member of chain) {
    if (chain.length > CHAIN_MAX || (hasParameter && member.isInitial)) return;
    const { conflicts } = member;
    const wanted = member.index ^ difference;

    for (let i = 0; i < conflicts.length; i++) {
      if (conflicts[i].index === wanted && !chain.includes(conflicts[i])) chain.push(conflicts[i]);
    }
  }
  const positions = chain.map((member) => member.positions).reduce(merge);

  if (model.tryChange(positions, positions.map((at) => model.bytes[at] ^ difference))) {
    for (const member of chain) member.index ^= difference;
  }
}

/** Tries the other indices of its type for each live range. */
export function improveLocals(func, model) {
  const locals = func.locals.filter(({ index }) => index <= ONE_BYTE_MAX);
  const highest = {};

  for (const { type, index } of locals) highest[type] = Math.max(highest[type] ?? 0, index);
  for (const local of locals) local.positions = local.uses.map(({ at }) => at + 1).sort((a, b) => a - b);
  for (const local of locals) {
    for (let index = 0; index <= highest[local.type] + 1 && index <= ONE_BYTE_MAX; index++) {
      if (index !== local.index && func.localTypes[index] === local.type) {
        tryIndex(func, model, local, index);
      }
    }
  }
}
