/*
 * test_bundlers.mjs: the installed package in Node.js, esbuild and webpack.
 *
 * Tests: wasm. Usage: node test_bundlers.mjs PACKAGE CHROMIUM. The package is
 * packed and installed in an empty project; the bundles run in Chromium.
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { createServer } from "node:http";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { launch } from "../web/chromium.mjs";
import { describeError } from "../web/failures.mjs";

const [built, executablePath] = process.argv.slice(2).map((path) => resolve(path));
if (!fs.existsSync(executablePath)) {
  console.log("chromium not found");
  process.exit(77);
}
const require = createRequire(join(built, "package.json"));
const project = fs.mkdtempSync(join(tmpdir(), "bundlers_"));
process.on("exit", () => fs.rmSync(project, { recursive: true }));

const CSV = "time,level\n2026-01-01T00:00:00Z,1.5\n2026-01-01T00:01:00Z,2.25\n";
const SCENARIO = `{ scenario: "storm-cure", run: "one-evolved" }`;
const SOURCES = {
  "package.json": `{ "private": true, "type": "module" }`,
  "direct.js": `
    import { load } from "qres";
    import { load as loadDecoder } from "qres/decoder";
    import { loadSimulator, MARKS } from "qres/simulation";
    export const csv = new TextEncoder().encode(${JSON.stringify(CSV)});
    export async function direct() {
      const table = (await loadDecoder()).open((await load()).compress(csv));
      const { nodes } = (await loadSimulator()).simulate(${SCENARIO});
      return [...table.column(1), nodes > 0, typeof MARKS];
    }`,
  "script.js": `
    import { direct } from "./direct.js";
    globalThis.result = direct();`,
  "program.js": `
    import { direct } from "./direct.js";
    direct().then((result) => console.log(JSON.stringify(result)));`,
  "worker.js": `import "qres/worker";`,
  "simulator.js": `import "qres/simulation_worker";`,
  "page.js": `
    import { connect } from "qres/remote";
    import { connectSimulator } from "qres/remote_simulation";
    import { csv, direct } from "./direct.js";
    globalThis.result = (async () => {
      const qres = await connect(
        new Worker(new URL("./worker.js", import.meta.url), { type: "module" }));
      const simulator = await connectSimulator(
        new Worker(new URL("./simulator.js", import.meta.url), { type: "module" }));
      const { nodes } = await simulator.simulate(${SCENARIO});
      return [await direct(), [...await (await qres.open(csv)).column(1)], nodes > 0];
    })();`,
  "failures.js": `
    import { load } from "qres";
    import { connect } from "qres/remote";
    globalThis.process = { env: {} };
    globalThis.result = Promise.all([load("/absent.wasm"), connect(new Worker("/absent.js"))]
      .map((promise) => promise.catch(({ message }) => message)));`,
  "external.js": `
    import { load } from "qres";
    import url from "qres/qres.wasm";
    globalThis.result = load(new URL(url, import.meta.url)).then((qres) => qres.digest());`,
  "unbundled.js": `
    import { load } from "./node_modules/qres/dist/qres.js";
    globalThis.result = load().then((qres) => qres.digest());`,
  "typed.ts": `
    import { load, type Qres } from "qres";
    export const both: Qres[] = [await load(), await load("qres.wasm")];
    // @ts-expect-error a number is not a source
    await load(1);`,
};
const DIRECT = [1.5, 2.25, true, "object"];
const WITH_WORKERS = [DIRECT, [1.5, 2.25], true];

const run = (program, ...words) =>
  execFileSync(program, words, { cwd: project, encoding: "utf8" }).trim();
const inNode = (script) => JSON.parse(run(process.execPath, script));
const sizeOf = (path) => fs.statSync(join(project, path)).size;

async function esbuild(outdir, entryPoints, options) {
  const { warnings } = await require("esbuild").build({
    absWorkingDir: project, bundle: true, entryPoints, outdir, ...options,
  });
  assert.deepEqual(warnings, []);
}

async function webpack(directory, entry) {
  const { compilation } = await promisify(require("webpack"))({
    context: project, mode: "production", entry, performance: false,
    output: { path: join(project, directory) },
  });
  assert.deepEqual([...compilation.errors, ...compilation.warnings].map(String), []);
}

/* The page is not next to its scripts, and may fetch from its own origin only. */
const server = createServer((request, response) => {
  const { pathname, searchParams } = new URL(request.url, "http://local");
  const send = (type, body) => response.writeHead(200, {
    "content-type": type,
    "content-security-policy": "default-src 'self' 'wasm-unsafe-eval'",
  }).end(body);

  if (pathname === "/") {
    const [script, type] = searchParams.values();
    send("text/html", `<!doctype html><script type="${type}" src="${script}"></script>`);
  } else if (fs.existsSync(join(project, pathname))) {
    send(pathname.endsWith(".js") ? "text/javascript" : "application/wasm",
      fs.readFileSync(join(project, pathname)));
  } else {
    response.writeHead(404).end();
  }
});

