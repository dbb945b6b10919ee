/* test_explore.mjs: Explore plots and exports the values that `qres` prints. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, root, shows, withBrowser } from "./browser.mjs";
import { drop, exported, faultyStations, HOUR, iso, opacityAt, plotted, qres, READY } from "./explore.mjs";
import { assertSameBytes } from "./failures.mjs";
import { Recorder } from "./recorder.mjs";

const END = Math.floor(Date.now() / HOUR) * HOUR;
const START = END - 960 * HOUR;
const MARKUP = `<img src=x onerror="alert('&')">, +1`;
const recorder = new Recorder();
const stored = (...words) => qres(...words, "--state", recorder.state);
const explore = (query, use, options) =>
  open(`explore?${query}`, use, { at: recorder.address, ready: READY, ...options });

/** Rows of time and value, from CSV whose last column is the value. */
function readings(csv) {
  const rows = csv.trimEnd().split("\n").slice(1).map((line) => line.split(","));
  return rows
    .filter((row) => row.at(-1) !== "")
    .map((row) => [Date.parse(row[0].replace(/Z?$/, "Z")), Number(row.at(-1))]);
}

/** Every reading is in the bucket that precedes it, and determines its values. */
function assertSummarises(line, rows) {
  const buckets = line.filter(([, mean]) => mean !== null);
  assert.ok(buckets.length > 0 && buckets[0][0] <= rows[0][0]);
  buckets.forEach(([start, mean, min, max], i) => {
    const end = buckets[i + 1]?.[0] ?? Infinity;
    const values = rows.filter(([time]) => time >= start && time < end).map(([, value]) => value);
    assert.deepEqual([min, max], [Math.min(...values), Math.max(...values)], iso(start));
    assert.ok(Math.abs(mean - values.reduce((a, b) => a + b) / values.length) < 1e-9);
  });
}

async function write(lines, database = "") {
  const options = { method: "POST", body: lines.join("\n") };
  assert.equal((await fetch(`${recorder.address}write?precision=ms&db=${database}`, options)).status, 204);
}

withBrowser();
before(async () => {
  await recorder.start("--influx", "yes");
  const [header, ...rows] = faultyStations().trimEnd().split("\n");
  const recent = rows.slice(-960).map((row, i) => row.replace(/^[^,]*/, iso(START + i * HOUR)));
  await recorder.post(`${[header, ...recent].join("\n")}\n`);
  const lines = [`plugs,device=door battery=3 ${END - HOUR}`];
  for (let i = 0; i < 3600; i++) {
    const time = END - HOUR + i * 1000;
    const power = i === 500 ? 99.125 : (i * 37) % 11;
    lines.push(`plugs,device=plain power=${-power} ${time}`);
    if (i >= 2000 && i < 2400) continue;
    lines.push(`plugs,device=${MARKUP.replace(/[ ,=]/g, "\\$&")} power=${power} ${time}`);
  }
  await write(lines);
  // All tests use a recorder that has restarted since it received the rows.
  await recorder.kill();
  await recorder.start("--influx", "yes");
});
after(() => recorder.end());

test("all columns and days are plotted; zoom, URL and export agree", () =>
  explore("units=1", async (page) => {
    for (const name of ["Changping", "Dongsi", "Gucheng", "Huairou", "Shunyi", "Wanliu"]) {
      const rows = readings(stored("query", "box", "--columns", `time,${name}`));
      const expected = rows.map(([time, value]) => [time, value, value, value]);
      assert.deepEqual(await plotted(page, `readings ${name}`), expected);
    }
    assertSameBytes(await exported(page), stored("query", "box"));

    await shows(page.locator(".charts li"), "Offline");
    await page.waitForSelector(READY);
    const { x, y, width } = await page.locator(".u-over").boundingBox();
    await page.mouse.move(x + width / 4, y + 50);
    await shows(page.locator("caption"), /1 h from .* UTC/);
    await page.mouse.down();
    await page.mouse.move(x + width / 2, y + 50);
    await page.mouse.up();
    await page.waitForURL(/[?&]from=/);
    const { from, to } = Object.fromEntries(new URLSearchParams(page.url()));
    assert.ok(Math.abs(Date.parse(from) - (START + 240 * HOUR)) < 2 * HOUR, from);
    assert.ok(Math.abs(Date.parse(to) - (START + 480 * HOUR)) < 3 * HOUR, to);
    await page.reload();
    const csv = stored("query", "box", "--from", from, "--to", to);
    assertSummarises(await plotted(page, "readings Wanliu"), readings(csv));
    assertSameBytes(await exported(page), csv);
    await page.goBack();
    await shows(page.locator(".statistics td"), "960");
  }));

test("a dead sensor has a band and estimates; forecasts match the command", () =>
  explore("stream=box&field=Shunyi&bands=1", async (page) => {
    await shows(page.locator(".charts li"), /Offline.*Shunyi/s);
    assert.doesNotMatch(await page.locator(".charts ul").textContent(), /Dongsi/);
    assert.ok((await opacityAt(page, END - 100 * HOUR)) > 0, "band");
    await page.getByLabel("Neighbour estimates").check();
    const estimates = (await plotted(page, "estimates Shunyi")).slice(-200);
    // The hour of the last row is not complete, so it has no estimate.
    assert.deepEqual([estimates.length, estimates.at(-1)[0]], [200, END - 2 * HOUR]);
    const [table, filled] = ["table.csv", "filled.qres"].map((name) => join(recorder.state, name));
    stored("query", "box", "-q", "-o", table);
    qres("watch", "-q", table, "--fill", filled);
    const imputed = new Map(readings(qres("cat", filled, "--columns", "time,Shunyi")));
    for (const [time, value, low, high] of estimates) {
      // The command rounds to one decimal.
      assert.ok(Math.abs(value - imputed.get(time)) < 0.0501, `${value}, ${imputed.get(time)}`);
      assert.ok(low < value && value < high);
    }

    await page.getByRole("checkbox", { name: "Wanliu" }).check();
    await page.getByLabel("24 h forecast").check();
    const { forecast } = JSON.parse(stored("forecast", "box", "--column", "Wanliu", "--json"));
    assert.deepEqual(
      await plotted(page, "forecast Wanliu"),
      forecast.map(({ time, value, low, high }) => [Date.parse(time), value, low, high]),
    );
    await isAccessible(page);
    await fits(page, true);
  }));

