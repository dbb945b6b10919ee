/* test_protection.mjs: the link of a notification, the heartbeat, and alerts of an unprotected site. */
import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import { after, before, test } from "node:test";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { Recorder } from "./recorder.mjs";

const recorder = new Recorder();
const links = [];
let arrived = () => {};
const row = (page, name) => page.getByRole("region", { name, exact: true }).locator("tbody tr");

/** A webhook, a dead-man service that lacks the check, and a proxy with a path prefix. */
const server = createServer(async (asked, answer) => {
  const { url, method, headers } = asked;
  if (url.startsWith("/shop/")) {
    const target = { host: "127.0.0.1", port: recorder.port, path: url.slice("/shop".length), method, headers };
    asked.pipe(request(target, (reply) => reply.pipe(answer.writeHead(reply.statusCode, reply.headers))).on("error", () => answer.destroy()));
    return;
  }
  if (url === "/hook") {
    links.push(JSON.parse(Buffer.concat(await asked.toArray())).link);
    arrived();
  }
  answer.writeHead(url === "/hook" ? 200 : 404).end();
});

async function follow(value, use, options) {
  await Promise.all([new Promise((done) => (arrived = done)), recorder.post(`temp\n${value}\n`)]);
  const [at, hash] = links.at(-1).split("#");
  await open(hash, use, { at, ...options });
}

withBrowser();
before(async () => {
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  const url = `http://127.0.0.1:${server.address().port}`;
  await recorder.start("--rule", "warm: box:temp > -15", "--webhook", `${url}/hook`, "--heartbeat", `${url}/ping`, "--dashboard-url", `${url}/shop`);
});
after(async () => {
  await recorder.end();
  server.closeAllConnections();
  server.close();
});

test("a link behind a prefix opens its alert on a phone, ready to acknowledge", () =>
  follow(
    -6,
    async (page) => {
      const alert = row(page, "Alert from the notification");
      await shows(alert, /Rule firing.*warm: above -15/s);
      const button = alert.getByRole("button", { name: "Acknowledge" });
      assert.ok((await button.boundingBox()).y < 600);
      await button.click();
      await shows(alert, /Acknowledged \d{4}-/);
      await shows(row(page, "Heartbeat"), /Failing.*HTTP 404/s);
      await isAccessible(page);
      await fits(page, true, [[390, 844]]);
    },
    { viewport: { width: 390, height: 844 } },
  ));

test("an alert that has ended is not shown as firing", () =>
  follow(-20, async (page) => {
    await shows(row(page, "Alert from the notification"), "Rule fired");
    await shows(row(page, "Past alerts"), "Rule fired");
    assert.doesNotMatch(await page.locator("main").textContent(), /Rule firing/);
    assert.equal(await page.getByRole("button", { name: /cknowledge/ }).count(), 0);
    await shows(row(page, "Past alerts"), /Acknowledged .* by local-admin/);
    await page.evaluate(() => (location.hash = "health?alert=0123456789abcdef"));
    await shows(page.locator("main"), "This alert is no longer stored.");
  }));

test("each cause of an unprotected site has a name, and counts once", async () => {
  const now = Date.now();
  const alert = (series, text, end_ms = null) => ({ kind: "unprotected", stream: "recorder", series, node: null, id: series, start_ms: now - 9e6, end_ms, text });
  const alerts = [alert("reload", "the reload was refused"), alert("target:webhook", "HTTP 401"), alert("gap", "recording was interrupted", now - 6e5)];
  const route = async (page) => {
    await page.route("**/api/v1/alerts*", (asked) => {
      const wantsActive = asked.request().url().includes("active");
      return asked.fulfill({ json: { alerts: alerts.slice(0, wantsActive ? 2 : 3), incidents: [], dropped: 0, writes: true } });
    });
    await page.route("**/api/status*", async (asked) => {
      const json = await recorder.ask("/api/status");
      Object.assign(json.notifications.targets[0], { is_failing: true, problem: "HTTP 401" });
      await asked.fulfill({ json });
    });
  };
  await open(
    "health",
    async (page) => {
      await shows(row(page, "Past alerts"), /Recording.*Interrupted/s);
      assert.deepEqual((await row(page, "Active alerts").locator("th").allTextContents()).map((text) => text.trim()).sort(), ["Configuration", "Notifications to webhook"]);
      await shows(row(page, "Active alerts"), /Not protected.*reload was refused/s);
    },
    { at: recorder.address, route },
  );
});
