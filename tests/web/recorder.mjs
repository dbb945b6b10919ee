/*
 * recorder.mjs: a qresd for the tests of a file, on a port of this machine that
 * the system chooses. It serves web/dist.
 */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dist } from "./browser.mjs";
import { TIMEOUT_MS } from "./chromium.mjs";

export class Recorder {
  #folder = mkdtempSync(join(tmpdir(), "web_recorder_"));
  #process;
  port = 0;

  get state() {
    return this.#folder;
  }

  get address() {
    return `http://127.0.0.1:${this.port}/`;
  }

  /** With a stream `box` that accepts rows by HTTP, and further options of qresd. */
  async start(...options) {
    const words = [
      ...["--state", this.#folder, "--dashboard", dist],
      ...["--post", "box", "--http", String(this.port)],
      ...options,
    ];
    this.#process = spawn(join(process.env.QRES_BUILD, "qresd"), words, {
      stdio: ["ignore", "ignore", "pipe"],
    });
    let log = "";
    this.port = await new Promise((done, fail) => {
      const late = setTimeout(() => fail(new Error(log)), TIMEOUT_MS).unref();
      this.#process.on("exit", () => fail(new Error(log)));
      this.#process.stderr.on("data", (text) => {
        log += text;
        const [, port] = /listening on http:\/\/\S*:(\d+)\n/.exec(log) ?? [];
        if (!port) return;
        clearTimeout(late);
        done(Number(port));
      });
    });
  }

  /** As a power cut would. */
  async kill() {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return;
    const ended = new Promise((done) => this.#process.once("exit", done));
    this.#process.kill("SIGKILL");
    await ended;
  }

  async end() {
    await this.kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async ask(path) {
    return (await fetch(`http://127.0.0.1:${this.port}${path}`)).json();
  }

  async post(csv) {
    const answer = await fetch(`http://127.0.0.1:${this.port}/api/v1/streams/box/samples`, {
      method: "POST",
      headers: { "content-type": "text/csv" },
      body: csv,
    });
    if (!answer.ok) throw new Error(await answer.text());
  }
}
