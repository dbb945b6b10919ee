/* test_health.mjs: Health and Hive Mind on a real swarm with faults. The tests share it. */
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, root, shows, withBrowser } from "./browser.mjs";
import { Cluster, reservePorts } from "./cluster.mjs";

const HOUR_MS = 3600000;
const MARKUP = `<img src=x onerror="alert(1)">,<b>&amp;`;
const FIRST = ["--post", "x", "--follow", "stations=stations.csv"];
const cluster = new Cluster(await reservePorts(7));
const noise = (count) =>
  Array.from({ length: count }, (_, i) => (20 + Math.sin(i / 5) + Math.sin(i * i) / 4).toFixed(2));

/** 40 days up to now. Dongsi drifts for the last eight, and Shunyi is dead for the last two. */
function stations() {
  const [header, ...lines] = readFileSync(join(root, "samples/stations.csv"), "utf8").trim().split("\n");
  const hour = Math.floor(Date.now() / HOUR_MS);
  const rows = lines.slice(-960).map((line, i) => {
    const cells = line.split(",");
    cells[0] = new Date((hour - 960 + i) * HOUR_MS).toISOString();
    if (i >= 768) cells[2] = (Number(cells[2]) + (i - 768) / 24).toFixed(1);
    if (i >= 912) cells[5] = "";
    return `${cells.join()}\n`;
  });
  return `${header}\n${rows.join("")}`;
}

withBrowser();
before(async () => {
  writeFileSync(join(cluster.directory, "stations.csv"), stations());
  await Promise.all(
    cluster.peers.map(async (_, i) => {
      await cluster.start(i + 1, ...(i === 0 ? FIRST : ["--post", "x"]));
      await cluster.post(i + 1, "api/v1/streams/x/samples", `value\n${noise(500).join("\n")}\n`);
    }),
  );
  const start = Math.floor(Date.now() / 1000) - 900;
  const lines = [...noise(600), ...Array(300).fill(20)].map(
    (value, i) => `room,device=${MARKUP.replace(/[ ,=]/g, "\\$&")} t=${value} ${start + i}\n`,
  );
  await cluster.post(1, "write?precision=s", lines.join(""), "text/plain");
});
after(() => cluster.end());

const region = (page, name) => page.getByRole("region", { name, exact: true });
const row = (page, table, hasText) => region(page, table).locator("tbody tr").filter({ hasText });
const fact = (page, name) => page.locator(`dt:text-is("${name}") + dd`);
const visit = (hash, use, options) => open(hash, use, { at: cluster.address(1), ...options });

async function isReadable(page) {
  const truncated = () =>
    page.locator("header p, footer p, main :is(p, td, tbody th, li, dd)").evaluateAll((all) =>
      all.filter((one) => one.scrollWidth > one.clientWidth + 1).map((one) => one.textContent),
    );
  await isAccessible(page);
  assert.deepEqual(await truncated(), []);
  await fits(page, true); // ends at phone width
  assert.deepEqual(await truncated(), []);
}

test("the inspector shows the address, CPU and memory of another member", () =>
  visit("hive?mark=node+7", async (page) => {
    await shows(page.locator("header"), "Live, 7 of 7 nodes responding");
    await shows(fact(page, "CPU"), /^\d+\.\d % of a core$/);
    await shows(fact(page, "Address"), cluster.peers[6]);
    await shows(fact(page, "Linked to"), /^\d/);
    const { process } = await (await fetch(`${cluster.address(7)}api/status`)).json();
    const ratio = (1e6 * parseFloat(await fact(page, "Memory").textContent())) / process.resident_bytes;
    assert.ok(ratio > 0.5 && ratio < 2, String(ratio));
    await shows(page.locator(".reason"), /^global model from \d nodes$/);
    await cluster.kill(7); // the following tests run while it becomes overdue
  }));

