/* state_names.ts: the words for the states of doors, switches and modes. */

/** Whether the text stands for a missing reading. */
export const isUnknown = (text: string): boolean => /^(unavailable|unknown|nan|null|)$/i.test(text);

/** 0 for a state of rest, 1 for its opposite, and otherwise undefined. */
export function levelOf(text: string): 0 | 1 | undefined {
  return /^(0|false|off|closed?|idle|no)$/i.test(text) ? 0 : /^(1|true|on|open|yes)$/i.test(text) ? 1 : undefined;
}

/**
 * Only an entity has `words`, for off and on, which the recorder chooses. Other devices keep their
 * own, which rules use too: Zigbee2MQTT's `contact` is true for a closed door.
 */
export function stateName(value: number | string | boolean, words?: string[]): string {
  const text = String(value);
  if (words === undefined || !/^(0|1|off|on)$/.test(text)) return text || "empty";
  const word = words[levelOf(text)!] || ["off", "on"][levelOf(text)!]!;
  return word.charAt(0).toUpperCase() + word.slice(1);
}
