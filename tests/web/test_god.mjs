/* test_god.mjs: God View shows the runs of `qres-sim`, and its address has them. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";

const SMALL = "seed=7&nodes=36"; // a second of processor time, on a page
withBrowser();

/** The run's digest at this time, which both worlds have then reached. */
async function digest(page, time) {
  const note = page.locator("footer .note");
  await shows(note, ` at ${time} s`);
  const [, found] = /^digest ([0-9a-f]{8}) /.exec(await note.textContent());
  return found;
}

/** What the command prints that the page copies. */
async function repeat(page) {
  await page.getByRole("button", { name: "Copy as command" }).click();
  const command = await page.evaluate(() => navigator.clipboard.readText());
  return execFileSync("sh", ["-c", command], {
    encoding: "utf8",
    env: { PATH: `${process.env.QRES_BUILD}:${process.env.PATH}` },
  });
}

const digestOf = (said) => /Digest ([0-9a-f]{8})/.exec(said)[1];

const copying = { permissions: ["clipboard-read", "clipboard-write"] };

test("a run has the digest of its command, also after power was cut", () =>
  open(
    `${SMALL}&reading=50`,
    async (page) => {
      const calm = await digest(page, "17.50");
      assert.equal(digestOf(await repeat(page)), calm);
      // By keyboard, a little to the right.
      await page.getByRole("button", { name: /^With sharing: position/ }).focus();
      await page.keyboard.press("ArrowRight");
      await page.getByRole("button", { name: "Cut power" }).focus();
      await page.keyboard.press("Enter");
      const dark = await digest(page, "18.00");
      assert.equal(digestOf(await repeat(page)), dark);
      assert.ok(await page.locator("[data-state='5']").count());
      await page.waitForFunction(() => /cut\+17.5\+s\+45/.test(location.hash));
      // Somebody else, with that address.
      await page.reload();
      assert.equal(await digest(page, "18.00"), dark);
    },
    copying,
  ));

test("the default run is labelled as planted, and in the other run nodes find genes", () =>
  open(
    `god?${SMALL}&reading=10`,
    async (page) => {
      const evolved = page.locator("[data-state='4']");
      await digest(page, "15.50");
      await shows(page.locator("main"), "With sharing (planted gene)");
      assert.deepEqual((await evolved.allTextContents()).map(parseFloat), [1, 1]);

      await page.getByRole("combobox", { name: "Genes" }).selectOption("By mutation");
      await shows(page.locator("main"), "With sharing (mutation)");
      assert.equal(await page.getByRole("combobox", { name: "Gene holders" }).count(), 0);
      await page.getByRole("button", { name: "Pause" }).click();
      await page.keyboard.press("Home");
      await shows(page.locator(".reason"), "the storm starts in 1.0 s");
      assert.equal(await evolved.count(), 0);

      await page.keyboard.press("End");
      const last = await digest(page, "45.00");
      const [shared, alone] = (await evolved.allTextContents()).map(parseFloat);
      assert.ok(shared > alone && alone > 0, `${shared} with sharing, ${alone} without`);
      const output = await repeat(page);
      assert.match(output, /^storm-cure\/mutation:/);
      assert.equal(digestOf(output), last);
      assert.match(page.url(), /mutation=1/);
      await fits(page);
    },
    copying,
  ));

test("liars are caught in the round that the command says", () =>
  open(
    `god?${SMALL}&liars=30&reading=60`,
    async (page) => {
      await digest(page, "18.00");
      const [, round] = /the last ban for equivocation was in round (\d+)/.exec(await repeat(page));
      await shows(page.locator("li"), `round ${round}: an attacker was banned`);
    },
    copying,
  ));

/** For each world, the hue and the silhouette of every node. */
function looks(page) {
  return page.locator("canvas").evaluateAll((all) =>
    all.map((canvas) =>
      Array.from({ length: 36 }, (_, i) => {
        const [x, y] = [i % 6, Math.floor(i / 6)].map((at) => ((at + 0.5) * canvas.width) / 6);
        const pixel = (dx, dy) => canvas.getContext("2d").getImageData(x + dx, y + dy, 1, 1).data;
        const isInk = (dx, dy) => pixel(dx, dy)[3] > 99;
        const [red, green, blue] = pixel(0, 0);
        const isPurple = blue > red && red > green + 30;
        const hue = isPurple ? "purple" : red > 2 * Math.max(green, blue) ? "red" : "other";
        if (!isInk(0, 0)) return `${hue} hollow`;
        if (!isInk(0, -7)) return `${hue} dot`;
        return `${hue} ${isInk(0, 9) ? "full" : "star"}`;
      }),
    ),
  );
}

test("panicked nodes are red, evolved nodes are purple stars, and the legend counts them", () =>
  open(`god?${SMALL}&reading=60`, async (page) => {
    await digest(page, "18.00");
    const legends = await page.getByRole("list", { name: /^Legend/ }).evaluateAll((all) =>
      all.map((legend) => {
        const counts = {};
        for (const item of legend.children) {
          counts[item.textContent.trim().split(" ")[1]] = parseInt(item.textContent);
        }
        return counts;
      }),
    );
    const marks = {
      panicked: "red full",
      evolved: "purple star",
      prestorm: "other full",
      adapting: "other hollow",
      calm: "other dot",
    };
    const expected = legends.map((counts) =>
      Object.entries(counts).flatMap(([name, count]) => Array(count).fill(marks[name])).sort(),
    );
    for (const [colorScheme, other] of [["light", "Dark"], ["dark", "Light"]]) {
      await page.emulateMedia({ colorScheme });
      await page.getByRole("button", { name: other, exact: true }).waitFor();
      assert.deepEqual((await looks(page)).map((nodes) => nodes.sort()), expected);
    }
    assert.ok(legends[0].evolved > legends[1].evolved && legends[1].panicked > 0);
    await page.keyboard.press("End");
    await shows(page.locator(".answer"), /^\d+\.\d s with sharing$/);
    await shows(page.locator(".reason"), "without sharing: not reached after 29.0 s");
    await fits(page);
    await isAccessible(page);
  }));

test("who goes back and does something there has another run", () =>
  open(`god?${SMALL}&reading=50`, async (page) => {
    await digest(page, "17.50");
    await page.keyboard.press("Home");
    await shows(page.locator("footer"), "15.00 s");
    await page.getByRole("button", { name: "Split in two" }).click();
    await digest(page, "15.50");
    await page.getByRole("button", { name: "Rejoin" }).waitFor();
    await page.getByRole("combobox", { name: "Nodes" }).selectOption("100");
    await shows(page.locator("footer"), "seed 7, 100 nodes");
    await page.getByRole("button", { name: "Pause" }).waitFor(); // it plays
  }));

test("a run that cannot be says why", () =>
  open("god?deeds=dance+16+s", async (page) => {
    await shows(page.locator("main"), "Cannot run this simulation");
    await shows(page.locator("main p"), /dance/);
  }));
