/* test_held_values.mjs: Explore draws series that report only changes as steps and timelines. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { TIMEOUT_MS } from "./chromium.mjs";
import { drop, go, HOUR, iso, opacityAt, READY } from "./explore.mjs";
import { Recorder } from "./recorder.mjs";

const DAY = 24 * HOUR;
const END = Math.floor(Date.now() / HOUR) * HOUR;
const WEEK = END - 7 * DAY;
const OPENING = WEEK + 50 * HOUR + 7000;
const OUTAGE = WEEK - 12 * HOUR;
const recorder = new Recorder();
const explore = (query, use, options) => open(`explore?${query}`, use, { at: recorder.address, ready: READY, ...options });
const range = (from, to) => `from=${iso(from)}&to=${iso(to)}`;
const titles = (page) => page.locator("figcaption b").allTextContents();
const cells = async (page) => (await page.locator(".statistics td").allTextContents()).map((text) => text.replace(/\s+/g, " ").trim());

/** As Home Assistant writes it. */
function entity(stream, domain, name, deviceClass) {
  const key = `domain=${domain},entity_id=${name.toLowerCase().replace(" ", "_")}`;
  return {
    query: `${new URLSearchParams({ stream, field: "value", key })}`,
    row: (fields, time) => `${stream},${key} ${fields},friendly_name_str="${name}",device_class_str="${deviceClass}" ${time}`,
  };
}
const lamp = entity("W", "sensor", "Reading lamp", "power");
const freezer = entity("°C", "sensor", "Chest freezer", "temperature");
const door = entity("binary_sensor.front_door", "binary_sensor", "Front door", "door");

const pointAt = async (page, time) =>
  page.mouse.move(...(await page.locator(".chart").first().evaluate(({ plot }, at) => {
    const { left, bottom } = plot.over.getBoundingClientRect();
    return [left + plot.valToPos(at, "x"), bottom - 10];
  }, time)));

withBrowser();
before(async () => {
  const rules = ["warm: °C:value > -15 for 10m", "ajar: shed:contact = false"].flatMap((rule) => ["--rule", rule]);
  const options = ["--influx", "yes", "--series", "°C:value hold=30h", ...rules];
  await recorder.start(...options);
  const days = Array.from({ length: 15 }, (_, i) => END - (15 - i) * DAY);
  const lines = [
    ...days.flatMap((day) => [lamp.row("value=8", day + 20 * HOUR), lamp.row("value=0", day + 21 * HOUR)]),
    freezer.row("value=-18", WEEK - HOUR),
    freezer.row('state="unavailable"', WEEK + 12 * HOUR),
    freezer.row("value=-20", WEEK + DAY),
    freezer.row("value=-19", END - 6 * HOUR),
    door.row('state="off",value=0', WEEK - DAY),
    door.row('state="on",value=1', OPENING),
    door.row('state="off",value=0', OPENING + 20000),
    `shed contact=true,mode="<eco>" ${END - 4 * HOUR}`,
    `shed mode="unavailable" ${END - HOUR}`,
    `shed contact=false ${Date.now()}`,
  ];
  const response = await fetch(`${recorder.address}write?precision=ms`, { method: "POST", body: lines.join("\n") });
  assert.equal(response.status, 204);
  await recorder.kill();
  const [start, end] = [OUTAGE, OUTAGE + 6 * HOUR].map((ms) => ms / 1000);
  const alert = ["silent", 0, start, end, end, "binary_sensor.front_door", "{domain=binary_sensor,entity_id=front_door}", "no data received"];
  appendFileSync(join(recorder.state, "alerts/journal"), `\n${alert.join("\t")}\n`);
  await recorder.start(...options);
  // After a crash, it learns the behaviours again from the stored rows.
  const known = async () => (await recorder.ask("/api/v1/behaviour")).streams.filter(({ series }) => series.length > 0);
  while ((await known()).length < 4) await setTimeout(50);
}, { timeout: TIMEOUT_MS });
after(() => recorder.end());

