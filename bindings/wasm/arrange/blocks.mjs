/*
 * blocks.mjs: removes control instructions that only Binaryen's own form needs.
 *
 * Bindings: wasm, build step.
 */
import { OP, VOID } from "./binary.mjs";

const isVoid = (block) => (block.results?.length === 0) || block.immediates?.[0] === VOID;

/*
 * A block that ends together with the enclosing block, `if` or function needs
 * no label of its own. An `unreachable` after an endless loop is needed only to
 * stand in for a result.
 */
export function removeBlocks(func) {
  const removed = new Set();
  const replacements = new Map();
  const { code } = func;

  for (let i = code.length - 2; i > 0; i--) {
    const { op, block } = code[i];
    const outer = code[i + 1].block;

    if (op === OP.end && block.op === OP.block && isVoid(block)) {
      if (outer && isVoid(outer) && outer.op !== OP.loop) {
        replacements.set(block, replacements.get(outer) ?? outer);
        removed.add(block).add(code[i]);
      }
    } else if (op === OP.unreachable && outer && isVoid(outer)) {
      if (code[i - 1].block?.op === OP.loop && code[i - 2].op === OP.br) removed.add(code[i]);
    }
  }
  func.code = code.filter((instruction) => !removed.has(instruction));
  for (const branch of func.code.filter(({ targets }) => targets)) {
    branch.targets = branch.targets.map((target) => replacements.get(target) ?? target);
  }
}
