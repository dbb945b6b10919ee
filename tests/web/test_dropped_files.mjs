/* test_dropped_files.mjs: Explore finds the time and the devices in tables of many layouts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { open, shows, withBrowser } from "./browser.mjs";
import { drop, exported, HOUR, iso, plotted, READY } from "./explore.mjs";

const T0 = Date.parse("2026-01-13T00:00Z");
const at = (hours) => iso(T0 + hours * HOUR);
let seed = 68;
const flag = () => "AAEF"[(seed = (seed * 48271) % 2147483647) % 4];
const csv = (header, row) => `${[header, ...Array.from({ length: 48 }, (_, i) => row(i))].join("\n")}\n`;
const clock = (i) => `${String((i % 24) + 1).padStart(2, "0")}:00`;
const day = (i) => 13 + Math.floor(i / 24);
const pair = (tag, values = "ab", field = "v") => [...values].map((value) => `${field}{${tag}=${value}}`);

/** The header, a function for the rows, the series, and the start of the axis. */
const LAYOUTS = {
  "elapsed seconds": ["Time (s),v", (i) => [(0.5 + i / 4000).toExponential(5), i], ["v"], "0.5"],
  "elapsed time of two devices": ["t_ms,who,v", (i) => [100 + (i >> 1), "ab"[i % 2], i], pair("who"), "100"],
  "Unix time": ["ts,v", (i) => [T0 / 1000 + 60.5 * i, i], ["v"]],
  "no time": ["v,mark", (i) => [i, flag()], ["v", "mark"], "1"],
  "a response time": ["response time,v", (i) => [(i * 7) % 11, i], ["response time", "v"], "1"],
  "date and time": ["Date,Time,v,mark", (i) => [`01/${day(i)}/2026`, clock(i), i, flag()], ["v", "mark"], "2026-01-13 01:00"],
  "calendar columns": ["year,month,day,hour,v", (i) => [2026, 1, day(i), i % 24, i], ["v"]],
  "spreadsheet dates": ["Date,v,", (i) => [46035 + i / 4, i, ""], ["v"]],
  "past midnight": ["Time,v", (i) => [`${i < 24 ? "23" : "00"}:${10 + i}:00`, i], ["v"], "1970-01-01 23:10"],
  intervals: ["period,v", (i) => [`${at(i)}/${at(i + 1)}`, i], ["v"]],
  "flags at coarse times": ["time,mark,v", (i) => [at(i >> 3), flag(), i], ["v", "mark"]],
  "flags beside devices": ["time,mark,who,quality,v", (i) => [at(i >> 1), flag(), "ab"[i % 2], flag(), i], ["v", "mark", "quality"].flatMap((field) => pair("who", "ab", field))],
  "devices in turn": ["time,who,v", (i) => [at(i), "ab"[i % 2], i], pair("who")],
  "devices in blocks": ["time,who,v", (i) => [at(i % 23.5), "ab"[+(i > 23)], i], pair("who")],
  "a rare device": ["time,device,v", (i) => [at(i), "ab"[+(i === 9)], i], pair("device")],
  "numbered devices": ["time,sensorId,v", (i) => [at(i >> 1), i % 2, i], pair("sensorId", "01")],
  "integer readings": ["time,sensor,v", (i) => [at(i), i % 2, i], ["sensor", "v"]],
  "two tags": ["time,p,q,v", (i) => [at(i >> 2), "aabb"[i % 4], "ab"[i % 2], i], [...pair("p=a,q"), ...pair("p=b,q")]],
};

async function load(page, name) {
  await drop(page, name, csv(...LAYOUTS[name]));
  await page.locator(`.statistics th[title^="${name}:"]`).first().waitFor();
  await page.waitForSelector(READY);
}

withBrowser();
test("layouts", (t) =>
  open("explore", async (page) => {
    for (const [name, [, , series, start = "2026-01-13 00:00"]] of Object.entries(LAYOUTS)) {
      await t.test(name, async () => {
        await load(page, name);
        assert.deepEqual((await page.locator(".catalog label").allTextContents()).map((text) => text.trim()), series);
        assert.equal(await page.getByLabel("From", { exact: true }).inputValue(), start);
        const counts = await page.locator('.statistics tr:has([title*=":v"])').locator("td:last-child").allTextContents();
        assert.equal(counts.reduce((sum, text) => sum + Number(text), 0), 48);
      });
    }
  }));

test("elapsed time can be zoomed and exported, and the file stays open on other pages", () =>
  open("explore", async (page) => {
    await load(page, "elapsed seconds");
    await page.getByLabel("To", { exact: true }).fill("0.5005");
    await page.keyboard.press("Enter");
    await page.getByRole("link", { name: "Simulation evidence" }).click();
    await page.locator(".explore").waitFor({ state: "detached" });
    await page.locator("nav").getByRole("link", { name: "Explore" }).click();
    assert.equal(await exported(page), "Time (s),v\n5.00000e-1,0\n5.00250e-1,1\n");
    await page.getByRole("slider").press("End");
    await shows(page.getByRole("tooltip"), "0.50025 s");
    await page.getByLabel("Plot against the row number").check();
    assert.deepEqual((await plotted(page, "readings v")).at(-1), [48, 47, 47, 47]);
    await drop(page, "holes.csv", csv("time,v", (i) => [i === 9 ? "" : at(i), i]));
    await shows(page.locator("header"), "omitting 1 row without a time");
  }));

test("an odd cell leaves its column plotted, and a malformed row is refused", () =>
  open("explore", async (page) => {
    await drop(page, "odd.csv", csv("time,power", (i) => [at(i), i === 40 ? "1.02 kW" : i]));
    await shows(page.locator("header"), "omitting 1 non-numeric cell");
    await shows(page.locator('.statistics tr:has([title*=":power"]) td:last-child'), "47");
    await drop(page, "ragged.csv", csv("time,v", (i) => (i === 20 ? [at(i), i, 1, 2] : [at(i), i])));
    await shows(page.getByRole("alert"), /line 22 is malformed.*qres cat --partial reads the rest/);
  }));
