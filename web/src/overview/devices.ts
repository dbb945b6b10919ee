/* devices.ts: groups sensors into devices, and gives them the states that Health shows. */
import { activeProblems, groupProblems, type Problem } from "../health/alerts";
import type { Sensor } from "../health/archive";
import { groupBy } from "../health/group";
import { problemFinder, sensorStates, statesOf } from "../health/tables";
import { labelOf } from "../naming";
import type { Said } from "../recorder";
import { LOOKS, rank, type State } from "../states";

/** One set of tags of a stream, or a stream without tags. */
export interface Device {
  id: string;
  stream: string;
  key: string;
  title: string;
  sensors: Sensor[];
  /** Of its newest reading; -Infinity without any. */
  time: number;
}

/** In the order of display. `handled`: all its alerts are acknowledged or silenced. */
const NEEDS = ["attention", "handled", "waiting", "none"] as const;

export interface Card extends Device {
  states: State[];
  problems: Problem[];
  need: (typeof NEEDS)[number];
  /** Those of one sensor, which include findings that are too weak for an alert. */
  statesOf: ReturnType<typeof sensorStates>;
}

export const isHandled = ({ acknowledged, silencedUntil }: Problem): boolean => (acknowledged ?? silencedUntil) !== undefined;
const deviceId = ({ stream, key }: { stream: string; key: string }): string => JSON.stringify([stream, key]);
const { compare } = new Intl.Collator("en", { numeric: true });

function toDevice(stream: string, key: string, sensors: Sensor[]): Device {
  const time = Math.max(...sensors.map((one) => one.time));
  return { id: deviceId({ stream, key }), stream, key, title: labelOf({ field: "", key }) || stream, sensors, time };
}

export function groupDevices(sensors: Sensor[]): Device[] {
  return [...groupBy(sensors, deviceId).values()]
    .map((own) => toDevice(own[0]!.stream, own[0]!.key, own))
    .sort((a, b) => compare(a.stream, b.stream) || compare(a.key, b.key));
}

function cardsOf(stream: string, devices: Device[], alerts: Problem[] = [], findings: Problem[] = []): Card[] {
  const find = problemFinder(stream, alerts);
  const common = alerts.filter(({ noun }) => noun === "stream");
  const statesOfSensor = sensorStates(stream, findings);
  return devices.map((device) => {
    const { key, sensors, time } = device;
    const names = alerts.length > 0 ? [`{${key}}`, ...sensors.map(({ name }) => name)] : [];
    const problems = [...new Set([...common, ...names.flatMap(find)])];
    problems.sort((a, b) => +isHandled(a) - +isHandled(b) || rank(a.state) - rank(b.state));
    // A field that is no longer sent says nothing about its device.
    const isStale = sensors.some((one) => one.time === time && one.isOverdue);
    const states = statesOf(problems, isStale ? "stale" : sensors.length > 0 ? "healthy" : "waiting");
    let need: Card["need"] = isStale ? "attention" : sensors.length > 0 ? "none" : "waiting";
    if (problems.length > 0) need = problems.every(isHandled) ? "handled" : "attention";
    return { ...device, states, problems, need, statesOf: statesOfSensor };
  });
}

/** The cards, the most urgent first, and the alerts that belong to none of them. */
export function assess(stored: Device[], said: Said): { cards: Card[]; others: Problem[] } {
  const findings = activeProblems(said);
  const alerts = groupProblems(findings, said.incidents);
  const byStream = <Item extends { stream: string }>(items: Item[]) => groupBy(items, ({ stream }) => stream);
  const [devices, alertsOf, findingsOf] = [byStream(stored), byStream(alerts), byStream(findings)];
  for (const { name, silent_s } of said.status.streams) {
    if (!devices.has(name) && silent_s === null) devices.set(name, [toDevice(name, "", [])]);
  }
  const cards = [...devices]
    .flatMap(([stream, own]) => cardsOf(stream, own, alertsOf.get(stream), findingsOf.get(stream)))
    .sort((a, b) => NEEDS.indexOf(a.need) - NEEDS.indexOf(b.need) || rank(a.states[0]!) - rank(b.states[0]!));
  const shown = new Set(cards.flatMap(({ problems }) => problems));
  return { cards, others: alerts.filter((one) => !shown.has(one)) };
}

/** Every word must occur in a device's stream, tags, fields or states. */
export function filterCards(cards: Card[], filter: string): Card[] {
  const words = filter.toLowerCase().match(/\S+/g);
  if (!words) return cards;
  return cards.filter(({ stream, title, sensors, states }) => {
    const text = [stream, title, ...sensors.map(({ field }) => field), ...states.map((state) => LOOKS[state].label)].join(" ").toLowerCase();
    return words.every((word) => text.includes(word));
  });
}

/** A sensor's worst state, unless that is fine or true of the whole device. */
export function ownState(card: Card, sensor: Sensor): State | undefined {
  const shared = card.statesOf({ name: `{${card.key}}`, isOverdue: card.states[0] === "stale" });
  return card.statesOf(sensor).find((state) => state !== "healthy" && !shared.includes(state));
}

export const FIELDS_SHOWN = 5;

/** Those with a problem first, and those that are no longer sent last. */
export function shownSensors(card: Card, isExpanded: boolean): Sensor[] {
  if (card.sensors.length <= FIELDS_SHOWN) return card.sensors;
  const order = groupBy(card.sensors, (sensor) => {
    const state = ownState(card, sensor);
    return state === "stale" ? 2 : state ? 0 : 1;
  });
  return ([0, 1, 2] as const).flatMap((place) => order.get(place) ?? []).slice(0, isExpanded ? undefined : FIELDS_SHOWN);
}
