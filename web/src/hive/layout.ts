/*
 * layout.ts: node positions and the camera. Gossip links change often, so a
 * position depends only on the node's index, and the picture stays still.
 */
export type Point = [x: number, y: number];

export interface Layout {
  points: Point[];
  /** The distance between neighbours at 1x, in px. */
  pitch: number;
}

/** The point at the centre of the canvas, and the magnification. */
export interface Camera {
  x: number;
  y: number;
  zoom: number;
}

const ZOOM_MIN = 0.1;
const ZOOM_MAX = 8;
const RING_MAX = 10;
const PITCH = 160;
/** Large fleets are packed closer, so that they fit at the lowest zoom. */
const RADIUS_MAX = 2200;
const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));

const limit = (zoom: number): number => Math.min(Math.max(zoom, ZOOM_MIN), ZOOM_MAX);

/** A ring around the first node, or a sunflower spiral. `stretch` widens it. */
export function arrange(count: number, stretch: number): Layout {
  const pitch = Math.min(PITCH, RADIUS_MAX / (0.6 * Math.sqrt(count)));
  const points = Array.from({ length: count }, (_, i): Point => {
    if (i === 0) return [0, 0];
    const isRing = count <= RING_MAX;
    // An odd number of places keeps links from passing through the centre.
    const angle = isRing ? (2 * Math.PI * i) / ((count - 1) | 1) : GOLDEN_ANGLE * i;
    const radius = pitch * (isRing ? 1.25 : 0.6 * Math.sqrt(i + 1.5));
    return count === 2 ? [-radius, 0] : [-stretch * radius * Math.sin(angle), radius * Math.cos(angle)];
  });
  return { points, pitch };
}

export function fit({ points, pitch }: Layout, width: number, height: number): Camera {
  const extent = (axis: 0 | 1): Point => {
    const values = points.map((point) => point[axis]);
    const [low, high] = [Math.min(...values), Math.max(...values)];
    return [(low + high) / 2, high - low + pitch];
  };
  const [[x, wide], [y, high]] = [extent(0), extent(1)];
  return { x, y: y + pitch / 8, zoom: limit(Math.min(width / wide, height / high, 1.5)) };
}

/** Keeps the point that is `dx`, `dy` px from the centre in its place. */
export function zoomed({ x, y, zoom }: Camera, factor: number, [dx, dy]: Point): Camera {
  const next = limit(zoom * factor);
  return { x: x + dx / zoom - dx / next, y: y + dy / zoom - dy / next, zoom: next };
}

export function panned({ x, y, zoom }: Camera, dx: number, dy: number): Camera {
  return { x: x + dx / zoom, y: y + dy / zoom, zoom };
}

export function nearest({ points }: Layout, x: number, y: number): { index: number; distance: number } {
  const distances = points.map((point) => Math.hypot(point[0] - x, point[1] - y));
  const distance = Math.min(...distances);
  return { index: distances.indexOf(distance), distance };
}
