/*
 * pages.ts: the pages, in the order of the menu. A page is one file in pages/;
 * it is loaded when it is opened first.
 */
import type { Component } from "svelte";

export interface Page {
  /** Behind `#` in the address. */
  address: string;
  name: string;
  /** The second line in the menu. */
  line: string;
  /** Not in the menu; the footer leads there. */
  isAside?: true;
  load: () => Promise<{ default: Component }>;
}

export const pages: [Page, ...Page[]] = [
  {
    address: "overview",
    name: "Overview",
    line: "Devices at a glance",
    load: () => import("./pages/SiteOverview.svelte"),
  },
  {
    address: "explore",
    name: "Explore",
    line: "Plot recorded data",
    load: () => import("./pages/Explore.svelte"),
  },
  {
    address: "health",
    name: "Health",
    line: "Alerts and sources",
    load: () => import("./pages/Health.svelte"),
  },
  {
    address: "hive",
    name: "Hive Mind",
    line: "Live fleet status",
    load: () => import("./pages/HiveMind.svelte"),
  },
  {
    address: "god",
    name: "God View",
    line: "Simulate a storm",
    load: () => import("./pages/GodView.svelte"),
  },
  {
    address: "weather",
    name: "Weather Replay",
    line: "Replay 19 days",
    load: () => import("./pages/WeatherReplay.svelte"),
  },
  {
    address: "neural",
    name: "Neural Graph",
    line: "How a node predicts",
    load: () => import("./pages/NeuralGraph.svelte"),
  },
  {
    address: "evidence",
    name: "Evidence",
    line: "Measured claims",
    isAside: true,
    load: () => import("./pages/Evidence.svelte"),
  },
];