test("a dead and a drifting sensor each have an alert, and the others have none", () =>
  visit(
    "health?stream=stations",
    async (page) => {
      await shows(row(page, "Active alerts", "Shunyi"), /Offline.*\d\d:30 UTC\+05:30/s);
      await shows(row(page, "Active alerts", "Dongsi"), /Faulty.*too high/s);
      await shows(row(page, "Sensors", "Shunyi"), /Offline.*2 d before the newest row\s*912/s);
      await shows(row(page, "Sensors", "Dongsi"), "Faulty");
      await shows(row(page, "Sources", "stations"), "Alerts on 2 sensors");
      assert.equal(await row(page, "Sensors", "No alerts").count(), 4);
      await shows(row(page, "Sensors", "Wanliu"), "against neighbours");
      const stored = cluster.qres("query", "--state", "state1", "stations", "--columns", "Wanliu");
      const shown = await row(page, "Sensors", "Wanliu").locator("td").nth(1).textContent();
      assert.equal(Number(shown), Number(stored.trim().split("\n").at(-1)));
      await isReadable(page);
    },
    { timezoneId: "Asia/Kolkata" },
  ));

test("markup in a device name is text, and sample data is never live", () =>
  visit("health?stream=room", async (page) => {
    for (const table of ["Active alerts", "Sensors"]) {
      await shows(row(page, table, "<b>&amp;"), "Stuck");
    }
    assert.equal(await page.locator("main img, main b").count(), 0);
    await page.getByRole("link", { name: /Weather Replay/ }).click();
    await shows(page.locator("header"), "Jena");
    assert.doesNotMatch(await page.locator("header").textContent(), /Live/);
  }));

test("the findings of one cause are one row, unless they are requested", async () => {
  const start = Math.floor(Date.now() / 1000) - 10 * 86400;
  const lines = [...noise(1200), 500].map((value, i) => `mast,id=m1 a=${value},b=${value} ${start + 600 * i}\n`);
  await cluster.post(1, "write?precision=s", lines.join(""), "text/plain");
  await visit("health", async (page) => {
    const rows = row(page, "Past alerts", "mast m1").filter({ hasText: "500" });
    await shows(rows, /Anomaly.*affects a, b; from late rows/s);
    await page.getByLabel("List every reason").check();
    await shows(rows.nth(1), "one reading");
    assert.equal(await rows.count(), 2);
  });
  await cluster.post(1, "query", "q=DROP+MEASUREMENT+mast", "application/x-www-form-urlencoded");
});

test("a killed node is overdue", () =>
  visit("hive?mark=node+7", async (page) => {
    await shows(fact(page, "Status"), "Overdue");
    await shows(page.locator("header"), "Live, 6 of 7 nodes responding");
    await shows(fact(page, "CPU"), "not reported");
    assert.equal(await page.locator("main img, main b").count(), 0);
    await isReadable(page);
  }));

test("alerts and stored data survive a crash, and a node that returns ends its alert", () =>
  visit(
    "health?stream=stations",
    async (page) => {
      const faults = () => row(page, "Active alerts", /Overdue|Offline|Stuck|Faulty/).locator("th, [data-header=Since]").allTextContents();
      await shows(row(page, "Active alerts", "Node 7"), "Overdue");
      const known = await faults();
      await cluster.kill(1);
      await shows(page.locator("header"), /No response since \d\d:\d\d UTC/);
      await shows(page.getByRole("alert"), "not responding");
      // Without the sensor check, the alerts can only come from the journal.
      await cluster.start(1, ...FIRST, "--watch-days", "0");
      await page.reload();
      await shows(row(page, "Sources", "stations"), /newest row.*5,712 readings in 6 fields/s);
      await shows(row(page, "Sensors", "Wanliu").locator("[data-header=Readings]"), /^960$/);
      assert.deepEqual(await faults(), known);
      await cluster.start(7);
      await shows(row(page, "Past alerts", "Node 7"), "Overdue");
    },
    { losing: true },
  ));