test("entities that report changes", (t) =>
  explore(`${lamp.query}&${range(WEEK, END)}`, async (page) => {
    await t.test("a lamp is a step, and its mean is weighted by time at every zoom", async () => {
      assert.deepEqual(await cells(page), ["0 W", "0.3333 W", "8 W", "14"]);
      assert.ok((await opacityAt(page, WEEK + 10 * HOUR, 0)) > 100);
      assert.equal(await opacityAt(page, WEEK + 32.5 * HOUR, 4), 0, "no ramp");
      await pointAt(page, WEEK + 30 * HOUR);
      await shows(page.getByRole("tooltip"), /23 h from .*Reading lamp\s+0 W/s);
      await page.mouse.move(0, 0);
      await go(page, `${lamp.query}&${range(END - 4000 * DAY, END - 4 * HOUR)}`);
      assert.deepEqual(await cells(page), ["0 W", "0.3333 W", "8 W", "28"]);
      await go(page, `${lamp.query}&${range(WEEK + 20.25 * HOUR, WEEK + 20.5 * HOUR)}`);
      assert.deepEqual(await cells(page), ["8 W", "8 W", "8 W", "0"]);
      await go(page, `${lamp.query}&${range(WEEK, END)}&draw=lines`);
      assert.equal((await cells(page))[1], "4 W");
    });

    await t.test("a chart is corrected once the recorder knows the behaviour", async () => {
      let isKnown = false;
      const json = { now_ms: Date.now(), streams: [] };
      await page.route("**/behaviour?*", (route) => (isKnown ? route.continue() : route.fulfill({ json })));
      await go(page, `${freezer.query}&${range(WEEK, END)}&split=1`);
      await page.reload();
      await shows(page.locator(".statistics td"), "−19.81 °C");
      isKnown = true;
      await shows(page.locator(".statistics td"), "−19.38 °C");
    });

    await t.test("an outage and `unavailable` are gaps, and a rule is a line", async () => {
      await go(page, `${freezer.query}&${range(WEEK, END)}`);
      // 12 h at -18, 30 h at -20 and 6 h at -19.
      assert.equal((await cells(page))[1], "−19.38 °C");
      const isDrawn = async (hours, value) => (await opacityAt(page, WEEK + hours * HOUR, value)) > 0;
      assert.deepEqual([await isDrawn(6, -18), await isDrawn(18, -18), await isDrawn(50, -20), await isDrawn(60, -20)], [true, false, true, false]);
      assert.ok((await isDrawn(100, -15)) || (await isDrawn(100.8, -15)), "a dash");
      await go(page, `${door.query}&${range(WEEK - DAY, WEEK)}`);
      assert.equal((await cells(page))[0], "Closed 18 h (100.0 %)", "a state ends while its device is offline");
    });

    await t.test("an opening of 20 seconds is visible in a week", async () => {
      await go(page, `${door.query}&${range(WEEK, END)}`);
      assert.deepEqual(await cells(page), ["Closed 6 d 23 h (100.0 %) Open 20 s (0.0 %)", "2"]);
      assert.deepEqual([await opacityAt(page, OPENING), await opacityAt(page, OPENING + 2 * HOUR)], [255, 0]);
      await pointAt(page, OPENING + HOUR / 4);
      await shows(page.getByRole("tooltip"), /Front door\s+20 s\s+Open/);
      await page.mouse.move(0, 0);
      await go(page, `stream=shed&field=mode&${range(WEEK, END)}`);
      assert.equal((await cells(page))[0], "<eco> 3 h (75.0 %) unavailable 1 h (25.0 %)");
    });

    await t.test("each unit has a chart, and links with stored names still apply", async () => {
      const all = `${freezer.query}&${lamp.query}&${door.query}&last=7d`;
      await go(page, all);
      assert.deepEqual(await titles(page), ["Chest freezer (°C)", "Reading lamp (W)", "Front door"]);
      await isAccessible(page);
      await go(page, `${all}&y.value=0..50&only=${encodeURIComponent("W:value{domain=sensor,entity_id=reading_lamp}")}`);
      assert.equal(await page.locator(".chart").evaluate(({ plot }) => plot.scales.y.max), 50);
    });

    await t.test("the list has friendly names, and attributes only on request", async () => {
      await page.getByRole("searchbox").fill("front door");
      assert.deepEqual(await page.locator(".catalog :is(h2, label)").allInnerTexts(), ["Door", "Front door"]);
      await page.getByLabel("List attributes").check();
      assert.equal(await page.locator(".catalog label").count(), 4);
    });

    await t.test("a link to a device opens its value, not its attributes", async () => {
      await go(page, door.query.replace("&field=value", ""));
      assert.deepEqual(await titles(page), ["Front door"]);
    });

    await t.test("the link of a rule on a Boolean opens its timeline", async () => {
      await page.locator("nav").getByRole("link", { name: /^Health/ }).click();
      await page.locator('a[href*="field=contact"][href*="to=now"]').first().click();
      await shows(page.locator(".statistics td"), /true .*false /s);
      await fits(page, true, [[390, 844]]);
    });

    await t.test("sparklines hold values too", async () => {
      await page.evaluate(() => (location.hash = "overview"));
      await page.getByRole("img", { name: /^Closed for (23 h|1 d)/ }).waitFor();
      const path = await page.getByRole("img", { name: "Means from 0 to 8" }).locator("path").getAttribute("d");
      assert.match(path, /^M0 20.0h.01H([\d.]+)L\1 0.0H([\d.]+)L\2 20.0H4[78]/);
    });
  }));

