/* test_charts.mjs: Explore is readable with 20 stations, keeps its view, and runs queries. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { exported, go, HOUR, iso, plotted, READY, settle } from "./explore.mjs";
import { Recorder } from "./recorder.mjs";
import { END, GAP, OUTLIERS, ROWS, START, startStations, STATIONS } from "./station_fixture.mjs";

const DAY = 24 * HOUR;
const TEMPS = `stream=weather${STATIONS.map((name) => `&field=temp&key=device%3D${name}`).join("")}`;
const ONE = "stream=weather&field=temp&key=device%3Dst05";
const [SPIKE, DIP] = OUTLIERS;
const recorder = new Recorder();
const explore = (query, use, options) => open(`explore?${query}`, use, { at: recorder.address, ready: READY, ...options });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const titles = (page) => page.locator("figcaption b").allTextContents();

withBrowser();
before(() => startStations(recorder));
after(() => recorder.end());

/** The scales and the position of each plot. `at` gives the pixel of a time and a value. */
async function plots(page) {
  await settle(page);
  const found = await page.locator(".chart").evaluateAll((all) =>
    all.map(({ plot: { over, scales: { x, y } } }) => ({
      ...over.getBoundingClientRect().toJSON(),
      times: [x.min, x.max],
      values: [y.min, y.max],
    })),
  );
  const share = (value, [min, max]) => (value - min) / (max - min);
  return found.map((one) => ({
    ...one,
    at: (time, value) => [one.left + one.width * share(time, one.times), one.bottom - one.height * share(value, one.values)],
  }));
}

/** The coloured pixels of the first chart between two points of the window, as [r, g, b, a]. */
const ink = (page, start, end) =>
  page.locator("canvas").first().evaluate(
    (canvas, [left, top, right, bottom]) => {
      const { x, y } = canvas.getBoundingClientRect();
      const copy = new OffscreenCanvas(right - left, bottom - top).getContext("2d");
      copy.drawImage(canvas, Math.round(x - left), Math.round(y - top));
      const { data } = copy.getImageData(0, 0, right - left, bottom - top);
      const pixels = Array.from({ length: data.length / 4 }, (_, i) => [...data.subarray(4 * i, 4 * i + 4)]);
      return pixels.filter(([r, g, b, a]) => a > 8 && Math.max(r, g, b) - Math.min(r, g, b) > 40);
    },
    [...start, ...end].map(Math.round),
  );
const strongest = (pixels) => Math.max(0, ...pixels.map((pixel) => pixel[3]));

async function drag(page, start, end) {
  await page.mouse.move(...start);
  await page.mouse.down();
  await page.mouse.move(...end);
  await page.mouse.up();
}

async function type(page, label, text) {
  await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press(label === "InfluxQL" ? "Control+Enter" : "Enter");
  await settle(page);
}

