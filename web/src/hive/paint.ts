/* paint.ts: draws the graph, with more detail the more room each node has. */
import { LOOKS, STATES } from "../states";
import type { Graph, Vertex } from "./graph";
import type { Camera, Layout, Point } from "./layout";

export type Palette = Record<string, string>;
type Context = CanvasRenderingContext2D;

export interface Scene {
  graph: Graph;
  layout: Layout;
  camera: Camera;
  width: number;
  height: number;
  selected: number;
  palette: Palette;
}

export interface Particle {
  from: number;
  to: number;
  /** On the clock of performance.now(). */
  start: number;
}

export const TRAVEL_MS = 1200;
/** The room, in px, from which a node has a label, a status and a card. */
const LABEL_ROOM = 34;
const LONG_LABEL_ROOM = 56;
const STATUS_ROOM = 110;
const CARD_ROOM = 280;
const CARD_FACTS = 7;
const PATHS = new Map(STATES.map((state) => [state, new Path2D(LOOKS[state].path)]));

/** A canvas cannot use CSS variables, so `probe` resolves them. */
export function readPalette(probe: HTMLElement): Palette {
  const names = ["--ink", "--ink2", "--raised", "--border", ...new Set(STATES.map((state) => LOOKS[state].colour))];
  const palette: Palette = { font: getComputedStyle(probe).fontFamily };
  for (const name of names) {
    probe.style.color = `var(${name})`;
    palette[name] = getComputedStyle(probe).color;
  }
  return palette;
}

function project({ layout, camera, width, height }: Scene, index: number): Point {
  const [x, y] = layout.points[index]!;
  return [(x - camera.x) * camera.zoom + width / 2, (y - camera.y) * camera.zoom + height / 2];
}

function clear(canvas: HTMLCanvasElement, { width, height }: Scene): Context {
  const ratio = Math.min(devicePixelRatio, 2);
  const [wide, high] = [Math.round(width * ratio), Math.round(height * ratio)];
  if (canvas.width !== wide || canvas.height !== high) [canvas.width, canvas.height] = [wide, high];
  const context = canvas.getContext("2d")!;
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, width, height);
  return context;
}

function drawLinks(context: Context, scene: Scene): void {
  const { graph, selected, palette } = scene;
  context.lineWidth = 1;
  for (const isSelected of [false, true]) {
    context.strokeStyle = palette[isSelected ? "--ink2" : "--border"]!;
    context.globalAlpha = isSelected ? 1 : Math.max(Math.min(150 / graph.links.length, 1), 0.1);
    context.beginPath();
    for (const [from, to] of graph.links) {
      if ((from === selected || to === selected) !== isSelected) continue;
      context.moveTo(...project(scene, from));
      context.lineTo(...project(scene, to));
    }
    context.stroke();
  }
}

function drawSymbol(context: Context, { state }: Vertex, palette: Palette, scale: number): void {
  context.scale(scale, scale);
  context.fillStyle = context.strokeStyle = palette[LOOKS[state].colour]!;
  context.lineWidth = 1.75;
  if (LOOKS[state].isHollow) context.stroke(PATHS.get(state)!);
  else context.fill(PATHS.get(state)!);
}

/** Fills and strokes the current path. */
function drawBody(context: Context, { state }: Vertex, palette: Palette, isSelected: boolean): void {
  context.fillStyle = palette["--raised"]!;
  context.strokeStyle = palette[isSelected ? "--ink" : LOOKS[state].colour]!;
  context.lineWidth = isSelected ? 2.5 : 1;
  context.fill();
  context.stroke();
}

