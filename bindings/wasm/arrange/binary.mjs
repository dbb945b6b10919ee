/*
 * binary.mjs: reads and writes the functions of a WebAssembly module.
 *
 * Bindings: wasm, build step. Spec: WebAssembly 2.0, chapter 5. Accepts the
 * features that CMakeLists.txt enables, and throws on all others.
 */
export const OP = {
  unreachable: 0x00, block: 0x02, loop: 0x03, if: 0x04, else: 0x05, end: 0x0b,
  br: 0x0c, brIf: 0x0d, brTable: 0x0e, return: 0x0f, call: 0x10, callIndirect: 0x11,
  get: 0x20, set: 0x21, tee: 0x22, globalGet: 0x23, prefix: 0xfc, vector: 0xfd,
};
export const TYPE = { i32: 0x7f, i64: 0x7e, f64: 0x7c, f32: 0x7d, v128: 0x7b };
export const VOID = 0x40;
const SECTION = { type: 1, function: 3, export: 7, element: 9, code: 10 };
const COPIED_SECTIONS = [0, 4, 5, 6, 11, 12]; // they contain no function index

export const opensBlock = ({ op }) => op >= OP.block && op <= OP.if;
export const isBranch = ({ op }) => op >= OP.br && op <= OP.brTable;
export const usesLocal = ({ op }) => op >= OP.get && op <= OP.tee;

class Reader {
  at = 0;

  constructor(bytes) {
    this.source = bytes;
  }
  get isDone() {
    return this.at >= this.source.length;
  }
  byte = () => this.source[this.at++];
  bytes = (size = this.number()) => this.source.subarray(this.at, (this.at += size));
  list = (read) => Array.from({ length: this.number() }, () => read());
  number = () => {
    const byte = this.byte();

    return byte >= 128 ? byte - 128 + 128 * this.number() : byte;
  };
}

const number = (value) => (value < 128 ? [value] : [(value & 127) | 128, ...number(value >>> 7)]);
const list = (items) => number(items.length).concat(items.flat());

function skipImmediates(input, op) {
  const skip = (count) => Array.from({ length: count }, input.number);

  if (op === OP.prefix) {
    const code = input.number(); // conversions, memory.copy and memory.fill

    if (code > 7 && code !== 10 && code !== 11) throw new Error(`unsupported opcode 252 ${code}`);
    skip(code > 7 ? 12 - code : 0);
  } else if (op === OP.vector) {
    const code = input.number();
    const isWithin = (first, last) => code >= first && code <= last;

    if (code > 0xff) throw new Error(`unsupported opcode 253 ${code}`);
    if (code <= 0x0b || isWithin(0x54, 0x5d)) skip(2); // loads and stores
    if (isWithin(0x0c, 0x0d)) input.bytes(16); // constants and shuffles
    if (isWithin(0x15, 0x22) || isWithin(0x54, 0x5b)) input.byte(); // a lane
  } else if (op === OP.callIndirect || (op >= 0x28 && op <= 0x3e)) {
    skip(2); // loads and stores
  } else if (opensBlock({ op }) || op === 0x23 || op === 0x24 || (op >= 0x3f && op <= 0x42)) {
    skip(1); // globals, the memory size and integer constants
  } else if (op === 0x43 || op === 0x44) {
    input.bytes(op === 0x43 ? 4 : 8);
  } else if (![0, 1, OP.else, OP.end, OP.return, 0x1a, 0x1b].includes(op)) {
    if (!(op >= 0x45 && op <= 0xc4)) throw new Error(`unsupported opcode ${op}`);
  }
}

/*
 * Instructions refer to objects instead of indices: `local`, `callee`, and the
 * `targets` of a branch. A block has its `else` and `end`, and they their `block`.
 */
