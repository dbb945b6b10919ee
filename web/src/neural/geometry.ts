/* geometry.ts: positions of the layers: left to right, or top to bottom on a phone. */
import type { Link, Node } from "./network";

/** The centre and the size, in pixels. */
interface Box {
  x: number;
  y: number;
  width: number;
  height: number;
}

export interface Layout {
  height: number;
  heading(layer: number): { x: number; y: number };
  box(node: Node): Box;
  path(link: Link): string;
}

export function horizontal(width: number, height: number): Layout {
  const top = 42;
  const size = Math.min(width * 0.165, 164);
  const left = (layer: number): number => (layer * (width - size)) / 4;
  const row = (height - top) / 10;
  const large = Math.min(row * 2.2, 60);
  const centres = [top + large / 2, top + row * 3.6, top + row * 6.6];
  const box = ({ layer, slot }: Node): Box => ({
    x: left(layer) + size / 2,
    y: layer < 2 ? top + (slot + 0.5) * row : centres[slot]!,
    width: size,
    height: layer < 2 ? Math.min(row - 2, 32) : large,
  });
  return {
    height,
    box,
    heading: (layer) => ({ x: left(layer), y: 0 }),
    path({ from, to }) {
      const [a, b] = [box(from), box(to)];
      const [bend, end] = [left(to.layer - 1) + size, left(to.layer)];
      const middle = (bend + end) / 2;
      return `M${a.x + size / 2} ${a.y}H${bend}C${middle} ${a.y} ${middle} ${b.y} ${end} ${b.y}`;
    },
  };
}

/** Ten nodes do not fit in one row, so they alternate between two. */
export function vertical(width: number): Layout {
  const tops = [24, 166, 330, 430, 540];
  const column = width / 11;
  const box = ({ layer, slot }: Node): Box =>
    layer < 2
      ? { x: (slot + 1) * column, y: tops[layer]! + 18 + (slot % 2) * 42, width: 2 * column - 4, height: 36 }
      : { x: ((slot + 0.5) * width) / 3, y: tops[layer]! + 24, width: width / 3 - 6, height: 48 };
  return {
    height: 596,
    box,
    heading: (layer) => ({ x: 0, y: tops[layer]! - 24 }),
    path({ from, to }) {
      const [a, b] = [box(from), box(to)];
      const [bend, end] = [tops[to.layer - 1]! + (to.layer < 3 ? 78 : 48), tops[to.layer]! - 24];
      const middle = (bend + end) / 2;
      const curve = `C${a.x} ${middle} ${b.x} ${middle} ${b.x} ${end}`;
      return `M${a.x} ${a.y + a.height / 2}V${bend}${curve}V${b.y - b.height / 2}`;
    },
  };
}
