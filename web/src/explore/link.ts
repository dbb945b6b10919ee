/* link.ts: links from other pages to Explore. */
import { DAY, HOUR, iso } from "./time";

/** A period with as much again on each side, within limits. Without an end, it is ongoing. */
function around(start: number, end: number | null | undefined): { from: string; to: string } {
  const margin = Math.min(Math.max((end ?? Date.now()) - start, 3 * HOUR), 7 * DAY);
  const to = (end ?? Infinity) + margin;
  return { from: iso(start - margin), to: to === Infinity ? "now" : iso(to) };
}

/**
 * A link to a stream, a device (only `key`) or a series. `when` is a duration such as
 * "24h", or the period of an alert in ms. The default is all data.
 */
export function exploreLink(
  { stream, field, key }: { stream: string; field?: string; key?: string },
  when?: string | { start: number; end?: number | null | undefined },
): string {
  const range = typeof when === "string" ? { last: when } : when && around(when.start, when.end);
  const query = new URLSearchParams({ stream, ...(field && { field }), ...(key && { key }), ...range });
  return `#explore?${query.toString()}`;
}