test("twenty stations", (t) =>
  explore(TEMPS, async (page) => {
    const tooltip = page.getByRole("tooltip");
    await t.test("alerts are a strip that names the sensor, and bands stay transparent", async () => {
      const [{ at, top, height }] = await plots(page);
      assert.ok(height > 450, `${height}`);
      const aboveLines = () => ink(page, at(START + 9 * DAY, 61), at(END, 60));
      assert.equal((await aboveLines()).length, 0);
      const [x] = at(SPIKE.time, 0);
      assert.equal(strongest(await ink(page, [x - 2, top - 20], [x + 2, top])), 255);
      await page.mouse.move(x, top - 8);
      await shows(tooltip, /Anomaly\s+st05 temp124 is outside/);
      await page.getByLabel("Alert bands").check();
      await settle(page);
      const opacity = strongest(await aboveLines());
      assert.ok(opacity > 20 && opacity < 80, `${opacity}`);
      await page.getByLabel("Alert bands").uncheck();
    });

    await t.test("the tooltip is beside the pointer, and marks the nearest series", async () => {
      const [x, y] = (await plots(page))[0].at(SPIKE.time, 120);
      await page.mouse.move(x + 2, y);
      await shows(tooltip.locator(".target"), /st05 temp\s+124/);
      const values = (await tooltip.locator(".row").allTextContents()).map((text) => +text.split("temp")[1].replace("−", "-"));
      assert.deepEqual(values, ROWS.filter(({ time }) => time === SPIKE.time).map(({ temp }) => temp).sort((a, b) => b - a));
      const box = await tooltip.boundingBox();
      assert.ok(Math.hypot(box.x - x, box.y - y) < 30);
      await page.getByRole("slider").press("Home");
      await page.keyboard.press("ArrowRight");
      await shows(tooltip, iso(START + HOUR).slice(0, 16).replace("T", " "));
      await isAccessible(page);
    });

    await t.test("outliers are clipped on request, visibly", async () => {
      await page.getByLabel("Ignore outliers").check();
      await shows(page.locator("figcaption"), /Clipped:\s+▼ to −39\s+▲ to 124/);
      const [{ at, values, top, bottom }] = await plots(page);
      assert.ok(values[0] > -14 && values[1] < 18, `${values}`);
      assert.equal(ROWS.filter(({ temp }) => temp < values[0] || temp > values[1]).length, 2);
      for (const [{ time }, y] of [[SPIKE, top + 6], [DIP, bottom - 7]]) {
        const [x] = at(time, 0);
        assert.ok((await ink(page, [x - 6, y], [x + 6, y + 1])).length >= 6, "an arrowhead is wider than a line");
      }
    });

    await t.test("the legend has twenty colours, and highlights and isolates a series", async () => {
      for (const colorScheme of ["light", "dark"]) {
        await page.emulateMedia({ colorScheme });
        await settle(page);
        const strokes = await page.locator(".chart").evaluate(({ plot }) => plot.series.slice(1).map((one) => one.stroke()));
        assert.equal(new Set(strokes).size, 20);
      }
      const inGap = async () => {
        const [{ at, top, bottom }] = await plots(page);
        const [x] = at(GAP.from + DAY, 0);
        return (await ink(page, [x, top], [x + 5, bottom])).reduce((sum, pixel) => sum + pixel[3], 0);
      };
      const all = await inGap();
      await button(page, "st03 temp").hover();
      assert.ok((await inGap()) < all / 3);
      await button(page, "st03 temp").click();
      await page.reload();
      assert.equal(await inGap(), 0);
      await button(page, "st04 temp").click({ modifiers: ["Shift"] });
      assert.ok((await inGap()) > 0);
      assert.equal(await page.locator(".statistics tbody tr").count(), 2);
    });

    await t.test("the y range can be typed and dragged, and the menu keeps the view", async () => {
      await type(page, "y min", "-5");
      await type(page, "y max", "-6");
      await shows(page.getByRole("alert"), "Invalid y range");
      await type(page, "y max", "15");
      const url = page.url();
      await page.getByRole("link", { name: "Simulation evidence" }).click();
      await page.locator(".explore").waitFor({ state: "detached" });
      await page.locator("nav").getByRole("link", { name: "Explore" }).click();
      const [{ at, values }] = await plots(page);
      assert.deepEqual([page.url(), values], [url, [-5, 15]]);
      await drag(page, at(DIP.time, 10), at(DIP.time, 2));
      assert.deepEqual((await plots(page))[0].values.map(Math.round), [2, 10]);
    });
  }));

test("each field has a chart; they line up, and share the cursor and zoom", () =>
  explore("stream=weather&key=device%3Dst01&y.hum=0..10000000", async (page) => {
    const [hum, , wind] = await plots(page);
    assert.deepEqual(await titles(page), ["hum", "temp", "wind"].map((field) => `st01 ${field}`));
    assert.ok(wind.values[1] < 5 && wind.bottom > 700 && wind.bottom < 850);
    assert.deepEqual([hum.left, hum.right], [wind.left, wind.right]);
    await page.mouse.move(...wind.at(GAP.from, 2));
    await page.locator(".chart > i").nth(2).waitFor();
    await drag(page, wind.at(GAP.from, 2), wind.at(GAP.to, 2));
    for (const { times } of await plots(page)) assert.ok(Math.hypot(times[0] - GAP.from, times[1] - GAP.to) < 3 * HOUR);
    await button(page, "Pin").first().click();
    await button(page, "Unpin").waitFor();
    const [pin] = (await recorder.ask("/api/v1/pins")).pins;
    assert.match(pin.view, /^stream=weather&field=hum&key=device%3Dst01&from=.*&y\.hum=0\.\.10000000$/);
  }));

test("on a phone, a tap opens the tooltip within the window", () =>
  explore(
    TEMPS,
    async (page) => {
      await page.touchscreen.tap(...(await plots(page))[0].at(DIP.time, -35));
      await shows(page.locator(".target"), /st11 temp\s+−39/);
      await settle(page);
      const { x, y, width, height } = await page.getByRole("tooltip").boundingBox();
      assert.ok(x >= 0 && y >= 0 && x + width <= 390 && y + height <= 844);
    },
    { viewport: { width: 390, height: 844 }, hasTouch: true },
  ));

