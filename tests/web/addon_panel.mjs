/*
 * addon_panel.mjs: the add-on's panel behind nginx and the mock of ingress.
 * tests/packages/test_container.py starts those, and passes three tokens.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { enterToken, open, shows, withBrowser } from "./browser.mjs";

const [full, write, operate] = process.argv.slice(2);
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const photograph = (page, name) => process.env.QRES_SCREENSHOTS && page.screenshot({ path: `${process.env.QRES_SCREENSHOTS}/${name}.png` });

withBrowser();
test("an entered token acknowledges and silences, and is not stored", () =>
  open(
    "",
    async (page) => {
      const panel = page.frameLocator("iframe");
      const alert = panel.getByRole("region", { name: "Active alerts", exact: true }).locator("tbody tr");
      const dialog = panel.getByRole("dialog");

      await panel.getByRole("link", { name: "Health" }).first().click();
      await shows(alert, "oven");
      assert.equal(await alert.getByRole("button").count(), 0);
      await enterToken(panel, "a-mistyped-token");
      await shows(dialog, /add-on's option token.*wrong or has been revoked/s);
      await enterToken(panel, write);
      await shows(dialog, "can only add rows");
      await photograph(page, "rejected");
      await enterToken(panel, operate);
      await press(alert, "Acknowledge");
      await shows(alert, /Acknowledged \d{4}-.* by night/);
      await enterToken(panel, full);
      await shows(panel.locator("main"), "Edit rules");
      await press(alert, "Silence…");
      await press(alert, "8 hours");
      await shows(alert, /Silenced until.* by token-file/);
      await photograph(page, "silenced");

      const stored = await page.context().storageState({ indexedDB: true });
      assert.ok(!JSON.stringify([stored, await page.evaluate(() => ({ ...sessionStorage }))]).includes(full));
      await page.frames()[1].evaluate(() => location.reload());
      await shows(panel.locator("header"), "read-token-file (read)");

      await page.context().clearCookies();
      await enterToken(panel, full);
      await shows(dialog, "session of Home Assistant has ended");
    },
    { at: "http://127.0.0.1:8123/", ready: "iframe", expected: /status of 40[134]/ },
  ));
