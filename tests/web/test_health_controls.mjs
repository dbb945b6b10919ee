/* test_health_controls.mjs: rules, acknowledgements, silences, tokens and time zones on a real recorder. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { enterToken, fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { HOUR, iso, READY } from "./explore.mjs";
import { Qresd } from "./qresd.mjs";
import { Recorder } from "./recorder.mjs";
import { OPTIONS, OUTLIERS, startStations } from "./station_fixture.mjs";

const TOKENS = { "token-file": "the-token-of-the-writer", "read-token-file": "the-token-of-the-reader" };
const RULES = ["warm: kitchen:temp > -15", "thawed: kitchen:temp > -13", "long: kitchen:temp > -15 for 9h", "typo: kitchen:tmep > 0"];
const FREEZER = "a,b=c temp";
const recorder = new Recorder();
const options = [
  ...Object.keys(TOKENS).flatMap((name) => [`--${name}`, join(recorder.state, name)]),
  ...RULES.flatMap((rule) => ["--rule", rule]),
];

const CHANGING = /cknowledge|ilence|Edit rules|Set up|^Rules|^(Un)?pin|Rename|Send test/i;
/** The secrets of the named tokens. */
const named = {};
const runToken = (...words) => execFileSync(join(process.env.QRES_BUILD, "qres"), ["token", ...words, "--state", recorder.state], { encoding: "utf8", stdio: "pipe" }).trim();

async function ask(path, body, token = TOKENS["token-file"]) {
  const headers = { authorization: `Bearer ${token}` };
  const response = await fetch(recorder.address + path, { headers, body, method: body ? "POST" : "GET" });
  assert.ok(response.ok, path);
  return response;
}
const stored = async (name) => (await (await ask("api/v1/alerts")).json()).alerts.find(({ rule }) => rule === name);
const row = (page, name, hasText) => page.getByRole("region", { name, exact: true }).locator("tbody tr").filter({ hasText });
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const visit = (hash, token, use, more) =>
  open(hash, use, { at: recorder.address, httpCredentials: { username: "any", password: TOKENS[token] ?? named[token] }, ...more });

withBrowser();
before(async () => {
  for (const [name, token] of Object.entries(TOKENS)) writeFileSync(join(recorder.state, name), token, { mode: 0o600 });
  await startStations(recorder, ...options);
  for (const [name, ...words] of [
    ["night", "operate"],
    ["gateway", "write", "--max-series", "1"],
    ["guest", "operate", "--stream", "kitchen"],
    ["cook", "full", "--stream", "kitchen"],
  ]) {
    named[name] = runToken("create", name, "--role", ...words);
  }
  const now = Date.now();
  const lines = Array.from({ length: 72 }, (_, i) => `kitchen,device=a\\,b\\=c temp=${i < 71 ? -20 - (i % 5) : -12} ${now - (71 - i) * HOUR}`);
  await ask("write?precision=ms", lines.join("\n"));
});
after(() => recorder.end());