test("a device with markup in its name keeps its spike and its gap", () =>
  explore("stream=plugs", async (page) => {
    assert.equal(await page.getByRole("group", { name: "plugs" }).locator("label").count(), 3);
    await page.getByRole("searchbox").fill("PLUGS onerror pow");
    await page.getByRole("button", { name: "Plot all" }).click();
    await shows(page.locator(".statistics"), MARKUP);
    assert.equal(await page.locator("main img").count(), 0);
    const label = `readings power{device=${MARKUP.replace(/[,=]/g, "\\$&")}}`;
    const query = (...more) =>
      stored("query", "plugs", "--columns", "time,device,power", "--where", `device=${MARKUP}`, ...more);
    const line = await plotted(page, label);
    assertSummarises(line, readings(query()));
    assert.equal(line.filter(([, mean]) => mean === null).length, 1);
    assert.ok((await opacityAt(page, END - HOUR + 500000, 98)) > 40, "spike");
    assert.equal(await opacityAt(page, END - HOUR + 2200000), 0, "gap");
    assertSameBytes(await exported(page), query());

    // A year whose end cuts a bucket, just before the spike.
    const to = iso(END - HOUR + 500000);
    await page.getByLabel("From", { exact: true }).fill("soon");
    await page.keyboard.press("Enter");
    await shows(page.getByRole("alert"), "Invalid range");
    await page.getByLabel("From", { exact: true }).fill(iso(END - 8760 * HOUR).slice(0, 10));
    await page.getByLabel("To", { exact: true }).fill(to.slice(0, -1));
    await page.keyboard.press("Enter");
    assertSummarises(await plotted(page, label), readings(query("--to", to)));
    await page.getByRole("searchbox").fill("plain");
    await page.getByRole("checkbox", { name: "plain" }).check();
    assertSameBytes(await exported(page, `plugs, device=${MARKUP}`), query("--to", to));
  }));

test("live rows appear, also after a restart; local times have their zone", () =>
  explore(
    "stream=tank&field=level&last=15m",
    async (page) => {
      await shows(page.locator(".charts"), "No readings in this range");
      await write([`tank level=1.5 ${Date.now() - 5000}`]);
      await shows(page.locator(".statistics td"), "1.5");
      await recorder.kill();
      await recorder.start("--influx", "yes");
      await write([`tank level=7.25 ${Date.now()}`]);
      await shows(page.locator(".statistics td"), "7.25");
      assertSummarises(await plotted(page, "readings level"), readings(stored("query", "tank")));
      await page.locator(".chart").hover();
      await shows(page.locator("caption"), "UTC+05:30");
      await drop(page, "own.csv", "time,a\n2026-01-01T00:00Z,1\n2026-01-01T00:01Z,2\n");
      await shows(page.locator("header"), "File, own.csv");
      assert.doesNotMatch(await page.locator("header").textContent(), /Live/);
      await page.getByRole("button", { name: "Close file" }).click();
      await shows(page.locator(".catalog"), "tank");
    },
    { losing: true, timezoneId: "Asia/Kolkata" },
  ));

test("each database has its own chart and export", async () => {
  await write([`meter power=2000 ${END - HOUR}`], "house");
  await write([`meter power=350 ${END - HOUR}`], "garage");
  await explore("stream=meter@garage@autogen&field=power", async (page) => {
    const csv = stored("query", "meter@garage@autogen");
    assertSummarises(await plotted(page, "readings power"), readings(csv));
    assertSameBytes(await exported(page), csv);
  });
});

test("without a recorder, it opens .qres files, and wide and long CSV files", () =>
  open("explore", async (page) => {
    await isAccessible(page);
    await drop(page, "notes.csv", "a,b\nx,y\nz,w\n");
    await shows(page.getByRole("alert"), "at least one numeric column");

    const path = join(root, "web/sample/jena.qres");
    await page.locator("input[type=file]").setInputFiles(path);
    await page.getByRole("searchbox").fill("Tdew");
    await page.getByRole("button", { name: "Plot all" }).click();
    const csv = qres("cat", path, "--columns", "Date Time,Tdew (degC)");
    assertSummarises(await plotted(page, "readings Tdew (degC)"), readings(csv));
    assertSameBytes(await exported(page), csv);

    await drop(page, "june.csv", faultyStations());
    await shows(page.locator(".charts li"), /Faulty\s+Dongsi since 2016-06-13 20:00 UTC/);
    assertSameBytes(await exported(page), faultyStations());

    const rows = [1, 2, 3].flatMap((i) => [`2026-01-0${i},a,${i}`, `2026-01-0${i},b,${-i}`]);
    await drop(page, "long.csv", `day,room,temp\n${rows.join("\n")}\n`);
    await shows(page.locator(".statistics"), "room=b");
    const line = await plotted(page, "readings temp{room=b}");
    assert.deepEqual(line.map(([, mean]) => mean), [-1, -2, -3]);
  }));
