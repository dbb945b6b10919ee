/* explore.mjs: helpers for the tests and the benchmark of Explore. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./browser.mjs";

export const HOUR = 3600000;
export const READY = ".explore[aria-busy=false] canvas";
export const iso = (ms) => new Date(ms).toISOString().replace(".000", "");

export const qres = (...words) =>
  execFileSync(join(process.env.QRES_BUILD, "qres"), words, { encoding: "utf8" });

/** Six thermometers: Dongsi drifts, Huairou is stuck and Shunyi is offline. */
export const faultyStations = () =>
  execFileSync("awk", ["-f", "samples/spoil_stations.awk", "samples/stations.csv"], {
    cwd: root,
    encoding: "utf8",
  });

export async function settle(page) {
  await page.waitForSelector(".explore[aria-busy=false]");
  await page.evaluate(async () => {
    for (let i = 0; i < 3; i++) await new Promise(requestAnimationFrame);
  });
}

/** `query` must differ from the current one. */
export async function go(page, query) {
  await page.evaluate((hash) => new Promise((done) => ((onhashchange = () => done()), (location.hash = hash))), `explore?${query}`);
  await settle(page);
}

/** A line of a chart as rows of time, value, lower and upper limit; null is a gap. */
export async function plotted(page, label) {
  await page.waitForSelector(READY);
  return page.evaluate((label) => {
    for (const { plot } of document.querySelectorAll(".chart")) {
      const at = plot.series.findIndex((series) => series.label === label);
      if (at < 0) continue;
      return plot.data[0]
        .map((time, i) => [time, ...plot.data.slice(at, at + 3).map((column) => column[i])])
        .filter(([, value]) => value !== undefined);
    }
    return [];
  }, label);
}

/** The highest opacity of coloured pixels in the first chart at a time, or at a point. */
export const opacityAt = (page, time, value) =>
  page.locator(".chart").first().evaluate(
    ({ plot }, [time, value]) => {
      const { top, height } = plot.bbox;
      const y = value === undefined ? top : plot.valToPos(value, "y", true) - 2;
      const copy = new OffscreenCanvas(3, value === undefined ? height : 5).getContext("2d");
      copy.drawImage(plot.ctx.canvas, 1 - Math.round(plot.valToPos(time, "x", true)), -Math.round(y));
      const { data } = copy.getImageData(0, 0, 3, copy.canvas.height);
      const isColouredAlpha = (_, i) => i % 4 === 3 && Math.abs(data[i - 3] - data[i - 1]) > 40;
      return Math.max(0, ...data.filter(isColouredAlpha));
    },
    [time, value],
  );

/** The text that Export CSV saves; `label` selects one of several files. */
export async function exported(page, label) {
  await page.waitForSelector(READY);
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    label
      ? page.getByLabel("Export CSV").selectOption({ label })
      : page.getByRole("button", { name: "Export CSV" }).click(),
  ]);
  return readFileSync(await download.path(), "utf8");
}

/** Drops a file on the page. */
export function drop(page, name, text) {
  return page.evaluate(
    ([name, text]) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([text], name));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true }));
    },
    [name, text],
  );
}
