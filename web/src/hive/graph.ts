/* graph.ts: the nodes and links that a recorder reports, with the facts of each node. */
import { display } from "../display.svelte";
import { describeStanding, type Problem } from "../health/alerts";
import { groupBy } from "../health/group";
import { MEANINGS as REGIME_MEANINGS } from "../marks/meanings";
import { ADAPTING, PRESTORM } from "../regimes";
import { LOOKS, type State } from "../states";
import type { Known } from "../members";
import type { Node, Process, Said } from "../recorder";
import { ago, count, duration, megabytes, percent, some } from "../words";

export type Fact = [name: string, text: string];

export interface Vertex {
  id: string;
  name: string;
  /** Fits under a small symbol. */
  label: string;
  state: State;
  problems: Problem[];
  summary: string;
  facts: () => Fact[];
  /** Rises when the node publishes a model update or delivers rows. */
  progress: number;
}

export interface Graph {
  /** This recorder is first. */
  vertices: Vertex[];
  /** Indices of vertices. */
  links: [number, number][];
}

const ABSENT = "not reported";
const MEANINGS: Partial<Record<State, string>> = {
  prestorm: REGIME_MEANINGS[PRESTORM],
  adapting: REGIME_MEANINGS[ADAPTING],
  healed: "in a storm, and using a peer's predictor",
};

type Usage = (Omit<Process, "resident_bytes"> & { resident_bytes: number | null }) | undefined;
const memoryOf = (usage: Usage): string => (usage?.resident_bytes ? megabytes(usage.resident_bytes) : ABSENT);
const summarise = (usage: Usage): string => (usage ? `${percent(usage.load)} CPU, ${memoryOf(usage)}` : "");

function basicFacts(state: State, address: string | null | undefined, usage: Usage): Fact[] {
  return [
    ["Status", [LOOKS[state].label, MEANINGS[state]].filter(Boolean).join(": ")],
    ["Address", address ?? ABSENT],
    ["CPU", usage ? `${percent(usage.load)} of a core` : ABSENT],
    ["Memory", memoryOf(usage)],
    ["Uptime", usage ? duration(usage.uptime_s) : ABSENT],
  ];
}

function memberFacts(serial: number, member: Known | undefined, node: Node, said: Said): Fact[] {
  const peer = node.peers.find((one) => one.serial === serial && one.linked);
  const standing = said.reputation.find((one) => one.swarm === node.swarm && one.author === serial);
  const elapsed = member ? (said.time - member.told) / 1000 : 0;
  const facts: Fact[] = [];
  if (typeof member?.heard_s === "number") facts.push(["Last seen", ago(member.heard_s + elapsed)]);
  if (member?.detail && !member.is_overdue) facts.push(["Usage reported", ago(member.detail.age_s + elapsed)]);
  if (typeof member?.sent_bytes === "number") facts.push(["Sent", some(member.sent_bytes, "byte")]);
  if (member?.healed_by) facts.push(["Predictor from", `node ${member.healed_by}`]);
  if (member?.storm_s) facts.push(["Last storm", `lasted ${duration(member.storm_s)}`]);
  if (peer) facts.push(["Packet loss", percent(peer.loss)]);
  if (peer?.ahead_s) facts.push(["Clock", `${Math.abs(peer.ahead_s)} s ${peer.ahead_s > 0 ? "ahead" : "slow"}`]);
  if (standing) facts.push(["Reputation", describeStanding(standing)]);
  return facts;
}

/** Either end may report a link, but this recorder knows its own links best. */
function joinLinks(serials: number[], vertices: Vertex[], peersOf: (serial: number) => number[]): Graph["links"] {
  const indices = new Map(serials.map((serial, i) => [serial, i]));
  const links = new Map<number, [number, number]>();
  serials.forEach((serial, from) => {
    for (const peer of peersOf(serial)) {
      const to = indices.get(peer);
      if (!to || to === from || [from, to].some((end) => vertices[end]!.state === "overdue")) continue;
      links.set(Math.min(from, to) * serials.length + Math.max(from, to), [from, to]);
    }
  });
  return [...links.values()];
}