test("rules show their states, and a reader gets the buttons of an entered token", () =>
  visit(
    "health?stream=kitchen",
    "read-token-file",
    async (page) => {
      await shows(row(page, "Rules", "warm"), /Rule firing.*1 matching, 1 firing/s);
      await shows(row(page, "Rules", "long"), "Rule pending");
      await shows(row(page, "Rules", "typo"), "Waiting for data");
      await shows(row(page, "Sensors", FREEZER), "Rule firing");
      await shows(row(page, "Sources", "kitchen"), "line protocol over HTTP");
      await shows(row(page, "Active alerts", "thawed"), FREEZER);
      assert.doesNotMatch(await page.locator("main").textContent(), /\\/);

      const alert = row(page, "Active alerts", "warm");
      const dialog = page.getByRole("dialog");
      await shows(page.locator("header"), "read-token-file (read)");
      assert.equal(await page.getByRole("button", { name: CHANGING }).count(), 0);
      await enterToken(page, named.gateway);
      await shows(dialog, "gateway can only add rows");
      await enterToken(page, "a-mistyped-token");
      await shows(dialog, "wrong or has been revoked");
      await isAccessible(page);
      await page.keyboard.type(`${named.night}\n`);
      await shows(page.locator("header"), "night (operate)");
      await press(alert, "Acknowledge");
      await shows(alert, /Acknowledged \d{4}-.* by night/);
      await shows(row(page, "Changes", "acknowledged"), /^night.*acknowledged the alert on kitchen/s);
      assert.equal(await page.getByRole("button", { name: "Edit rules" }).count(), 0);

      await press(alert, "Silence…");
      await fits(page, true, [[1024, 640], [390, 844]]);
      const start = Date.now() - 1000;
      await press(alert, "8 hours");
      await shows(alert, /Silenced until.* by night/);
      await shows(row(page, "Silences", "Rule warm"), "night");
      await shows(page.locator(".reason"), "1 acknowledged; 1 silenced");
      const since = (await stored("warm")).silenced_until_ms - 8 * HOUR;
      assert.ok(start <= since && since <= Date.now());
      assert.equal((await stored("thawed")).silence, null);
      assert.equal(await page.evaluate(() => localStorage.length + sessionStorage.length), 0);
      const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Export CSV")]);
      assert.match(readFileSync(await download.path(), "utf8"), /,warm,.*,night,night$/m);
      await page.getByRole("button", { name: /^Token / }).click();
      await press(dialog, "Forget token");
      await shows(alert, /UTC\S*\s*Acknowledged/);
    },
    { expected: /status of 401/ },
  ));

test("Health has each writer's last contact and series", () =>
  visit("health", "read-token-file", async (page) => {
    await shows(row(page, "Writers", "gateway"), /none since the start.*0 of 1$/s);
    await ask("write", "porch temp=3", named.gateway);
    await shows(row(page, "Writers", "gateway"), /Quota reached.*UTC.*127\.0\.0\.1\s*1 of 1$/s);
    await shows(row(page, "Writers", "token-file"), "1, no quota");
  }));

test("an entered token with a limit has buttons only for its streams, until it is revoked", () =>
  visit(
    "health",
    "read-token-file",
    async (page) => {
      const alert = row(page, "Active alerts", "thawed");
      await enterToken(page, named.guest);
      await shows(alert, /Acknowledge\s*Silence…/);
      assert.equal(await row(page, "Active alerts", "st07").getByRole("button").count(), 0);
      runToken("revoke", "guest");
      await shows(page.locator("header"), "read-token-file (read)");
      assert.equal(await page.getByRole("button", { name: CHANGING }).count(), 0);
      await page.reload();
      await shows(row(page, "Changes", "guest"), /^Command line.*user ID.*revoked the token guest/s);
    },
    { expected: /status of 401/ },
  ));

// The browser logs each failed request as an error.
test("a limited token gets only the pages and requests that work", () =>
  visit("hive", "cook", async (page) => {
    const main = page.locator("main");
    await shows(page.locator("article"), /Rule firing.*Acknowledged by night/s);
    await shows(page.locator("header"), /1 stream recorded.*cook \(full\)/s);
    assert.equal(await page.getByRole("link", { name: /Hive Mind/ }).count(), 0);
    assert.equal(await page.getByRole("button", { name: CHANGING }).count(), 0);
    await page.locator("article li a").click();
    await page.waitForSelector(READY);
    assert.equal(await page.getByRole("button", { name: CHANGING }).count(), 0);
    await page.getByRole("link", { name: /^Health/ }).click();
    await shows(row(page, "Sensors", FREEZER), "Rule firing");
    await press(row(page, "Active alerts", "thawed"), "Acknowledge");
    await shows(row(page, "Active alerts", "thawed"), "by cook");
    assert.doesNotMatch(await main.textContent(), /st07|Edit rules|Disk use|Writers|Changes|Cannot/);
    await page.getByRole("link", { name: /Neural Graph/ }).click();
    await press(page, "Live stream");
    await shows(page.locator("header"), "Live, kitchen");
  }));

test("after a crash, the full token undoes both", async () => {
  await recorder.kill();
  await recorder.start(...options, ...OPTIONS);
  await visit("health", "token-file", async (page) => {
    const alert = row(page, "Active alerts", "warm");
    await press(alert, "Unacknowledge");
    await press(row(page, "Silences", "Rule warm"), "End silence");
    await shows(alert, /Acknowledge\s*Silence…\s*$/);
    const { acknowledged_ms, silence } = await stored("warm");
    assert.deepEqual([acknowledged_ms, silence], [null, null]);
  });
});

