/* test_counters.mjs: Explore draws counters as bars per local period, and exports tables for spreadsheets. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { go, HOUR, iso, opacityAt, plotted, READY, settle } from "./explore.mjs";
import { Recorder } from "./recorder.mjs";

const [MINUTE, DAY] = [HOUR / 60, 24 * HOUR];
const STEP = 5 * MINUTE;
/** Berlin's 26 October 2025 has 25 hours. */
const berlin = (text) => Date.parse(`2025-${text}${text < "10-26T03" ? "+02:00" : "+01:00"}`);
const [START, END] = [berlin("10-22T09:00"), berlin("11-03T15:00")];
const TIMES = Array.from({ length: (END - START) / STEP + 1 }, (_, i) => START + i * STEP);
const HOURS = TIMES.filter((time) => time % HOUR === 0);
const WEEK = `from=${iso(berlin("10-23T00:00"))}&to=${iso(berlin("10-30T00:00"))}`;
const FORMULA = '=HYPERLINK("x"),<b>';
const recorder = new Recorder();
const explore = (query, use, options) => open(`explore?${query}`, use, { at: recorder.address, ready: READY, timezoneId: "Europe/Berlin", ...options });
const meter = (name) => `stream=meter&field=energy&key=id%3D${name}`;

/** The true use in Wh during the step that begins at `time`. The meters are derived from it, and so are the expected bars. */
const use = (time) => 20 + ((time / STEP) % 37) + 9 * (Math.floor(time / DAY) % 5);
const used = (from, to) => TIMES.reduce((sum, time) => sum + (time >= from && time < Math.min(to, END) ? use(time) : 0), 0);
const dayIn = (timeZone) => new Intl.DateTimeFormat("sv", { timeZone }).format;
const DAYS = TIMES.map(dayIn("Europe/Berlin"));

function usePer(nameOf) {
  const sums = {};
  for (const time of TIMES.slice(0, -1)) sums[nameOf(time)] = (sums[nameOf(time)] ?? 0) + use(time);
  return Object.values(sums).map((sum) => sum / 1000);
}
const DAILY = usePer(dayIn("Europe/Berlin"));

let total = 0;
const LEVELS = TIMES.map((time) => (total += use(time)) - use(time));
const at = (text) => TIMES.indexOf(berlin(text));
const [RESET, GLITCH, GAP, RETURN] = ["10-24T13:20", "10-25T23:35", "10-27T12:00", "10-31T12:00"].map(at);
const plain = (i) => 8e6 + LEVELS[i];
/** The reading in Wh at each step, if there is one. These have the true use per day. */
const EXACT = {
  plain,
  reset: (i) => (i <= RESET ? plain(i) : LEVELS[i] - LEVELS[RESET]),
  daily: (i) => LEVELS[i] - LEVELS[DAYS.indexOf(DAYS[Math.max(i - 1, 0)])],
  hourly: (i) => LEVELS[i] - LEVELS[Math.max(i - 1, 0) - (Math.max(i - 1, 0) % 12)],
  glitch: (i) => (i === GLITCH ? 0 : plain(i)),
  dropout: (i) => (i > RESET && i < RESET + 60 ? 0 : plain(i)),
  spike: (i) => (i === GLITCH ? 4e9 : plain(i)),
  jitter: (i) => (i % 12 === 5 ? plain(i - 1) - 3 : plain(i)),
};
const METERS = {
  ...EXACT,
  gap: (i) => (i > GAP && i < RETURN ? undefined : plain(i)),
  swap: (i) => (i <= RESET ? plain(i) : plain(i) - 5e6),
  fresh: (i) => (i < 3 ? 0 : plain(i)),
};
const rowsOf = (name) => TIMES.flatMap((time, i) => (METERS[name](i) === undefined ? [] : `meter,id=${name} energy=${METERS[name](i) / 1000} ${time / 1000}`));
const washer = (value, text) => `kWh,domain=sensor,entity_id=washer value=${value},friendly_name_str="Washer",device_class_str="energy" ${berlin(text) / 1000}`;
const probe = (value, time) => `°C,domain=sensor,entity_id=probe value=${value},friendly_name_str=${JSON.stringify(FORMULA)} ${time / 1000}`;
const entity = (stream, name) => `${new URLSearchParams({ stream, field: "value", key: `domain=sensor,entity_id=${name}` })}`;

const bars = async (page, name) => (await plotted(page, `readings energy{id=${name}}`)).flatMap(([, value]) => value ?? []);
const captions = async (page) => (await page.locator("figcaption").allInnerTexts()).join();

