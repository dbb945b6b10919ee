/* cluster.mjs: qresd processes that form a swarm on loopback and serve web/dist. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { dist, root } from "./browser.mjs";

const program = (name) => join(process.env.QRES_BUILD, name);

/** Parallel tests avoid the ports while the child lives, which is until this process ends. */
export async function reservePorts(count) {
  const script = `import sys, free_ports
print(free_ports.free_ports(${count}), flush=True)
sys.stdin.read()`;
  const options = { cwd: join(root, "tests/support"), stdio: ["pipe", "pipe", "inherit"] };
  const child = spawn("python3", ["-Bc", script], options);
  const [line] = await once(createInterface(child.stdout), "line");
  for (const handle of [child, child.stdin, child.stdout]) handle.unref();
  return JSON.parse(line);
}

/** Members are numbered from 1, have rounds of 1 s, and accept line protocol. */
export class Cluster {
  directory = mkdtempSync(join(tmpdir(), "web_cluster_"));
  #processes = new Map();
  #http = [];

  constructor(ports) {
    this.peers = ports.map((port) => `127.0.0.1:${port}`);
    const contacts = this.peers.slice(0, 2).join();
    this.qres("swarm", "init", "fleet", "--nodes", ports.length, "--round", 1, "--contacts", contacts);
  }

  qres(...words) {
    const options = { cwd: this.directory, encoding: "utf8", stdio: "pipe" };
    return execFileSync(program("qres"), words.map(String), options);
  }

  address(number) {
    return `http://127.0.0.1:${this.#http[number]}/`;
  }

  async start(number, ...options) {
    const words = [
      ...["--state", `state${number}`, "--join", `fleet/node-0${number}.join`],
      ...["--listen", this.peers[number - 1], "--http", `127.0.0.1:${this.#http[number] ?? 0}`],
      ...["--dashboard", dist, "--influx", "yes", ...options],
    ];
    const stdio = ["ignore", "ignore", "pipe"];
    const child = spawn(program("qresd"), words, { cwd: this.directory, stdio });
    this.#processes.set(number, child);
    let log = "";
    this.#http[number] = await new Promise((done, fail) => {
      child.on("exit", () => {
        this.#processes.delete(number);
        fail(new Error(log));
      });
      child.stderr.on("data", (text) => {
        log += text;
        const [, port] = /listening on http:\/\/\S*:(\d+)\s/.exec(log) ?? [];
        if (port) done(port);
      });
    });
  }

  async kill(number, signal = "SIGKILL") {
    const child = this.#processes.get(number);
    child.kill(signal);
    await once(child, "exit");
  }

  async post(number, path, body, type = "text/csv") {
    const options = { method: "POST", headers: { "content-type": type }, body };
    const response = await fetch(this.address(number) + path, options);
    if (!response.ok) throw new Error(await response.text());
  }

  async end() {
    await Promise.all([...this.#processes.keys()].map((number) => this.kill(number, "SIGTERM")));
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 });
  }
}
