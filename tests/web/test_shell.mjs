/* test_shell.mjs: header, menu, theme, sizes and keys, on every page. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { answers, fits, isAccessible, open, root, shows, withBrowser, withFullBrowser } from "./browser.mjs";

const PAGES = ["hive", "weather", "neural"];
const { claims } = JSON.parse(readFileSync(join(root, "web/sample/evidence.json"), "utf8"));
const held = claims.filter(({ findings }) => findings.every(({ holds }) => holds));
const verdict = `${held.length} of ${claims.length} claims hold`;
withBrowser();

for (const hash of PAGES) {
  test(`${hash}: one button connects, the menu is text, nothing overflows`, () =>
    open(hash, async (page) => {
      assert.equal(await page.getByRole("button", { name: /connect/i }).count(), 1);
      assert.equal(await page.locator("nav").locator("svg, img").count(), 0);
      const current = page.locator("nav [aria-current=page]");
      assert.equal(await current.getAttribute("href"), `#${hash}`);
      await fits(page);
      if (hash === "hive") await isAccessible(page); // test_every_page.mjs has a recorder
    }));
}

test("the theme follows the system until one is chosen, which stays", () =>
  open("weather", async (page) => {
    const ground = () =>
      page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
    const [dark, light] = ["rgb(14, 17, 18)", "rgb(250, 250, 248)"];
    assert.equal(await ground(), dark);
    await page.emulateMedia({ colorScheme: "light" });
    assert.equal(await ground(), light);
    await page.getByRole("button", { name: "Dark", exact: true }).click();
    assert.equal(await ground(), dark);
    await page.reload();
    await page.waitForSelector("h2");
    assert.equal(await ground(), dark);
    await page.getByRole("button", { name: "Light", exact: true }).click();
    await page.emulateMedia({ colorScheme: "dark" });
    assert.equal(await ground(), dark); // the system's again
  }));

test("by keyboard, all is reached in order and seen", () =>
  open("weather", async (page) => {
    const tour = [];
    for (let i = 0; i < 30; i++) {
      await page.keyboard.press("Tab");
      const on = await page.evaluate(() => {
        const element = document.activeElement;
        const { outlineStyle, outlineWidth } = getComputedStyle(element);
        const name =
          element.getAttribute("aria-label") ?? element.textContent.trim();
        return element === document.body
          ? null
          : { name: name.replace(/\s+/g, " "), line: `${outlineWidth} ${outlineStyle}` };
      });
      if (on === null) break;
      assert.equal(on.line, "2px solid", on.name);
      tour.push(on.name);
    }
    assert.deepEqual(tour, [
      "Skip to content",
      "Time zone",
      "Light",
      "Connect",
      "Overview Devices at a glance",
      "Explore Plot recorded data",
      "Health Alerts and sources",
      "Hive Mind Live fleet status",
      "God View Simulate a storm",
      "Weather Replay Replay 19 days",
      "Neural Graph How a node predicts",
      "Show as vibration",
      "Play",
      "Back",
      "Step",
      "Speed",
      "Loop",
      "Time in the recording",
      "Sample",
      "Open file",
      "Live stream",
      "Simulation evidence",
    ]);
  }));

test("the footer leads to what is claimed, and how it was measured", () =>
  open("weather", async (page) => {
    await page.getByRole("link", { name: "Simulation evidence" }).click();
    await shows(page.locator("h1"), "Evidence");
    await shows(page.locator(".answer"), verdict); // the page loads after its title
    assert.equal((await answers(page))[0], verdict);
    const commands = await page.locator("td:nth-child(3)").allTextContents();
    assert.deepEqual(commands.sort(), claims.map(({ command }) => command).sort());
    const { command, findings } = claims.find((claim) => claim.findings.length > 1);
    const row = page.getByRole("row").filter({ hasText: command });
    await row.locator("summary").click();
    await shows(row.locator("li"), findings[1].text);
    await row.getByRole("button", { name: /^Run again/ }).click();
    await shows(row.getByRole("status"), /^([1-9]\d* %|digest matches|differs: \w{8})$/);
    await fits(page, true);
    await isAccessible(page);
  }));

test("the address opens a page, and Back returns", () =>
  open("", async (page) => {
    const title = page.locator("h1");
    assert.equal(await title.textContent(), "Explore");
    await page.getByRole("link", { name: /Neural Graph/ }).click();
    await shows(title, "Neural Graph");
    assert.equal(await page.title(), "Neural Graph - QRES");
    await page.goBack();
    await shows(title, "Explore");
  }));

test("Connect says that nobody answers where no recorder serves the page", () =>
  open(
    "weather",
    async (page) => {
      await page.getByRole("button", { name: "Connect" }).click();
      await shows(page.locator("header"), "Not connected, no recorder found at");
      assert.equal(await page.getByRole("button", { name: "Connect" }).count(), 1);
    },
    {
      // Chromium itself writes an error for an answer of 404.
      route: (page) =>
        page.route("**/api/status", (route) => route.fulfill({ body: "<html>" })),
    },
  ));