function readBody(input, func, functions) {
  const declared = input.list(() => Array(input.number()).fill(input.byte()));
  const open = [func];

  func.locals = [...func.parameters, ...declared.flat()].map((type, index) => ({ type, index }));
  func.code = [];
  while (!input.isDone) {
    const op = input.byte();
    const start = input.at;
    const instruction = { op };

    if (usesLocal(instruction)) {
      instruction.local = func.locals[input.number()];
    } else if (op === OP.call) {
      instruction.callee = functions[input.number()];
    } else if (isBranch(instruction)) {
      const depths = [...(op === OP.brTable ? input.list(input.number) : []), input.number()];

      instruction.targets = depths.map((depth) => open.at(-1 - depth));
    } else {
      skipImmediates(input, op);
      instruction.immediates = [...input.source.subarray(start, input.at)];
    }
    if (opensBlock(instruction)) open.push(instruction);
    if (op === OP.else || op === OP.end) instruction.block = open.at(-1);
    if (op === OP.else) open.at(-1).else = instruction;
    if (op === OP.end) open.pop().end = instruction;
    func.code.push(instruction);
  }
}

export function readModule(bytes) {
  const input = new Reader(bytes);
  const header = input.bytes(8);
  const sections = [];
  const read = (id, readItem) => {
    const section = new Reader(sections.find((found) => found.id === id)?.bytes ?? [0]);

    return section.list(() => readItem(section));
  };

  while (!input.isDone) {
    const id = input.byte();

    if (![...Object.values(SECTION), ...COPIED_SECTIONS].includes(id)) {
      throw new Error(`unsupported section ${id}`);
    }
    sections.push({ id, bytes: input.bytes() });
  }
  const types = read(SECTION.type, (s) => ({
    form: s.byte(), parameters: s.list(s.byte), results: s.list(s.byte),
  }));
  const functions = read(SECTION.function, (s) => s.number())
    .map((type, index) => ({ ...types[type], type, index }));
  const exports = read(SECTION.export, (s) => {
    const [name, kind, index] = [s.list(s.byte), s.byte(), s.number()];

    return { name, kind, item: kind === 0 ? functions[index] : { index } };
  });
  const elements = read(SECTION.element, (s) => {
    const head = [...s.bytes(4)];

    if (head.join() !== "0,65,1,11") throw new Error("expected a function table at index 1");
    return { head, items: s.list(() => functions[s.number()]) };
  });

  read(SECTION.code, (s) => s.bytes())
    .forEach((body, i) => readBody(new Reader(body), functions[i], functions));
  return { header, sections, functions, exports, elements };
}

/** Returns the bytes of each instruction. */
export function encodeInstructions(func) {
  const open = [func];

  return func.code.map((instruction) => {
    const { op, local, callee, targets, immediates } = instruction;

    if (opensBlock(instruction)) open.unshift(instruction);
    if (op === OP.end) open.shift();
    if (!targets) return [op, ...(immediates ?? number((local ?? callee).index))];
    const depths = targets.flatMap((target) => number(open.indexOf(target)));

    return [op, ...(op === OP.brTable ? number(targets.length - 1) : []), ...depths];
  });
}

/** An unused index gets the type of the preceding local, which needs no declaration. */
function declareLocals({ locals, parameters }) {
  const types = [];
  const runs = [];

  for (const { index, type } of locals) types[index] = type;
  for (const type of types.slice(parameters.length)) {
    const last = runs.at(-1);

    if (last && (type ?? last.type) === last.type) last.count++;
    else runs.push({ count: 1, type: type ?? TYPE.i32 });
  }
  return list(runs.map(({ count, type }) => [...number(count), type]));
}

export const encodeBody = (func) => declareLocals(func).concat(encodeInstructions(func).flat());

export function writeModule({ header, sections, functions, exports, elements }) {
  const indexOf = ({ index }) => number(index);
  const changed = {
    [SECTION.function]: functions.map(({ type }) => number(type)),
    [SECTION.export]: exports.map(({ name, kind, item }) => [...list(name), kind, ...indexOf(item)]),
    [SECTION.element]: elements.map(({ head, items }) => [...head, ...list(items.map(indexOf))]),
    [SECTION.code]: functions.map((func) => list(encodeBody(func))),
  };

  return Buffer.concat([
    header,
    ...sections.map(({ id, bytes }) =>
      Buffer.from([id, ...list(id in changed ? list(changed[id]) : [...bytes])])),
  ]);
}
