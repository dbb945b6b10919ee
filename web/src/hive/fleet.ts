/* fleet.ts: what a recorder says, as marks: its streams, nodes and neighbours. */
import type { Known } from "../members";
import type { Column, Model, Node, Place, Said, Stream } from "../recorder";
import { exact } from "../words";
import { rank, type State } from "./states";

export interface Mark {
  id: string;
  /** As it stands in the grid, where the group says what it is. */
  label: string;
  name: string;
  state: State;
  /** Why, in words of the recorder; "" if the state says it all. */
  reason: string;
  /** Its last reading, if that is known here. */
  value?: number;
  /** Of which column that is, if the name does not say it. */
  column?: string;
  /** In ms since 1970, if the recorder says that. */
  since?: number;
  /** The node whose model ended its last storm, or helps in this one. */
  healer?: number;
}

export interface Group {
  name: string;
  marks: Mark[];
  /** Every member of the swarm, each as it says itself. */
  isWhole?: boolean;
}

/** As the recorder's own events: a quarter of the columns speaks for all. */
function regimeOf(stream: Stream, columns: Column[]): State {
  if (stream.is_storm) return "storm";
  for (const regime of ["adapting", "prestorm"] as const) {
    const found = columns.filter((column) => column.regime === regime);
    if (found.length > 0 && 4 * found.length >= columns.length) return regime;
  }
  return "calm";
}

function streamMark(stream: Stream, model: Model | undefined): Mark {
  const { name, events } = stream;
  const columns = model?.columns ?? [];
  const [first] = columns;
  const mark = (state: State, reason = ""): Mark => ({
    id: `stream ${name}`,
    label: name,
    name,
    state,
    reason,
    ...(first && { value: first.value, column: first.name }),
  });
  if (!stream.writes) return mark("unwritten", "its rows cannot be written");
  const [worst] = [...events].sort((a, b) => rank(a.kind) - rank(b.kind));
  if (stream.is_silent) {
    return mark("missing", "no data for longer than any earlier gap");
  }
  if (worst) return mark(worst.kind, worst.text);
  const waiting = stream.uplinks?.devices.find((device) => device.frames_waiting > 0);
  if (waiting && !stream.is_storm) {
    return mark("undecoded", `add the schema of device ${waiting.name} to the recorder`);
  }
  if (stream.silent_s === null) return mark("new", "no data received yet");
  const state = regimeOf(stream, columns);
  const odd = columns.filter((column) => column.regime === "storm");
  return mark(
    state,
    state === "storm" && odd.length < columns.length
      ? odd.map((column) => column.name).join(", ")
      : "",
  );
}

function stateOf({ regime, heard_s, is_silent, healed_by }: Known): State {
  if (is_silent) return "missing";
  if (heard_s === null) return "new";
  if (regime === null) return "heard";
  return regime === "storm" && healed_by !== null ? "healed" : regime;
}

/** Made once of what the recorder told once. */
const made = new WeakMap<Known, Mark>();

function knownMark(known: Known): Mark {
  const { serial, since, healed_by } = known;
  let mark = made.get(known);
  if (!mark) {
    const state = stateOf(known);
    mark = {
      id: `node ${serial}`,
      label: String(serial),
      name: `Node ${serial}`,
      state,
      reason: "",
      ...(since === undefined ? {} : { since }),
      ...(healed_by === null ? {} : { healer: healed_by }),
    };
    made.set(known, mark);
  }
  return mark;
}

/** Members that spoke, that are linked, or that were judged before. */
function memberMarks(node: Node, said: Said): Mark[] {
  const known = new Set([
    node.serial,
    ...node.speakers.map(({ serial }) => serial),
    ...node.peers.map(({ serial }) => serial),
    ...said.reputation
      .filter(({ swarm }) => swarm === node.swarm)
      .map(({ author }) => author),
  ]);
  return [...known]
    .filter((serial) => serial > 0 && !node.revoked.includes(serial))
    .sort((a, b) => a - b)
    .map((serial) => {
      const peer = node.peers.find((one) => one.serial === serial && one.linked);
      const speaks = node.speakers.some((one) => one.serial === serial);
      const isOwn = serial === node.serial;
      let state: State = "missing";
      if (isOwn) state = node.regime;
      else if (peer) state = peer.regime;
      else if (speaks) state = "heard";
      return {
        id: `node ${serial}`,
        label: String(serial),
        name: `Node ${serial}`,
        state,
        reason: state === "missing" ? "no updates in recent rounds" : "",
      };
    });
}

function placeMark(place: Place, node: Node): Mark {
  const { expected, bound, state, value, since_s } = place;
  const columns = new Set(node.places!.map(({ column }) => column));
  const several = columns.size > 1;
  const says = expected === null ? "" : `estimate ${exact(expected)} ± ${bound}`;
  const shown: State =
    state === "healthy"
      ? "calm"
      : state === "missing" && expected !== null
        ? "estimated"
        : state;
  // A dead sensor goes on as its neighbours have it; `value` is its last word.
  const reading = state === "missing" ? expected : value;
  return {
    id: `place ${place.place} ${place.column}`,
    label: several ? `${place.place}: ${place.column}` : String(place.place),
    name: several ? `Node ${place.place}: ${place.column}` : `Node ${place.place}`,
    state: shown,
    reason: state === "healthy" || state === "new" ? "" : says,
    ...(since_s === 0 ? {} : { since: 1000 * since_s }),
    ...(reading === null ? {} : { value: reading }),
  };
}

export function fleet(said: Said): Group[] {
  const { node, neighbourhood, streams } = said.status;
  const groups: Group[] = [];
  if (neighbourhood?.places) {
    groups.push({
      name: `Sensors of ${neighbourhood.swarm}`,
      marks: neighbourhood.places.map((place) => placeMark(place, neighbourhood)),
    });
  }
  if (node) {
    groups.push({
      name: `Nodes of ${node.swarm}`,
      marks: said.members?.map(knownMark) ?? memberMarks(node, said),
      isWhole: said.members !== undefined,
    });
  }
  groups.push({
    name: "Streams of this recorder",
    marks: streams.map((stream) =>
      streamMark(
        stream,
        said.models.find(({ name }) => name === stream.name),
      ),
    ),
  });
  return groups.filter(({ marks }) => marks.length > 0);
}

/** Whom counts are of: all members of a swarm, or whatever is known. */
export function counted(groups: Group[]): Mark[] {
  const swarm = groups.find(({ isWhole, marks }) => isWhole && marks.length > 1);
  return swarm?.marks ?? groups.flatMap(({ marks }) => marks);
}

/** The worst first, then who is so for longest. */
export function worstFirst(marks: Mark[], since: (mark: Mark) => number): Mark[] {
  return [...marks].sort(
    (a, b) => rank(a.state) - rank(b.state) || since(a) - since(b),
  );
}
