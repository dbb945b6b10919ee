/* test_overview.mjs: the overview, pinned charts and storage figures, on real recorders. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { Recorder } from "./recorder.mjs";
import { DEAD, OPTIONS, ROWS, startStations } from "./station_fixture.mjs";

const HOUR = 3600000;
const [stations, site, fleet] = [new Recorder(), new Recorder(), new Recorder()];
withBrowser();
before(() => Promise.all([startStations(stations), site.start(...OPTIONS)]));
after(() => Promise.all([stations, site, fleet].map((one) => one.end())));

const visit = (recorder, hash, use, options) => open(hash, use, { at: recorder.address, ...options });
const verdict = (page) => page.locator(".verdict h2");
const card = (page, hasText) => page.locator("article").filter({ has: page.locator("h3", { hasText }) });
const titles = (page) => page.locator("article h3 a").allTextContents();
const count = (length, make) => Array.from({ length }, (_, i) => make(i)).flat();

async function post(recorder, path, body) {
  const response = await fetch(recorder.address + path, { method: "POST", body });
  assert.ok(response.ok, await response.text());
}
const write = (recorder, lines) => post(recorder, "write?precision=ms", lines.join("\n"));

test("after a restart, dead stations come first and cards have the stored values", () =>
  visit(stations, "overview", async (page) => {
    await shows(verdict(page), "2 active alerts");
    await card(page, "st01").waitFor();
    assert.deepEqual((await titles(page)).slice(0, 3), [...Object.keys(DEAD), "st01"]);
    for (const [device, state] of [["st16", "Offline"], ["st02", "No alerts"]]) {
      const { hum, temp, wind } = ROWS.findLast((row) => row.device === device);
      const values = await card(page, device).locator("b").allTextContents();
      assert.deepEqual(values.map((text) => Number(text.replace("−", "-"))), [hum, temp, wind]);
      await shows(card(page, device).locator(".states"), state);
    }
    await shows(card(page, "st16"), "Last contact 12 d");
    const day = ROWS.filter(({ device }) => device === "st16").slice(-24).map(({ hum }) => hum);
    await card(page, "st16").getByRole("img", { name: `Means from ${Math.min(...day)} to ${Math.max(...day)}` }).waitFor();
    await fits(page, true);
    await isAccessible(page);
    await card(page, "st16").getByRole("link", { name: "hum" }).click();
    await shows(page.locator(".statistics"), "st16");
    assert.equal(await page.getByText("No readings in this range").count(), 0);
  }));

test("a chart is pinned, survives a crash, and is removed without the pin of another client", async () => {
  await visit(stations, "explore?stream=weather&field=temp&key=device%3Dst01&last=24h", async (page) => {
    await page.getByRole("button", { name: "Pin", exact: true }).click();
    await page.getByRole("button", { name: "Unpin" }).waitFor();
  }, { ready: "canvas" });
  await stations.kill();
  await stations.start(...OPTIONS);
  await visit(stations, "overview", async (page) => {
    await write(stations, [`weather,device=st01 temp=777 ${Date.now() - HOUR / 2}`]);
    await page.waitForFunction(() => document.querySelector(".pin .chart")?.plot?.data.flat().includes(777));
    page.once("dialog", (dialog) => dialog.accept("<b>Roof"));
    await page.getByRole("button", { name: /^Rename/ }).click();
    await shows(page.locator(".pin h2"), "<b>Roof");
    await post(stations, "api/v1/pins", new URLSearchParams({ view: "stream=gone&field=v", title: "Other" }));
    await page.getByRole("button", { name: "Unpin <b>Roof" }).click();
    await page.getByRole("link", { name: "<b>Roof" }).waitFor({ state: "detached" });
    assert.deepEqual(await page.locator(".pin h2").allTextContents(), ["Other"]);
  }, { ready: ".pin canvas" });
});

test("tables, texts, booleans and gaps, whatever the browser's clock shows", () =>
  visit(site, "overview", async (page) => {
    await shows(verdict(page), "No readings yet");
    const now = Date.now();
    const tags = String.raw`my\ doors,at=<i>'a\,b"`;
    await site.post(`time,a,b,c,d,e,f,g\n${new Date(now).toISOString()},1,2,3,4,5,6,0.30000000000000004\n`);
    await write(site, [
      `${tags} firmware="1.0" ${now - 900 * HOUR}`,
      ...count(24, (i) => (i > 8 && i < 16 ? [] : `${tags} open=false,mode="<eco>",v=${i} ${now - i * HOUR}`)).reverse(),
    ]);
    const door = card(page, "my doors");
    const path = await door.locator("li > svg .line").getAttribute("d");
    assert.deepEqual([path.match(/M/g).length, path.match(/L/g).length], [2, 15]);
    assert.deepEqual(await door.locator("b").allTextContents(), ["1.0", "<eco>", "false", "0"]);
    await shows(door.locator("li").first(), "Last reading 37 d");
    await shows(verdict(page), "No active alerts");
    await page.getByRole("button", { name: "Show 1 more" }).click();
    await shows(card(page, "box").locator("b"), /^0\.3$/);
    await site.kill();
    await shows(verdict(page), "The current state is unknown");
  }, { losing: true, route: (page) => page.clock.setSystemTime(Date.now() + 240 * HOUR) }));

test("1,000 devices in 21 streams take few requests, and one that is dead for months is found", async () => {
  const now = Date.now();
  await fleet.start(...OPTIONS);
  await write(fleet, count(3, (k) =>
    count(1000, (i) => `${i < 20 ? `s${i}` : `room,id=d${i}`} v=${i + k} ${now - (2 - k + (i === 900 ? 2400 : 0)) * HOUR}`),
  ));
  const queries = [];
  const route = (page) => page.on("request", (one) => one.url().includes("/query") && queries.push(one.postData()));
  await visit(fleet, "overview", async (page) => {
    const polls = queries.filter((text) => text.includes("SHOW+FIELD")).length;
    assert.ok(polls > 0 && queries.length <= 7 * polls, `${queries.length} queries`);
    await shows(page.locator(".totals"), "1,000 devices");
    await shows(page.locator("article").nth(1), /box.*Waiting for data/s);
    assert.equal(await page.locator("article").count(), 24);
    await shows(page.locator("article").first(), /room d900.*No recent data.*902.*Last contact (99|100) d/s);
    await page.getByRole("button", { name: "Next" }).click();
    await shows(page.locator(".pager"), "25 to 48 of 1,001");
    await page.getByRole("searchbox").fill("ROOM d777");
    await card(page, "d777").getByRole("img", { name: "Means from 777 to 779" }).waitFor();
    await page.reload();
    await card(page, "d777").waitFor();
    assert.deepEqual(await titles(page), ["room d777"]);
  }, { route, ready: "li > svg" });
});

test("Health shows the storage figures, and Overview warns of a filling disk", async (context) => {
  const backup = new Recorder();
  context.after(() => backup.end());
  await visit(stations, "health", async (page) => {
    const fact = (name) => page.locator(`dt:text-is("${name}") + dd`);
    await shows(fact("Disk use"), /^[\d.]+ [kM]B .* free$/);
    await shows(fact("Compression ratio"), /^\d+\.\d× 6\d\d kB of/);
    await shows(fact("Disk full"), /^Unknown/);
    await shows(fact("Last backup"), /^Never/);
    execFileSync(join(process.env.QRES_BUILD, "qres"), ["backup", "--quiet", "--state", stations.state, backup.state]);
    const json = { ...(await stations.ask("/api/v1/storage")), outlook: "filling", full_in_s: 300000, daily_bytes: 999999 };
    await page.route("**/api/v1/storage", (route) => route.fulfill({ json }));
    await page.getByRole("link", { name: /^Overview/ }).click();
    await shows(page.locator(".verdict li"), "The disk will be full in 3 days");
    await shows(verdict(page), "2 active alerts");
    await page.getByRole("link", { name: "Details in Health" }).click();
    await shows(fact("Disk full"), "In 3 days at 1 MB per day");
    await shows(fact("Last backup"), / ago /);
  });
});

