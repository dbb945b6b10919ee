/* writer.svelte.ts: requests that change the recorder. The full token is kept in memory only. */
interface Prompt {
  wasRejected: boolean;
  /** Without a token, the request is cancelled. */
  answer: (token?: string) => void;
}

/**
 * In Home Assistant, requests require its session cookie, and the add-on's proxy
 * expects the token in a header of its own. All add-ons share one origin.
 */
export const isAddonPanel = location.pathname.includes("/api/hassio_ingress/");

let token: string | undefined;
let prompt = $state.raw<Prompt>();
let queue: Promise<unknown> = Promise.resolve();

/** The open question, which TokenPrompt.svelte shows. */
export const tokenPrompt = (): Prompt | undefined => prompt;

async function send(path: string, body: object | undefined): Promise<Response> {
  const isForm = body instanceof URLSearchParams;
  return fetch(`api/v1/${path}`, {
    method: "POST",
    headers: {
      ...(body && { "content-type": isForm ? "application/x-www-form-urlencoded" : "application/json" }),
      ...(token && (isAddonPanel ? { "x-qres-token": token } : { authorization: `Bearer ${token}` })),
    },
    body: isForm ? body : (JSON.stringify(body) ?? null),
    // With credentials, a wrong token would open the browser's own login dialog.
    credentials: token && !isAddonPanel ? "omit" : "same-origin",
    // A test notification waits for its slowest target.
    signal: AbortSignal.timeout(75000),
  }).catch(() => {
    throw new Error("the recorder is not responding; check the connection and try again");
  });
}

async function sendAuthorised<Body>(path: string, body: object | undefined): Promise<Body | undefined> {
  for (;;) {
    const response = await send(path, body);
    const content = await response.json().catch(() => ({}));
    if (response.ok) return content as Body;
    if (isAddonPanel && response.status === 401 && !content.code) {
      throw new Error("the session of Home Assistant has ended; reload the page");
    }
    const message = String(content.message ?? content.error ?? `HTTP status ${response.status}`);
    // No token overrides http-read-only, which has the same status and code.
    if (response.status !== 401 && !(response.status === 403 && message.includes("token"))) throw new Error(message);
    token = await new Promise((answer) => (prompt = { wasRejected: token !== undefined, answer }));
    prompt = undefined;
    if (token === undefined) return undefined;
  }
}

/**
 * Posts JSON or a form to `api/v1/PATH`, in the order of the calls, and asks for the
 * full token if required. Returns the response, or undefined if the user cancels.
 * Throws the recorder's error message.
 */
export function write<Body = object>(path: string, body?: object): Promise<Body | undefined> {
  const result = queue.then(() => sendAuthorised<Body>(path, body));
  queue = result.catch(() => undefined);
  return result;
}
