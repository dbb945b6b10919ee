/* answers.ts: the three answers on top. */
import type { Said } from "../recorder";
import { count, lasted, some } from "../words";
import type { Group, Mark } from "./fleet";
import { tally, type Total } from "./memory.svelte";
import { LOOKS, STATES, isFault, type State } from "./states";

export interface Words {
  question: string;
  answer: string;
  reason: string;
}

/** The same of a recorder that is lost: nothing old is called live. */
export function past({ question, answer }: Words, clock: string): Words {
  return {
    question: question.replace("Is ", "Was ").replace(" is ", " was "),
    answer: answer.replace("Nothing now", "Nothing then").replace(/^(Mostly|No): /, ""),
    reason: question.startsWith("Is ")
      ? `at ${clock}. Updates resume when the recorder responds.`
      : `at ${clock}`,
  };
}

const WELL = "Is my fleet healthy?";
const DAY = 86400000;

function unheard(heard: number, all: number, thing: string): Words {
  return {
    question: WELL,
    answer: `${count(heard)} of ${count(all)} ${thing}reporting`,
    reason: "Waiting for at least half of them to report.",
  };
}

/** "9 calm, 2 storm, 1 frozen" */
function listed(states: Total["states"], but: State[] = []): string {
  return STATES.filter((state) => states[state] && !but.includes(state))
    .map((state) => `${count(states[state]!)} ${LOOKS[state].legend}`)
    .join(", ");
}

/** Of streams, sensors and neighbours. */
function ofMarks(marks: Mark[]): Words {
  const heard = marks.filter(({ state }) => state !== "new");
  const faulty = heard.filter(({ state }) => isFault(state));
  const reason = listed(tally(marks));
  if (2 * heard.length < marks.length || heard.length === 0) {
    return unheard(heard.length, marks.length, "");
  }
  if (faulty.length === 0) return { question: WELL, answer: "All healthy", reason };
  const faults = new Set(faulty.map(({ state }) => LOOKS[state].fault!));
  const [fault] = faults;
  const isOne = faulty.length === 1;
  const words = faults.size > 1 ? "have problems" : fault![isOne ? 0 : 1];
  const verdict = 2 * faulty.length >= heard.length ? "No" : "Mostly";
  return {
    question: WELL,
    answer: `${verdict}: ${count(faulty.length)} of ${count(marks.length)} ${words}`,
    reason,
  };
}

/** Of a whole swarm, where who is in a storm may have help. */
function ofSwarm(marks: Mark[]): Words {
  const states = tally(marks);
  const all = marks.length;
  const { storm = 0, healed = 0, missing = 0, heard = 0 } = states;
  const told = all - heard - (states.new ?? 0);
  if (2 * told < all) return unheard(told, all, "nodes ");
  const both = storm + healed;
  let answer = "All healthy";
  if (2 * storm >= all) answer = `No: ${count(storm)} of ${count(all)} in a storm`;
  else if (2 * missing >= all) answer = `No: ${count(missing)} of ${count(all)} are offline`;
  else if (both > 0) answer = `Mostly: ${count(both)} of ${count(all)} in a storm`;
  else if (missing > 0) {
    answer = `Mostly: ${count(missing)} of ${count(all)} ${missing === 1 ? "is" : "are"} offline`;
  }
  if (both === 0) return { question: WELL, answer, reason: listed(states) };
  const help =
    healed === 0
      ? "none has recovered yet"
      : `${count(healed)} recovered by gene transfer, ${count(storm)} not yet`;
  const others = listed(states, ["storm", "healed", "prestorm", "adapting"]);
  return { question: WELL, answer, reason: others ? `${help}; ${others}` : help };
}

export function wellness(groups: Group[]): Words {
  const swarm = groups.find(({ isWhole, marks }) => isWhole && marks.length > 1);
  if (!swarm) return ofMarks(groups.flatMap(({ marks }) => marks));
  const words = ofSwarm(swarm.marks);
  const others = groups.flatMap((group) => (group === swarm ? [] : group.marks));
  const isOdd = others.some(({ state }) => isFault(state));
  return words.answer === "All healthy" && isOdd ? ofMarks(others) : words;
}

export function sent({ status }: Said): Words {
  const nodes = [status.node, status.neighbourhood].filter((node) => node !== undefined);
  const rows = status.streams.reduce((sum, stream) => sum + stream.rows_read, 0);
  const safe = status.streams.reduce((sum, stream) => sum + stream.rows_safe, 0);
  if (nodes.length === 0) {
    return {
      question: "What is recorded?",
      answer: some(rows, "row"),
      reason: safe === rows ? "all synced to disk" : `${count(safe)} synced to disk`,
    };
  }
  const bytes = nodes.reduce((sum, node) => sum + node.sent_bytes, 0);
  const links = nodes.reduce(
    (sum, node) => sum + node.peers.filter((peer) => peer.linked).length,
    0,
  );
  const each = Math.round(bytes / Math.max(status.process.uptime_s, 1));
  return {
    question: "What is sent?",
    answer: `${some(each, "byte")} per second`,
    reason: `on average, to ${some(links, "node")}; ${some(safe, "row")} synced to disk`,
  };
}

/** `waiting`: nodes of a whole swarm in a storm, who is so for longest first. */
export function oddity(sorted: Mark[], waiting: Mark[], now: number): Words {
  const question = "What needs attention?";
  const [worst] = sorted;
  if (!worst || !isFault(worst.state)) {
    return { question, answer: "Nothing now", reason: "no faults or storms" };
  }
  if (waiting[0] && worst === waiting[0]) {
    const { name, since } = waiting[0];
    const long = since === undefined ? "" : lasted((now - since) / 1000);
    return waiting.length === 1
      ? { question, answer: `${name} has not recovered`, reason: `in a storm${long && ` for ${long}`}` }
      : {
          question,
          answer: `${count(waiting.length)} ${waiting.length < 100 ? "nodes " : ""}not recovered`,
          reason: `${name} has been in a storm longest${long && `: ${long}`}`,
        };
  }
  const [one] = LOOKS[worst.state].fault!;
  const { since = -Infinity } = worst;
  const long = now - since < DAY ? `for ${lasted((now - since) / 1000)}` : "";
  return {
    question,
    answer: worst.state === "storm" ? `${worst.name} is in a storm` : `${worst.name} ${one}`,
    reason: worst.reason || long || "anomaly detected",
  };
}
