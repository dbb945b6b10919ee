/* facts.ts: what stands in the inspector of a mark, each from the last answer. */
import type { Known } from "../members";
import type { Column, Node, Said, UplinkDevice } from "../recorder";
import { count, decimal, exact, lasted, some } from "../words";
import type { Mark } from "./fleet";
import { LOOKS } from "./states";

export interface Facts {
  /** What the curve shows. */
  reading: string;
  columns: Column[];
  rows: [name: string, text: string][];
}

const percent = (share: number, places: number): string =>
  `${decimal(share * 100, places)} %`;

/** "10 s ago"; a recorder may be silent for days. */
function ago(seconds: number | null): string {
  if (seconds === null) return "never";
  return seconds < 60 ? `${seconds} s ago` : `${lasted(seconds)} ago`;
}

const DEVICES_LISTED = 20;

function describeDevice(device: UplinkDevice): string {
  return [
    `${some(device.rows_received, "row")} received`,
    `${count(device.rows_repaired)} repaired`,
    `${count(device.rows_lost)} lost`,
    some(device.frames, "frame"),
    device.frames_duplicate > 0 && some(device.frames_duplicate, "duplicate"),
    device.frames_waiting > 0 && `${count(device.frames_waiting)} waiting for a schema`,
    device.frames_held > 0 && `${count(device.frames_held)} held`,
    some(device.boots, "boot"),
    `last frame ${device.last_frame}`,
  ].filter(Boolean).join(", ");
}

/** Devices with waiting frames come first, then those with the most lost rows. */
function ofUplinks(devices: UplinkDevice[]): Facts["rows"] {
  const rows: Facts["rows"] = [...devices]
    .sort((a, b) => b.frames_waiting - a.frames_waiting || b.rows_lost - a.rows_lost)
    .slice(0, DEVICES_LISTED)
    .map((device) => [`Device ${device.name}`, describeDevice(device)]);
  const rest = devices.length - rows.length;
  return rest > 0 ? [...rows, ["Not listed", some(rest, "device")]] : rows;
}

function ofStream(name: string, said: Said): Facts {
  const stream = said.status.streams.find((one) => one.name === name);
  const columns = said.models.find((one) => one.name === name)?.columns ?? [];
  if (!stream) return { reading: "", columns, rows: [] };
  const { rows_read, rows_safe, text_lines_safe, events, silent_s } = stream;
  return {
    reading: columns[0]?.name ?? "",
    columns,
    rows: [
      ["Last data", ago(silent_s)],
      ["Rows", `${count(rows_read)} read, ${count(rows_safe)} synced to disk`],
      ...(text_lines_safe > 0
        ? [["Unparsed", some(text_lines_safe, "line")] as [string, string]]
        : []),
      ...events.map(({ kind, text }): [string, string] => [`Sensor ${LOOKS[kind].legend}`, text]),
      ...ofUplinks(stream.uplinks?.devices ?? []),
    ],
  };
}

function describeModel(node: Node): string {
  if (node.vector?.model) {
    const { length, model } = node.vector;
    return `${some(length, "weight")} from ${model.members} nodes, step ${count(model.step)}`;
  }
  return node.model && !node.vector
    ? `from ${node.authors} nodes; identical on ${node.same} of ${node.shown} that report one`
    : "none yet";
}

function ofSelf(node: Node, said: Said): Facts["rows"] {
  const { load, resident_bytes, uptime_s } = said.status.process;
  return [
    ["Address", node.address ?? "none"],
    ["Load", `${percent(load, 2)} of a core`],
    ["Memory", `${decimal(resident_bytes / 1e6, 1)} MB`],
    ["Status", node.trouble ?? `in round ${count(node.round)}, up for ${lasted(uptime_s)}`],
    ["Global model", describeModel(node)],
    ["Sent", some(node.sent_bytes, "byte")],
  ];
}

