/* test_training.mjs: Hive Mind and Health for a swarm that trains a model. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { fits, isAccessible, open, root, shows, withBrowser } from "./browser.mjs";
import { TIMEOUT_MS } from "./chromium.mjs";
import { Cluster, reservePorts } from "./cluster.mjs";
import { answering, served, swarm } from "./swarm.mjs";

withBrowser();

const MODEL = join(root, "tests/compat/released/0.5/stored/swarms/projected/global.npz");
const region = (page, name) => page.getByRole("region", { name });
const rows = (page) => region(page, "Participation").getByRole("listitem");
const curve = (page) => page.locator(".chart").evaluate(({ plot }) => plot.data.slice(0, 2));

async function submit(cluster, number, loss) {
  const { coefficients, initial } = await (await fetch(`${cluster.address(number)}api/v1/model/policy`)).json();
  const body = JSON.stringify({ change: Array(coefficients).fill(loss / 100), initial, loss });
  await cluster.post(number, `api/v1/model?timeout=${(3 * TIMEOUT_MS) / 1000}`, body, "application/json");
}

test("the loss, the participation and a stall of real recorders", async (t) => {
  const cluster = new Cluster(await reservePorts(2), ["create", "fleet", "--model", MODEL, "--bits", "64", "--members"]);
  t.after(() => cluster.end());
  for (const number of [1, 2]) await cluster.start(number);
  for (const loss of [2, 1, 0.5]) await Promise.all([submit(cluster, 1, loss), submit(cluster, 2, loss)]);
  await cluster.kill(2);
  const waiting = submit(cluster, 1, 0.25);
  await open(
    "health",
    async (page) => {
      await shows(page.locator("main"), "node 2 is unreachable");
      await page.getByRole("link", { name: "Hive Mind" }).click();
      await shows(page.getByRole("alert"), "node 2 is unreachable");
      await shows(page.locator(".answer"), "Stalled, 3 applied steps");
      await shows(rows(page), /Node 2\s+3 of 3/);

      await cluster.start(2);
      await Promise.all([waiting, submit(cluster, 2, 0.25)]);
      await shows(page.locator(".answer"), /^4 applied steps/);
      await shows(rows(page), /Node 2\s+4 of 4/);
      assert.deepEqual(await curve(page), [[1, 2, 3, 4], [2, 1, 0.5, 0.25]]);
      assert.equal(await page.getByRole("alert").count(), 0);
    },
    { at: cluster.address(1) },
  );
});

test("metrics, evaluations and abstentions are shown", () => {
  const models = Array.from({ length: 12 }, (_, i) => ({
    step: 10 + i,
    applied_steps: i + 1,
    time: "2026-01-31T12:00:00Z",
    digest: "ab".repeat(32),
    discarded: false,
    contributors: i % 3 ? [1, 2] : [1],
    abstained: i % 3 ? [] : [2],
    loss: 1 / (i + 1),
    metrics: { accuracy: i / 16 },
    evaluation: i % 5 ? null : { members: 2, contributors: [1, 2], loss: 2 / (i + 1), metrics: { accuracy: i / 20, "<b>f1": 2e-7 } },
  }));
  const others = answering(swarm(2, 0));
  const answer = (address) => {
    const body = address.includes("model/history") ? { models } : others(address);
    if (body.node) body.node.committee = { weights: 3, applied_steps: 12, group: { members: [1, 2, 3], warnings: ["a dominant weight"] } };
    return body;
  };
  return open(
    "hive",
    async (page) => {
      const metrics = region(page, "Metrics");
      await shows(metrics, /loss\s*0.08333 step 12\s*0.1818 step 11\s*accuracy\s*0.6875 step 12\s*0.5 step 11\s*<b>f1\s*–\s*2e-7 step 11/);
      await shows(region(page, "Secure aggregation"), /group of nodes 1, 2, 3[^]*Warning: a dominant weight/);
      await shows(rows(page), /Node 2\s+8 of 12, abstained in 4/);
      await metrics.getByRole("radio", { name: "accuracy" }).check();
      await shows(region(page, "Loss curve"), "Evaluation accuracy");
      const plotted = await page.locator(".chart").evaluate(({ plot }) => [1, 4].map((i) => plot.data[i].filter((y) => y != null)));
      assert.deepEqual(plotted, [models.map(({ metrics }) => metrics.accuracy), [0, 0.25, 0.5]]);
      await isAccessible(page);
      await fits(page, true);
    },
    { route: served(answer) },
  );
});

test("discarded models are reported, and count neither for the loss nor for participation", () => {
  const model = (step, applied_steps, loss, contributors, discarded = false) =>
    ({ step, applied_steps, loss, contributors, discarded, time: "2026-01-31T12:00:00Z", digest: "ab".repeat(32) });
  const models = [model(5, 1, 3, [1, 2]), model(6, 2, 9, [3], true), model(7, 2, 2, [1]), model(8, 3, 1, [1], null)];
  const others = answering(swarm(30, 0));
  const answer = (address) => {
    const body = address.includes("model/history") ? { models } : others(address);
    if (body.node) body.node.committee = { weights: 3, stall: { text: "node 3 is unreachable", members: [3], unreachable: [3] } };
    return body;
  };
  return open(
    "hive",
    async (page) => {
      await shows(region(page, "Discarded models"), /1 discarded model.*--digest abababab/s);
      await shows(page.locator(".answer"), "29 of 30 nodes");
      await shows(rows(page).first(), /Node 3\s+0 of 3/);
      await shows(rows(page), /Node 2\s+1 of 3/);
      assert.deepEqual(await curve(page), [[1, 2, 3], [3, 2, 1]]);
      await isAccessible(page);
      await fits(page, true);
    },
    { route: served(answer) },
  );
});