test("a silence is planned in the page's time zone, covers an alert and is ended", () =>
  visit(
    "health",
    "night",
    async (page) => {
      const dialog = page.getByRole("dialog");
      const planned = row(page, "Planned silences", "<b>defrost");
      await page.getByLabel("Time zone").focus();
      await page.getByLabel("Time zone").selectOption("Asia/Tokyo");
      await press(page, "Plan a silence");
      await dialog.getByLabel("Stream, or selector").fill("kitchen:temp > 5");
      await dialog.getByLabel("Comment").fill("<b>defrost");
      await press(dialog, "Plan silence");
      await shows(dialog.getByRole("alert"), "without a condition");
      await isAccessible(page);
      await dialog.getByLabel("Stream, or selector").fill("kitchen:tmep");
      await press(dialog, "Plan silence");
      await shows(dialog.getByRole("alert"), /Not planned.*no such field/);
      await dialog.getByLabel("Stream, or selector").fill("kitchen:temp");
      await press(dialog, "Plan silence");
      await shows(planned, /kitchen:temp.*UTC\+09:00.*night/s);
      await shows(row(page, "Active alerts", "warm"), /Silence….*Silenced until.*by night/s);
      const [{ from_ms, until_ms }] = (await (await ask("api/v1/alerts")).json()).planned_silences;
      assert.equal(Math.round((until_ms - from_ms) / HOUR), 2);
      assert.equal(Math.abs(Math.round((Date.now() - from_ms) / HOUR)), 0);
      await press(planned, "End silence");
      await shows(row(page, "Active alerts", "warm"), /Acknowledge\s*Silence…\s*$/);
    },
    { expected: /status of 400/ },
  ));

test("a past alert opens at its time, and the remembered zone applies to every page", () =>
  visit("health", "read-token-file", async (page) => {
    const [{ time }] = OUTLIERS;
    const shown = `${iso(time + 9 * HOUR).slice(0, 16).replace("T", " ")} UTC+09:00`;
    const menu = page.getByLabel("Time zone");
    await menu.focus();
    await menu.selectOption("Asia/Tokyo");
    await shows(row(page, "Active alerts", "st07"), /Offline.*UTC\+09:00/s);
    await page.reload();
    await page.getByLabel("List every reason").check();
    await page.getByRole("searchbox").fill("124 is outside");
    await row(page, "Past alerts", shown).getByRole("link", { name: "st05 temp" }).click();
    await page.waitForSelector(READY);
    const range = await page.locator(".chart").evaluate(({ plot }) => [plot.scales.x.min, plot.scales.x.max]);
    assert.deepEqual(range, [time - 3 * HOUR, time + 3 * HOUR]);
    await shows(page.locator("main"), shown);
    for (const name of [/Hive Mind/, /Neural Graph/, /Weather Replay/]) {
      await page.getByRole("link", { name }).click();
      await shows(page.locator("h1"), name);
      await shows(page.locator("main"), "UTC+09:00");
    }
    await menu.selectOption("UTC");
    await shows(page.locator("header .status"), /2016-\d\d-\d\d \d\d:\d0 UTC$/);
    assert.doesNotMatch(await page.locator("main").textContent(), /UTC\+/);
  }));

test("an unchecked sensor has a reason, and a read-only recorder offers no changes", async (t) => {
  await recorder.kill();
  const readOnly = new Qresd(["--state", recorder.state, "--http", "0", "--http-read-only", "yes", "--follow", "x=x.csv", ...options], recorder.state);
  t.after(() => readOnly.kill());
  recorder.port = await readOnly.port;
  while ((await (await ask("api/v1/streams/kitchen/checks")).json()).sensors.length === 0) {
    await new Promise((done) => setTimeout(done, 200));
  }
  await visit(
    "health?stream=kitchen",
    "token-file",
    async (page) => {
      await shows(row(page, "Sensors", FREEZER), /Unchecked.*too few complete days/s);
      assert.equal(await page.getByRole("button", { name: CHANGING }).count(), 0);
      await page.getByRole("button", { name: /^Token / }).click();
      await shows(page.getByRole("dialog"), "http-read-only allows no changes");
    },
  );
});