async function inBrowser(script, type = "module") {
  const page = await browser.newPage();
  const query = new URLSearchParams({ script, type });

  page.on("pageerror", ({ message }) => console.log(`# ${message}`));
  await page.goto(`http://127.0.0.1:${server.address().port}/?${query}`, { timeout: 0 });
  return page.evaluate(() => globalThis.result).finally(() => page.close());
}

const CASES = {
  "Node.js finds the installed modules"() {
    assert.deepEqual(inNode("program.js"), DIRECT);
  },
  "TypeScript finds the declarations"() {
    assert.equal(run(process.execPath, require.resolve("typescript/bin/tsc"), "--strict",
      "--noEmit", "--module", "nodenext", "typed.ts"), "");
  },
  async "a browser finds the module without a bundler"() {
    assert.equal(await inBrowser("unbundled.js"), digest);
  },
  async "esbuild without options"() {
    await esbuild("plain", ["script.js"]);
    assert.deepEqual(await inBrowser("plain/script.js", ""), DIRECT);
  },
  async "esbuild with workers and splitting"() {
    await esbuild("split", ["page.js", "worker.js", "simulator.js"],
      { format: "esm", splitting: true, minify: true });
    assert.deepEqual(await inBrowser("split/page.js"), WITH_WORKERS);
    assert.ok(sizeOf("split/page.js") < 50000);
  },
  async "esbuild with a separate .wasm file"() {
    await esbuild("separate", ["external.js"],
      { format: "esm", conditions: ["qres-external-wasm"], loader: { ".wasm": "file" } });
    assert.equal(await inBrowser("separate/external.js"), digest);
    assert.ok(sizeOf("separate/external.js") < 50000);
  },
  async "esbuild for Node.js"() {
    await esbuild("server", ["program.js"],
      { platform: "node", outExtension: { ".js": ".cjs" } });
    assert.deepEqual(inNode("server/program.cjs"), DIRECT);
  },
  async "a missing module or worker is reported"() {
    await esbuild("failing", ["failures.js"], { format: "esm", splitting: true });
    assert.deepEqual(await inBrowser("failing/failures.js"),
      ["cannot fetch /absent.wasm: HTTP status 404", "cannot start the worker"]);
  },
  async "webpack with workers"() {
    await webpack("packed", "./page.js");
    assert.deepEqual(await inBrowser("packed/main.js", ""), WITH_WORKERS);
    const files = fs.readdirSync(join(project, "packed"));
    assert.equal(files.filter((name) => name.endsWith(".wasm")).length, 2);
    assert.ok(files.every((name) => name.endsWith(".wasm") || sizeOf(`packed/${name}`) < 50000));
  },
};

for (const [name, text] of Object.entries(SOURCES)) {
  fs.writeFileSync(join(project, name), text);
}
const npm = (...words) =>
  run("npm", ...words, "--silent", "--offline", "--no-audit", "--cache", "cache");
npm("install", `./${npm("pack", built)}`);
const { load } = await import(join(built, "dist/qres.js"));
const digest = (await load(join(built, "dist/qres.wasm"))).digest();
await new Promise((done) => server.listen(0, "127.0.0.1", done));
const browser = await launch(require("playwright-core").chromium, executablePath);

for (const [index, [name, check]] of Object.entries(CASES).entries()) {
  try {
    await check();
    console.log(`ok ${index + 1} - ${name}`);
  } catch (error) {
    console.log(`not ok ${index + 1} - ${name}\n${describeError(error)}`);
    process.exitCode = 1;
  }
}
await browser.close();
server.close();
