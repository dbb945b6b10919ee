/*
 * recorder.mjs: a qresd for the tests of a file, on a port of this machine that
 * the system chooses. It serves web/dist.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Qresd } from "./qresd.mjs";

export class Recorder {
  #folder = mkdtempSync(join(tmpdir(), "web_recorder_"));
  #process;
  port = 0;
  /** Further variables for the next start. */
  environment = {};

  get state() {
    return this.#folder;
  }

  get address() {
    return `http://127.0.0.1:${this.port}/`;
  }

  /** With a stream `box` that accepts rows by HTTP, and further options of qresd. */
  async start(...options) {
    const words = ["--state", this.#folder, "--post", "box", "--http", String(this.port)];
    this.#process = new Qresd([...words, ...options], undefined, this.environment);
    this.port = await this.#process.port;
  }

  /** As a crash would. */
  async kill() {
    await this.#process?.kill();
  }

  async stop() {
    await this.#process.kill("SIGTERM");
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