/** The lines of the file, without its byte order mark. */
async function table(page, label) {
  const [download] = await Promise.all([page.waitForEvent("download"), page.getByLabel("Export table").selectOption({ label })]);
  const text = readFileSync(await download.path(), "utf8");
  assert.equal(text[0], "\uFEFF");
  return text.slice(1).trimEnd().split("\n");
}

withBrowser();
before(async () => {
  const settings = ["meter:energy unit=kWh", "meter:energy{id=daily} kind=counter", "meter:energy{id=hourly} kind=counter", "meter:energy{id=jitter} kind=counter"];
  settings.push("*:value{domain=sensor,entity_id=gas} reporting=on-change");
  await recorder.start("--influx", "yes", ...settings.flatMap((setting) => ["--series", setting]));
  const lines = [
    ...Object.keys(METERS).flatMap(rowsOf),
    ...[[50, "10-22T10:00"], [50.5, "10-22T11:00"], [51, "10-22T12:00"], [51.5, "10-22T13:00"], [52, "10-22T14:00"]].map((row) => washer(...row)),
    ...[[52.25, "10-27T18:00"], [53, "10-27T19:00"], [53.5, "10-30T08:00"]].map((row) => washer(...row)),
    ...[[-20, "2025-10-25T12:00Z"], [-18, "2025-10-26T00:30Z"], [-5, "2025-10-26T01:30Z"], [-20, "2025-10-26T02:30Z"]].map(([value, time]) => probe(value, Date.parse(time))),
    ...[0, 9000, 9000.5, 9001].map((value, i) => `meter,id=new energy=${value} ${(START + i * 40 * MINUTE) / 1000}`),
    ...TIMES.flatMap((time, i) => (i % 3 ? [] : `m³,domain=sensor,entity_id=gas value=${plain(i) / 1000},device_class_str="gas" ${time / 1000}`)),
    ...HOURS.map((time) => `kWh,domain=sensor,entity_id=tariff value=${used(time - HOUR, time) / 1000},device_class_str="energy" ${time / 1000 - 1}`),
    ...["tariff", "old"].flatMap((name) => HOURS.map((time) => `kWh,domain=sensor,entity_id=${name} meter_sum=${used(START, time) / 1000} ${time / 1000 - 1}`)),
    `kWh,domain=sensor,entity_id=old value=77,device_class_str="energy" ${END / 1000 + 600}`,
    `log note="@SUM(A1)" ${Date.parse("2025-10-26T00:30Z") / 1000}`,
  ];
  assert.equal((await fetch(`${recorder.address}write?precision=s`, { method: "POST", body: lines.join("\n") })).status, 204);
});
after(() => recorder.end());

