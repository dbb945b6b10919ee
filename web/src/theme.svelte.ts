/* theme.svelte.ts: light or dark: as the system has it, or as chosen here. */
import { MediaQuery } from "svelte/reactivity";
import { loadPreference, savePreference } from "./preference";

type Theme = "light" | "dark";
const KEY = "qres-theme";
const system = new MediaQuery("(prefers-color-scheme: dark)");

const stored = loadPreference(KEY);
let chosen = $state<Theme | undefined>(stored === "light" || stored === "dark" ? stored : undefined);

export const theme = {
  get current(): Theme {
    return chosen ?? (system.current ? "dark" : "light");
  },
  /** What the system has is followed again once it is chosen here. */
  choose(wanted: Theme): void {
    chosen = wanted === (system.current ? "dark" : "light") ? undefined : wanted;
    apply();
    savePreference(KEY, chosen);
  },
};

function apply(): void {
  if (chosen) document.documentElement.dataset.theme = chosen;
  else delete document.documentElement.dataset.theme;
}
apply();
