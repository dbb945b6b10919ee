/* meanings.ts: a plain description of each regime, in the order of REGIMES. */
export const MEANINGS = [
  "readings behave as usual",
  "early signs of an unusual change",
  "readings changed unusually",
  "learning a new baseline",
] as const;
