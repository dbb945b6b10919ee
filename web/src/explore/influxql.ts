/* influxql.ts: requests to the recorder, and the parts of InfluxQL statements. */
import { tagsOf, unique, type Range, type Series } from "./series";

export interface Result<Row> {
  name: string;
  tags?: Record<string, string>;
  columns: string[];
  values: Row[];
}

/** Returns the JSON response, or throws the recorder's error message. */
export async function request<Body>(path: string, options: RequestInit): Promise<Body> {
  const response = await fetch(`api/v1/${path}`, options);
  if (response.ok) return (await response.json()) as Body;
  const { error, message } = await response.json().catch(() => ({}));
  throw new Error(message ?? error ?? `HTTP status ${response.status}`);
}

/** Returns the series of each statement. */
export async function query<Row>(
  statements: string[],
  signal: AbortSignal,
): Promise<Result<Row>[][]> {
  if (statements.length === 0) return [];
  const { results } = await request<{ results: { series?: Result<Row>[]; error?: string }[] }>(
    "query?epoch=ms&names=streams",
    {
      method: "POST",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: new URLSearchParams({ q: statements.join(";") }),
      signal,
    },
  );
  return results.map(({ series, error }) => {
    if (error) throw new Error(error);
    return series ?? [];
  });
}

function quote(text: string, mark: string): string {
  const escaped = text.replaceAll("\\", "\\\\").replaceAll(mark, `\\${mark}`);
  return mark + escaped.replaceAll("\n", "\\n") + mark;
}

export const identifier = (name: string): string => quote(name, '"');

/** `FROM ... WHERE ...` for series of one stream. Devices with more tags match too. */
export function selection(series: Series[], { from, to }: Range): string {
  const devices = unique(series.map(({ key }) => key)).map((key) =>
    tagsOf(key)
      .map(([name, value]) => `${identifier(name)}::tag = ${quote(value, "'")}`)
      .join(" AND "),
  );
  const tags = devices.includes("") ? "" : ` AND (${devices.join(" OR ")})`;
  return `FROM ${identifier(series[0]!.stream)} WHERE time >= ${from}ms AND time < ${to}ms${tags}`;
}
