/* test_hive.mjs: Hive Mind and Health with generated responses for large or rare fleets. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { fits, open, shows, withBrowser } from "./browser.mjs";
import { answering, member, served, swarm } from "./swarm.mjs";

withBrowser();

const map = (page) => page.getByRole("listbox");
const camera = async (page) => (await map(page).getAttribute("data-camera")).split(" ").map(Number);
const fact = (page, name) => page.locator(`dt:text-is("${name}") + dd`);
const row = (page, name, hasText) =>
  page.getByRole("region", { name }).locator("tbody tr").filter({ hasText });
const alone = (status) => ({ route: served(answering([], { node: undefined, ...status })) });

/** Records the texts and particle positions that the canvases draw. */
function spy() {
  const { prototype } = CanvasRenderingContext2D;
  const { fillText, arc } = prototype;
  Object.assign(window, { texts: new Set(), dots: new Set() });
  prototype.fillText = function (...words) {
    window.texts.add(words[0]);
    fillText.apply(this, words);
  };
  prototype.arc = function (...words) {
    if (this.canvas.classList.contains("particles")) window.dots.add(words.join());
    arc.apply(this, words);
  };
}

test("zoom reveals details, and particles move only when nodes publish", () => {
  const members = swarm(100);
  delete members[49].detail;
  let isPublishing = false;
  return open(
    "hive?mark=node+50",
    async (page) => {
      await shows(page.locator(".answer"), "10 active alerts");
      await shows(page.locator(".legend"), "Recovering: 10");
      for (const name of ["CPU", "Memory"]) await shows(fact(page, name), "not reported");
      await page.getByRole("searchbox").fill("60");
      await shows(fact(page, "Memory"), "6.0 MB");
      assert.equal(await page.evaluate(() => texts.has("Memory")), false);
      for (let i = 0; i < 10; i++) await map(page).press("+");
      await page.waitForFunction((text) => texts.has(text), members[59].address);
      await map(page).press("Escape");
      await shows(fact(page, "Address"), "192.0.2.1:7387");
      await map(page).click();
      await shows(page.getByRole("option"), "Node 60, Online");
      await map(page).press("0");
      assert.equal(await page.evaluate(() => dots.size), 0);
      isPublishing = true;
      await page.waitForFunction(() => dots.size > 1000);
      await fits(page);
    },
    {
      route: async (page) => {
        await page.addInitScript(spy);
        await served(answering(members, {}, () => isPublishing))(page);
      },
    },
  );
});

test("ten thousand nodes zoom from 0.1x to 8x around the pointer", () =>
  open(
    "hive",
    async (page) => {
      await shows(page.locator(".legend"), "Online: 8,000");
      const box = await map(page).boundingBox();
      const [x, y] = [Math.round(box.x + 200), Math.round(box.y + 100)];
      const [width, height] = await map(page).evaluate((one) => [one.clientWidth, one.clientHeight]);
      const under = async () => {
        const [left, top, zoom] = await camera(page);
        return [left + (x - box.x - width / 2) / zoom, top + (y - box.y - height / 2) / zoom];
      };
      const before = await under();
      await page.mouse.move(x, y);
      for (const [by, zoom] of [[-5000, 8], [5000, 0.1]]) {
        await page.mouse.wheel(0, by);
        await page.waitForSelector(`[data-camera$=" ${zoom}"]`);
        (await under()).forEach((value, i) => assert.ok(Math.abs(value - before[i]) < 1e-6));
      }
      await map(page).press("End");
      await shows(page.getByRole("option"), "Node 10000,");
      const [left] = await camera(page);
      await map(page).press("Shift+ArrowRight");
      assert.ok((await camera(page))[0] > left);
    },
    { route: served(answering(swarm(10000))) },
  ));

test("devices, targets, neighbours and a thousand streams are listed, the worst first", () => {
  const streams = Array.from({ length: 1000 }, (_, i) => ({
    ...{ name: `s${i}`, source: "post", rows_read: 5, rows_safe: 1, silent_s: 70 },
  }));
  const device = { name: "<b>barn", rows_lost: 2, frames_waiting: 3, last_frame: "2026-01-02T03:04:05Z" };
  streams[700].uplinks = { devices: [device] };
  const target = { url: "http://hub.example", problem: "timed out", last_contact: 86400 };
  const forward = { targets: [{ ...target, sent: 9, backlog: 1200, rejected: 1, dropped: 0 }] };
  const alerts = [{ kind: "forward-failed", stream: "site", series: target.url, node: null, start_ms: 1, end_ms: null, text: target.problem }];
  const places = ["healthy", "suspect", "frozen", "missing"].map((state, i) => ({
    ...{ place: i + 1, column: "t", state, value: 11, expected: 11.9, bound: 1.2, since_s: 1.7e9 },
  }));
  const neighbourhood = { serial: 1, swarm: "hill", peers: [], speakers: [], sent_bytes: 0, places };
  return open(
    "health?stream=s700",
    async (page) => {
      await shows(row(page, "Sources", "s700"), /1 min 10 s ago.*2 rows lost4 rows not synced/s);
      await shows(row(page, "Uplink devices", "<b>barn"), /2026-01-02 03:04:05 UTC.*2 rows lost3 frames/s);
      await shows(row(page, "Forwarding", "hub"), /1970-01-02.*1 row rejected1,200 rows unsent/s);
      await shows(row(page, "Neighbouring", "Node 4"), "11.9 ± 1.2");
      const subjects = await row(page, "Active alerts", "").locator("th").allTextContents();
      assert.deepEqual(subjects, [`Forwarding ${target.url}`, "Node 4: t hill", "Node 3: t hill", "Node 2: t hill", "<b>barn s700"]);
      await page.getByRole("link", { name: "Node 2: t" }).first().click();
      await shows(fact(page, "Status"), "Faulty");
    },
    { ...alone({ streams, forward, neighbourhood, alerts }), timezoneId: "UTC" },
  );
});

