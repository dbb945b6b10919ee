/* words.ts: numbers and times as texts, the same in every browser. */
const MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");

/** 2736 -> "2,736" */
export function count(value: number): string {
  return String(value).replace(/\B(?=(\d{3})+$)/g, ",");
}

/** With a real minus sign, and never "-0.0". */
export function decimal(value: number, places: number): string {
  const text = Math.abs(value).toFixed(places);
  return value < 0 && Number(text) !== 0 ? `−${text}` : text;
}

/** "+0.16", "−0.62", "0.00" */
export function change(value: number, places: number): string {
  const text = decimal(value, places);
  return value > 0 && Number(text) !== 0 ? `+${text}` : text;
}

/** 2936 -> "2.9": in thousands, as the unit beside it says. */
export function kilobytes(bytes: number): string {
  return (bytes / 1000).toFixed(1);
}

/** "28 Jan", for an axis. `wall` is in ms, and includes the zone's offset. */
export function shortDay(wall: number): string {
  return `${new Date(wall).getUTCDate()} ${MONTHS[new Date(wall).getUTCMonth()]!}`;
}

/** "1 node", "2 nodes" */
export function some(value: number, thing: string): string {
  return `${count(value)} ${thing}${value === 1 ? "" : "s"}`;
}

/** All digits that there are. */
export function exact(value: number): string {
  return String(value).replace("-", "−");
}

/** 114 -> "1 min 54 s", 180000 -> "2 d 2 h" */
export function duration(seconds: number): string {
  const all = Math.max(Math.floor(seconds), 0);
  const values = [all / 86400, (all / 3600) % 24, (all / 60) % 60, all % 60].map(Math.floor);
  const first = values.findIndex((value) => value > 0);
  const parts = ["d", "h", "min", "s"].flatMap((unit, i) =>
    values[i] && i <= first + 1 ? `${count(values[i])} ${unit}` : [],
  );
  return parts.join(" ") || "0 s";
}

export const ago = (seconds: number): string => `${duration(seconds)} ago`;
/** Without seconds after the first minute, so that a list does not keep changing. */
export const roughlyAgo = (seconds: number): string => ago(seconds < 60 ? seconds : seconds - (seconds % 60));
export const percent = (share: number): string => `${decimal(100 * share, 1)} %`;
export const megabytes = (bytes: number): string => `${decimal(bytes / 1e6, 1)} MB`;
