/* test_vocabulary.mjs: the shared states, times and series names, and their agreement with the manual. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { require, root } from "./browser.mjs";

const read = (path) => readFileSync(join(root, path), "utf8");
const filesIn = (directory, pattern) =>
  readdirSync(join(root, directory), { recursive: true }).filter((name) => pattern.test(name)).map((name) => join(directory, name));

function load(name) {
  const script = require("typescript").transpile(read(`web/src/${name}.ts`), { target: "es2022", module: "esnext" });
  return import(`data:text/javascript,${encodeURIComponent(script)}`);
}
const { LOOKS } = await load("states");
const { formatIn, parseIn } = await load("calendar");
const { keyOf, nameLabel, nameOf, splitSeries, tagsOf, withLabels } = await load("naming");

let seed = 68;
const random = (limit) => (seed = (seed * 48271) % 2147483647) % limit;
const codesIn = (text) => [...text.matchAll(/`([^`]+)`/g)].map(([, code]) => code);

test("the manual lists the states of the pages, with the alerts and events of the API", () => {
  const [table] = /^\| State \|.*?(?=\n\n)/ms.exec(read("docs/guides/dashboard.md"));
  const rows = table.split("\n").slice(2).map((line) => line.split("|").slice(1).map((cell) => cell.trim()));
  const { Alert } = JSON.parse(read("docs/openapi.json")).components.schemas;
  const events = read("tools/reference/metrics_page.py");
  const kinds = Alert.properties.kind.enum;
  assert.deepEqual(
    rows.map((row) => row.slice(0, 3)),
    Object.entries(LOOKS).map(([state, { label, severity }]) => [label, severity, kinds.includes(state) ? `\`${state}\`` : ""]),
  );
  assert.deepEqual(kinds.filter((kind) => !LOOKS[kind]), []);
  assert.deepEqual(rows.flatMap((row) => codesIn(row[3])).filter((kind) => !events.includes(`"${kind}": `)), []);
});

test("pages and manual have no names or time formats of their own", () => {
  const sources = filesIn("web/src", /\.(ts|svelte)$/).filter((path) => !/src\/(states|calendar)\.ts$/.test(path));
  const matches = (paths, pattern) => paths.flatMap((path) => read(path).match(pattern)?.map((text) => `${path}: ${text}`) ?? []);
  const labels = Object.values(LOOKS).map(({ label }) => label).join("|");
  assert.deepEqual(matches(sources, new RegExp(`[">](${labels})["<]|getTimezoneOffset|toLocale(Date|Time)String`, "g")), []);
  const retired = /Unusual (readings|changes)|Relearning|Write failure|\*(No data|Repeating)\*| · \w+=/g;
  assert.deepEqual(matches([...sources, ...filesIn("docs", /\.md$/), "README.md", "web/README.md"], retired), []);
});

test("times are right when clocks change", () => {
  for (const [zone, typed, utc, shown] of [
    ["UTC", "2026-12-25", "2026-12-25T00:00Z", "2026-12-25 00:00 UTC"],
    ["Europe/Berlin", "2026-03-29 1:59", "2026-03-29T00:59Z", "2026-03-29 01:59 UTC+01:00"],
    ["Europe/Berlin", "2026-03-29 02:30", "2026-03-29T01:30Z", "2026-03-29 03:30 UTC+02:00"],
    ["Europe/Berlin", "2026-10-25 02:30", "2026-10-25T00:30Z", "2026-10-25 02:30 UTC+02:00"],
    ["Europe/Berlin", "2026-10-25T02:30+0100", "2026-10-25T01:30Z", "2026-10-25 02:30 UTC+01:00"],
    ["Europe/Berlin", "2026-10-25 03:00", "2026-10-25T02:00Z", "2026-10-25 03:00 UTC+01:00"],
    ["America/St_Johns", "2025-11-02 01:30:00.25", "2025-11-02T04:00:00.250Z", "2025-11-02 01:30:00.250 UTC−02:30"],
    ["America/Sao_Paulo", "2018-11-04", "2018-11-04T03:00Z", "2018-11-04 01:00 UTC−02:00"],
    ["Australia/Lord_Howe", "2025-10-05 02:15", "2025-10-04T15:45Z", "2025-10-05 02:45 UTC+11:00"],
    ["Pacific/Apia", "2011-12-30 12:00", "2011-12-30T22:00Z", "2011-12-31 12:00 UTC+14:00"],
    ["Asia/Kathmandu", "now - 1d12h", "2026-01-01T12:00Z", "2026-01-01 17:45 UTC+05:45"],
  ]) {
    assert.equal(parseIn(typed, zone, Date.UTC(2026, 0, 3)), Date.parse(utc), typed);
    assert.equal(formatIn(Date.parse(utc), zone), shown);
  }
  for (const text of ["", "May 1", "2026-02-30", "2026-13-01", "2026-01-01 25:00", "2026-01-01 10:00+25", "now-", "now-2", "now-2dx"]) {
    assert.equal(parseIn(text, "Europe/Berlin"), NaN, text);
  }
  assert.equal(formatIn(NaN, "Europe/Berlin"), "unknown");
});

test("in every zone, a shown time parses back, and a damaged one does not throw", () => {
  for (const zone of Intl.supportedValuesOf("timeZone")) {
    for (let i = 0; i < 20; i++) {
      const ms = Date.UTC(1850, 0) + 3001 * random(2 ** 31);
      const text = formatIn(ms, zone);
      assert.equal(parseIn(text, "Asia/Tokyo"), ms, `${zone}: ${text}`);
      const at = random(text.length);
      const damaged = text.slice(0, at) + "0239:-. TZ"[random(10)] + text.slice(at + random(30));
      assert.doesNotThrow(() => formatIn(parseIn(damaged, zone), zone), damaged);
    }
  }
});

test("labels show no escapes, and keep series distinct", () => {
  for (const [name, label] of [
    ["T (degC)", "T (degC)"],
    ["a{b}", "a{b}"],
    ["{device=st05}", "{device=st05}"],
    [String.raw`t{id=a\,b\=c,path=C:\\x}`, String.raw`t{id="a,b=c",path=C:\x}`],
    [String.raw`t{id={a}\,b}`, `t{id="{a},b"}`],
  ]) {
    assert.equal(nameLabel(name), label);
    assert.equal(withLabels(`or ${name} is faulty`), `or ${label} is faulty`);
  }
  const names = new Map();
  const word = () => Array.from({ length: 1 + random(4) }, () => 'ab,=\\" {}'[random(9)]).join("");
  for (let i = 0; i < 5000; i++) {
    const tags = [["a", word()], ["b", word()]].slice(random(2));
    const name = nameOf({ field: "t", key: keyOf(tags) });
    assert.deepEqual(tagsOf(splitSeries(name)[1]), tags);
    assert.equal(names.get(nameLabel(name)) ?? name, name);
    names.set(nameLabel(name), name);
  }
});
