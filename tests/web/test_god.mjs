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
      await page.getByRole("button", { name: /^With gossip: position/ }).focus();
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

/** Nodes by the look of their middle: full, or else hollow; dots are small. */
function looks(page) {
  return page.locator("canvas").evaluateAll((all) =>
    all.map((canvas) => {
      const whole = [0, 0, canvas.width, canvas.height];
      const pixels = canvas.getContext("2d").getImageData(...whole).data;
      const cell = canvas.width / 6;
      const found = { full: 0, hollow: 0, dot: 0 };
      for (let i = 0; i < 36; i++) {
        const [x, y] = [((i % 6) + 0.5) * cell, (Math.floor(i / 6) + 0.5) * cell];
        const isInk = (dx) => pixels[(Math.floor(y) * canvas.width + Math.floor(x + dx)) * 4 + 3] > 99;
        if (!isInk(0)) found.hollow++;
        else if (isInk(5)) found.full++;
        else found.dot++;
      }
      return found;
    }),
  );
}

test("the legend counts what the pictures show", () =>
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
    const seen = await looks(page);
    legends.forEach(({ storm = 0, prestorm = 0, recovered = 0, adapting = 0, calm = 0 }, i) => {
      assert.deepEqual(seen[i], {
        full: storm + prestorm,
        hollow: recovered + adapting,
        dot: calm,
      });
    });
    assert.ok(legends[0].recovered > legends[1].recovered);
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