function drawCard(context: Context, vertex: Vertex, scene: Scene, room: number, isSelected: boolean): void {
  const { palette } = scene;
  const facts = vertex.facts().slice(0, CARD_FACTS);
  const [width, height] = [250, 42 + 18 * facts.length];
  const scale = Math.min(Math.sqrt(room / CARD_ROOM), scene.width / (width + 16));
  context.scale(scale, scale);
  context.translate(-width / 2, -height / 2);
  context.roundRect(0, 0, width, height, 8);
  drawBody(context, vertex, palette, isSelected);
  context.textAlign = "left";
  facts.forEach(([name, text], i) => {
    context.fillStyle = palette["--ink2"]!;
    context.fillText(name, 12, 46 + 18 * i);
    context.fillStyle = palette["--ink"]!;
    context.fillText(name === "Status" ? LOOKS[vertex.state].label : text, 104, 46 + 18 * i, width - 116);
  });
  context.font = `600 13px ${palette.font}`;
  context.fillText(vertex.name, 32, 23, width - 44);
  context.translate(18, 18);
  drawSymbol(context, vertex, palette, 1.2);
}

function drawDisc(context: Context, vertex: Vertex, { palette }: Scene, room: number, isSelected: boolean): void {
  const radius = Math.min(Math.max(room * 0.2, 6), 22);
  if (room >= LABEL_ROOM || isSelected) {
    context.arc(0, 0, radius, 0, 2 * Math.PI);
    drawBody(context, vertex, palette, isSelected);
  }
  if (room >= LABEL_ROOM) {
    const lines = room >= STATUS_ROOM ? [vertex.name, LOOKS[vertex.state].label, vertex.summary] : [vertex.label];
    const length = Math.floor(room / 5);
    lines.forEach((line, i) => {
      // Shortened further, the names would overlap and look alike.
      if (line.length > length && room < LONG_LABEL_ROOM && !isSelected) return;
      const text = line.length > length ? `${line.slice(0, length - 1)}…` : line;
      const { width } = context.measureText(text);
      context.fillStyle = palette["--raised"]!;
      context.fillRect(-width / 2, radius + 2 + 15 * i, width, 15);
      context.fillStyle = palette[i === 0 ? "--ink" : "--ink2"]!;
      context.fillText(text, 0, radius + 14 + 15 * i);
    });
  }
  drawSymbol(context, vertex, palette, room >= LABEL_ROOM ? radius / 9 : Math.min(room / 10, 1.2));
}

export function paintGraph(canvas: HTMLCanvasElement, scene: Scene): void {
  const context = clear(canvas, scene);
  const room = scene.layout.pitch * scene.camera.zoom;
  drawLinks(context, scene);
  context.font = `12px ${scene.palette.font}`;
  context.textAlign = "center";
  scene.graph.vertices.forEach((vertex, i) => {
    const [x, y] = project(scene, i);
    if (x < -room || y < -room || x > scene.width + room || y > scene.height + room) return;
    context.save();
    context.translate(x, y);
    context.beginPath();
    (room >= CARD_ROOM ? drawCard : drawDisc)(context, vertex, scene, room, i === scene.selected);
    context.restore();
  });
}

export function paintParticles(canvas: HTMLCanvasElement, scene: Scene, particles: Particle[], now: number): void {
  const context = clear(canvas, scene);
  const radius = Math.min(1.5 + 2 * scene.camera.zoom, 6);
  context.fillStyle = scene.palette["--adapting"]!;
  for (const { from, to, start } of particles) {
    const share = (now - start) / TRAVEL_MS;
    if (share < 0 || Math.max(from, to) >= scene.layout.points.length) continue;
    const [[x0, y0], [x1, y1]] = [project(scene, from), project(scene, to)];
    context.beginPath();
    context.arc(x0 + share * (x1 - x0), y0 + share * (y1 - y0), radius, 0, 2 * Math.PI);
    context.fill();
  }
}

/** One particle on each link of every node that has progressed since `before`. */
export function emit(before: Graph, { vertices, links }: Graph, now: number): Particle[] {
  const known = new Map(before.vertices.map(({ id, progress }) => [id, progress]));
  const isNew = vertices.map(({ id, progress }) => progress > (known.get(id) ?? Infinity));
  // The status has no arrival times, so the starts are spread over the next poll.
  const particle = (from: number, to: number): Particle[] =>
    isNew[from] ? [{ from, to, start: now + ((from * 618) % 1500) }] : [];
  return links.flatMap(([one, other]) => [...particle(one, other), ...particle(other, one)]);
}