function swarmGraph(node: Node, said: Said, all: Problem[]): Graph {
  const members = new Map(said.members?.map((one) => [one.serial, one]));
  const linked = node.peers.filter((one) => one.linked).map((one) => one.serial);
  const places = node.places ?? [];
  const serials = [...new Set([node.serial, ...members.keys(), ...places.map(({ place }) => place), ...linked])];
  const byNode = groupBy(all, (one) => one.node);
  const updates = groupBy(node.speakers, (one) => one.serial);
  const vertices = serials.map((serial): Vertex => {
    const member = members.get(serial);
    const isOwn = serial === node.serial;
    const problems = byNode.get(serial) ?? [];
    const isHealthy = places.some(({ place, state }) => place === serial && state === "healthy");
    const regime = member?.regime ?? (isHealthy ? "calm" : "unknown");
    const state = problems[0]?.state ?? (regime === "storm" ? "healed" : regime === "calm" ? "online" : regime);
    const usage = isOwn ? said.status.process : state === "overdue" ? undefined : member?.detail;
    const address = isOwn ? node.address : (member ?? node.peers.find((one) => one.serial === serial))?.address;
    const progress = Math.max(0, ...(updates.get(serial) ?? []).map(({ round }) => round));
    const facts = (): Fact[] => [
      ...basicFacts(state, address, usage),
      ["Model update", progress > 0 ? `round ${count(progress)}` : "none recently"],
      ...memberFacts(serial, member, node, said),
    ];
    const name = isOwn ? `Node ${serial} (this recorder)` : `Node ${serial}`;
    return { id: `node ${serial}`, name, label: String(serial), state, problems, summary: summarise(usage), facts, progress };
  });
  const peersOf = (serial: number): number[] => (serial === node.serial ? linked : (members.get(serial)?.detail?.links ?? []));
  return { vertices, links: joinLinks(serials, vertices, peersOf) };
}

/** Without a swarm, the graph shows the streams that feed this recorder. */
function recorderGraph({ status: { process, streams } }: Said, all: Problem[]): Graph {
  const byStream = groupBy(all, ({ stream }) => stream);
  const sources = streams.map(({ name, silent_s, rows_read, rows_safe }): Vertex => {
    const problems = byStream.get(name) ?? [];
    const quiet = silent_s === null ? "waiting" : "online";
    const state = problems.find(({ noun }) => noun === "stream")?.state ?? (problems.length > 0 ? "trouble" : quiet);
    const summary = `${some(rows_safe, "row")} since the start`;
    const facts = (): Fact[] => [
      ["Status", LOOKS[state].label],
      ["Last seen", silent_s === null ? "not since the start" : ago(silent_s)],
      ["Stored", summary],
    ];
    const label = display.of({ stream: name, field: "", key: "" }).name;
    return { id: `source ${name}`, name, label, state, problems, summary, facts, progress: rows_read };
  });
  const problems = all.filter(({ noun }) => noun === "connection" || noun === "node");
  const state = problems.length > 0 ? "trouble" : "online";
  const own: Vertex = {
    id: "recorder",
    name: "This recorder",
    label: "Recorder",
    state,
    problems,
    summary: summarise(process),
    facts: () => basicFacts(state, location.host, process),
    progress: 0,
  };
  return { vertices: [own, ...sources], links: sources.map((_, i) => [i + 1, 0]) };
}

export function buildGraph(said: Said, problems: Problem[]): Graph {
  const node = said.status.node ?? said.status.neighbourhood;
  return node ? swarmGraph(node, said, problems) : recorderGraph(said, problems);
}

/** A node's first report of normal operation is not a change. */
export function changedVertices(before: Graph, after: Graph): Vertex[] {
  const isNew = (state: State): boolean => state === "unknown" || state === "waiting";
  const known = new Map(before.vertices.map(({ id, state }) => [id, isNew(state) ? "online" : state]));
  return after.vertices.filter(({ id, state }) => !isNew(state) && state !== (known.get(id) ?? "online"));
}
