/* test_hive.mjs: Hive Mind says what the recorder says that serves it. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { answers, fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { Recorder } from "./recorder.mjs";
import { answering, member, swarm } from "./swarm.mjs";

const NAME = "<b>Nord</b>";
const ROWS = 200;
const recorder = new Recorder();
withBrowser();
before(async () => {
  await recorder.start();
  const rows = Array.from({ length: ROWS }, (_, i) => {
    const time = new Date(Date.now() - (ROWS - i) * 1000).toISOString();
    return `${time},${(20 + (i % 7) / 10).toFixed(1)},${i % 5}\n`;
  });
  await recorder.post(`time,${NAME},wind\n${rows.join("")}`);
});
after(() => recorder.end());

const at = () => `http://127.0.0.1:${recorder.port}/`;

test("who opens the recorder's address has the answers, and each number", () =>
  open(
    "",
    async (page) => {
      await shows(page.locator(".answer"), "All healthy");
      assert.deepEqual(await answers(page), ["All healthy", `${ROWS} rows`, "Nothing now"]);
      await page.getByRole("listbox").focus();
      await page.keyboard.press("ArrowRight");
      await page.getByRole("region", { name: "box" }).waitFor();
      const { streams } = await recorder.ask("/api/analytics");
      const shown = await page.locator("tbody tr").evaluateAll((rows) =>
        rows.map((row) => [...row.cells].map((cell) => cell.textContent.trim())),
      );
      assert.equal(shown[0][0], NAME);
      assert.deepEqual(
        shown,
        streams[0].columns.map(({ name, value, expected, regime }) =>
          [name, value, expected, regime].map(String),
        ),
      );
      await shows(page.locator("dd"), `${ROWS} read, ${ROWS} synced to disk`);
      await page.keyboard.press("Escape");
      await shows(page.locator("h2"), "Needs attention");
      // The same readings as curves, and as a table.
      await page.getByRole("button", { name: "Curves" }).click();
      const panel = page.getByRole("listitem").filter({ hasText: "box" });
      await shows(panel.locator(".value"), String(streams[0].columns[0].value));
      // The curves grow by a step every few seconds, which moves the cursor off their start.
      const slider = page.getByRole("slider");
      let first, lefts, gaps;
      for (let tries = 0; tries < 5; tries++) {
        await slider.press("Home");
        first = await panel.locator(".value").textContent();
        // One cursor over all, and each fills its panel.
        [lefts, gaps] = await page.evaluate(() => [
          [...document.querySelectorAll(".cursor")].map((one) => one.style.left),
          [...document.querySelectorAll(".place")].map(
            (one) => one.clientWidth - 48 - one.querySelector("svg").getBoundingClientRect().width,
          ),
        ]);
        if ((await slider.inputValue()) === "0") break;
      }
      assert.match(first, /^\s*20(\.\d)?\s*$/);
      await fits(page);
      assert.deepEqual(lefts, ["0%", "0%", "0%"]);
      assert.ok(gaps.every((gap) => Math.abs(gap) <= 2));
      await isAccessible(page);
      await page.getByRole("button", { name: "Table" }).click();
      await shows(page.locator("tbody tr:last-child td:last-child"), first.trim());
      await fits(page);
      await isAccessible(page);
    },
    { at: at() },
  ));

test("a recorder that is killed is called lost, and live when it is back", () =>
  open(
    "hive",
    async (page) => {
      await shows(page.locator("header"), "Live, 1 stream recorded at");
      await recorder.kill();
      await shows(page.locator("header"), /No response since \d\d:\d\d, retrying/);
      await shows(page.locator("h2"), "Was my fleet healthy?");
      await shows(page.locator(".reason"), "Updates resume when the recorder responds.");
      await recorder.start();
      await shows(page.locator("header"), "Live, 1 stream recorded at");
      await shows(page.locator("h2"), "Is my fleet healthy?");
    },
    { at: at(), losing: true },
  ));

/** Answers of a recorder that this machine is too small for. */
function told(status) {
  const process = { uptime_s: 100, load: 0.01, resident_bytes: 5e6 };
  const bodies = {
    "/api/status": { pid: 1, process, streams: [], ...status },
    "/api/analytics": { streams: [] },
  };
  return served((address) => bodies[new URL(address).pathname]);
}

/** `hand` gets the end of the recorder's WebSocket. */
function served(answer, hand = () => {}) {
  return async (page) => {
    await page.routeWebSocket("**/api/v1/events", hand);
    await page.route("**/api/**", (route) =>
      route.fulfill({ json: answer(route.request().url()) }),
    );
  };
}