test("hourly means stand in for readings that have expired", async (t) => {
  const old = new Recorder();
  t.after(() => old.end());
  const then = END - 100 * DAY;
  const run = (time, input, ...words) => {
    const env = { ...process.env, QRES_CLOCK: `${Math.floor(Date.now() / 1000)},${time / 1000},1` };
    const retention = ["--keep-days", "10", "--keep-hours-days", "400"];
    execFileSync(join(process.env.QRES_BUILD, "qresd"), ["--state", old.state, "--stdin", "x", ...retention, ...words], { input, env, stdio: "pipe" });
  };
  run(then + HOUR, `${lamp.row("value=60", then / 1000)}\n`);
  run(END, undefined, "--trust-clock");
  run(END, `${lamp.row("value=0", (END - 2 * HOUR) / 1000)}\n`);
  run(END, undefined, "--tend");
  run(END); // deletes the file that now has a rollup
  await old.start();
  await explore(`${lamp.query}&${range(then - DAY, END)}`, async (page) => {
    await shows(page.locator(".charts"), "Retention has deleted older readings");
    const [min, , max, count] = await cells(page);
    assert.deepEqual([min, max, count], ["0 W", "60 W", "2"]);
  }, { at: old.address });
});

test("a file has timelines for its states, and steps on request", () =>
  open("explore", async (page) => {
    const rows = [[0, "8,open,1"], [1, "0,closed,0"], [24, "0,closed,0"]].map(([hour, rest]) => `${iso(WEEK + hour * HOUR)},${rest}\n`);
    await drop(page, "hall.csv", `time,power,door,relay\n${rows.join("")}`);
    await page.waitForSelector(READY);
    await go(page, "stream=hall.csv&field=door&field=relay");
    assert.deepEqual(await cells(page), ["closed 23 h (95.8 %) open 1 h (4.2 %)", "3", "0 23 h (95.8 %) 1 1 h (4.2 %)", "3"]);
    await go(page, `stream=hall.csv&field=power&${range(END - 20000 * DAY, END)}`);
    await page.getByLabel("Line style").selectOption("Steps");
    await shows(page.locator(".statistics td"), "0.3333");
  }));

test("Weather Replay joins the changes of an entity, and shows their unit", () =>
  open(
    `weather?${new URLSearchParams({ stream: "W,domain=sensor,entity_id=reading_lamp" })}`,
    async (page) => {
      await shows(page.locator("header"), "Reading lamp");
      assert.equal((await page.locator(".strip .curve").getAttribute("d")).match(/M/g).length, 1);
      await shows(page.locator("main"), /± \d+ W/);
    },
    { at: recorder.address, ready: ".track" },
  ));
