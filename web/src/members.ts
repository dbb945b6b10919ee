/*
 * members.ts: all members of the swarm, put together from answers. A recorder
 * tells a thousand at a time, and of large fleets only what changed.
 */
import type { Member, Status } from "./recorder";
import { count, some } from "./words";

/** A member, with times of this browser in ms. */
export interface Known extends Member {
  told: number;
  since: number | undefined;
}

/** Fleets up to this size are told whole each time, */
const SMALL = 250;
/** and others so often, in ms: ages and bytes count as no change. */
const WHOLE = 60000;

export class Members {
  #known = new Map<number, Known>();
  #pid = 0;
  #stamp = 0;
  /** When it was last begun to ask for all. */
  #begin = 0;
  #isWhole = true;

  /** The next request. Watching costs swarm traffic: spec/census.md 6. */
  path(isWatching: boolean): string {
    const query = [isWatching && "watch=yes", this.#stamp > 0 && `since=${this.#stamp}`].filter(Boolean);
    return query.length > 0 ? `api/status?${query.join("&")}` : "api/status";
  }

  /** Returns whether there is more to ask for at once. */
  take({ pid, node }: Status, time: number): boolean {
    const { fleet, members = [], revoked = [] } = node ?? {};
    const unreachable = node?.committee?.stall?.unreachable ?? [];
    if (pid !== this.#pid) this.#known.clear(); // another run
    this.#pid = pid;
    if (this.#stamp === 0) {
      this.#begin = time;
      this.#isWhole = false;
    }
    for (const one of members) {
      // A stalled node knows this before the census does.
      const is_overdue = one.is_overdue || unreachable.includes(one.serial);
      const since_s = one.is_silent || is_overdue ? one.heard_s : one.since_s;
      const since = since_s === null ? undefined : time - 1000 * since_s;
      this.#known.set(one.serial, { ...one, is_overdue, told: time, since });
    }
    for (const serial of revoked) this.#known.delete(serial);
    this.#stamp = fleet?.stamp ?? 0;
    if (fleet && fleet.left > 0) return true;
    if (!this.#isWhole) this.#forget();
    const isDue = this.#known.size <= SMALL || time - this.#begin >= WHOLE;
    if (isDue) this.#stamp = 0;
    return false;
  }

  /** Who was not among all is no member any more. */
  #forget(): void {
    this.#isWhole = true;
    for (const [serial, { told }] of this.#known) {
      if (told < this.#begin) this.#known.delete(serial);
    }
  }

  /** By serial. */
  list(): Known[] {
    return [...this.#known.values()].sort((a, b) => a.serial - b.serial);
  }
}

/** "6 of 7 nodes" */
export function responding(members: Member[]): string {
  const alive = members.filter(({ is_silent, is_overdue }) => !is_silent && !is_overdue);
  return `${count(alive.length)} of ${some(members.length, "node")}`;
}
