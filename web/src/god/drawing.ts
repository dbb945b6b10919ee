/*
 * drawing.ts: thousands of marks on a canvas. Each look is drawn once; of a new
 * picture, only those nodes are written that look different.
 */
import { LOOKS } from "./looks";
import type { Healing } from "./worlds.svelte";

/** Seconds of the world in which an arrow fades. */
const FADE = 1.5;
const LEVELS = 5;
/** Pixels between nodes that leave room for an arrow. */
const LEAST = 7;
const UNSEEN = 255;

export class Drawing {
  #context: CanvasRenderingContext2D;
  #image: ImageData;
  #pixels: Uint32Array;
  #looks: Uint32Array[];
  #drawn: Uint8Array;
  /** Of a mark's square, in pixels. */
  #size: number;
  #ink: string;

  /** `cell`: pixels between two nodes; `scale`: pixels of the screen in one. */
  constructor(
    private canvas: HTMLCanvasElement,
    private x: Int32Array,
    private y: Int32Array,
    private cell: number,
    scale: number,
  ) {
    // Kept in memory, as all of it is written there.
    this.#context = canvas.getContext("2d", { willReadFrequently: true })!;
    this.#image = this.#context.createImageData(canvas.width, canvas.height);
    this.#pixels = new Uint32Array(this.#image.data.buffer);
    this.#drawn = new Uint8Array(x.length).fill(UNSEEN);
    this.#size = Math.min(Math.floor(cell), Math.ceil(32 * scale));
    this.#looks = LOOKS.map((look) => this.#drawLook(look));
    this.#ink = this.#colour("--ink");
  }

  draw(states: Uint8Array, healings: Healing[], time: number): void {
    const recent = recentOf(healings, time);
    for (let i = 0; i < states.length; i++) {
      if (states[i] !== this.#drawn[i]) this.#put(i, states[i]!);
    }
    this.#drawn = states;
    this.#context.putImageData(this.#image, 0, 0);
    if (this.cell >= LEAST) this.#drawArrows(recent, time);
  }

  /** The middle of a node, in pixels. */
  #at(places: Int32Array, node: number): number {
    return (places[node]! * this.canvas.width) / 65536;
  }

  #put(node: number, look: number): void {
    const size = this.#size;
    const width = this.canvas.width;
    const left = Math.round(this.#at(this.x, node) - size / 2);
    const top = Math.round(this.#at(this.y, node) - size / 2);
    const mark = this.#looks[look]!;
    for (let row = 0; row < size; row++) {
      this.#pixels.set(
        mark.subarray(row * size, (row + 1) * size),
        (top + row) * width + left,
      );
    }
  }

  /** As the page has it now: in light, in dark, or as the system wants. */
  #colour(name: string): string {
    this.canvas.style.color = `var(${name})`;
    return getComputedStyle(this.canvas).color;
  }

  #drawLook(look: (typeof LOOKS)[number]): Uint32Array {
    const size = this.#size;
    const canvas = new OffscreenCanvas(size, size);
    const context = canvas.getContext("2d", { willReadFrequently: true })!;
    const zoom = size / 14;
    const colour = this.#colour(look.colour);
    context.fillStyle = context.strokeStyle = colour;
    context.translate(size / 2, size / 2);
    if (zoom < 0.5) drawSquare(context, look, size);
    else {
      context.scale(zoom, zoom);
      const path = new Path2D(look.path);
      context.lineWidth = Math.max(1.5, 1 / zoom);
      if (look.isHollow) context.stroke(path);
      else context.fill(path);
    }
    return new Uint32Array(context.getImageData(0, 0, size, size).data.buffer);
  }

  #drawArrows(recent: Healing[], time: number): void {
    const context = this.#context;
    const gap = this.cell * 0.3;
    context.strokeStyle = this.#ink;
    context.lineWidth = Math.max(1, this.cell / 20);
    for (let level = 0; level < LEVELS; level++) {
      context.beginPath();
      for (const { node, by, time: then } of recent) {
        if (by < 0 || Math.floor(((time - then) / FADE) * LEVELS) !== level) continue;
        const [x, y] = [this.#at(this.x, node), this.#at(this.y, node)];
        const [right, down] = [x - this.#at(this.x, by), y - this.#at(this.y, by)];
        const length = Math.hypot(right, down);
        const [dx, dy] = [(right / length) * gap, (down / length) * gap];
        context.moveTo(x - right + dx, y - down + dy);
        context.lineTo(x - dx, y - dy);
        if (this.cell < 12) continue;
        // The head, at the one that was healed.
        context.moveTo(x - 1.7 * dx - 0.5 * dy, y - 1.7 * dy + 0.5 * dx);
        context.lineTo(x - dx, y - dy);
        context.lineTo(x - 1.7 * dx + 0.5 * dy, y - 1.7 * dy - 0.5 * dx);
      }
      context.globalAlpha = 1 - level / LEVELS;
      context.stroke();
    }
    context.globalAlpha = 1;
  }
}

/** Where there is no room for shapes: full, hollow, a plus sign or a dot. */
function drawSquare(
  context: OffscreenCanvasRenderingContext2D,
  { isHollow, name }: (typeof LOOKS)[number],
  size: number,
): void {
  const side = name === "calm" ? 1 : Math.max(size - 1, 2);
  const from = -Math.floor(side / 2) - (size % 2) / 2;
  if (name === "evolved") {
    const middle = from + Math.floor(side / 2);
    context.fillRect(from, middle, side, 1);
    context.fillRect(middle, from, 1, side);
    return;
  }
  context.fillRect(from, from, side, side);
  if (isHollow) context.clearRect(from + 1, from + 1, side - 2, side - 2);
}

function recentOf(healings: Healing[], time: number): Healing[] {
  // They are nearly in the order of time.
  const from = healings.findIndex((one) => one.time > time - FADE);
  return from < 0 ? [] : healings.slice(from).filter((one) => one.time <= time);
}