test("without a swarm, the graph shows the recorder and its streams", () =>
  open(
    "hive",
    async (page) => {
      await shows(fact(page, "Linked to"), "box");
      await map(page).press("ArrowRight");
      await shows(fact(page, "Stored"), "200 rows");
    },
    alone({ streams: [{ name: "box", rows_read: 200, rows_safe: 200, silent_s: 1 }] }),
  ));

test("what changes is told once, and what makes no sense is dropped", () => {
  const members = swarm(1200, 0);
  const answer = answering(members);
  let isBroken = false;
  let socket;
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "No active alerts");
      members[6] = { ...member(7, "storm", { since_s: 0 }), stamp: 5000 };
      await shows(page.locator(".answer"), "1 active alert");
      await shows(page.locator(".events li"), "Node 7: storm");
      members[6] = { ...members[6], healed_by: 9, stamp: 5001 };
      await shows(page.locator(".events li"), "Node 7: recovering");
      assert.equal(await page.locator(".events li").count(), 2);

      socket.send("{");
      socket.send(`{"kind": "storm", "stream": "s", "text": "${"x".repeat(5000)}"}`);
      socket.send('{"kind": "storm", "stream": "s", "text": 5}');
      await shows(page.locator("footer"), "3 malformed messages dropped");
      socket.send('{"kind": "storm", "stream": "box", "text": "is odd", "time": ""}');
      await shows(page.locator(".events li"), "box: is odd");
      isBroken = true;
      await shows(page.locator("header"), "No response since");
      isBroken = false;
      await shows(page.locator("header"), "Live, 1,200 of 1,200 nodes responding");
    },
    {
      route: served(
        (address) => (isBroken ? { process: {}, streams: "none" } : answer(address)),
        (one) => (socket = one),
      ),
    },
  );
});

test("nobody asks for a page that is not seen, and who comes back has the news", () => {
  const members = swarm(100, 0);
  const answer = answering(members);
  const instrument = () => {
    const { fetch } = window;
    window.requests = [];
    window.fetch = (url, options) => {
      window.requests.push(String(url));
      return fetch(url, options);
    };
    window.setHidden = (value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    };
  };
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "No active alerts");
      await page.waitForFunction(() => {
        // The request for alerts is the last one of a poll.
        if (!requests.at(-1).includes("api/v1/alerts")) return false;
        requests.length = 0;
        setHidden(true);
        return true;
      });
      members[6] = member(7, "storm", { since_s: 3 });
      await page.clock.runFor(10000); // five polling periods
      assert.deepEqual(await page.evaluate(() => requests), []);
      await page.evaluate(() => setHidden(false));
      await shows(page.locator(".answer"), "1 active alert");
      members[6] = member(7, "calm", { heard_s: 400, is_silent: true });
      await shows(page.locator(".events li"), "Node 7: overdue");
      await shows(page.locator("header"), "99 of 100 nodes responding");
    },
    {
      route: async (page) => {
        await page.clock.install();
        await page.addInitScript(instrument);
        await served(answer)(page);
      },
    },
  );
});

test("the inspector and Health give the reason for distrust", () => {
  const reputation = [
    { author: 2, points: 0.05, trusted: false, invalid_proofs: 3 },
    { author: 3, points: 0.35, trusted: true, invalid_proofs: 1 },
    { author: 4, points: 0.18, trusted: false },
    { author: 5, points: 0.52, trusted: true, invalid_proofs: 0 },
  ].map((one) => ({ swarm: "hill", ...one }));
  const members = swarm(6, 0);
  members[1].trouble = "too few peers"; // must not hide the distrust
  const answer = answering(members);
  return open(
    "hive",
    async (page) => {
      for (const [node, text] of [
        ["2", "distrusted, score 5 %; signed 3 invalid proofs"],
        ["3", /^trusted, score 35 %; signed 1 invalid proof$/],
        ["4", "distrusted, score 18 %; sent harmful updates"],
        ["5", /^trusted, score 52 %$/],
      ]) {
        await page.getByRole("searchbox").fill(node);
        await shows(fact(page, "Reputation"), text);
      }
      await page.evaluate(() => (location.hash = "health"));
      await shows(row(page, "Active alerts", "Node 2"), "signed 3 invalid proofs");
      await shows(row(page, "Active alerts", "Node 4"), "sent harmful updates");
      assert.equal(await row(page, "Active alerts", "Distrusted").count(), 2);
    },
    { route: served((url) => (url.endsWith("/reputation") ? { reputation } : answer(url))) },
  );
});
