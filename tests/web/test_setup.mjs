/* test_setup.mjs: an owner goes from the first readings to a delivered notification, using only the pages. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { enterToken, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { TIMEOUT_MS } from "./chromium.mjs";
import { Recorder } from "./recorder.mjs";

const HOUR = 3600000;
const TOKENS = { "token-file": "the-token-of-the-writer", "read-token-file": "the-token-of-the-reader" };
const site = new Recorder();
const delivered = [];
const target = createServer(async (request, response) => {
  delivered.push(await json(request));
  response.end();
});

const options = () => [
  ...["--influx", "yes", "--watch-days", "0", "--anomaly-sensitivity", "off", "--webhook", `http://127.0.0.1:${target.address().port}/`],
  ...Object.keys(TOKENS).flatMap((name) => [`--${name}`, join(site.state, name)]),
];
const visit = (hash, use, token = "token-file") =>
  open(hash, use, { at: site.address, httpCredentials: { username: "any", password: TOKENS[token] }, expected: /status of 40[03]/ });
const press = (scope, name) => scope.getByRole("button", { name, exact: true }).click();

async function write(lines, query = "") {
  const headers = { authorization: `Bearer ${TOKENS["token-file"]}` };
  assert.equal((await fetch(`${site.address}write?precision=ms${query}`, { method: "POST", headers, body: lines.join("\n") })).status, 204);
}

async function post(path, form) {
  const headers = { authorization: `Bearer ${TOKENS["token-file"]}` };
  assert.ok((await fetch(`${site.address}api/v1/${path}`, { method: "POST", headers, body: new URLSearchParams(form) })).ok, path);
}

async function notification(kind) {
  for (const start = Date.now(); !delivered.some((one) => one.kind === kind); await sleep(100)) assert.ok(Date.now() - start < TIMEOUT_MS, kind);
  return delivered.find((one) => one.kind === kind);
}

withBrowser();
before(async () => {
  await new Promise((done) => target.listen(0, "127.0.0.1", done));
  for (const [name, token] of Object.entries(TOKENS)) writeFileSync(join(site.state, name), token, { mode: 0o600 });
  await site.start(...options());
});
after(async () => {
  await site.end();
  target.close();
});

test("from an empty recorder to a notification with the device's new name", () =>
  visit("overview", async (page) => {
    const dialog = page.getByRole("dialog");
    await shows(page.locator("main"), "Send your first reading");
    // In each of the last three days, it was warm for two hours.
    const now = Date.now();
    await write(Array.from({ length: 72 }, (_, i) => `cold\\ store,device=f\\,1 temp=${i % 24 === 5 || i % 24 === 6 ? -12 : -20} ${now - (71 - i) * HOUR}`));
    await press(page, "Set up: f,1");
    await dialog.getByLabel("Name").fill("<i>Freezer");
    await dialog.getByLabel("Group").fill("Cellar");
    await press(dialog, "Save name");
    await shows(dialog.getByRole("heading").first(), "Set up <i>Freezer");
    await isAccessible(page);

    await press(dialog, "Add rule");
    await dialog.getByLabel("Value").fill("-15,5");
    await shows(dialog.getByRole("alert"), /not valid: expected a number/);
    assert.ok(await dialog.getByRole("button", { name: "Save rule" }).isDisabled());
    await dialog.getByLabel("Value").fill("−15");
    await shows(dialog.getByRole("status"), /would have fired 3 times in the 2 d 23 h/);
    await shows(dialog.getByRole("listitem").first(), /2 h, worst −12/);
    await page.setViewportSize({ width: 390, height: 844 });
    assert.ok(await dialog.evaluate((one) => one.scrollWidth <= one.clientWidth));
    await isAccessible(page);
    await dialog.getByLabel("Duration", { exact: true }).fill("180");
    await shows(dialog.getByRole("status"), "would never have fired");
    await dialog.getByLabel("Duration", { exact: true }).fill("");
    await press(dialog, "Save rule");
    await shows(dialog.getByRole("status"), "“<i>Freezer temp high” is in effect");
    await press(dialog, "Close");
    await shows(page.locator("main"), /Cellar.*<i>Freezer.*Rule “<i>Freezer temp high” \(> −15\)/s);

    await write(["cold\\ store,device=f\\,1 temp=-3"]);
    assert.match((await notification("firing")).text, /Freezer temp is above -15/);
  }));

test("after a crash, a reader changes the rule from its chart with the full token, and undoes its removal", async () => {
  await site.kill();
  await site.start(...options(), "--rule", "dead: *:temp no data for 3h");
  await visit("explore?stream=cold+store", async (page) => {
    const dialog = page.locator("dialog.setup");
    await enterToken(page, TOKENS["token-file"]);
    await page.getByRole("button", { name: /^Set up: / }).click();
    await shows(dialog, /dead.*From the configuration file/s);
    assert.equal(await dialog.getByRole("button", { name: /dead/ }).count(), 0);
    await press(dialog, "Change <i>Freezer temp high");
    assert.equal(await dialog.getByLabel("Value").inputValue(), "-15");
    await dialog.getByLabel("Value").fill("0");
    await dialog.getByLabel("Further clauses").fill("priority 5");
    await press(dialog, "Save rule");
    await shows(dialog, "> 0 priority 5");
    assert.match((await notification("recovered")).text, /the rule was changed/);
    await press(dialog, "Remove <i>Freezer temp high");
    await shows(dialog.getByRole("status"), "is removed");
    await press(dialog, "Undo");
    await shows(dialog, "> 0 priority 5");
  }, "read-token-file");
});

test("an open dialog does not undo what another tab has saved", () =>
  visit("overview", async (page) => {
    const dialog = page.getByRole("dialog");
    const name = "<i>Freezer temp high";
    const rule = (limit) => ({ name, replaces: name, expression: `"cold store:temp"{device="f,1"} > ${limit}` });
    await press(page, "Set up: <i>Freezer");
    await shows(dialog, "> 0 priority 5");
    await post("devices", { stream: "cold store", key: "device=f\\,1", name: "Chest", group: "Cellar" });
    await dialog.getByLabel("Group").fill("Shop");
    await press(dialog, "Save name");
    await shows(dialog.getByRole("status"), "are saved");
    assert.deepEqual([await dialog.getByLabel("Name", { exact: true }).inputValue(), await dialog.getByLabel("Group").inputValue()], ["Chest", "Shop"]);

    await press(dialog, `Change ${name}`);
    await post("rules", rule(1));
    await dialog.getByLabel("Value").fill("2");
    await press(dialog, "Save rule");
    await shows(dialog.getByRole("alert"), /Nothing was changed.*> 1”/);
    await press(dialog, "Save rule");
    await shows(dialog, "> 2 priority 5");
    await post("rules", rule(3));
    await press(dialog, `Remove ${name}`);
    await shows(dialog.getByRole("alert"), /Nothing was changed.*> 3”/);
  }));

test("a rule from a card checks exactly that device", () =>
  visit("overview", async (page) => {
    const dialog = page.getByRole("dialog");
    const lines = ["tank,device=t1 level=1", "tank,device=t1,probe=aux level=1"];
    await write(lines, "&db=house");
    await write(lines, "&db=barn");
    await post("devices", { stream: "tank", key: "device=t1", name: "Main tank" });
    await page.reload();
    await press(page, "Set up: Main tank");
    await press(dialog, "Add rule");
    await dialog.getByLabel("Value").fill("5");
    await shows(dialog.getByRole("status"), "would never have fired");
    await press(dialog, "Save rule");
    await shows(dialog, 'tank@house@autogen:level{device=t1,*=""} > 5');
  }));
