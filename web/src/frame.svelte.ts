/* frame.svelte.ts: what the open page says in the header and the footer. */
export const frame = $state({
  /** One word in ink, and what follows it. */
  kind: "",
  status: "",
  /** Set by a demonstration page while it shows a stream of the recorder. */
  isLive: false,
  /** The footer, from the left. */
  facts: [] as string[],
  note: "",
});
