/* influxql.ts: requests to the recorder, and the parts of InfluxQL statements. */
import { tagsOf } from "../naming";
import { unique, type Range, type Series } from "./series";

export interface Result<Row> {
  name: string;
  tags?: Record<string, string>;
  columns: string[];
  values: Row[];
}

/** A larger response could exhaust the memory of the tab. */
const MEGABYTES_MAX = 32;

async function readJson<Body>({ body }: Response): Promise<Body> {
  const reader = body!.pipeThrough(new TextDecoderStream()).getReader();
  for (let text = ""; text.length <= MEGABYTES_MAX * 1e6; ) {
    const { done, value } = await reader.read();
    if (done) return JSON.parse(text) as Body;
    text += value;
  }
  void reader.cancel();
  throw new Error(`the response exceeds ${MEGABYTES_MAX} MB; use a shorter range, GROUP BY time() or LIMIT`);
}

/** Returns the JSON response, or throws the recorder's error message. */
export async function request<Body>(path: string, options: RequestInit): Promise<Body> {
  const response = await fetch(`api/v1/${path}`, options);
  if (response.ok) return readJson(response);
  const { code, error, message } = await response.json().catch(() => ({}));
  if (code === "read-only") throw new Error(`${message}, and queries on this page are read-only`);
  throw new Error(message ?? error ?? `HTTP status ${response.status}`);
}

/** Returns the series of each statement. With `names=streams`, the recorder refuses all changes. */
export async function query<Row>(
  statements: string[],
  signal: AbortSignal,
): Promise<Result<Row>[][]> {
  if (statements.length === 0) return [];
  const { results = [] } = await request<{ results: { series?: Result<Row>[]; error?: string }[] }>(
    "query?epoch=ms&names=streams",
    {
      method: "POST",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: new URLSearchParams({ q: statements.join(";") }),
      signal,
    },
  );
  return results.map(({ series, error }, i) => {
    if (error) throw new Error(i >= statements.length ? `statement ${i + 1}: ${error}` : error);
    return series ?? [];
  });
}

function quote(text: string, mark: string): string {
  const escaped = text.replaceAll("\\", "\\\\").replaceAll(mark, `\\${mark}`);
  return mark + escaped.replaceAll("\n", "\\n") + mark;
}

export const identifier = (name: string): string => quote(name, '"');

/** ` AND (...)` for the devices of some series. Devices with more tags match too. */
export function devicesIn(series: Series[]): string {
  const devices = unique(series.map(({ key }) => key)).map((key) =>
    tagsOf(key)
      .map(([name, value]) => `${identifier(name)}::tag = ${quote(value, "'")}`)
      .join(" AND "),
  );
  return devices.includes("") ? "" : ` AND (${devices.join(" OR ")})`;
}

/** `FROM ... WHERE ...` for series of one stream. */
export function selection(series: Series[], { from, to }: Range): string {
  return `FROM ${identifier(series[0]!.stream)} WHERE time >= ${from}ms AND time < ${to}ms${devicesIn(series)}`;
}
