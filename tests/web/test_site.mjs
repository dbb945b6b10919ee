/* test_site.mjs: the table and groups of Overview, and the export of alerts, at a site with 40 devices. */
import assert from "node:assert/strict";
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { TIMEOUT_MS } from "./chromium.mjs";
import { Recorder } from "./recorder.mjs";

const MINUTE = 60000;
const NOW = Math.floor(Date.now() / 1000) * 1000;
const OPTIONS = [
  ...["--influx", "yes", "--watch-days", "0", "--anomaly-sensitivity", "off", "--rule", "warm: z:temp > -15"],
  ...["z:temp unit=°C", "z{at=k} group=Kitchen", "z{at=s} group=<b>Store", "z{device=f39} name==1+1"].flatMap((one) => ["--series", one]),
];
const site = new Recorder();
const count = (length, make) => Array.from({ length }, (_, i) => make(i));
const visit = (hash, use, options) => open(hash, use, { at: site.address, ...options });
const lineOf = (i, temp, time) => `z,at=${i < 20 ? "s" : "k"},device=f${i} temp=${temp} ${time}`;

async function write(lines, database = "site") {
  const response = await fetch(`${site.address}write?precision=ms&db=${database}`, { method: "POST", body: lines.join("\n") });
  assert.equal(response.status, 204);
}

async function until(isDone) {
  for (const start = Date.now(); !(await isDone()); await sleep(100)) assert.ok(Date.now() - start < TIMEOUT_MS, String(isDone));
}

function writeJournal({ state }, records) {
  mkdirSync(join(state, "alerts"));
  writeFileSync(join(state, "alerts/journal"), records.map((fields) => `${fields.join("\t")}\n`).join(""));
}

async function exportAlerts(page, first, last) {
  if (first) await page.getByLabel("First day").fill(first);
  if (last) await page.getByLabel("Last day").fill(last);
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export CSV" }).click()]);
  return readFileSync(await download.path(), "utf8").split("\n");
}

withBrowser();
before(async () => {
  // The clocks of Berlin went back at 01:00 UTC.
  const [start, end, next] = ["00:30", "01:30", "23:00:01"].map((time) => Date.parse(`2025-10-26T${time}Z`) / 1000);
  writeJournal(site, [start, next].map((time) => ["unprotected", 1, time, time + end - start, time, "qresd", "gap", "recording was interrupted"]));
  await site.start(...OPTIONS);
  await write(count(40, (i) => lineOf(i, -20, NOW - 5 * MINUTE)));
  await write([-12, -4.5, -9, -20].map((temp, i) => lineOf(3, temp, NOW - (4 - i) * MINUTE)));
  await write([-10, -2.25, -8].map((temp, i) => lineOf(39, temp, NOW - (3 - i) * MINUTE)));
});
after(() => site.end());

test("dozens of devices form a table by group, with the alert first, and the choice of cards stays", () =>
  visit("overview", async (page) => {
    const rows = page.locator("tbody tr");
    const groups = ["Needs attention", "<b>Store", "Kitchen", "Other devices"];
    await shows(rows.nth(1), /=1\+1\s*Kitchen.*Rule firing.*temp\s*−8 °C.*warm: above/s);
    assert.deepEqual(await page.locator("table h2").allTextContents(), groups);
    assert.deepEqual(await page.locator("tbody").nth(1).locator("a").allTextContents(), count(20, (i) => `f${i} s`));
    await isAccessible(page);
    await fits(page, true, [[390, 844], [1440, 900]]);
    await page.getByRole("searchbox").fill("kitchen");
    assert.equal(await rows.locator("a").count(), 20);
    await page.getByRole("button", { name: "Cards" }).click();
    assert.match(page.url(), /view=cards/);
    await page.goto(`${site.address}#overview`);
    await page.reload();
    await shows(page.locator("article").first(), /=1\+1\s*Kitchen.*Rule firing/s);
    await page.getByRole("button", { name: "Next" }).click();
    await shows(page.locator(".pager"), "25 to 41 of 41");
    assert.deepEqual(await page.locator("h2:has(+ .cards)").allTextContents(), groups.slice(2));
  }));

test("a long card prefers changing measurements, and equal entities name their database", async () => {
  const fields = (i) => [...count(6, (k) => `a${k}\\ [s]=${60 * i}`), ...count(6, (k) => `b${k}\\ [%]=50`), `vorlauf\\ [°C]=${40 + 9 * Math.sin(i)}`];
  await write(count(40, (i) => `solar ${fields(i).join()} ${NOW - (39 - i) * MINUTE}`));
  for (const database of ["site", "barn"]) await write(['°C,domain=sensor,entity_id=t value=20,friendly_name_str="Hall"'], database);
  await visit("overview?view=cards&filter=solar", async (page) => {
    await shows(page.locator("article li"), /vorlauf.*°C/s);
    assert.deepEqual(await page.locator("article li a").allTextContents(), [...count(5, (k) => `b${k}`), "vorlauf"]);
    await page.getByRole("searchbox").fill("hall");
    assert.deepEqual((await page.locator("article li a").allTextContents()).sort(), ["Hall", "Hall (barn)"]);
    await page.getByRole("button", { name: "Table" }).click();
    assert.deepEqual(await page.locator("tbody a").allTextContents(), ["Hall", "Hall (barn)"]);
  });
});

