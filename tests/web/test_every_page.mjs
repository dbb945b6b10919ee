/* test_every_page.mjs: each page with 20 stations, in both themes, on a desktop and a phone. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, root, withBrowser } from "./browser.mjs";
import { READY } from "./explore.mjs";
import { Recorder } from "./recorder.mjs";
import { startStations } from "./station_fixture.mjs";

/** An element that appears when the page has its data. */
const LOADED = {
  overview: "main :text('st20')",
  explore: READY,
  health: "main:has([aria-label=Sensors] td) [aria-label='Past alerts'] td",
  hive: "[aria-label=Inspector]",
  god: "[data-state]",
  weather: ".curve",
  neural: ".answer",
  evidence: ".answer",
};
const recorder = new Recorder();
withBrowser();
before(() => startStations(recorder));
after(() => recorder.end());

test("no page is left out", () => {
  const pages = readFileSync(join(root, "web/src/pages.ts"), "utf8").match(/(?<=address: ")\w+/g);
  assert.deepEqual(pages.sort(), Object.keys(LOADED).sort());
});

for (const [hash, ready] of Object.entries(LOADED)) {
  test(`${hash}: no console errors, axe findings or overflow`, () =>
    open(
      hash,
      async (page) => {
        for (const size of [[1440, 900], [390, 844]]) await isAccessible(page, () => fits(page, true, [size]));
      },
      { at: recorder.address, ready, timezoneId: "America/St_Johns", reducedMotion: "reduce" },
    ));
}
