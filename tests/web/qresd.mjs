/* qresd.mjs: starts and ends one qresd process that serves web/dist. */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { dist } from "./browser.mjs";
import { TIMEOUT_MS } from "./chromium.mjs";

export class Qresd {
  #process;
  #closed;

  /** `port` is a promise of the HTTP port. It is rejected with the log. */
  constructor(words, cwd, environment) {
    const program = join(process.env.QRES_BUILD, "qresd");
    const stdio = ["ignore", "ignore", "pipe"];
    this.#process = spawn(program, ["--dashboard", dist, ...words], { cwd, stdio, env: { ...process.env, ...environment } });
    this.#closed = new Promise((done) => this.#process.once("close", done));
    this.port = new Promise((done, fail) => {
      let log = "";
      setTimeout(() => fail(new Error(log)), TIMEOUT_MS).unref();
      this.#closed.then(() => fail(new Error(log)));
      this.#process.stderr.on("data", (text) => {
        log += text;
        const [, port] = /listening on http:\/\/\S*:(\d+)\s/.exec(log) ?? [];
        if (port) done(Number(port));
      });
    });
  }

  /**
   * Returns when the log is closed, which is when the child processes have ended too.
   * A checkpoint outlives a killed recorder, and writes to its state directory.
   */
  async kill(signal = "SIGKILL") {
    this.#process.kill(signal);
    await this.#closed;
  }
}
