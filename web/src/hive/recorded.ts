/* recorded.ts: the last minutes of a stream, out of the recorder's archive. */
import type { Model, Said } from "../recorder";

export interface Reading {
  time: number;
  value: number;
}

const ROWS = 5000;
const POINTS = 300;

/** The field of a series such as `temp{device=a}`, and parameters that select its tags. */
function seriesQuery(name: string): { field: string; where: string } {
  const [, field, key] = /^([^{]+)\{(.+=.+)\}$/s.exec(name) ?? [];
  if (field === undefined || key === undefined) return { field: name, where: "" };
  const tags = (key.match(/(?:\\.|[^\\,])+/gs) ?? []).map((tag) => tag.replace(/\\(.)/gs, "$1"));
  return { field, where: tags.map((tag) => `&where=${encodeURIComponent(tag)}`).join("") };
}

/** What it cannot tell, or not in time, is left out: curves then begin now. */
export async function recorded(
  { name, columns }: Model,
  { time, status }: Said,
  span: number,
): Promise<Reading[]> {
  const [column] = columns;
  const stream = status.streams.find((one) => one.name === name);
  if (!column || !stream) return [];
  // Who sends many rows a second has the newest of them.
  const { rows_read } = stream;
  const taken = (status.process.uptime_s * 1000 * ROWS) / Math.max(rows_read, 1);
  const from = new Date(
    time - (rows_read <= ROWS ? span : Math.min(span, taken)),
  ).toISOString();
  const { field, where } = seriesQuery(column.name);
  try {
    const answer = await fetch(
      `api/v1/streams/${encodeURIComponent(name)}/samples?form=jsonl&from=${from.slice(0, 19)}${where}`,
    );
    if (!answer.ok) return [];
    const lines = (await answer.text()).trim().split("\n");
    const step = Math.ceil(lines.length / POINTS);
    return lines
      .filter((line, i) => line !== "" && i % step === 0)
      .map((line) => JSON.parse(line) as Record<string, unknown>)
      .map((row) => ({
        time: Date.parse(String(row.time)),
        value: Number(row[column.name] ?? row[field] ?? NaN),
      }))
      .filter((one) => one.time > time - span && Number.isFinite(one.value));
  } catch {
    return [];
  }
}
