/* figures.ts: the recorder's storage figures. docs/guides/dashboard.md defines them. */
import { request } from "../explore/influxql";
import { some } from "../words";

export interface Figures {
  used_bytes: number;
  disk_bytes: number | null;
  free_bytes: number | null;
  raw_bytes: number;
  compressed_bytes: number;
  compression_ratio: number | null;
  daily_bytes: number | null;
  outlook: "unknown" | "filling" | "limited";
  full_in_s: number | null;
  backup: "never" | "done" | "unknown";
  backup_ms: number | null;
  time_ms: number;
}

const DAY_S = 86400;
const WARNING_S = 14 * DAY_S;
const FREE_SIZE_MIN = 64e6;

export async function loadFigures(signal: AbortSignal): Promise<Figures> {
  const figures = await request<Figures | null>("storage", { signal });
  if (typeof figures?.used_bytes !== "number") throw new Error("invalid response from the recorder");
  return figures;
}

/** 1234567 -> "1.23 MB" */
export function byteSize(bytes: number): string {
  const rounded = Number(bytes.toPrecision(3));
  const power = Math.min(Math.floor(Math.log10(Math.max(rounded, 1)) / 3), 4);
  return `${rounded / 1000 ** power} ${["B", "kB", "MB", "GB", "TB"][power]}`;
}

/** No more precise than the estimate is. */
export function timeLeft(seconds: number): string {
  const days = Math.floor(seconds / DAY_S);
  if (days < 1) return "under a day";
  if (days < 90) return some(days, "day");
  if (days < 731) return some(Math.round(days / 30.44), "month");
  return days < 3653 ? some(Math.round(days / 365.25), "year") : "over 10 years";
}

/** Empty if there is enough space. */
export function diskWarning({ full_in_s, free_bytes }: Figures): string {
  const remedy = "free some space, or set keep-days or keep-size";
  if (free_bytes !== null && free_bytes < FREE_SIZE_MIN) return `The disk has only ${byteSize(free_bytes)} free; ${remedy}`;
  return full_in_s !== null && full_in_s < WARNING_S ? `The disk will be full in ${timeLeft(full_in_s)}; ${remedy}` : "";
}