test("a recorder that stops is called lost, and live when it is back", () => {
  let alive = true;
  const body = JSON.stringify({ pid: 1, process: {}, streams: [{ name: "<b>Nord</b>" }], alerts: [] });
  const token = JSON.stringify({ name: "screen", role: "read", databases: [], streams: [] });
  return open(
    "health",
    async (page) => {
      const header = page.locator("header");
      await shows(header, "Live, 1 stream recorded at");
      alive = false;
      await shows(header, /No response since \d\d:\d\d UTC\S*, retrying/);
      alive = true;
      await shows(header, "Live, 1 stream recorded at");
      await page.getByRole("button", { name: "Disconnect" }).click();
      await shows(header, "No recorder");
    },
    {
      route: (page) =>
        page.route("**/api/**", (route) =>
          route.fulfill({ body: !alive ? "" : route.request().url().endsWith("/token") ? token : body }),
        ),
    },
  );
});

test("with colours of the system, regimes are told by their shapes", () =>
  open(
    "weather",
    async (page) => {
      // All is ink on the ground of the system, also where a theme was chosen.
      await page.getByRole("button", { name: "Light", exact: true }).click();
      const found = await page.evaluate(() => {
        const probe = document.body.appendChild(document.createElement("i"));
        const colour = (name) => {
          probe.style.color = name;
          return getComputedStyle(probe).color;
        };
        const borders = [...document.querySelectorAll("nav a")].map(
          (link) => getComputedStyle(link).borderLeftColor !== colour("Canvas"),
        );
        const { stroke } = getComputedStyle(document.querySelector(".curve"));
        return { borders, isInk: stroke === colour("CanvasText") };
      });
      assert.equal(found.borders.filter((isSeen) => isSeen).length, 1);
      assert.ok(found.isInk);
      const paths = await page
        .locator(".track .plot path[transform]")
        .evaluateAll((all) =>
          all.map((path) => [path.getAttribute("class").split(" ")[0], path.getAttribute("d")]),
        );
      const shapes = new Map(paths);
      assert.ok(shapes.size >= 3);
      assert.equal(new Set(shapes.values()).size, shapes.size);
    },
    { forcedColors: "active", colorScheme: "dark" },
  ));

async function isInstallable(page) {
  const session = await page.context().newCDPSession(page);
  const { errors, data } = await session.send("Page.getAppManifest");
  assert.deepEqual(errors, []);
  assert.equal(JSON.parse(data).name, "QRES");
  const { installabilityErrors } = await session.send("Page.getInstallabilityErrors");
  const faults = installabilityErrors.map(({ errorId }) => errorId);
  // Windows of tests are private ones, which install nothing.
  assert.deepEqual(faults.filter((fault) => fault !== "in-incognito"), []);
}

test("a browser offers to install it as an app", () =>
  withFullBrowser((using) => open("weather", isInstallable, { using })));
