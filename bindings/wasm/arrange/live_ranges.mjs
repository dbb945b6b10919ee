/*
 * live_ranges.mjs: splits the locals of a function into independent live ranges.
 *
 * Bindings: wasm, build step.
 */
import { OP } from "./binary.mjs";

/** For each instruction, the positions of those that can run directly before it. */
function findPredecessors(code) {
  const positions = new Map(code.map((instruction, i) => [instruction, i]));
  const predecessors = code.map(() => []);

  code.forEach((instruction, i) => {
    const { op, targets = [] } = instruction;
    const next = targets.map((block) => positions.get(block.op === OP.loop ? block : block.end));

    if (op === OP.if) next.push(positions.get(instruction.else ?? instruction.end) + 1);
    if (op === OP.else) next.push(positions.get(instruction.block.end));
    if (![OP.unreachable, OP.else, OP.br, OP.brTable, OP.return].includes(op)) next.push(i + 1);
    for (const position of next) predecessors[position]?.push(i);
  });
  return predecessors;
}

/*
 * Walks backwards from each read of a local to the writes that reach it, and
 * joins the walks that meet. Point 0 is the entry of the function, and point
 * i + 1 follows instruction i. Returns the `uses` and `points` of each range.
 */
function splitLocal(code, predecessors, local) {
  const owners = new Map();
  const walks = [];
  const root = (walk) => (walk.parent ? (walk.parent = root(walk.parent)) : walk);
  const pointsBefore = (i) => [...(i === 0 ? [0] : []), ...predecessors[i].map((at) => at + 1)];
  const isWrite = (i) => code[i].local === local && code[i].op !== OP.get;

  code.forEach((use, i) => {
    if (use.local !== local) return;
    const walk = { use, uses: [], points: [] };
    const pending = isWrite(i) ? [i + 1] : pointsBefore(i);

    walks.push(walk);
    for (const point of pending) {
      if (!owners.has(point)) {
        owners.set(point, walk);
        if (point !== 0 && !isWrite(point - 1)) pending.push(...pointsBefore(point - 1));
      } else if (root(owners.get(point)) !== root(walk)) {
        root(walk).parent = root(owners.get(point));
      }
    }
  });
  for (const walk of walks) root(walk).uses.push(walk.use);
  for (const [point, walk] of owners) root(walk).points.push(point);
  return walks.filter(({ parent }) => !parent);
}

/*
 * Gives each live range a local of its own, with its `uses` and the `conflicts`
 * that cannot share its index. `isInitial` marks a range that reads an argument
 * or the initial zero.
 */
export function splitLocals(func) {
  const predecessors = findPredecessors(func.code);
  const live = Array.from({ length: func.code.length + 1 }, () => []);

  func.locals = func.locals.flatMap((local) =>
    splitLocal(func.code, predecessors, local).map(({ uses, points }) => {
      // A spread would give the ranges different shapes, which makes the search slow.
      const { type, index } = local;
      const range = { type, index, uses, positions: [], isInitial: points.includes(0), conflicts: [] };
      const conflicts = new Set();

      for (const use of uses) use.local = range;
      for (const point of points) {
        for (const other of live[point]) conflicts.add(other);
        live[point].push(range);
      }
      for (const other of conflicts) {
        range.conflicts.push(other);
        other.conflicts.push(range);
      }
      return range;
    }));
}
