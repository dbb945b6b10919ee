/* state_names.ts: the words for the states of doors, switches and modes. */

/** Off and on, by the device class of Home Assistant. */
const PAIRS = new Map(
  Object.entries({
    "door garage_door opening window": ["Closed", "Open"],
    "carbon_monoxide gas motion occupancy smoke sound tamper vibration": ["Clear", "Detected"],
    battery: ["Normal", "Low"],
    connectivity: ["Disconnected", "Connected"],
    lock: ["Locked", "Unlocked"],
    moisture: ["Dry", "Wet"],
    moving: ["Not moving", "Moving"],
    presence: ["Away", "Home"],
    problem: ["OK", "Problem"],
    safety: ["Safe", "Unsafe"],
  }).flatMap(([classes, pair]) => classes.split(" ").map((name) => [name, pair] as const)),
);

/** Whether the text stands for a missing reading. */
export const isUnknown = (text: string): boolean => /^(unavailable|unknown|nan|null|)$/i.test(text);

/** 0 for a state of rest, 1 for its opposite, and otherwise undefined. */
export function levelOf(text: string): 0 | 1 | undefined {
  return /^(0|false|off|closed?|idle|no)$/i.test(text) ? 0 : /^(1|true|on|open|yes)$/i.test(text) ? 1 : undefined;
}

/**
 * Only an entity has a device class, which may be empty. Other devices keep their own words,
 * which rules use too: Zigbee2MQTT's `contact` is true for a closed door.
 */
export function stateName(value: number | string | boolean, deviceClass?: string): string {
  const text = String(value);
  if (deviceClass === undefined || !/^(0|1|off|on)$/.test(text)) return text || "empty";
  return (PAIRS.get(deviceClass) ?? ["Off", "On"])[levelOf(text)!]!;
}
