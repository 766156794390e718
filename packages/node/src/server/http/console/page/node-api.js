/** The page's requests to the node. The session is in an HttpOnly cookie. */

export class NodeError extends Error {
  /**
   * @param {number} status 0: there was no answer
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/**
 * @typedef {object} Session
 * @property {string | null} user
 * @property {string | null} token
 * @property {string} node
 * @property {readonly number[]} shards
 * @property {{ status: boolean, clients: boolean, audit: boolean, commands: boolean }} may
 */

/** Longer than a command may take. */
const TIMEOUT_MS = 40_000;

/**
 * @param {string} path below /console
 * @param {RequestInit} [options]
 * @returns {Promise<Response>}
 */
async function ask(path, options = {}) {
  const url = new URL(path, import.meta.url);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const answer = await fetch(url, { ...options, signal, cache: "no-store" }).catch(() => {
    throw new NodeError(0, "The node does not respond.");
  });
  if (answer.ok) return answer;
  const said = await answer.json().catch(() => ({}));
  throw new NodeError(
    answer.status,
    said.error ?? `The node responded with status ${answer.status}.`,
  );
}

/**
 * @param {string} path
 * @returns {Promise<any>}
 */
export async function get(path) {
  return (await ask(path)).json();
}

/**
 * @param {string} path
 * @param {{ body?: unknown, authorization?: string }} [sent]
 * @returns {Promise<any>}
 */
export async function post(path, { body, authorization } = {}) {
  /** @type {Record<string, string>} */
  const headers = {};
  if (authorization !== undefined) headers["authorization"] = authorization;
  if (body !== undefined) headers["content-type"] = "application/json";
  const content = body === undefined ? {} : { body: JSON.stringify(body) };
  return (await ask(path, { method: "POST", headers, ...content })).json();
}

/** @returns {Promise<string>} */
export async function metrics() {
  return (await ask("../metrics")).text();
}

/**
 * @param {string} user
 * @param {string} password
 * @returns {string}
 */
export function basic(user, password) {
  const name = user.replaceAll("%", "%25").replaceAll(":", "%3A");
  const bytes = new TextEncoder().encode(`${name}:${password}`);
  return `Basic ${btoa(String.fromCodePoint(...bytes))}`;
}
