/* cards.ts: arranges devices as cards. Entities of Home Assistant share a card, with a row for each. */
import { behaviourOf } from "../behaviour";
import { display } from "../display.svelte";
import { isHandled, withDatabase } from "../health/alerts";
import type { Sensor } from "../health/archive";
import { groupBy } from "../health/group";
import { RULE_STATES } from "../health/tables";
import { compare, PRIMARY, prominence, tagsOf } from "../naming";
import { LOOKS, rank, type State } from "../states";
import type { Condition, ConditionOf, Device } from "./devices";

/** In the order of display. `handled`: all its alerts are acknowledged or silenced. */
const NEEDS = ["alert", "pending", "handled", "rule", "none"] as const;
type Need = (typeof NEEDS)[number];

export interface Row extends Condition {
  sensor: Sensor;
  device: Device;
  need: Need;
}

/** Its own alerts and checks are those of the whole device. */
export interface Card extends Condition {
  id: string;
  title: string;
  /** Such as a room; may be empty. */
  group: string;
  /** A card of entities has none. */
  device?: Device;
  rows: Row[];
  state: State;
  need: Need;
}

const FIELDS_SHOWN = 6;
const ENTITIES_SHOWN = 8;
const OTHERS = "Other entities";

const byNeed = (a: { need: Need }, b: { need: Need }): number => NEEDS.indexOf(a.need) - NEEDS.indexOf(b.need);
const byUrgency = (a: Card, b: Card): number => byNeed(a, b) || rank(a.state) - rank(b.state);
export const isAlarming = ({ need }: { need: Need }): boolean => need !== "none" && need !== "rule";
const merge = (all: Condition[]): Condition => ({ alerts: all.flatMap(({ alerts }) => alerts), checks: all.flatMap(({ checks }) => checks) });
const statesIn = ({ alerts, checks }: Condition): State[] =>
  [...alerts.map(({ state }) => state), ...checks.map(({ state }) => RULE_STATES[state])].filter((state) => state !== "healthy");

export const worstState = (condition: Condition): State | undefined => statesIn(condition).sort((a, b) => rank(a) - rank(b))[0];

function needOf({ alerts, checks }: Condition): Need {
  if (!alerts.every(isHandled)) return "alert";
  if (checks.some(({ state }) => state === "pending")) return "pending";
  return alerts.length > 0 ? "handled" : checks.length > 0 ? "rule" : "none";
}

const toRow = (device: Device, sensor: Sensor, condition: Condition): Row => ({ ...condition, device, sensor, need: needOf(condition) });

function toCard(id: string, title: string, group: string, rows: Row[], own = merge([])): Card {
  const all = merge([own, ...rows]);
  const overdue = rows.filter(({ sensor }) => sensor.isOverdue);
  const isStale = overdue.length === rows.length || overdue.some(({ checks }) => checks.length > 0);
  const quiet = rows.length === 0 ? "waiting" : isStale ? "stale" : "healthy";
  return { ...own, id, title, group, rows: rows.sort(byNeed), state: worstState(all) ?? quiet, need: needOf(all) };
}

function deviceCard(device: Device, conditionOf: ConditionOf): Card {
  const sensors = [...device.sensors];
  if (sensors.length > FIELDS_SHOWN) sensors.sort((a, b) => +a.isOverdue - +b.isOverdue || prominence(a.field) - prominence(b.field));
  const rows = sensors.map((sensor) => toRow(device, sensor, conditionOf(device, sensor)));
  return { ...toCard(device.id, device.names.device, device.names.group, rows, conditionOf(device)), device };
}

/** Its state, and any attribute with a rule or an alert. Home Assistant sends many states both as text and as 0 or 1. */
function entityRows(device: Device, conditionOf: ConditionOf): Row[] {
  const states = ["state", "value"].flatMap((name) => device.sensors.filter(({ field }) => field === name));
  // Statestream also has the attributes of an entity whose state has never been known.
  if (states.length === 0 && device.sensors.some(({ field }) => field === "friendly_name")) return [];
  const main = states.sort((a, b) => b.time - a.time)[0] ?? device.sensors[0]!;
  const attributes = device.sensors.filter((one) => one !== main && !states.includes(one));
  const own = device.sensors.filter((one) => !attributes.includes(one)).map((one) => conditionOf(device, one));
  return [
    toRow(device, main, merge([conditionOf(device), ...own])),
    ...attributes
      .map((sensor) => toRow(device, sensor, conditionOf(device, sensor)))
      .filter(({ need, sensor }) => need !== "none" || sensor.field === "current_temperature"),
  ];
}