test("counters in Berlin", (t) =>
  explore(Object.keys(METERS).map(meter).join("&"), async (page) => {
    await t.test("the bars are the true use of each day, whatever the meter does", async () => {
      assert.match(await captions(page), /^energy \(kWh\)\s+Increase per day/);
      for (const name of Object.keys(EXACT)) assert.deepEqual(await bars(page, name), DAILY, name);
      const without = (day, from, to) => DAILY.with(day, (Math.round(1000 * DAILY[day]) - used(TIMES[from], TIMES[to])) / 1000);
      assert.deepEqual(await bars(page, "swap"), without(2, RESET, RESET + 1));
      assert.deepEqual(await bars(page, "fresh"), DAILY.with(0, used(TIMES[3], berlin("10-23T00:00")) / 1000), "the first level is no consumption");
      await go(page, `${meter("new")}&per=day`);
      assert.deepEqual(await bars(page, "new"), [1]);
    });

    await t.test("imported sums give the use of a meter that resets hourly, or has no readings", async () => {
      for (const name of ["tariff", "old"]) {
        await go(page, `${entity("kWh", name)}&${WEEK}`);
        const found = await plotted(page, `readings value{domain=sensor,entity_id=${name}}`);
        assert.deepEqual(found.flatMap(([, value]) => value ?? []), DAILY.slice(1, 8), name);
      }
    });

    await t.test("a gap is spread over its days, which are marked", async () => {
      await go(page, meter("gap"));
      const spread = used(TIMES[GAP], TIMES[RETURN]) / 4000;
      assert.deepEqual((await bars(page, "gap")).slice(6, 9), [spread, spread, spread]);
      const opacities = [];
      for (const day of ["10-22", "10-23", "10-29", "11-03"]) opacities.push(await opacityAt(page, berlin(`${day}T13:00`), 2));
      assert.deepEqual(opacities.map((opacity) => Math.round(opacity / 25.5)), [3, 10, 3, 3]);
      await shows(page.locator(".statistics"), `Total ${(used(START, END) / 1000).toFixed(2)} kWh. Statistics of 11 complete days.`);
    });

    await t.test("the keyboard moves from bar to bar", async () => {
      await page.getByRole("slider").press("Home");
      await shows(page.getByRole("tooltip"), /2025-10-22.*kWh\s+Incomplete: part of the day/s);
      for (let i = 0; i < 4; i++) await page.keyboard.press("ArrowRight");
      await shows(page.getByRole("tooltip"), new RegExp(`2025-10-26.*${Number(DAILY[4].toFixed(2))} kWh\\s*$`, "s"));
      assert.equal(await page.locator(".statistics td").last().innerText(), String(25 * 12));
      await isAccessible(page);
      await page.keyboard.press("Escape");
    });

    await t.test("the view can change under the pointer", async () => {
      await page.getByRole("slider").hover();
      await go(page, `${meter("plain")}&${meter("reset")}`);
      await page.getByRole("slider").hover();
      await shows(page.getByRole("tooltip"), /increase per day.*plain energy.*kWh/s);
      await page.mouse.move(0, 0);
    });

    await t.test("a range within a gap or a day gets its share", async () => {
      await go(page, `${meter("gap")}&per=day&from=${iso(berlin("10-29T00:00"))}&to=${iso(berlin("10-29T12:00"))}`);
      assert.deepEqual(await bars(page, "gap"), [used(TIMES[GAP], TIMES[RETURN]) / 8000]);
      const [from, to] = [berlin("10-25T20:10"), berlin("10-26T20:40")];
      await go(page, `${meter("plain")}&from=${iso(from)}&to=${iso(to)}`);
      const hours = await bars(page, "plain");
      assert.deepEqual([hours.length, Math.round(1000 * hours.reduce((a, b) => a + b))], [26, used(from, to)]);
    });

    await t.test("a meter that reports changes used nothing while it was silent", async () => {
      await go(page, `${entity("kWh", "washer")}&${WEEK}`);
      const found = await plotted(page, "readings value{domain=sensor,entity_id=washer}");
      assert.deepEqual(found.map(([, value]) => value), [0, 0, 0, 0, 1, 0, 0]);
    });

    await t.test("its reading at midnight completes the day that ends", async () => {
      await go(page, `${entity("m³", "gas")}&${WEEK}`);
      const found = await plotted(page, "readings value{domain=sensor,entity_id=gas}");
      assert.deepEqual(found.map(([, value]) => value), DAILY.slice(1, 8));
    });

    await t.test("short ranges and options for readings show the readings", async () => {
      for (const option of ["draw=lines", "y.energy=8000..9000", "per=reading", `from=${iso(START)}&to=${iso(START + 6 * HOUR)}`]) {
        await go(page, `${meter("plain")}&${option}`);
        assert.ok((await bars(page, "plain"))[0] >= 8000, option);
      }
      await go(page, `${meter("plain")}&per=week`);
      await shows(page.getByRole("alert"), "Invalid per 'week'");
    });

    await t.test("the choice is in the URL and the pin", async () => {
      await page.getByLabel("Counter display").selectOption("Bars per month");
      await shows(page.locator("figcaption"), "Increase per month");
      assert.match(page.url(), /id%3Dplain&per=month$/);
      await page.getByRole("button", { name: "Pin", exact: true }).click();
      await page.getByRole("button", { name: "Unpin" }).waitFor();
      await page.evaluate(() => (location.hash = "overview"));
      await shows(page.locator(".pin figcaption"), "Increase per month");
      const months = await page.locator(".chart").evaluate(({ plot }) => plot.data[1]);
      assert.deepEqual(months, [used(START, berlin("11-01T00:00")) / 1000, used(berlin("11-01T00:00"), END) / 1000]);
    });

    await t.test("a table has the page's names, units and times, and no formulas", async () => {
      await go(page, `${entity("°C", "probe")}&stream=log&field=note&from=2025-10-25T22:00Z&to=2025-10-26T23:00Z`);
      const name = `"'${FORMULA.replaceAll('"', '""')}`;
      assert.deepEqual(await table(page, "All readings"), [
        `Time (Europe/Berlin),Time offset,${name} (°C)",log note`,
        "2025-10-26 02:30:00,UTC+02:00,-18,'@SUM(A1)",
        "2025-10-26 02:30:00,UTC+01:00,-5,",
        "2025-10-26 03:30:00,UTC+01:00,-20,",
      ]);
      const [headings, day] = await table(page, "Row per day");
      assert.ok(headings.startsWith(`Day (Europe/Berlin),Hours,${name}, minimum (°C)",${name}, mean (°C)"`), headings);
      // An hour each at -18 and -5, and 23 at -20.
      assert.equal(day, "2025-10-26,25,-20,-19.32,-5,3,'@SUM(A1): 22 h 30 min,1");
    });

    await t.test("a table per day has the bars and their notes", async () => {
      await go(page, `${meter("reset")}&${meter("gap")}&${meter("plain")}&per=reading&${WEEK}`);
      const rows = (await table(page, "Row per day")).slice(1).map((line) => line.split(","));
      assert.deepEqual(rows.map((row) => Number(row[2])), DAILY.slice(1, 8));
      const levels = [at("10-24T00:00"), at("10-24T23:55")].map((i) => String(plain(i) / 1000).replace(/\.\d{3}$/, "$&0"));
      assert.deepEqual([rows[1][0], rows[1][3], rows[1][6], rows[1][8], rows[1][9]], ["2025-10-24", "Counter reset", ...levels, "288"]);
      assert.match(rows[6][5], /^Estimated/);
    });

    await t.test("on a phone, the chart comes before the options", async () => {
      await go(page, meter("plain"));
      await fits(page, true, [[390, 844]]);
      await settle(page);
      const [first, chart] = [await page.locator(".explore").boundingBox(), await page.locator(".chart").boundingBox()];
      assert.ok(chart.y - first.y < 160, `${chart.y - first.y} pixels of controls`);
      await page.getByRole("button", { name: "More", exact: true }).click();
      for (const label of ["From", "y min", "Export table"]) assert.ok(await page.getByLabel(label, { exact: true }).isVisible(), label);
    });
  }));

