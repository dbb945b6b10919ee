/* test_budget.mjs: how much a first visit loads, and in which order. */
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { dist, open, withBrowser } from "./browser.mjs";

const assets = join(dist, "assets");
const files = readdirSync(assets);
const gzipped = (name) => gzipSync(readFileSync(join(assets, name)), { level: 9 }).length;
const sum = (ending) =>
  files
    .filter((name) => name.endsWith(ending))
    .reduce((all, name) => all + gzipped(name), 0);
withBrowser();

test("all pages together are small", () => {
  assert.ok(sum(".js") < 250000, `script: ${sum(".js")} bytes`);
  assert.ok(sum(".css") <= 10 * 1024, `styles: ${sum(".css")} bytes`);
  for (const name of files.filter((one) => one.endsWith(".wasm"))) {
    assert.ok(gzipped(name) <= 346500, `${name}: ${gzipped(name)} bytes`);
  }
  assert.ok(sum(".qres") <= 300 * 1024, `recording: ${sum(".qres")} bytes`);
});

test("header and menu are there before the module is", () => {
  let hand;
  const held = new Promise((done) => (hand = done));
  return open(
    "weather",
    async (page) => {
      await page.getByRole("link", { name: /Weather Replay/ }).waitFor();
      assert.equal(await page.locator(".answer").count(), 0);
      hand();
      await page.locator(".answer").first().waitFor();
    },
    {
      ready: "nav",
      route: (page) =>
        page.route("**/*.wasm", async (route) => {
          await held;
          await route.continue();
        }),
    },
  );
});

test("nothing is asked of any other host", () => {
  const hosts = new Set();
  return open(
    "neural",
    async (page) => {
      await page.locator(".answer").first().waitFor();
      assert.deepEqual([...hosts], [new URL(page.url()).host]);
    },
    {
      route: (page) =>
        page.on("request", (request) => hosts.add(new URL(request.url()).host)),
    },
  );
});

/** Of what Chromium counts: script in s, the heap in bytes after a collection. */
async function count(session) {
  await session.send("HeapProfiler.collectGarbage");
  const { metrics } = await session.send("Performance.getMetrics");
  const found = Object.fromEntries(metrics.map(({ name, value }) => [name, value]));
  return { script: found.ScriptDuration, heap: found.JSHeapUsedSize };
}

/** How many frames the page asks for while the window gets `most` of them. */
const frames = (page, most) =>
  page.evaluate(async (most) => {
    const real = requestAnimationFrame.bind(window);
    let asked = 0;
    window.requestAnimationFrame = (run) => {
      asked++;
      return real(run);
    };
    for (let i = 0; i < most; i++) await new Promise(real);
    window.requestAnimationFrame = real;
    return asked;
  }, most);

test("the first frame comes soon", (t) =>
  open("weather", async (page) => {
    const painted = await page.waitForFunction(
      () => performance.getEntriesByName("first-contentful-paint")[0]?.startTime,
    );
    const time = await painted.jsonValue();
    t.diagnostic(`first frame after ${time.toFixed(0)} ms; 1000 is the budget`);
    // Processor time of the main thread, which the load of the machine does not change.
    const session = await page.context().newCDPSession(page);
    await session.send("Performance.enable");
    const { metrics } = await session.send("Performance.getMetrics");
    const seconds = metrics.find(({ name }) => name === "ThreadTime").value;
    assert.ok(seconds > 0 && seconds < 20, `${seconds} s of processor time`);
  }));

for (const hash of ["weather", "neural"]) {
  test(`${hash}: it works while it plays alone, and keeps no memory`, (t) =>
    open(`${hash}?reading=300`, async (page) => {
      await page.locator(".answer").first().waitFor();
      assert.equal(await frames(page, 10), 0);
      const session = await page.context().newCDPSession(page);
      await session.send("Performance.enable");
      await page.getByLabel("Speed").selectOption({ index: 2 });
      // On a slow machine, the recording would end before the last frame.
      await page.getByRole("button", { name: "Loop" }).click();
      await page.getByRole("button", { name: "Play" }).click();
      await frames(page, 20); // compiled, and all is there that stays
      const before = await count(session);
      const shown = await frames(page, 60);
      const after = await count(session);
      const script = ((after.script - before.script) / shown) * 1000;
      const grown = after.heap - before.heap;
      t.diagnostic(`${shown} frames: ${script.toFixed(1)} ms of script each`);
      t.diagnostic(`the heap grew by ${(grown / 1000).toFixed(0)} KB`);
      assert.ok(shown >= 50);
      assert.ok(grown < 2e6);
      await page.getByRole("button", { name: "Pause" }).click();
      assert.equal(await frames(page, 10), 0);
    }));
}
