/*
 * address.svelte.ts: where one is, as the part of the address behind `#`:
 * `#weather?reading=972`. It can be sent to others, and Back works.
 */
function read(): { page: string; query: URLSearchParams } {
  const text = location.hash.slice(1);
  // A run alone is one of God View: `#seed=1`.
  const [page = "", query = ""] = (text.startsWith("seed=") ? `god?${text}` : text).split(/\?(.*)/s);
  return { page, query: new URLSearchParams(query) };
}

let current = $state.raw(read());
/** The view in which Explore was left. */
let exploreQuery = $state("");

function update(): void {
  if (current.page === "explore") exploreQuery = current.query.toString();
  current = read();
}
addEventListener("hashchange", update);

export const address = {
  get page(): string {
    return current.page;
  },
  get query(): string {
    return current.query.toString();
  },
  /** Opens a view, and adds an entry to the browser's history. */
  go(page: string, query: string): void {
    location.hash = `${page}${query && `?${query}`}`;
    update();
  },
  /** Opens a page in place of the current entry of the history. */
  replace(page: string): void {
    history.replaceState(null, "", `#${page}`);
    update();
  },
  /** The link of the menu, which returns to the last view of Explore. */
  linkTo(page: string): string {
    const query = page !== "explore" ? "" : page === current.page ? this.query : exploreQuery;
    return `#${page}${query && `?${query}`}`;
  },
  get(key: string): string | null {
    return current.query.get(key);
  },
  /** A whole number, or nothing. */
  number(key: string): number | undefined {
    const text = current.query.get(key) ?? "";
    return /^\d{1,9}$/.test(text) ? Number(text) : undefined;
  },
  /** Notes a state of this page, without a step for Back. */
  note(key: string, value: string | null): void {
    const query = new URLSearchParams(current.query);
    if (value === null) query.delete(key);
    else query.set(key, value);
    if (query.toString() === current.query.toString()) return;
    current = { page: current.page, query };
    const text = query.toString();
    history.replaceState(null, "", `#${current.page}${text && `?${text}`}`);
  },
};
