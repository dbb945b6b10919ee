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
  /** Its part of the menu. Without one, the footer links to it. */
  group?: "site" | "swarm";
  /** Hidden from a token that is limited to databases or streams. */
  showsWholeRecorder?: true;
  load: () => Promise<{ default: Component }>;
}

export const pages: [Page, ...Page[]] = [
  {
    address: "overview",
    name: "Overview",
    line: "Devices at a glance",
    group: "site",
    load: () => import("./pages/SiteOverview.svelte"),
  },
  {
    address: "explore",
    name: "Explore",
    line: "Plot recorded data",
    group: "site",
    load: () => import("./pages/Explore.svelte"),
  },
  {
    address: "health",
    name: "Health",
    line: "Alerts and sources",
    group: "site",
    load: () => import("./pages/Health.svelte"),
  },
  {
    address: "hive",
    name: "Hive Mind",
    line: "Live fleet status",
    group: "swarm",
    showsWholeRecorder: true,
    load: () => import("./pages/HiveMind.svelte"),
  },
  {
    address: "god",
    name: "God View",
    line: "Simulate a storm",
    group: "swarm",
    load: () => import("./pages/GodView.svelte"),
  },
  {
    address: "weather",
    name: "Weather Replay",
    line: "Replay 19 days",
    group: "swarm",
    load: () => import("./pages/WeatherReplay.svelte"),
  },
  {
    address: "neural",
    name: "Neural Graph",
    line: "How a node predicts",
    group: "swarm",
    load: () => import("./pages/NeuralGraph.svelte"),
  },
  {
    address: "evidence",
    name: "Evidence",
    line: "Measured claims",
    load: () => import("./pages/Evidence.svelte"),
  },
];
