/* test_home.mjs: from an empty recorder to a home with rules and notifications. The tests share it. */
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { after, before, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { fits, isAccessible, open, shows, withBrowser } from "./browser.mjs";
import { Recorder } from "./recorder.mjs";

const MINUTE = 60000;
const PHONE = [[390, 844]];
const OPTIONS = [
  ...["--influx", "yes", "--watch-days", "0", "--series", "z:temp unit=°C"],
  ...["--rule", "warm: z:temp > -15", "--rule", "weak: z:voltage < 2000 for 9h"],
  ...["--rule", "fire: °C:value{entity_id=t1} > 90"],
];
const home = new Recorder();
let status = 500;
const receiver = createServer((request, response) => request.resume().on("end", () => response.writeHead(status).end()));
withBrowser();
before(() => new Promise((done) => receiver.listen(0, "127.0.0.1", done)));
after(() => Promise.all([home.end(), receiver.close()]));

const visit = (hash, use, options) => open(hash, use, { at: home.address, ...options });
const region = (page, name) => page.getByRole("region", { name, exact: true });
const card = (page, hasText) => page.locator("article").filter({ has: page.locator("h3", { hasText }) });

async function restart(...options) {
  await home.kill();
  await home.start(...options);
}

async function write(...lines) {
  const response = await fetch(`${home.address}write?precision=ms`, { method: "POST", body: lines.join("\n") });
  assert.equal(response.status, 204);
}

test("an empty recorder opens Overview, whose commands fit its settings and work", async () => {
  await restart();
  await visit("", async (page) => {
    await shows(region(page, "Send data"), /Not enabled.*--influx yes/s);
    assert.equal(new URL(page.url()).hash, "#overview");
    assert.equal(await page.locator("pre", { hasText: "curl" }).count(), 1);
    assert.equal(await page.getByRole("list", { name: "Swarm views" }).getByRole("link").count(), 4);
  });
  await restart(...OPTIONS);
  await visit("", async (page) => {
    await shows(region(page, "Send data"), "/write");
    await fits(page, true, PHONE);
    for (const command of await page.locator("pre", { hasText: "curl" }).allTextContents()) execSync(`${command} -sf --noproxy '*'`);
    for (const name of ["box", "Freezer"]) await shows(card(page, name), "−18.5");
    await page.goto(`${home.address}#explore?stream=box`);
    await shows(page.locator("h1"), "Explore");
    await page.getByRole("button", { name: "Swarm views" }).click();
    await page.getByRole("link", { name: "Hive Mind" }).click();
    await shows(page.locator("h1"), "Hive Mind");
  });
  const body = new URLSearchParams({ q: "DROP MEASUREMENT kitchen" });
  assert.ok((await fetch(`${home.address}query`, { method: "POST", body })).ok);
});

test("entities are rows with names and units, and an idle door is no problem", async () => {
  const door = (value, age) =>
    `binary_sensor.d,domain=binary_sensor,entity_id=d value=${value},state="${value ? "on" : "off"}",` +
    `device_class_str="door",friendly_name_str="<i>Shed" ${Date.now() - age * MINUTE}`;
  await write(
    ...[3000, 2990, 2500, 2499, 2100, 2097].map((age, i) => door(1 - (i % 2), age)),
    ...["Hall", "Attic"].map((room, i) => `°C,domain=sensor,entity_id=t${i} value=2${i}.5,device_class_str="temperature",friendly_name_str="${room} Temperature"`),
    `shelly,device=plug ${[0, 1, 2].map((i) => `switch:0.returned_aenergy.by_minute.${i}=5`).join()}`,
  );
  await visit("overview", async (page) => {
    await shows(card(page, "Temperature"), /Attic.*21\.5 °C.*Hall.*20\.5 °C/s);
    await shows(card(page, "Door").locator("li:only-child:not(.old) b"), "Closed");
    await shows(page.locator(".verdict h2"), "No active alerts");
    assert.doesNotMatch(await page.locator("main").innerText(), /entity_id|_str/);
    await fits(page, true, PHONE);
    const overflows = await card(page, "plug").locator("li a").evaluateAll((all) => all.map((one) => one.scrollWidth > one.clientWidth));
    assert.deepEqual(overflows, [false, false, false]);
    await page.getByRole("searchbox").fill("shed");
    assert.deepEqual(await page.locator("article li a").allTextContents(), ["<i>Shed"]);
  });
});

test("an entity that has changed its unit has one row", async () => {
  const row = (unit, value) => `${unit},domain=sensor,entity_id=dryer value=${value},device_class_str="power",friendly_name_str="Dryer"`;
  await write(row("W", 1500), row("kW", 0.2));
  await visit("overview", (page) => shows(card(page, "Power").locator("li:only-child"), /Dryer.*0\.2 kW/s));
});

test("fields with rules come first with their states, and every page has the same count", async () => {
  const now = Date.now();
  await write(
    ...Array.from({ length: 281 }, (_, i) => `z,device=Cellar rssi=${-60 - (i % 5)}${i < 240 ? `,temp=${-19 - (i % 7 >> 1)}` : ""} ${now - (280 - i) * 5 * MINUTE}`),
    "z,device=Chest a=1,b=2,c=3,d=4,e=5,f=6,temp=-6.5,voltage=1900",
  );
  await visit("overview", async (page) => {
    await shows(card(page, "Chest").locator("li").nth(0), /temp.*−6\.5 °C.*Rule firing/s);
    await shows(card(page, "Chest").locator("li").nth(1), /voltage.*1900.*Rule pending\s*weak/s);
    await shows(card(page, "Cellar").locator("li").first(), /temp.*No readings/s);
    await shows(region(page, "Summary"), /2 active alerts.*Nobody is notified/s);
    await isAccessible(page);
    for (const name of [/^Hive Mind/, /^Health/]) {
      await page.getByRole("link", { name }).click();
      await shows(page.locator("h1"), name);
      await shows(page.locator(".answer"), "2 active alerts");
      await shows(page.locator("nav .count"), /^2$/);
    }
    await shows(region(page, "Notifications"), "No target is set");
  });
});

test("a device's link plots the fields with rules, and a threshold names its only series", () =>
  visit("overview", async (page) => {
    await card(page, "Chest").locator("h3 a").click();
    await shows(page.locator(".statistics tbody"), /^\s*Chest temp.*Chest voltage.*Chest a/s);
    const labels = await page.getByRole("group", { name: "z", exact: true }).locator("label").allInnerTexts();
    assert.deepEqual(labels.slice(0, 3), ["Cellar rssi", "Cellar temp", "Chest a"]);
    await page.goto(`${home.address}#explore?stream=°C`);
    await shows(page.locator("figcaption"), "Rule fire (Attic Temperature): > 90 °C");
  }));

test("Health shows a failing target and a lost broker, and sends a test message", async () => {
  const host = `127.0.0.1:${receiver.address().port}`;
  await restart(...OPTIONS, "--webhook", `http://${host}/secret-path`, "--mqtt", `mqtt://${host}`, "--topic", "m=a/+device");
  await write(...[1, 2, 3, 4].map((i) => `z,device=Upright${i} temp=3`));
  await visit("overview", (page) => shows(region(page, "Summary"), /began.*Notifications to webhook.*and \d more/s));
  await visit("health", async (page) => {
    const targets = region(page, "Notifications");
    await shows(targets.locator("tbody tr"), /Failing.*failed.*500.*notifications? queued/s);
    await shows(region(page, "Active alerts"), "Notifications to webhook");
    await shows(region(page, "Forwarding and brokers"), /Failing.*not connected/s);
    await page.getByRole("button", { name: "Send test message" }).click();
    await shows(targets, /Test failed.*500.*Target/s);
    await fits(page, true, PHONE);
    status = 200;
    await page.getByRole("button", { name: "Send test message" }).click();
    await shows(targets, /Test delivered.*Working/s);
    await shows(targets.locator("[data-header=Backlog]"), "none");
    assert.doesNotMatch(await page.locator("main").textContent(), /secret-path/);
  });
});

test("a dead device of three entities is one alert, and a lost recorder leaves nothing green", async (t) => {
  const site = new Recorder();
  t.after(() => site.end());
  const now = Math.floor(Date.now() / 1000);
  site.environment = { QRES_CLOCK: `${now},${now},300` };
  await site.start("--influx", "yes", "--watch-days", "0", "--anomaly-sensitivity", "off");
  const { now_ms } = await site.ask("/api/v1/behaviour");
  const lines = Array.from({ length: 200 }, (_, i) =>
    Object.entries({ "°C": "Temperature", "%": "Humidity", hPa: "Pressure" }).map(
      ([unit, name]) =>
        `${unit},domain=sensor,entity_id=shed_${name.toLowerCase()} value=${20 + ((i % 7) >> 1)},` +
        `friendly_name_str="Shed ${name}" ${now_ms - (199 - i) * MINUTE}`,
    ),
  );
  const body = [...lines.flat(), "z,device=Button battery=90"].join("\n");
  assert.ok((await fetch(`${site.address}write?precision=ms`, { method: "POST", body })).ok);
  const use = async (page) => {
    await shows(card(page, "Alerts"), /(Shed.*Offline.*){3}/s);
    await shows(page.locator(".verdict h2"), /^1 active alert$/);
    for (const name of [/^Hive Mind/, /^Health/]) {
      await page.getByRole("link", { name }).click();
      await shows(page.locator("h1"), name);
      await shows(page.locator(".answer"), /1 active alert(?!s)/);
      await shows(page.locator("nav .count"), /^1$/);
    }
    const source = (name) => region(page, "Sources").locator("tbody tr").filter({ has: page.getByRole("link", { name, exact: true }) });
    for (const name of ["Temperature", "Humidity", "Pressure"]) await shows(source(`Shed ${name}`), /Offline|Alerts on/);
    await shows(source("z"), "No alerts");
    const colour = () => source("z").locator("svg").evaluate((symbol) => getComputedStyle(symbol).color);
    const green = await colour();
    await site.kill();
    await shows(page.getByRole("alert"), "not responding");
    assert.notEqual(await colour(), green);
  };
  await visit("overview", use, { at: site.address, losing: true });
});

test("an entity that also arrives through statestream has one row, with the rules of both", async () => {
  await restart(...OPTIONS, "--rule", "hot: statestream:state{entity_id=t7} > 20");
  await write('°C,domain=sensor,entity_id=t7 value=23.5,friendly_name_str="Loft"');
  // In the same database, this would be a change of unit.
  const body = 'statestream,domain=sensor,entity_id=t7 state=23.5,friendly_name="Loft"\nstatestream,domain=button,entity_id=b friendly_name="Loft bell"';
  assert.ok((await fetch(`${home.address}write?db=mqtt`, { method: "POST", body })).ok);
  await visit("overview", async (page) => {
    const rows = page.locator("article li").filter({ hasText: "Loft" });
    await shows(rows, /23\.5 °C.*Rule firing/s);
    assert.equal(await rows.count(), 1);
  });
});

test("an entity with only imported rows has a row, and Explore tells its streams apart", async () => {
  const post = async (query, body) => assert.ok((await fetch(`${home.address}write?${query}`, { method: "POST", body })).ok);
  const old = (id) => `zone.${id},domain=zone,entity_id=${id} value=2,friendly_name_str="Zone ${id}" ${Date.now() - 9000 * MINUTE}`;
  await post("db=mqtt", 'statestream,domain=zone,entity_id=home state=1,friendly_name="Zone home"');
  await post("history=yes&precision=ms", ["home", "work", "gone"].map(old).join("\n"));
  assert.ok((await fetch(`${home.address}query`, { method: "POST", body: new URLSearchParams({ q: 'DELETE FROM "zone.gone"' }) })).ok);
  await visit("overview?filter=zone", async (page) => {
    await shows(card(page, "Zone"), /home\s*1.*work\s*2/s);
    assert.equal(await card(page, "zone.home").count(), 0);
    await page.goto(`${home.address}#explore`);
    await shows(page.getByRole("group", { name: "Zone" }), /Zone home\s+zone\.home\s*Zone work\s*$/);
  });
});

test("warnings quote their rules, and follow the faults of devices", async () => {
  const rules = ["--rule", "dry: kW:value{entity_id=dryer} > 1", "--rule", "shut: *:value{entity_id=d} = 7"];
  await restart(...OPTIONS, ...rules);
  await write("kW,domain=sensor,entity_id=dryer value=0.3", ...["lock", "cover"].map((domain) => `${domain}.d,domain=${domain},entity_id=d value=0`));
  await write("W,domain=sensor,entity_id=dryer value=300");
  await visit("overview", async (page) => {
    const summary = region(page, "Summary");
    await shows(summary, /Rule firing.*No readings\s*Cellar.*Rule dry\s+the rule "dry: kW:value\{entity_id=dryer\} > 1" has lost/s);
    await shows(summary, /Rule shut\s+the rule "shut: \*:value\{entity_id=d\} = 7" matches/);
  });
  // The page can show an alert up to a second before it is stored.
  while (!readFileSync(`${home.state}/alerts/journal`, "utf8").includes("has lost a series")) await sleep(50);
  await restart(...OPTIONS, ...rules);
  await visit("health", async (page) => {
    await shows(region(page, "Rules"), /> 1\s*its entity has changed its unit/);
    await page.goto(`${home.address}#overview`);
    await shows(region(page, "Summary"), /monitoring.*entities/);
    assert.doesNotMatch(await region(page, "Summary").innerText(), /Rule dry:/);
  });
});
