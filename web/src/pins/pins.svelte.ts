/* pins.svelte.ts: the views of Explore that the recorder keeps for the overview. */
import { request } from "../explore/influxql";
import { write } from "../writer.svelte";

export interface Pin {
  /** The part of Explore's URL after `?`. It identifies the pin. */
  view: string;
  title: string;
}

let list = $state.raw<Pin[]>();
let changeCount = 0;

/** Each change names one pin, so it cannot undo that of another browser. */
async function change(path: string, form: Record<string, string>): Promise<void> {
  list = (await write<{ pins: Pin[] }>(path, new URLSearchParams(form))).pins;
  changeCount++;
}

/** The functions throw the recorder's error message. */
export const pins = {
  get list(): Pin[] | undefined {
    return list;
  },
  async load(signal: AbortSignal | null = null): Promise<void> {
    const before = changeCount;
    const found = await request<{ pins: Pin[] }>("pins", { signal });
    if (before === changeCount) list = found.pins;
  },
  has: (view: string): boolean => list?.some((pin) => pin.view === view) ?? false,
  /** Renames a pin that exists. Long titles are shortened. */
  add: (view: string, title: string) => change("pins", { view, title: [...title.replace(/\p{Cc}+/gu, " ")].slice(0, 100).join("") }),
  remove: (view: string) => change("pins/remove", { view }),
};