test("a firing rule comes first, and acknowledged alerts need no attention", async () => {
  await stations.kill();
  await stations.start(...OPTIONS, "--rule", "gale: weather:wind > 30");
  await write(stations, [`weather,device=st20 wind=35 ${Date.now()}`]);
  await visit(stations, "overview", async (page) => {
    await shows(page.locator("article").first(), /st20.*Rule firing.*gale: above 30/s);
    await shows(verdict(page), "3 active alerts");
    const { alerts, incidents } = await stations.ask("/api/v1/alerts?active=yes");
    for (const { id } of [...alerts, ...incidents]) await post(stations, `api/v1/alerts/${id}/acknowledge`);
    await shows(page.locator(".totals"), "3 acknowledged");
    await shows(card(page, "st20"), /Rule firing.*Acknowledged/s);
  });
});

test("neither a typo in a rule nor a misdated row hides a warm freezer", async (context) => {
  const kitchen = new Recorder();
  context.after(() => kitchen.end());
  await kitchen.start(...OPTIONS, "--rule", "freezer: kitchen:tmep > -15");
  await write(kitchen, [`kitchen temp=4 ${Date.now()}`, `kitchen temp=-20 ${Date.now() + 9000 * HOUR}`]);
  await visit(kitchen, "overview", async (page) => {
    await shows(verdict(page), "1 rule not in effect");
    await shows(page.locator(".verdict li"), /Rule freezer: .*"temp"/);
    await shows(card(page, "kitchen").locator("b"), /^4$/);
  });
});