test("a German browser exports decimal commas, and no number that resembles thousands", () =>
  explore(`${meter("plain")}&${entity("°C", "probe")}&${WEEK}`, async (page) => {
    const [headings, ...rows] = await table(page, "Row per day");
    assert.match(headings, /^Day \(Europe\/Berlin\);Hours;"meter plain energy, increase \(kWh\)";/);
    assert.equal(rows[3], '2025-10-26;25;"16,57";;-20;"-19,32";-5;3');
    const day = DAILY.findIndex((value, i) => i > 0 && /\.\d{3}$/.test(value));
    assert.equal(rows[day - 1].split(";")[2], `"${DAILY[day].toFixed(4).replace(".", ",")}"`);
  }, { locale: "de-DE" }));

test("days begin at midnight in a zone with a fractional offset", () =>
  explore(meter("glitch"), async (page) => assert.deepEqual(await bars(page, "glitch"), usePer(dayIn("Asia/Kathmandu"))), { timezoneId: "Asia/Kathmandu" }));

test("rollups give the same bars after retention has deleted the readings", async (t) => {
  const old = new Recorder();
  t.after(() => old.end());
  const names = ["plain", "reset", "glitch", "daily"];
  const run = (time, input, ...words) => {
    const env = { ...process.env, QRES_CLOCK: `${Math.floor(Date.now() / 1000)},${time / 1000},1` };
    const retention = ["--keep-days", "20", "--keep-hours-days", "400"];
    execFileSync(join(process.env.QRES_BUILD, "qresd"), ["--state", old.state, "--stdin", "x", ...retention, ...words], { input, env, stdio: "pipe" });
  };
  run(END + HOUR, `${names.flatMap(rowsOf).join("\n")}\n`);
  for (const words of [["--trust-clock"], ["--tend"], []]) run(END + 100 * DAY, undefined, ...words);
  await old.start();
  await explore(`${names.map((name) => `${meter(name)}&per=day`).join("&")}&${WEEK}`, async (page) => {
    for (const name of names) {
      // The hour of a reset has lost the order of its readings.
      const tolerance = name === "daily" ? 0.1 : 0;
      const found = await bars(page, name);
      assert.deepEqual(found.map((value, i) => Math.abs(value - DAILY[i + 1]) <= tolerance), Array(7).fill(true), `${name}: ${found}`);
    }
    assert.equal((await table(page, "All readings")).length, 1);
    await shows(page.getByRole("alert"), "retention has deleted");
  }, { at: old.address });
});
