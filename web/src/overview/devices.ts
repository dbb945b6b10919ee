/* devices.ts: groups sensors into devices, and gives them their alerts and rules. */
import { behaviourOf } from "../behaviour";
import { display, type Display } from "../display.svelte";
import { isHandled, type Problem } from "../health/alerts";
import type { Sensor } from "../health/archive";
import { groupBy } from "../health/group";
import { finder, problemFinder } from "../health/tables";
import { compare } from "../naming";
import type { Rule, RuleCheck, Said } from "../recorder";
import { decompose } from "../setup/rule_draft";
import { duration, exact, roughlyAgo } from "../words";

/** One set of tags of a stream, or a stream without tags. */
export interface Device {
  id: string;
  stream: string;
  key: string;
  names: Display;
  sensors: Sensor[];
  /** Of its newest reading; -Infinity without any. */
  time: number;
}

/** What the recorder reports of one series, or of a device as a whole. */
export interface Condition {
  alerts: Problem[];
  checks: (RuleCheck & { rule: string; limit: string })[];
}

/** Without a sensor, it gives the condition of the device. */
export type ConditionOf = (device: Device, sensor?: Sensor) => Condition;

const deviceId = ({ stream, key }: { stream: string; key: string }): string => JSON.stringify([stream, key]);

function toDevice(stream: string, key: string, sensors: Sensor[]): Device {
  const time = Math.max(...sensors.map((one) => one.time));
  return { id: deviceId({ stream, key }), stream, key, names: display.of({ stream, key, field: "" }), sensors, time };
}

export function describeContact({ time }: Device, now: number, prefix = ""): string {
  const age = (now - time) / 1000;
  return age < -60 ? `Timestamps ${duration(-age)} ahead` : prefix + roughlyAgo(age);
}

export function groupDevices(sensors: Sensor[]): Device[] {
  return [...groupBy(sensors, deviceId).values()]
    .map((own) => toDevice(own[0]!.stream, own[0]!.key, own))
    .sort((a, b) => compare(a.names.device, b.names.device) || compare(a.id, b.id));
}

/** Omits an entity in its earlier units. The recorder has no behaviour for old imported rows. */
export function currentDevices(devices: Device[]): Device[] {
  const isCurrent = ({ sensors }: Device): boolean => sensors.some((one) => behaviourOf(one)?.is_ended === false);
  const entities = new Set(devices.filter((one) => one.names.isEntity && isCurrent(one)).map(({ key }) => key));
  return devices.filter((one) => !entities.has(one.key) || isCurrent(one));
}

/** The configured streams that have never had a row. */
export function awaitedDevices(stored: Device[], { status }: Said): Device[] {
  const known = new Set(stored.map(({ stream }) => stream));
  return status.streams.filter(({ name, silent_s }) => !known.has(name) && silent_s === null).map(({ name }) => toDevice(name, "", []));
}

function labelledChecks({ name, expression, operator, threshold, for_ms, checks = [] }: Rule): Condition["checks"] {
  // The API gives `false` as 0.
  const word = /^(true|false)$/.exec(decompose(expression)?.value ?? "")?.[0];
  const limit = [operator, word ?? (typeof threshold === "number" ? exact(threshold) : threshold), for_ms && `for ${duration(for_ms / 1000)}`].filter(Boolean).join(" ");
  return checks.map((one) => ({ ...one, rule: name, limit }));
}

export function conditionFinder(alerts: Problem[], { rules }: Said): ConditionOf {
  const alertsOf = groupBy([...alerts].sort((a, b) => +isHandled(a) - +isHandled(b)), ({ stream }) => stream);
  const checksOf = groupBy(rules.flatMap(labelledChecks), ({ stream }) => stream);
  const findAlerts = new Map([...alertsOf].map(([stream, own]) => [stream, problemFinder(stream, own)]));
  const findChecks = new Map([...checksOf].map(([stream, own]) => [stream, finder(own, ({ series }) => series ?? "")]));
  return ({ stream, key }, sensor) => {
    const names = sensor ? [sensor.name] : ["", `{${key}}`];
    return {
      alerts: names.flatMap((name) => findAlerts.get(stream)?.(name) ?? []),
      checks: names.flatMap((name) => findChecks.get(stream)?.(name) ?? []),
    };
  };
}
