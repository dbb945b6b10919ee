/*
 * order.mjs: places functions with common byte sequences next to each other.
 *
 * Bindings: wasm, build step. gzip finds repetitions only within 32 KiB, and
 * needs fewer bits for a shorter distance.
 */
import { encodeBody } from "./binary.mjs";

const SEQUENCE_SIZE = 5;
const OVERHEAD_SIZE = 20; // keeps tiny functions from dominating the rates
const NEAR_SIZE = 4000; // a repetition at this distance counts half

/** For each pair of bodies, their common sequences; a rare one counts more. */
function measureSimilarity(bodies) {
  const similarity = bodies.map(() => new Float64Array(bodies.length));
  const sharers = new Map();

  bodies.forEach((body, i) => {
    for (let at = 0; at + SEQUENCE_SIZE <= body.length; at++) {
      const sequence = body.toString("latin1", at, at + SEQUENCE_SIZE);

      sharers.set(sequence, (sharers.get(sequence) ?? new Set()).add(i));
    }
  });
  for (const set of sharers.values()) {
    for (const i of set) for (const j of set) similarity[i][j] += 1 / set.size ** 2;
  }
  return similarity;
}

/** The first item with the highest rate. */
function maximum(items, rate) {
  let best;
  let highest = -Infinity;

  for (const item of items) {
    const value = rate(item);

    if (value > highest) [best, highest] = [item, value];
  }
  return best;
}

/** Joins two lists of functions at their most similar ends. */
function join(first, second, bodies, similarity) {
  const reverse = (list) => [...list].reverse();
  const middles = (list, end = 0) =>
    list.map((i) => (end += bodies[i].length) - bodies[i].length / 2);
  const pairs = [first, reverse(first)].flatMap((a) => [[a, second], [a, reverse(second)]]);
  const [left, right] = maximum(pairs, ([a, b]) => {
    const [x, y] = [middles(a), middles(b)];
    let sum = 0;

    a.forEach((i, p) => b.forEach((j, q) => (sum += similarity[i][j] / (NEAR_SIZE + x[p] + y[q]))));
    return sum;
  });

  return [...reverse(left), ...right];
}

/** Agglomerative clustering: repeatedly joins the two most similar clusters. */
function cluster(functions) {
  const bodies = functions.map((func) => Buffer.from(encodeBody(func)));
  const similarity = measureSimilarity(bodies);
  const clusters = bodies.map(({ length }, id) =>
    ({ id, size: length + OVERHEAD_SIZE, members: [id], links: similarity[id].slice() }));
  const rate = (a, b) => (a === b ? -1 : a.links[b.id] / (a.size * b.size));
  const findNearest = (a) => (a.nearest = maximum(clusters, (b) => rate(a, b)));

  clusters.forEach(findNearest);
  while (clusters.length > 1) {
    const a = maximum(clusters, (c) => rate(c, c.nearest));
    const b = a.nearest;

    a.members = join(a.members, b.members, bodies, similarity);
    a.size += b.size;
    clusters.splice(clusters.indexOf(b), 1);
    for (const c of clusters) c.links[a.id] = a.links[c.id] += b.links[c.id];
    clusters.filter(({ nearest }) => nearest === a || nearest === b).forEach(findNearest);
  }
  return clusters.flatMap(({ members }) => members.map((i) => functions[i]));
}

export function orderFunctions(module) {
  module.functions = cluster(module.functions);
  module.functions.forEach((func, index) => (func.index = index));
}
