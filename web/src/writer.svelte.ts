/*
 * writer.svelte.ts: what the page may change, and the requests that do so. It reads with the browser's
 * token. The user can enter another one for changes, which is kept in memory only.
 */
import type { Alerts, Identity } from "./recorder";

/**
 * In Home Assistant, requests require its session cookie, and the add-on's proxy
 * expects the token in a header of its own. All add-ons share one origin.
 */
export const isAddonPanel = location.pathname.includes("/api/hassio_ingress/");

/** Of the browser's token; unknown until a recorder responds. */
let reader = $state.raw<Identity>();
let entered = $state.raw<{ secret: string; identity: Identity }>();
/** The ids of the alerts and silences that an entered token with a limit can reach. */
let reachable = $state.raw<string[]>([]);
let queue: Promise<unknown> = Promise.resolve();

export const isLimited = ({ databases, streams }: Identity): boolean => databases.length + streams.length > 0;
const acting = (): Identity | undefined => entered?.identity ?? reader;
const hasRole = (...roles: Identity["role"][]): boolean => roles.some((role) => role === acting()?.role) && !reader?.is_read_only;

/** Returns the JSON response, or throws the recorder's error message. */
async function send<Body>(method: "GET" | "POST", path: string, secret: string | undefined, body?: object): Promise<Body> {
  const isForm = body instanceof URLSearchParams;
  const response = await fetch(`api/v1/${path}`, {
    method,
    headers: {
      ...(body && { "content-type": isForm ? "application/x-www-form-urlencoded" : "application/json" }),
      ...(secret && (isAddonPanel ? { "x-qres-token": secret } : { authorization: `Bearer ${secret}` })),
    },
    body: isForm ? body : (JSON.stringify(body) ?? null),
    // With credentials, a wrong token would open the browser's own login dialog.
    credentials: secret && !isAddonPanel ? "omit" : "same-origin",
    // A test notification waits for its slowest target.
    signal: AbortSignal.timeout(75000),
  }).catch(() => {
    throw new Error("the recorder is not responding; check the connection and try again");
  });
  const content = await response.json().catch(() => ({}));
  if (response.ok) return content as Body;
  if (isAddonPanel && response.status === 401 && !content.code) {
    throw new Error("the session of Home Assistant has ended; reload the page");
  }
  if (response.status === 401 && secret) {
    if (secret === entered?.secret) entered = undefined;
    throw new Error("the token is wrong or has been revoked");
  }
  throw new Error(String(content.message ?? content.error ?? `HTTP status ${response.status}`));
}

export const access = {
  get reader(): Identity | undefined {
    return reader;
  },
  set reader(identity: Identity | undefined) {
    reader = identity;
  },
  /** The token that changes are made with. */
  get acting(): Identity | undefined {
    return acting();
  },
  get hasEntered(): boolean {
    return entered !== undefined;
  },
  /** Whether the page may read what concerns the whole recorder: storage, pins, rules, changes and the swarm. */
  get readsAll(): boolean {
    return !(reader && isLimited(reader));
  },
  /** Rules, names, pins and test messages. */
  get mayConfigure(): boolean {
    return hasRole("full") && this.readsAll && !isLimited(acting()!);
  },
  get mayPlanSilences(): boolean {
    return hasRole("operate", "full");
  },
  /** Whether it may acknowledge or silence the alert with this id, or end that silence. */
  mayHandle(id: string): boolean {
    return hasRole("operate", "full") && (!entered || !isLimited(entered.identity) || reachable.includes(id));
  },
  /** Throws unless the token can be used here. */
  async enter(secret: string): Promise<void> {
    const identity = await send<Identity>("GET", "token", secret);
    if (identity.role === "write") throw new Error(`the token ${identity.name} can only add rows`);
    [entered, reachable] = [{ secret, identity }, []];
    await this.refresh();
  },
  forget(): void {
    entered = undefined;
  },
  /** Only the recorder knows which alerts a limit includes. After a failure, the last list stays. */
  async refresh(): Promise<void> {
    const asked = entered;
    if (!asked || !isLimited(asked.identity)) return;
    const found = await send<Alerts>("GET", "alerts?active=yes", asked.secret).catch(() => undefined);
    if (found && asked === entered) reachable = [found.alerts, found.incidents ?? [], found.silences ?? [], found.planned_silences ?? []].flat().map(({ id = "" }) => id);
  },
};

/** Posts JSON or a form to `api/v1/PATH`, in the order of the calls. Throws the recorder's error message. */
export function write<Body = object>(path: string, body?: object): Promise<Body> {
  const result = queue.then(() => send<Body>("POST", path, entered?.secret, body));
  queue = result.catch(() => undefined);
  return result;
}