const place = (number, state, value, expected) => ({
  ...{ place: number, column: "temp", state, value, expected },
  ...{ bound: expected && 1.2, since_s: 1.7e9 },
});
const neighbourhood = {
  ...{ serial: 1, address: "192.0.2.1:7300", swarm: "hill", round: 9, model: null },
  ...{ authors: 0, shown: 0, same: 0, trouble: null, peers: [], speakers: [] },
  ...{ regime: "calm", sent_bytes: 4200, revoked: [] },
  places: [
    place(1, "healthy", 12.1, 12),
    place(2, "suspect", 15.5, 12.6),
    place(3, "frozen", 11, 12.2),
    place(4, "missing", null, 11.9),
    place(5, "missing", null, null),
    ...Array.from({ length: 7 }, (_, i) => place(6 + i, "healthy", 12, 12.1)),
  ],
};

test("sensors that drift, stand still or are dead, the worst first", () =>
  open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "Mostly: 4 of 12 have problems");
      assert.equal((await answers(page))[2], "Node 5 is offline");
      const names = await page.locator(".first button").allTextContents();
      assert.deepEqual(names, ["Node 5", "Node 3", "Node 2", "Node 4"]);
      await shows(page.locator(".why"), /offline since.*estimate 11\.9 ± 1\.2/);
      await fits(page);
      await isAccessible(page);
      await page.getByRole("button", { name: "Node 2", exact: true }).click();
      await shows(page.locator("dd"), "15.5");
      await isAccessible(page);
    },
    { route: told({ neighbourhood }) },
  ));

test("a thousand streams fit", () => {
  const streams = Array.from({ length: 1000 }, (_, i) => ({
    ...{ name: `s${i}`, columns: 1, rows_read: 1, rows_safe: 1, text_lines_safe: 0 },
    ...{ silent_s: 0, is_silent: false, is_storm: i === 700, writes: true, events: [] },
  }));
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "Mostly: 1 of 1,000 in a storm");
      const option = page.getByRole("option");
      assert.equal(await option.getAttribute("aria-setsize"), "1000");
      await fits(page);
    },
    { route: told({ streams }) },
  );
});

test("frames that wait for a schema need attention", () => {
  const device = {
    ...{ name: "barn", rows_received: 0, rows_repaired: 0, rows_lost: 0, boots: 0 },
    ...{ frames: 3, frames_duplicate: 0, frames_waiting: 3, frames_held: 0 },
    last_frame: "2026-01-02T03:04:05Z",
  };
  const stream = {
    ...{ name: "field", columns: 0, rows_read: 0, rows_safe: 0, text_lines_safe: 0 },
    ...{ silent_s: 0, is_silent: false, is_storm: false, writes: true, events: [] },
    uplinks: { devices: [device] },
  };
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "field needs a schema");
      await shows(page.locator(".reason"), "add the schema of device barn to the recorder");
      await fits(page);
    },
    { route: told({ streams: [stream] }) },
  );
});

const map = (page) => page.getByRole("listbox");
const camera = async (page) =>
  (await map(page).getAttribute("data-camera")).split(" ").map(Number);

/** The middle of a node's cell, in px of the window. */
async function middle(page, serial) {
  const find = page.getByRole("searchbox");
  await find.fill(String(serial));
  await shows(page.getByRole("option", { selected: true }), `Node ${serial}, `);
  const box = await page.getByRole("option").boundingBox();
  return [box.x + box.width / 2, box.y + box.height / 2];
}

const VERDICTS = [
  [100, 0, "All healthy", "Nothing now"],
  [100, 20, "Mostly: 20 of 100 in a storm", "10 nodes not recovered"],
  [3, 3, "No: 2 of 3 in a storm", "2 nodes not recovered"],
];
for (const [count, stormy, answer, odd] of VERDICTS) {
  test(`${stormy} of ${count} nodes in a storm: ${answer}`, () =>
    open(
      "hive",
      async (page) => {
        await shows(page.locator("header"), `Live, all ${count} nodes online`);
        const found = await answers(page);
        assert.deepEqual([found[0], found[2]], [answer, odd]);
        if (stormy === 0) return;
        await shows(page.locator(".why"), /^storm for \d:\d\d, not recovered$/);
        await shows(page.locator(".what"), `Node 2 recovered with a gene from node ${count}`);
      },
      { route: served(answering(swarm(count, stormy))) },
    ));
}