/** An entity that arrives by both routes has the rows of the InfluxDB integration, whose text fields end in _str. */
function joinRoutes(routes: Device[], conditionOf: ConditionOf): Row[] {
  const [stored, ...others] = routes.filter(({ sensors }) => sensors.some(({ field }) => field.endsWith("_str")));
  if (!stored || others.length > 0 || routes.length !== 2) return routes.flatMap((one) => entityRows(one, conditionOf));
  const [main, ...attributes] = entityRows(stored, conditionOf);
  const [state, ...streamed] = entityRows(routes.find((one) => one !== stored)!, conditionOf);
  if (!main || !state) return routes.flatMap((one) => entityRows(one, conditionOf));
  return [toRow(stored, main.sensor, merge([main, state])), ...attributes, ...streamed.filter(({ need }) => need !== "none")];
}

function groupTitle(row: Row): string {
  const { names, key } = row.device;
  if (isAlarming(row)) return "Alerts and pending rules";
  const kind = names.deviceClass || (new Map(tagsOf(key)).get("domain") ?? "");
  return kind.endsWith("sensor") ? OTHERS : kind.charAt(0).toUpperCase() + kind.slice(1).replaceAll("_", " ");
}

/** A card for each device class or domain, unless it would have a single, minor row. */
function entityCards(entities: Row[]): Card[] {
  const kinds = groupBy(entities, groupTitle);
  const groups = groupBy(entities, (row) => {
    const title = groupTitle(row);
    return kinds.get(title)!.length > 1 || row.need !== "none" || PRIMARY.test(title) ? title : OTHERS;
  });
  return [...groups]
    .map(([title, rows]) => toCard(title, title === OTHERS && groups.size === 1 ? "Entities" : title, "", rows))
    .sort((a, b) => prominence(a.title) - prominence(b.title) || b.rows.length - a.rows.length || compare(a.title, b.title));
}

/** The most urgent first. */
export function arrangeCards(devices: Device[], conditionOf: ConditionOf): Card[] {
  // A stream without rows can have the name of an entity.
  const isEntity = ({ names, sensors }: Device): boolean => names.isEntity && sensors.length > 0;
  const entities = groupBy(devices.filter(isEntity), ({ key }) => key);
  const rows = [...entities.values()].flatMap((routes) => joinRoutes(routes, conditionOf));
  const groups = [...groupBy(rows, (row) => (isAlarming(row) ? "" : row.device.names.group))].flatMap(([group, own]) =>
    group ? toCard(`group ${group}`, "Entities", group, own) : entityCards(own),
  );
  const cards = devices.filter((one) => !isEntity(one)).map((one) => deviceCard(one, conditionOf));
  return [...groups, ...cards].sort(byUrgency);
}

/** A card for each device or entity, as the table lists them. */
export function splitEntities(cards: Card[]): Card[] {
  const entities = groupBy(cards.flatMap(({ device, rows }) => (device ? [] : rows)), ({ device }) => device);
  const own = [...entities].map(([device, rows]) => ({
    ...toCard(device.id, withDatabase(device.names.device, device), device.names.group, rows),
    device,
  }));
  return [...cards.filter(({ device }) => device), ...own];
}

export interface Section {
  heading: string;
  /** Its cards come from any group. */
  isUrgent: boolean;
  cards: Card[];
}

/** Problems come first, whatever their group. The groups follow by name, and then the devices without one. */
export function arrangeSections(cards: Card[]): Section[] {
  const isUrgent = (card: Card): boolean => isAlarming(card) || card.state === "stale";
  const byTitle = (a: Card, b: Card): number => +!!a.device - +!!b.device || (a.device ? compare(a.title, b.title) : 0);
  const groups = [...groupBy(cards.filter((one) => !isUrgent(one)).sort(byTitle), ({ group }) => group)]
    .sort(([a], [b]) => +!a - +!b || compare(a, b))
    .map(([group, own]) => ({ heading: group || "Other devices", isUrgent: false, cards: own }));
  const urgent = cards.filter(isUrgent).sort((a, b) => byUrgency(a, b) || byTitle(a, b));
  if (urgent.length > 0) return [{ heading: "Needs attention", isUrgent: true, cards: urgent }, ...groups];
  return cards.some(({ group }) => group) ? groups : [{ heading: "", isUrgent: false, cards: groups[0]?.cards ?? [] }];
}