test("after a restart, the export has worst values, gaps and local days", async () => {
  const listRules = async () => (await site.ask("/api/v1/alerts")).alerts.filter(({ kind }) => kind === "rule");
  const [active] = await listRules();
  assert.ok((await fetch(`${site.address}api/v1/alerts/${active.id}/acknowledge`, { method: "POST" })).ok);
  await site.stop();
  await site.start(...OPTIONS);
  assert.deepEqual((await listRules()).map(({ worst }) => worst), [-2.25, -4.5]);
  await visit("health", async (page) => {
    await shows(page.getByRole("region", { name: "Past alerts" }), /f3 s temp.*Rule fired.*worst value -4.5 °C/s);
    const recent = await exportAlerts(page);
    assert.match(recent[0], /^\uFEFFStart \(Europe\/Berlin\),Start offset,End .*,Worst value,Unit,.*,Acknowledged by,Silenced by$/);
    assert.match(recent[1], /:00,3,no,f3 s,<b>Store,temp,Rule fired,-4.5,°C,warm,.*,,,,$/);
    assert.match(recent[2], /:00,,,[\d.]+,yes,'=1\+1,Kitchen,temp,Rule firing,-2.25,°C,warm,.*,UTC\+0[12]:00,local-admin,$/);
    const [, warning, gap, empty] = await exportAlerts(page, "2025-10-26", "2025-10-26");
    assert.match(warning, /Incomplete record. Alerts before 2025-10-26 02:30 UTC\+02:00 may be missing/);
    assert.match(gap, /^2025-10-26 02:30:00,UTC\+02:00,2025-10-26 02:30:00,UTC\+01:00,60,no,Recording,,,Interrupted,/);
    assert.match(empty, /^,+$/);
    await shows(page.getByRole("region", { name: "Export alerts" }), /Exported 1 alert\. Alerts before/);
    await page.getByLabel("Last day").fill("2025-10-25");
    await page.getByRole("button", { name: "Export CSV" }).click();
    await shows(page.getByRole("region", { name: "Export alerts" }), "Not exported");
  }, { timezoneId: "Europe/Berlin" });
});

test("the list knows what it has discarded, also after compaction, and the export has it", async (t) => {
  const busy = new Recorder();
  t.after(() => busy.end());
  const first = NOW / 1000 - 86400;
  // The oldest record has the latest end, so the remaining ones do not reveal it.
  const rule = (i) => ["rule", 1, first + i, first + (i === 0 ? 50000 : i), first, "z", "temp", `old: ${"x".repeat(99)}`];
  writeJournal(busy, count(1500, rule));
  const size = () => statSync(join(busy.state, "alerts/journal")).size;
  const before = size();
  await busy.start(...OPTIONS);
  assert.ok((await fetch(`${busy.address}write`, { method: "POST", body: "z temp=0" })).ok);
  await until(() => size() < before);
  await busy.kill();
  await busy.start(...OPTIONS);
  assert.equal((await busy.ask("/api/v1/alerts")).complete_from_ms, 1000 * (first + 50001));
  await visit("health", async (page) => {
    const lines = await exportAlerts(page);
    assert.equal(lines.filter((line) => line.includes(",old,")).length, 1500);
    assert.match(lines[1], new RegExp(`Alerts before ${new Date(1000 * (first + 1)).toISOString().slice(0, 16).replace("T", " ")}`));
  }, { at: busy.address, timezoneId: "UTC" });
});

test("a leak is an alarm, which precedes a firing rule, on every page and in the export", async (t) => {
  const house = new Recorder();
  t.after(() => house.end());
  await house.start("--influx", "yes", "--rule", "warm: z:temp > -15");
  const send = (body) => fetch(`${house.address}write`, { method: "POST", body });
  const options = { at: house.address, timezoneId: "UTC" };
  await send("z temp=0\nsink,id=a leak=true\nhall,id=b smoke=true");
  await send("hall,id=b smoke=false");
  await until(async () => (await house.ask("/api/v1/alerts/history")).rows.some(({ is_alarm }) => is_alarm));
  await visit("overview", (page) => shows(page.locator("main"), /Alarm.*Rule firing/s), options);
  await visit("health", async (page) => {
    const rows = (name) => page.getByRole("region", { name, exact: true }).locator("tbody tr");
    await shows(rows("Active alerts").first(), /Alarm.*leak detected/s);
    await shows(rows("Past alerts").first(), /Alarm.*smoke detected/s);
    assert.equal((await exportAlerts(page)).filter((line) => line.includes(",Alarm,")).length, 2);
    await rows("Active alerts").first().getByRole("link").first().click();
    await shows(page.locator("main"), /Alarm.*leak detected/s);
  }, options);
});
