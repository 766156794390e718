/** The session and the requests to the node. The session's secret is in an HttpOnly cookie, which all tabs share. */
import { computed, signal } from "@preact/signals";
import { bytesOf } from "./bytes-text.ts";

export interface Session {
  /** Null for a local client that needs no credentials and has not logged in. */
  identity: string | null;
  user: string | null;
  token: string | null;
  rules_digest: string | null;
  node: string;
  nodes: string[];
  shards: number[];
  may: { status: boolean; clients: boolean; audit: boolean; commands: boolean };
}

export class NodeError extends Error {
  /** 0 if no response of the node has arrived. */
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }

  /** Whether the node may have carried out the request. */
  get mayHaveRun(): boolean {
    return [0, 500, 504].includes(this.status);
  }
}

/** Longer than a command may take. */
const POST_TIMEOUT_MS = 40_000;
/** A node that hangs is reported after this time. */
const GET_TIMEOUT_MS = 5000;
const LOGGED_OUT = "You have been logged out.";

export const session = signal<Session | null>(null);
export const identity = computed(() => session.value?.identity ?? null);
/** Everything that the page has loaded belongs to one identity with its ACL rules, and is discarded when either changes. */
export const access = computed(() => `${identity.value} ${session.value?.rules_digest}`);
/** What the login form shows. It is null until the node has been asked for a session. */
export const loginOffer = signal<{ message: string; needsNoPassword: boolean } | null>(null);

const otherTabs = new BroadcastChannel(import.meta.url);
otherTabs.addEventListener("message", () => void findSession());
let searchCount = 0;

/** A request with a body is a POST. */
async function send<Result>(path: string, body?: object, headers: object = {}): Promise<Result> {
  const lost = () => Promise.reject(new NodeError(0, "The node does not respond."));
  const response = await fetch(new URL(path, import.meta.url), {
    ...(body && { method: "POST", body: JSON.stringify(body) }),
    headers: { ...(body && { "content-type": "application/json" }), ...headers },
    signal: AbortSignal.timeout(body ? POST_TIMEOUT_MS : GET_TIMEOUT_MS),
    cache: "no-store",
  }).catch(lost);
  const isJson = response.headers.get("content-type")?.includes("json") === true;
  const content = await (isJson ? response.json() : response.text()).catch(lost);
  if (response.ok) return content;
  if (typeof content?.error === "string") throw new NodeError(response.status, content.error);
  throw new NodeError(0, `The node does not respond (status ${response.status}).`);
}

/** The node refuses the request if the cookie now belongs to another user, and runs it once if the browser repeats it. */
export async function request<Result>(path: string, body?: object): Promise<Result> {
  const headers = { "console-identity": identity.peek() ?? "", "idempotency-key": randomId() };
  try {
    return await send(path, body, headers);
  } catch (error) {
    if (nodeError(error).status === 401 && identity.peek() !== null) await findSession();
    throw error;
  }
}

/** Takes up the cookie's session, or offers a login. Only a page that has just loaded logs in by itself. */
export async function findSession(message = LOGGED_OUT): Promise<void> {
  const search = ++searchCount;
  const isFirst = session.peek() === null && loginOffer.peek() === null;
  let found: Session | null = null;
  let text = session.peek() === null ? (loginOffer.peek()?.message ?? "") : message;
  try {
    found = await send<Session>("session").catch((error: unknown) => {
      // This response has deleted the cookie.
      if (nodeError(error).message === "the session has ended") return send<Session>("session");
      throw error;
    });
    if (found.identity === null && isFirst) found = await send<Session>("login", {});
  } catch (error) {
    if (![401, 403].includes(nodeError(error).status)) text = nodeError(error).message;
  }
  if (search !== searchCount) return;
  loginOffer.value = { message: text, needsNoPassword: found?.identity === null };
  session.value = found?.identity ? found : null;
}

/** Notices changed permissions and members, and the end of the session. */
export async function refreshSession(): Promise<Session> {
  const now = await request<Session>("session");
  const hasChanged = JSON.stringify(now) !== JSON.stringify(session.peek());
  if (hasChanged && now.identity === identity.peek()) session.value = now;
  return now;
}

export async function logIn(authorization?: string): Promise<void> {
  session.value = await send<Session>("login", {}, authorization ? { authorization } : {});
  searchCount++;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has no target origin.
  otherTabs.postMessage(null);
}

export async function logOut(): Promise<void> {
  await request("logout", {});
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- A channel has no target origin.
  otherTabs.postMessage(null);
  await findSession("");
}

export function basic(user: string, password: string): string {
  const name = user.replaceAll("%", "%25").replaceAll(":", "%3A");
  return `Basic ${btoa(bytesOf(`${name}:${password}`))}`;
}

/** `crypto.randomUUID` is missing on a page without HTTPS. */
export function randomId(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join("-");
}

/** Throws any other error again, because it is a bug. */
export function nodeError(error: unknown): NodeError {
  if (error instanceof NodeError) return error;
  throw error;
}