/** The sections with only `size` of their cards, from number `first` on. */
export function sliceSections(sections: Section[], first: number, size: number): Section[] {
  return sections.flatMap((section) => {
    const cards = section.cards.slice(Math.max(first, 0), Math.max(first + size, 0));
    first -= section.cards.length;
    return cards.length > 0 ? { ...section, cards } : [];
  });
}

/** Every word must occur in the names, group, tags, fields or states of a device or entity. */
export function filterCards(cards: Card[], filter: string): Card[] {
  const words = filter.toLowerCase().match(/\S+/g);
  if (!words) return cards;
  const matches = (texts: string[]): boolean => words.every((word) => texts.some((text) => text.toLowerCase().includes(word)));
  const textsOf = (row: Row): string[] => [
    row.sensor.stream,
    row.sensor.name,
    row.device.names.device,
    row.device.names.group,
    ...statesIn(row).map((state) => LOOKS[state].label),
  ];
  return cards.flatMap((card) => {
    if (card.device) return matches([card.title, card.group, LOOKS[card.state].label, ...card.rows.flatMap(textsOf)]) ? card : [];
    const rows = card.rows.filter((row) => matches([card.title, ...textsOf(row)]));
    return rows.length > 0 ? toCard(card.id, card.title, card.group, rows) : [];
  });
}

/** 0 for a measurement that keeps changing. The latest value of a counter, or of a field that rests, tells less. */
function dullness({ sensor }: Row, unit: string): number {
  const model = behaviourOf(sensor);
  // A state with a unit is a quantity that has never been more than 0 or 1, such as an unused input.
  return model?.kind === "counter" || (model?.kind === "state" && unit) ? 2 : +(model?.can_idle ?? typeof sensor.value !== "number");
}

/** The most telling first. Among equals the units take turns, so that many fields of one quantity do not hide another. */
function rankFields(rows: Row[]): Row[] {
  const tiers = groupBy(rows, (row) => {
    const { sensor } = row;
    const { unit } = display.of(sensor);
    return [+sensor.isOverdue, prominence(sensor.field), dullness(row, unit), +!unit, ` ${unit}`].join("");
  });
  return [...tiers]
    .flatMap(([tier, own]) => own.map((row, turn) => ({ row, turn, tier: parseInt(tier) })))
    .sort((a, b) => a.tier - b.tier || a.turn - b.turn)
    .map(({ row }) => row);
}

/** The most important first. Those with a rule or an alert may make them twice as many. */
export function mainRows({ rows, device }: Card, size: number): Row[] {
  const needed = rows.filter(({ need }) => need !== "none").slice(0, 2 * size);
  const others = rows.filter(({ need }) => need === "none");
  return [...needed, ...(device ? rankFields(others) : others).slice(0, Math.max(size - needed.length, 0))];
}

/** The rows of a collapsed card, in the order of the expanded one. */
export function collapsedRows(card: Card): Row[] {
  const chosen = new Set(mainRows(card, card.device ? FIELDS_SHOWN : ENTITIES_SHOWN));
  return card.rows.filter((row) => chosen.has(row));
}

/** The choices for a rule, the most likely first. */
export const readingsOf = ({ device, rows }: Card): Sensor[] => (device ? rankFields(rows) : rows).map(({ sensor }) => sensor);

/** What a card mainly shows, for its icon. */
export function subjectOf({ device, title, rows }: Card): string {
  return device ? rows.map(({ sensor }) => sensor.field).filter((field) => PRIMARY.test(field)).join() : title;
}

/** Under the title "Temperature", "Hall Temperature" is just "Hall". */
export function rowLabel({ device, title }: Card, { sensor }: Row): string {
  const { name, field } = display.of(sensor);
  if (device) return field;
  return withDatabase(name.toLowerCase().endsWith(` ${title.toLowerCase()}`) ? name.slice(0, -title.length - 1) : name, sensor);
}
