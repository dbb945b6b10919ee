/*
 * measure_hive.mjs: script time per frame of Hive Mind with 100 generated nodes,
 * all of which publish in every round. Run it with node, in the environment of
 * the tests (QRES_WEB and QRES_CHROMIUM).
 */
import { test } from "node:test";
import { open, withBrowser } from "./browser.mjs";
import { answering, served, swarm } from "./swarm.mjs";

const FRAMES = 300;
withBrowser();

/** Runs in the page. Zooming redraws all nodes and links in every frame. */
async function animate([frames, isZooming]) {
  const graph = document.querySelector("[role=listbox]");
  const { x, y, width, height } = graph.getBoundingClientRect();
  const at = { clientX: x + width / 2, clientY: y + height / 2 };
  for (let i = 0; i < frames; i++) {
    if (isZooming) graph.dispatchEvent(new WheelEvent("wheel", { ...at, deltaY: i % 60 < 30 ? -30 : 30 }));
    await new Promise(requestAnimationFrame);
  }
}

test("100 nodes", () =>
  open(
    "hive",
    async (page) => {
      const session = await page.context().newCDPSession(page);
      await session.send("Performance.enable", { timeDomain: "threadTicks" });
      const read = async () => {
        const { metrics } = await session.send("Performance.getMetrics");
        return ["ScriptDuration", "TaskDuration"].map((name) => metrics.find((one) => one.name === name).value);
      };
      await page.waitForTimeout(3000); // until particles flow
      for (const isZooming of [false, true]) {
        const start = await read();
        await page.evaluate(animate, [FRAMES, isZooming]);
        const [script, all] = (await read()).map((end, i) => ((1000 * (end - start[i])) / FRAMES).toFixed(2));
        console.log(`${isZooming ? "zooming" : "particles"}: mean CPU per frame: script ${script} ms, main thread ${all} ms`);
      }
    },
    { ready: "canvas", route: served(answering(swarm(100), {}, () => true)) },
  ));
