/* cluster.mjs: qresd processes that form a swarm on loopback and serve web/dist. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { root } from "./browser.mjs";
import { Qresd } from "./qresd.mjs";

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

  constructor(ports, creation = ["init", "fleet", "--nodes"]) {
    this.peers = ports.map((port) => `127.0.0.1:${port}`);
    const contacts = this.peers.slice(0, 2).join();
    this.qres("swarm", ...creation, ports.length, "--round", 1, "--contacts", contacts);
  }

  qres(...words) {
    const options = { cwd: this.directory, encoding: "utf8", stdio: "pipe" };
    return execFileSync(join(process.env.QRES_BUILD, "qres"), words.map(String), options);
  }

  address(number) {
    return `http://127.0.0.1:${this.#http[number]}/`;
  }

  async start(number, ...options) {
    const words = [
      ...["--state", `state${number}`, "--join", `fleet/node-0${number}.join`],
      ...["--listen", this.peers[number - 1], "--http", `127.0.0.1:${this.#http[number] ?? 0}`],
      ...["--influx", "yes", ...options],
    ];
    this.#processes.set(number, new Qresd(words, this.directory));
    this.#http[number] = await this.#processes.get(number).port;
  }

  kill(number, signal) {
    return this.#processes.get(number).kill(signal);
  }

  async post(number, path, body, type = "text/csv") {
    const options = { method: "POST", headers: { "content-type": type }, body };
    const response = await fetch(this.address(number) + path, options);
    if (!response.ok) throw new Error(await response.text());
  }

  async end() {
    await Promise.all([...this.#processes.keys()].map((number) => this.kill(number, "SIGTERM")));
    rmSync(this.directory, { recursive: true });
  }
}
