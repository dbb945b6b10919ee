/*
 * addon_panel.mjs: the add-on's panel behind nginx and the mock of ingress.
 * tests/packages/test_container.py starts those, and passes the three tokens.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { open, shows, withBrowser } from "./browser.mjs";

const [full, ...others] = process.argv.slice(2);
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const photograph = (page, name) => process.env.QRES_SCREENSHOTS && page.screenshot({ path: `${process.env.QRES_SCREENSHOTS}/${name}.png` });

withBrowser();
test("only the full token acknowledges and silences, and it is not stored", () =>
  open(
    "",
    async (page) => {
      const panel = page.frameLocator("iframe");
      const alert = panel.getByRole("region", { name: "Active alerts", exact: true }).locator("tbody tr");
      const dialog = panel.getByRole("dialog");
      const enter = async (token) => {
        await dialog.locator("input").fill(token);
        await Promise.all([page.waitForResponse(/acknowledge/), press(dialog, "Continue")]);
      };

      await panel.getByRole("link", { name: "Health" }).first().click();
      await press(alert, "Acknowledge");
      await shows(dialog, "add-on's option token");
      for (const token of ["a-mistyped-token", ...others]) {
        await enter(token);
        await shows(dialog, "wrong or read-only");
      }
      await photograph(page, "rejected");
      await enter(full);
      await shows(alert, /Acknowledged \d{4}-/);
      await press(alert, "Silence…");
      await press(alert, "8 hours");
      await shows(alert, "Silenced until");
      await photograph(page, "silenced");

      const stored = await page.context().storageState({ indexedDB: true });
      assert.ok(!JSON.stringify([stored, await page.evaluate(() => ({ ...sessionStorage }))]).includes(full));
      await page.frames()[1].evaluate(() => location.reload());
      await press(alert, "Unacknowledge");
      await press(dialog, "Cancel");

      await page.context().clearCookies();
      await press(alert, "Unacknowledge");
      await shows(alert, "session of Home Assistant has ended");
    },
    { at: "http://127.0.0.1:8123/", ready: "iframe", expected: /status of 40[134]/ },
  ));
