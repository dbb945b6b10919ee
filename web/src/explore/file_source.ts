/* file_source.ts: reads series from a local file, with the WebAssembly module. */
import { load, type Table } from "qres";
import module from "../../module/qres.wasm?url";
import { keyOf, unique, unitOf } from "./series";
import type { Alert, Bucket, Download, Range, Series, Source } from "./series";

const KINDS = { silent: "missing", "stands still": "frozen", suspect: "suspect" };
const DEVICES_MAX = 1000;

const FORMULA = /^[\0- "]*[-+=@]/;
const NUMBER = /^ *[-+][.,]?\d[\d.,]*(e[-+]?\d+)?%? *$/i;

/** As `form=spreadsheet` of the recorder; see formula_escape.h. */
const escapeFormulas = (text: string): string =>
  text.replace(/[^;\t\r\n]+/g, (part) =>
    FORMULA.test(part) && !NUMBER.test(part) ? `'${part}` : part,
  );

function csvCell(cell: string | null): string {
  const text = escapeFormulas(cell ?? "");
  return /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** If timestamps repeat, text columns with few values identify devices. */
function findTagColumns(table: Table, times: Float64Array): number[] {
  const sorted = times.slice().sort();
  const repeats = sorted.filter((time, i) => time === sorted[i - 1]).length;
  if (repeats < times.length / 4) return [];
  const limit = Math.min(DEVICES_MAX, times.length / 2);
  return table.columns.flatMap(({ kind }, i) =>
    kind === "text" && new Set(table.texts(i)).size <= limit ? [i] : [],
  );
}

export class FileSource implements Source {
  readonly name: string;
  #table: Table;
  #times: Float64Array;
  #tags: number[];
  /** The column of each numeric field. */
  #fields = new Map<string, number>();
  /** The rows of each device. */
  #rows = new Map<string, number[]>();
  #values: Float64Array[] = [];
  #faults: Alert[] | undefined;

  /** Each file has its own module instance, whose memory is collected with it. */
  static async open(file: File): Promise<FileSource> {
    const [qres, bytes] = await Promise.all([load(module), file.arrayBuffer()]);
    return new FileSource(file.name, qres.open(new Uint8Array(bytes), file.name));
  }

  private constructor(name: string, table: Table) {
    const times = table.times();
    table.columns.forEach(({ name: field, kind }, i) => {
      if (kind !== "integer" && kind !== "real") return;
      this.#fields.set(!field || this.#fields.has(field) ? `${field}#${i}` : field, i);
    });
    if (!times || this.#fields.size === 0) {
      throw new Error(`${name}: expected a timestamp column and at least one numeric column`);
    }
    this.name = name;
    this.#table = table;
    this.#times = times;
    this.#tags = findTagColumns(table, times);
    const tags = this.#tags.map((i) => [table.columns[i]!.name, table.texts(i)] as const);
    times.forEach((time, row) => {
      if (Number.isNaN(time)) return;
      const key = keyOf(tags.map(([tag, texts]) => [tag, texts[row] ?? ""]));
      if (!this.#rows.has(key)) this.#rows.set(key, []);
      this.#rows.get(key)!.push(row);
    });
  }

  #scan({ stream, field, key }: Series, visit: (time: number, value: number) => void): void {
    const column = this.#fields.get(field);
    if (column === undefined || stream !== this.name) return;
    const values = (this.#values[column] ??= this.#table.column(column));
    for (const row of this.#rows.get(key) ?? []) {
      if (Number.isFinite(values[row])) visit(this.#times[row]!, values[row]!);
    }
  }

  async list(): Promise<Series[]> {
    return [...this.#fields.keys()].flatMap((field) =>
      [...this.#rows.keys()].map((key) => ({ stream: this.name, field, key })),
    );
  }

  unit({ field }: Series): string {
    return this.#table.columns[this.#fields.get(field) ?? -1]?.unit || unitOf(field);
  }

  async extent(): Promise<Range | undefined> {
    let [from, to] = [Infinity, -Infinity];
    for (const time of this.#times) {
      if (time < from) from = time;
      if (time >= to) to = time + 1;
    }
    return from < to ? { from, to } : undefined;
  }

  async buckets(series: Series[], { from, to }: Range, step: number): Promise<Bucket[][]> {
    const first = Math.floor(from / step);
    return series.map((one) => {
      const found: Bucket[] = [];
      this.#scan(one, (time, value) => {
        if (time < from || time >= to) return;
        const index = Math.floor(time / step);
        const bucket = (found[index - first] ??= [index * step, value, value, 0, 0]);
        bucket[1] = Math.min(bucket[1], value);
        bucket[2] = Math.max(bucket[2], value);
        bucket[3] += (value - bucket[3]) / ++bucket[4];
      });
      return found.filter(Boolean);
    });
  }

  async alerts(): Promise<Alert[]> {
    // The module reports faults by column, which does not identify a device.
    if (this.#tags.length > 0) return [];
    return (this.#faults ??= this.#table.watch().map(({ column, what, from, to, words }) => ({
      kind: KINDS[what],
      stream: this.name,
      series: this.#table.columns[column]!.name,
      start_ms: from,
      end_ms: Number.isFinite(to) ? to : null,
      text: words,
    })));
  }

  #csv(series: Series[], { from, to }: Range): Blob {
    const { columns } = this.#table;
    const chosen = unique([
      ...columns.flatMap(({ kind }, i) => (kind === "time" ? [i] : [])),
      ...this.#tags,
      ...series.map(({ field }) => this.#fields.get(field)!),
    ]);
    const texts = chosen.map((i) => this.#table.texts(i));
    const line = (cells: (string | null)[]) => `${cells.map(csvCell).join()}\n`;
    const lines = unique(series.map(({ key }) => key))
      .flatMap((key) => this.#rows.get(key) ?? [])
      .filter((row) => this.#times[row]! >= from && this.#times[row]! < to)
      .sort((a, b) => a - b)
      .map((row) => line(texts.map((column) => column[row] ?? null)));
    const header = line(chosen.map((i) => columns[i]!.name));
    return new Blob([header, lines.join("")], { type: "text/csv" });
  }

  downloads(series: Series[], range: Range): Download[] {
    if (series.length === 0) return [];
    const name = `${this.name.replace(/\.\w+$/, "")}-selection.csv`;
    return [{ label: this.name, name, content: () => this.#csv(series, range) }];
  }
}
