/* spreadsheet.ts: saves CSV files for people, with the page's time zone. */
import { offsetAt, offsetLabel } from "./calendar";
import { csvFile } from "./explore/csv_export";
import { zone } from "./zone.svelte";

export type Cell = string | number | undefined;

/** The headings of the two cells of timeCells: "Start (Europe/Berlin)", "Start offset". */
export const timeHeadings = (name: string): string[] => [`${name} (${zone.name})`, `${name} offset`];

/**
 * "2026-10-25 02:30:00" and "UTC+02:00", or two empty cells. The offset distinguishes the hour that occurs
 * twice in autumn. It has its own cell, because spreadsheets would not recognise a time that includes it.
 */
export function timeCells(ms: number | null | undefined): string[] {
  if (typeof ms !== "number") return ["", ""];
  const offset = offsetAt(ms, zone.name);
  return [new Date(ms + offset).toISOString().replace(/(\.000)?Z$/, "").replace("T", " "), offsetLabel(offset)];
}

/** `content` is a file or its URL. */
export function saveFile(fileName: string, content: Blob | string): void {
  const href = typeof content === "string" ? content : URL.createObjectURL(content);
  Object.assign(document.createElement("a"), { href, download: fileName }).click();
  if (href !== content) setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/**
 * Numbers follow the browser's language, because a German spreadsheet reads 743.788 as 743788. In case the
 * spreadsheet's language differs, a fourth decimal keeps three from resembling a group of thousands.
 * No text becomes a formula. Excel requires the byte order mark to read UTF-8.
 */
export function saveSpreadsheet(fileName: string, rows: Cell[][]): void {
  const [point, delimiter] = (0.5).toLocaleString(navigator.language).includes(",") ? [",", ";"] : [".", ","];
  const localise = (cell: Cell) => (typeof cell === "number" ? String(cell).replace(/\.\d{3}$/, "$&0").replace(".", point) : cell);
  const file = csvFile(rows.map((cells) => cells.map(localise)), delimiter);
  saveFile(fileName, new Blob(["\uFEFF", file], { type: "text/csv;charset=utf-8" }));
}
