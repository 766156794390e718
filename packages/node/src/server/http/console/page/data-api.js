/** Runs the commands of the data views as the session's user. Keys and values are byte strings. */
import { valueText } from "./bytes-text.js";
import { element } from "./elements.js";
import { NodeError, post } from "./node-api.js";

/** @typedef {readonly string[]} Command */
/** @typedef {{ database?: number, shard?: number | undefined, key?: string }} Target */
/** @typedef {{ command: Command, reply: string | null }} Unchanged */

/** The most bytes of a value that the node sends. */
export const VALUE_BYTES_MAX = 262_144;

/**
 * A reply is a string, null, an array, `{error}`, or `{start, cut}` if it was truncated.
 * @param {Target} target
 * @param {readonly Command[]} commands
 * @param {{ string_bytes?: number, skip_denied?: boolean, dry_run?: readonly Command[] }} [options]
 * @returns {Promise<{ replies: any[], denials: (string | null)[] }>}
 */
export function inspect(target, commands, options = {}) {
  return post("inspect", { body: { ...target, commands, ...options } });
}

/**
 * Runs one command, and throws its error.
 * @param {Target} target
 * @param {Command} command
 * @param {Parameters<typeof inspect>[2]} [options]
 */
export async function read(target, command, options) {
  const [reply] = (await inspect(target, [command], options)).replies;
  if (reply?.error !== undefined) throw new NodeError(400, valueText(reply.error).text);
  return reply;
}

/**
 * @param {Target} target
 * @param {readonly Command[]} commands
 * @param {Unchanged} [unchanged]
 * @returns {Promise<any>} the first reply
 */
export async function edit(target, commands, unchanged) {
  return (await post("edit", { body: { ...target, commands, unchanged } })).replies[0];
}

/**
 * What has arrived of a reply that may be truncated.
 * @param {any} reply
 */
export function startOf(reply) {
  return reply?.start ?? reply;
}

/**
 * Null for an error or a missing value.
 * @param {any} reply
 */
export function numberOf(reply) {
  return typeof reply === "string" ? Number(reply) : null;
}

/**
 * @param {any} reply alternating names and values
 * @returns {[any, any][]}
 */
export function pairsOf(reply) {
  const items = Array.isArray(startOf(reply)) ? startOf(reply) : [];
  return Array.from({ length: items.length >> 1 }, (_, at) => [items[2 * at], items[2 * at + 1]]);
}

/** A line for the errors of `attempt`. */
export function problemLine() {
  return element("p", { class: "problem", role: "alert" });
}

/**
 * Runs a user's action, and shows why it failed.
 * @param {HTMLElement} problem
 * @param {() => Promise<unknown>} work
 */
export function attempt(problem, work) {
  problem.textContent = "";
  void work().catch((/** @type {unknown} */ error) => {
    if (!(error instanceof NodeError)) throw error;
    problem.textContent = error.message;
    if (error.status === 401) document.dispatchEvent(new Event("session-ended"));
  });
}
