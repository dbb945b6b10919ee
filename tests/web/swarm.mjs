/*
 * swarm.mjs: answers of a recorder that knows a whole swarm, larger than this
 * machine can run. The first fifth of its nodes is in a storm, half of them healed.
 */
const LISTED = 1000;

export function member(serial, regime = "calm", others = {}) {
  return {
    ...{ serial, address: `[fd00::${serial.toString(16)}]:7387`, regime },
    ...{ since_s: 4000, heard_s: 2, is_silent: false, sent_bytes: 65800 },
    ...{ healed_by: null, storm_s: null, trouble: null, ...others },
  };
}

export function swarm(count, stormy = Math.floor(count / 5)) {
  return Array.from({ length: count }, (_, i) => {
    const links = [i + 1, 7 * i + 3, 31 * i + 11].map((peer) => 1 + (peer % count));
    const detail = { age_s: 1, load: 0.002, resident_bytes: 6e6, uptime_s: 4000, links };
    if (i >= stormy) return member(i + 1, "calm", { detail });
    const healed_by = i % 2 === 0 ? null : count;
    return member(i + 1, "storm", { since_s: 100 + (i % 60), healed_by, detail });
  });
}

/** By path; `members` may change in between, as `stamps` of theirs say. */
export function answering(members, { alerts = [], ...more } = {}, isPublishing = () => false) {
  const answer = {
    ...{ serial: 1, address: "192.0.2.1:7387", swarm: "hill", round: 9, model: null },
    ...{ authors: 0, shown: 0, same: 0, trouble: null, peers: [], speakers: [] },
    ...{ regime: "calm", sent_bytes: 4200, revoked: [] },
  };
  const bodies = {
    "/api/v1/names": () => ({ names: [] }),
    "/api/v1/behaviour": () => ({ now_ms: Date.now(), streams: [] }),
    "/api/v1/reputation": () => ({ reputation: [] }),
    "/api/v1/alerts": () => ({ alerts, dropped: 0, writes: true }),
    "/api/v1/query": () => ({ results: [] }),
    "/api/v1/storage": () => ({}),
    "/api/v1/changes": () => ({ changes: [], problem: null }),
    "/api/v1/token": () => ({ name: "local-admin", role: "full", databases: [], streams: [] }),
    "/api/status": (query) => {
      if (isPublishing()) {
        answer.round++;
        answer.speakers = members.map(({ serial }) => ({ serial, round: answer.round }));
      }
      const since = Number(query.get("since") ?? 0);
      const changed = members
        .map((one, i) => ({ one, stamp: one.stamp ?? i + 1 }))
        .filter(({ stamp }) => stamp > since)
        .sort((a, b) => a.stamp - b.stamp);
      const listed = changed.slice(0, LISTED);
      const fleet = {
        ...{ members: members.length, silent: 0, left: changed.length - listed.length },
        stamp: listed.at(-1)?.stamp ?? since,
      };
      const process = { uptime_s: 100, load: 0.01, resident_bytes: 5e6 };
      const node = { ...answer, fleet, members: listed.map(({ one }) => one) };
      return { pid: 1, process, node, streams: [], ...more };
    },
  };
  return (address) => {
    const { pathname, searchParams } = new URL(address);
    return bodies[pathname](searchParams);
  };
}

/** Routes the API of a page to `answer`. `onSocket` gets the server's end of the WebSocket. */
export function served(answer, onSocket = () => {}) {
  return async (page) => {
    await page.routeWebSocket("**/api/v1/events", onSocket);
    await page.route("**/api/**", (route) => route.fulfill({ json: answer(route.request().url()) }));
  };
}
