/* file_source.ts: reads series from a local file, with the WebAssembly module. */
import { load, type Table } from "qres";
import module from "../../module/qres.wasm?url";
import { keyOf } from "../naming";
import type { Axis } from "./axis";
import { csvFile } from "./csv_export";
import { findTags, findTiming, isCounter, nearlyNumeric, numericColumns, rowTiming, stateColumns, type Timing } from "./file_layout";
import { bucketsOf } from "./lines";
import { unique, unitOf } from "./series";
import type { Alert, Curve, CurveRequest, Download, Range, Series, Source } from "./series";
import { curveOf, spansOf } from "./spans";

const KINDS = { silent: "missing", "stands still": "frozen", suspect: "suspect" };

export class FileSource implements Source {
  readonly name: string;
  readonly axis: Axis;
  /** The same series against the row number, unless that is the axis already. */
  byRow: FileSource | undefined;
  #table: Table;
  #timeColumns: number[];
  #times: Float64Array;
  #tags: number[];
  /** The number of odd cells in each text column that is plotted as numbers. */
  #odd: Map<number, number>;
  /** The column of each field. */
  #fields = new Map<string, number>();
  /** The rows of each device. */
  #rows = new Map<string, number[]>();
  #values: Float64Array[] = [];
  #faults: Alert[] | undefined;

  /** Each file has its own module instance, whose memory is collected with it. */
  static async open(file: File): Promise<FileSource> {
    const [qres, bytes] = await Promise.all([load(module), file.arrayBuffer()]);
    const table = qres.open(new Uint8Array(bytes), file.name);
    const [timing, odd] = [findTiming(table), nearlyNumeric(table)];
    const [{ columns }, tags] = [timing, findTags(table, timing, odd)];
    const source = new FileSource(file.name, table, timing, tags, odd);
    if (columns.length > 0) source.byRow = new FileSource(file.name, table, { ...rowTiming(table), columns }, tags, odd);
    return source;
  }

  private constructor(name: string, table: Table, { axis, times, columns }: Timing, tagColumns: number[], odd: Map<number, number>) {
    const nameAt = (i: number): string => table.columns[i]!.name;
    const hasValues = (i: number) => table.column(i).some(Number.isFinite);
    const isField = (i: number) => !columns.includes(i) && !tagColumns.includes(i);
    const fields = [...numericColumns(table), ...odd.keys()].filter((i) => isField(i) && hasValues(i)).sort((a, b) => a - b);
    if (fields.length > 0 || columns.length > 0) fields.push(...stateColumns(table).filter((i) => isField(i) && !odd.has(i)));
    for (const i of fields.sort((a, b) => +isCounter(nameAt(a)) - +isCounter(nameAt(b)))) {
      this.#fields.set(!nameAt(i) || this.#fields.has(nameAt(i)) ? `${nameAt(i)}#${i}` : nameAt(i), i);
    }
    if (fields.length === 0) {
      throw new Error(`${name}: expected a table with at least one numeric column and one row`);
    }
    this.name = name;
    this.axis = axis;
    this.#table = table;
    this.#times = times;
    this.#timeColumns = columns;
    this.#tags = tagColumns;
    this.#odd = new Map([...odd].filter(([i]) => isField(i)));
    const tags = this.#tags.map((i) => [nameAt(i) || `#${i}`, table.texts(i)] as const);
    times.forEach((time, row) => {
      if (Number.isNaN(time)) return;
      const key = keyOf(tags.map(([tag, texts]) => [tag, texts[row] ?? ""]));
      if (!this.#rows.has(key)) this.#rows.set(key, []);
      this.#rows.get(key)!.push(row);
    });
  }

  /** The number of rows that cannot be plotted on this axis. */
  get untimed(): number {
    return this.#times.filter(Number.isNaN).length;
  }

  /** The number of cells in numeric fields that cannot be plotted. */
  get unparsed(): number {
    return [...this.#odd.values()].reduce((sum, count) => sum + count, 0);
  }

  async list(): Promise<Series[]> {
    return [...this.#fields].flatMap(([field, column]) =>
      [...this.#rows.keys()].map((key) => ({ stream: this.name, field, key, isText: this.#isText(column) })),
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

  #isText(column: number): boolean {
    return this.#table.columns[column]!.kind === "text" && !this.#odd.has(column);
  }

  /** A file has no model of its series: words and columns of 0 and 1 are states, and other numbers are samples. */
  async curves(wanted: CurveRequest[]): Promise<Curve[]> {
    const end = (await this.extent())?.to ?? 0;
    return wanted.map(({ stream, field, key, range, step, draw }) => {
      const column = this.#fields.get(field);
      if (column === undefined || stream !== this.name) return { buckets: [] };
      const rows = this.#rows.get(key) ?? [];
      const numbers = this.#isText(column) ? undefined : (this.#values[column] ??= this.#table.column(column));
      const isState = !numbers || (!draw && numbers.every((one) => !one || one === 1) && numbers.includes(0) && numbers.includes(1));
      if (!isState && draw !== "steps") return { buckets: bucketsOf(rows, this.#times, numbers, range, step) };
      const values = numbers ?? this.#table.texts(column);
      const readings = rows
        .filter((row) => (numbers ? Number.isFinite(values[row]) : values[row]))
        .map((row): [number, number | string] => [this.#times[row]!, values[row]!]);
      return curveOf(spansOf(readings.sort(([a], [b]) => a - b), end, range, step), isState);
    });
  }

  async alerts(): Promise<Alert[]> {
    // The module reads only the first timestamp column, and knows no devices.
    const first = this.#table.columns.findIndex(({ kind }) => kind === "time");
    if (this.#tags.length > 0 || this.axis.title || this.#timeColumns.join() !== `${first}`) return [];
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
      ...columns.flatMap(({ kind }, i) => (kind === "time" || this.#timeColumns.includes(i) ? [i] : [])),
      ...this.#tags,
      ...series.map(({ field }) => this.#fields.get(field)!),
    ]);
    const texts = chosen.map((i) => this.#table.texts(i));
    const lines = unique(series.map(({ key }) => key))
      .flatMap((key) => this.#rows.get(key) ?? [])
      .filter((row) => this.#times[row]! >= from && this.#times[row]! < to)
      .sort((a, b) => a - b)
      .map((row) => texts.map((column) => column[row]));
    return csvFile([chosen.map((i) => columns[i]!.name), ...lines]);
  }

  downloads(series: Series[], range: Range): Download[] {
    if (series.length === 0) return [];
    const name = `${this.name.replace(/\.\w+$/, "")}-selection.csv`;
    return [{ label: this.name, name, content: () => this.#csv(series, range) }];
  }
}