test("ranges can be relative, and invalid parameters are reported", () =>
  explore(ONE, async (page) => {
    const ranges = { "last=2d": 48, "last=1w12h": 180, "from=now-2d": 48, "from=now-1d&to=now+2h": 26 };
    for (const [range, hours] of Object.entries(ranges)) {
      await go(page, `${ONE}&${range}`);
      const [{ times }] = await plots(page);
      assert.equal(Math.round((times[1] - times[0]) / HOUR), hours, range);
    }
    await type(page, "From", "now-3d");
    assert.match(page.url(), /from=now-3d/);
    for (const bad of ["last=soon", "last=0d", "last=999y", "from=2026-02-30", "y.temp=9..1", "bands=yes"]) {
      await go(page, `${ONE}&${bad}`);
      await shows(page.getByRole("alert"), `'${bad.split("=")[1]}': expected`);
    }
    let seed = 68;
    const pick = (items) => items[(seed = (seed * 48271) % 2147483647) % items.length];
    const word = () => pick(["", "", "0", "1", "-1", "1e308", "-1e308", "1e-320", "1.0000000000000002", "now", "2d", "%"]);
    for (let i = 0; i < 12; i++) {
      await go(page, `${ONE}&y.temp=${word()}..${word()}&${pick(["last", "from", "to", "only"])}=${word()}${word()}&run=${i}`);
      const [{ times, values }] = await plots(page);
      assert.ok(times[0] < times[1] && values[0] < values[1], page.url());
    }
  }));

test("the query box plots series, columns and statements, and lists other answers", () =>
  explore(ONE, async (page) => {
    const line = async (name) => (await plotted(page, `readings ${name}`)).map((row) => row.slice(0, 2));
    const rows = (name, field) => ROWS.filter(({ device }) => device === name).map((row) => [row.time, row[field]]);
    await button(page, "Query").click();
    assert.deepEqual(await line("temp{device=st05}"), rows("st05", "temp"));
    const from = "FROM weather WHERE device =~ /st0[12]/";
    const max = (field) => `SELECT max(${field}) ${from} GROUP BY time(1h), device`;
    await type(page, "InfluxQL", `SELECT * ${from}; ${max("hum")}; ${max("wind")}; SELECT count(temp) ${from} GROUP BY *`);
    await page.reload();
    assert.deepEqual(await line("hum{device=st02}"), rows("st02", "hum"));
    assert.deepEqual(await line("max of statement 3{device=st01}"), rows("st01", "wind"));
    assert.deepEqual(await titles(page), ["hum", "temp", "wind", "max", "max of statement 3"]);
    const cells = page.getByRole("group", { name: "Statement 4" }).locator("th, td");
    assert.deepEqual(await cells.allTextContents(), ["device", "count", "st01", "961", "st02", "961"]);
    assert.equal(await exported(page, "Statement 4"), "device,count\nst01,961\nst02,961\n");
    await isAccessible(page);
    await type(page, "InfluxQL", "SHOW FIELD KEYS");
    await shows(page.locator("td"), "wind");
    await button(page, "Pin").click();
    await button(page, "Unpin").waitFor();
    assert.equal((await recorder.ask("/api/v1/pins")).pins.at(-1).view, "q=SHOW+FIELD+KEYS");
    await type(page, "InfluxQL", "SELECT temp FROM nowhere");
    await shows(page.locator(".charts"), "Result: 0 rows");
    await type(page, "InfluxQL", "SHOW SERIES; SELECT foo(temp) FROM weather");
    await shows(page.getByRole("alert"), "statement 2: unsupported function foo()");
  }));

test("a link cannot change data, and syntax errors are shown", () =>
  explore(
    "q=SELECT+FROM",
    async (page) => {
      await shows(page.getByRole("alert"), /line 1, char \d+/);
      for (const q of ["DELETE FROM weather", "SHOW SERIES; DROP MEASUREMENT weather", "SELECT * INTO copy FROM weather"]) {
        await go(page, new URLSearchParams({ q }));
        await shows(page.getByRole("alert"), new RegExp(`${/DELETE|DROP|INTO/.exec(q)}.*read-only`));
      }
      const { results } = await recorder.ask("/query?q=SELECT+count(temp)+FROM+/.*/");
      assert.deepEqual(results[0].series.map(({ values }) => values[0][1]), [ROWS.length]);
    },
    { ready: ".explore", expected: /status of 40[03]/ },
  ));