/** What a member says of itself, or others of it. */
function ofMember(known: Known, node: Node, now: number): Facts["rows"] {
  const { serial, address, heard_s, told, sent_bytes, healed_by, storm_s, trouble } = known;
  const peer = node.peers.find((one) => one.serial === serial);
  const rows: Facts["rows"] = [
    ["Address", address ?? "unknown"],
    ["Last seen", ago(heard_s)],
  ];
  if (sent_bytes !== null) rows.push(["Sent", some(sent_bytes, "byte")]);
  if (healed_by !== null) rows.push(["Gene from", `node ${healed_by}`]);
  if (storm_s !== null) rows.push(["Last storm", `lasted ${lasted(storm_s)}`]);
  if (trouble !== null) rows.push(["Problem", trouble]);
  if (peer) rows.push(["Packet loss", percent(peer.loss, 0)]);
  // Large fleets are not told whole each time.
  if (now > told) rows.push(["As of", `${lasted((now - told) / 1000)} ago`]);
  return rows;
}

function ofOther(serial: number, node: Node, said: Said): Facts["rows"] {
  const peer = node.peers.find((one) => one.serial === serial);
  const spoke = node.speakers.find((one) => one.serial === serial);
  const standing = said.reputation.find(
    (one) => one.swarm === node.swarm && one.author === serial,
  );
  const rows: Facts["rows"] = [
    ["Address", peer?.address ?? "unknown; other nodes forward its updates"],
    [
      "Status",
      spoke
        ? `last published in round ${count(spoke.round)} of ${count(node.round)}`
        : "has not published recently",
    ],
  ];
  if (peer) {
    rows.push(["Packet loss", percent(peer.loss, 0)]);
    if (peer.ahead_s !== 0) rows.push(["Clock", `${peer.ahead_s} s ahead`]);
  }
  if (standing) {
    const words = standing.trusted ? "trusted" : "not trusted";
    rows.push([
      "Reputation",
      `${words}: ${standing.points} of 1, after ${some(standing.words, "update")}`,
    ]);
  }
  return rows;
}

function ofPlace(place: number, column: string, node: Node): Facts["rows"] {
  const found = node.places?.find(
    (one) => one.place === place && one.column === column,
  );
  if (!found) return [];
  const { value, expected, bound, since_s, state } = found;
  const since = new Date(since_s * 1000).toISOString().slice(0, 16).replace("T", " ");
  return [
    [state === "missing" ? "Last reading" : "Reading", value === null ? "none" : exact(value)],
    [
      "Estimate",
      expected === null ? "none yet" : `${exact(expected)} ± ${bound}`,
    ],
    ...(since_s === 0 ? [] : [["Since", `${since} UTC`] as [string, string]]),
  ];
}

export function facts({ id }: Mark, said: Said): Facts {
  const { node, neighbourhood } = said.status;
  const [kind, ...words] = id.split(" ");
  const rest = words.join(" ");
  if (kind === "stream") return ofStream(rest, said);
  const serial = Number(words[0]);
  if (kind === "place" && neighbourhood) {
    const column = words.slice(1).join(" ");
    const rows = ofPlace(serial, column, neighbourhood);
    const own = serial === neighbourhood.serial ? ofSelf(neighbourhood, said) : [];
    const others = ofOther(serial, neighbourhood, said);
    return {
      reading: column,
      columns: [],
      rows: [...rows, ...(own.length > 0 ? own : others)],
    };
  }
  if (!node) return { reading: "", columns: [], rows: [] };
  const known = said.members?.find((one) => one.serial === serial);
  let rows = ofOther(serial, node, said);
  if (serial === node.serial) rows = ofSelf(node, said);
  else if (known) {
    const names = ["Reputation", "Clock"];
    const others = rows.filter(([name]) => names.includes(name));
    rows = [...ofMember(known, node, said.time), ...others];
  }
  return { reading: "", columns: [], rows };
}
