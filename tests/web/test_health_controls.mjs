/* test_health_controls.mjs: rules, acknowledgements, silences, tokens and time zones on a real recorder. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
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

async function ask(path, body) {
  const headers = { authorization: `Bearer ${TOKENS["token-file"]}` };
  const response = await fetch(recorder.address + path, { headers, body, method: body ? "POST" : "GET" });
  assert.ok(response.ok, path);
  return response;
}
const stored = async (name) => (await (await ask("api/v1/alerts")).json()).alerts.find(({ rule }) => rule === name);
const row = (page, name, hasText) => page.getByRole("region", { name, exact: true }).locator("tbody tr").filter({ hasText });
const press = (within, name) => within.getByRole("button", { name, exact: true }).click();
const visit = (hash, token, use, more) =>
  open(hash, use, { at: recorder.address, httpCredentials: { username: "any", password: TOKENS[token] }, ...more });

withBrowser();
before(async () => {
  for (const [name, token] of Object.entries(TOKENS)) writeFileSync(join(recorder.state, name), token, { mode: 0o600 });
  await startStations(recorder, ...options);
  const now = Date.now();
  const lines = Array.from({ length: 72 }, (_, i) => `kitchen,device=a\\,b\\=c temp=${i < 71 ? -20 - (i % 5) : -12} ${now - (71 - i) * HOUR}`);
  await ask("write?precision=ms", lines.join("\n"));
});
after(() => recorder.end());

test("rules show their states, and a reader needs the full token once", () =>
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
      await press(alert, "Acknowledge");
      await press(dialog, "Cancel");
      await press(alert, "Acknowledge");
      await dialog.locator("input").fill("a-mistyped-token");
      await press(dialog, "Continue");
      await shows(dialog, "wrong or read-only");
      await isAccessible(page);
      assert.equal((await stored("warm")).acknowledged_ms, null);
      await page.keyboard.type(`${TOKENS["token-file"]}\n`);
      await shows(alert, /Acknowledged \d{4}-/);

      await press(alert, "Silence…");
      await fits(page, true, [[1024, 640], [390, 844]]);
      const start = Date.now() - 1000;
      await press(alert, "8 hours");
      await shows(alert, "Silenced until");
      await shows(page.locator(".reason"), "1 acknowledged; 1 silenced");
      const since = (await stored("warm")).silenced_until_ms - 8 * HOUR;
      assert.ok(start <= since && since <= Date.now());
      assert.equal((await stored("thawed")).silence, null);
      assert.equal(await page.evaluate(() => localStorage.length + sessionStorage.length), 0);
    },
    { expected: /status of 40[13]/ },
  ));

test("after a crash, a writer undoes both without a prompt", async () => {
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

test("an unchecked sensor has a reason, and a read-only recorder explains its refusal", async (t) => {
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
      await press(row(page, "Active alerts", "warm"), "Acknowledge");
      await shows(page.getByRole("alert"), /Not changed.*http-read-only/);
    },
    { expected: /status of 403/ },
  );
});
