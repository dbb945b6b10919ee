/*
 * browser.mjs: what the tests of pages share: files, mostly of web/dist, served
 * on a port of this machine, and pages of Chromium that may show no error.
 */
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { extname, join, normalize } from "node:path";
import { after, before } from "node:test";
import { fileURLToPath } from "node:url";
import { launch, TIMEOUT_MS } from "./chromium.mjs";

export const root = fileURLToPath(new URL("../..", import.meta.url));
export const dist = join(root, "web", "dist");
/** Where `npm ci` put what the tests need. */
export const require = createRequire(join(process.env.QRES_WEB, "package.json"));
const { chromium } = require("playwright-core");

const TYPES = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript",
  ".css": "text/css",
  ".svg": "image/svg+xml",
  ".wasm": "application/wasm",
};

const fromDist = (path) => readFile(join(dist, path));
let find = fromDist;

async function answer(request, response) {
  const path = normalize(new URL(request.url, "http://local").pathname);
  // No recorder; Chromium would write an error for an answer of 404.
  if (path.startsWith("/api/")) return response.writeHead(200).end();
  try {
    const file = path === "/" ? "/index.html" : path;
    const bytes = await find(file);
    const type = TYPES[extname(file)] ?? "application/octet-stream";
    response.writeHead(200, { "content-type": type }).end(bytes);
  } catch {
    response.writeHead(404).end();
  }
}

const server = createServer((...both) => void answer(...both));
let browser;
export let address = "";

/**
 * Starts a server and a browser for the tests of a file, and ends them. `from`
 * has the bytes of a path, or throws. The headless shell is preferred, because
 * it opens a page in half the processor time of the full browser.
 */
export function withBrowser(from = fromDist) {
  find = from;
  before(async () => {
    await new Promise((done) => server.listen(0, "127.0.0.1", done));
    address = `http://127.0.0.1:${server.address().port}/`;
    browser = await launch(chromium, process.env.QRES_HEADLESS_SHELL ?? process.env.QRES_CHROMIUM);
  });
  after(async () => {
    await browser?.close();
    server.close();
  });
}

/** Passes the full browser to `use`, for features that the headless shell lacks. */
export async function withFullBrowser(use) {
  const full = await launch(chromium, process.env.QRES_CHROMIUM);
  try {
    await use(full);
  } finally {
    await full.close();
  }
}

/**
 * Opens a page at 1440x900 in the dark, if nothing else is wanted, waits until
 * `ready` is in it, and lets `use` have it. Afterwards no error may have come,
 * but for those of Chromium about a server that is lost, and those that match
 * `expected`.
 */
export async function open(
  hash,
  use,
  { ready = "h2", route, at = address, losing = false, expected, using = browser, ...options } = {},
) {
  const context = await using.newContext({
    viewport: { width: 1440, height: 900 },
    colorScheme: "dark",
    locale: "en-US",
    ...options,
  });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = await context.newPage();
  const faults = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (message) => {
    if (expected?.test(message.text())) return;
    if (losing && /net::ERR_/.test(message.text())) return;
    if (message.type() === "error" || message.type() === "warning") {
      faults.push(message.text());
    }
  });
  try {
    if (route) await route(page);
    await page.goto(`${at}#${hash}`);
    if (ready) await page.waitForSelector(ready);
    await use(page);
    assert.deepEqual(faults, []);
  } finally {
    await context.close();
  }
}

/** The texts of the three answers on top. */
export function answers(page) {
  return page.locator(".answer").allTextContents();
}

/** Waits until a text is there; fails with what is there instead. */
export async function shows(locator, text) {
  try {
    await locator.filter({ hasText: text }).first().waitFor();
  } catch {
    assert.fail(`${text}: not in ${JSON.stringify(await locator.allTextContents())}`);
  }
}

/** Enters a token for changes, on a page or in a frame. The dialog stays open if it is refused. */
export async function enterToken(page, token) {
  if ((await page.getByRole("dialog").count()) === 0) await page.getByRole("button", { name: /^Token / }).click();
  await page.getByLabel("Token", { exact: true }).fill(token);
  await page.getByRole("button", { name: "Use token" }).click();
}

const SIZES = [
  [1024, 640],
  [1280, 720],
  [1440, 900],
  [1920, 1080],
  [720, 450], // 1440x900 at a zoom of 200 %
  [390, 844],
];

/** Nothing overflows, in windows of any size; a table may be longer. */
export async function fits(page, isTable = false, sizes = SIZES) {
  for (const [width, height] of sizes) {
    await page.setViewportSize({ width, height });
    const found = await page.evaluate(async () => {
      // Charts follow the window in the next frame.
      for (let i = 0; i < 3; i++) await new Promise(requestAnimationFrame);
      const { scrollWidth, scrollHeight } = document.documentElement;
      const main = document.querySelector("main");
      return {
        body: [scrollWidth, scrollHeight],
        // Pages may be longer than a small window, never wider.
        wider: main.scrollWidth - main.clientWidth,
        longer: main.scrollHeight - main.clientHeight,
      };
    });
    const longer = isTable || height < 640 || width < 700 ? found.longer : 0;
    assert.deepEqual(found, { body: [width, height], wider: 0, longer });
  }
}

/** Axe finds nothing, in light and dark. `prepare` runs first in each theme. */
export async function isAccessible(page, prepare) {
  // Beside the policy of the page, as a debugger does.
  await page.evaluate(readFileSync(require.resolve("axe-core"), "utf8"));
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    await prepare?.();
    const found = await page.evaluate(async () => {
      const { violations, passes } = await window.axe.run();
      const faults = violations.flatMap(({ id, nodes }) =>
        nodes.map(({ html }) => `${id}: ${html}`),
      );
      return { faults, passes: passes.map(({ id }) => id) };
    });
    assert.deepEqual(found.faults, [], colorScheme);
    assert.ok(found.passes.includes("color-contrast"));
  }
}