test("ten thousand nodes: zoom, move, choose, and the colour of each regime", () => {
  const members = swarm(10000);
  members[5000] = member(5001, "prestorm");
  members[5001] = member(5002, "adapting");
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "Mostly: 2,000 of 10,000 in a storm");
      await shows(page.locator(".legend"), "7,998 calm");
      const box = await map(page).boundingBox();
      const [x, y] = [box.x + 200, box.y + 100];
      await page.mouse.move(x, y);
      const under = async () => {
        const [left, top, zoom] = await camera(page);
        return [left + 200 / zoom, top + 100 / zoom, zoom];
      };
      const turn = async (times, by) => {
        const before = await under();
        for (let i = 0; i < times; i++) await page.mouse.wheel(0, by);
        await page.waitForFunction(
          (zoom) => document.querySelector(`[data-camera$=" ${zoom}"]`),
          by < 0 ? 8 : 0.1,
        );
        const after = await under();
        for (const i of [0, 1]) assert.ok(Math.abs(after[i] - before[i]) < 1e-6);
      };
      await turn(30, -100);
      await turn(60, 100);
      await page.getByRole("button", { name: "Fit" }).click();
      assert.deepEqual(await camera(page), [0, 0, 1]);

      // Three nodes, at three sizes.
      for (const [serial, zooms] of [[2, 0], [5050, 2], [9999, 3]]) {
        for (let i = 0; i < zooms; i++) await map(page).press("+");
        const [left, top] = await middle(page, serial);
        await map(page).press("Escape");
        await page.mouse.click(left, top);
        const region = page.getByRole("region", { name: `Node ${serial}`, exact: true });
        await region.waitFor();
        const [address, heard, sent] = await region.locator("dd").allTextContents();
        const told = members[serial - 1];
        assert.deepEqual(
          [address, heard, sent],
          [told.address, `${told.heard_s} s ago`, "65,800 bytes"],
        );
      }
      // The purest pixel of a thin shape is a little off.
      const colours = {
        ...{ 1: [255, 125, 92], 5001: [233, 182, 63] },
        ...{ 5002: [109, 179, 255], 9000: [125, 136, 140] },
      };
      for (const [serial, colour] of Object.entries(colours)) {
        const off = await page.evaluate(
          async ([atX, atY, wanted]) => {
            await new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
            const canvas = document.querySelector("canvas");
            const { x, y } = canvas.getBoundingClientRect();
            const copy = new OffscreenCanvas(36, 36).getContext("2d");
            copy.drawImage(canvas, x - atX + 18, y - atY + 18);
            const { data } = copy.getImageData(0, 0, 36, 36);
            const pixels = Array.from({ length: 36 * 36 }, (_, i) => data.slice(4 * i, 4 * i + 3));
            return Math.min(
              ...pixels.map((one) =>
                wanted.reduce((sum, part, i) => sum + Math.abs(part - one[i]), 0),
              ),
            );
          },
          [...(await middle(page, serial)), colour],
        );
        assert.ok(off < 40, `node ${serial} is off by ${off}`);
      }

      await map(page).press("Home");
      await map(page).press("ArrowRight");
      await shows(page.getByRole("option"), "Node 2, storm, recovered");
      const before = await camera(page);
      await map(page).press("Shift+ArrowRight");
      assert.ok((await camera(page))[0] > before[0]);
      await map(page).press("0");
      assert.deepEqual(await camera(page), [0, 0, 1]);
      await fits(page);
    },
    { route: served(answering(members)) },
  );
});

test("what changes is told once, and what makes no sense is dropped", () => {
  const members = swarm(1200, 0);
  const answer = answering(members);
  let isBroken = false;
  let socket;
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "All healthy");
      members[6] = { ...member(7, "storm", { since_s: 0 }), stamp: 5000 };
      await shows(page.locator(".answer"), "Mostly: 1 of 1,200 in a storm");
      await shows(page.locator(".what"), "Node 7: storm started");
      members[6] = { ...members[6], healed_by: 9, stamp: 5001 };
      await shows(page.locator(".what"), "Node 7 recovered with a gene from node 9");
      assert.equal(await page.locator(".what").count(), 2);

      socket.send("{");
      socket.send(`{"kind": "storm", "stream": "s", "text": "${"x".repeat(5000)}"}`);
      socket.send('{"kind": "storm", "stream": "s", "text": 5}');
      await shows(page.locator("footer"), "3 malformed messages dropped");
      socket.send('{"kind": "storm", "stream": "box", "text": "is odd", "time": ""}');
      await shows(page.locator(".what"), "box: is odd");
      isBroken = true;
      await shows(page.locator("header"), "No response since");
      isBroken = false;
      await shows(page.locator("header"), "Live, all 1,200 nodes online");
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
  let asked = 0;
  const hide = (page, isHidden) =>
    page.evaluate((value) => {
      Object.defineProperty(document, "hidden", { value, configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }, isHidden);
  return open(
    "hive",
    async (page) => {
      await shows(page.locator(".answer"), "All healthy");
      await hide(page, true);
      await page.waitForTimeout(500); // for an answer that is on its way
      const before = asked;
      members[6] = member(7, "storm", { since_s: 3 });
      await page.waitForTimeout(2500);
      assert.equal(asked, before);
      await hide(page, false);
      await shows(page.locator(".answer"), "Mostly: 1 of 100 in a storm");
      members[6] = member(7, "calm", { heard_s: 400, is_silent: true });
      await shows(page.locator(".answer"), "Node 7 is offline");
      await shows(page.locator(".reason"), /^for 6:4\d$/);
    },
    {
      route: served((address) => {
        asked++;
        return answer(address);
      }),
    },
  );
});
