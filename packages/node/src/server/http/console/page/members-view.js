import { element, table } from "./elements.js";

/**
 * @typedef {object} Member
 * @property {string} id
 * @property {string} name
 * @property {"leader" | "follower" | "learner"} role
 * @property {boolean} connected
 * @property {number | null} match_index
 * @property {string} client_address
 * @property {string | null} http_address
 * @property {number | null} clients
 * @property {number | null} operations_per_second
 */

/**
 * @typedef {object} Status
 * @property {string} name
 * @property {string} self_node_id
 * @property {string | null} leader_id
 * @property {string | null} leader_name
 * @property {string | null} write_refusal
 * @property {string | null} not_ready
 * @property {number} commit_index
 * @property {number} applied_index
 * @property {readonly Member[]} members
 * @property {Readonly<Record<string, { status: "alive" | "suspected" | "dead" }>>} [peer_health]
 * @property {import("./shards-view.js").Sharding} [sharding]
 */

/** The lag, in entries, up to which a node counts as ready. */
const SLOW_ENTRIES = 10_000;
const number = new Intl.NumberFormat("en");

const COLUMNS = [
  { title: "Member" },
  { title: "State" },
  { title: "Lag", isNumber: true },
  { title: "Clients", isNumber: true },
  { title: "Commands/s", isNumber: true },
  { title: "Address" },
];

/**
 * @param {Status} status
 * @returns {HTMLElement}
 */
export function membersView(status) {
  const rows = status.members.map((member) => [
    nameOf(member, status),
    stateOf(member, status),
    lagOf(member, status),
    count(member.clients),
    count(member.operations_per_second),
    member.client_address,
  ]);
  const view = element(
    "div",
    {},
    table({ label: "Members", columns: COLUMNS, rows, empty: "There are no members." }),
  );
  if (status.leader_id !== null && status.leader_id !== status.self_node_id) {
    const note = `Replication lag of the other members is shown on the leader, ${status.leader_name}.`;
    view.append(element("p", { class: "note" }, note));
  }
  return view;
}

/**
 * A one-sentence summary of the cluster that reports the worst problem.
 * @param {Status} status
 * @returns {string}
 */
export function summaryOf({ leader_name: leader, write_refusal: refusal, members, ...status }) {
  if (leader === null) return "No leader: writes are delayed or rejected.";
  if (refusal !== null) return `This node rejects writes: ${refusal}`;
  if (status.not_ready !== null) return `Not ready for clients: ${status.not_ready}`;
  const gone = members.filter((member) => healthOf(member, status) !== "alive");
  if (gone.length > 0) {
    return `${leader} is the leader; no response from ${gone.map(({ name }) => name).join(", ")}.`;
  }
  return members.length === 1
    ? `${leader} is the leader and the only member.`
    : `${leader} is the leader; all ${members.length} members respond.`;
}

/**
 * @param {Member} member
 * @param {Pick<Status, "self_node_id" | "peer_health">} status
 * @returns {"alive" | "suspected" | "dead"}
 */
function healthOf({ id, connected }, status) {
  if (id === status.self_node_id) return "alive";
  return status.peer_health?.[id]?.status ?? (connected ? "alive" : "suspected");
}

/**
 * @param {Member} member
 * @param {Status} status
 * @returns {HTMLElement}
 */
function nameOf({ id, name, http_address: address }, status) {
  if (id === status.self_node_id)
    return element("span", {}, name, " ", element("small", {}, "this node"));
  if (address === null) return element("span", {}, name);
  return element(
    "a",
    { href: `${location.protocol}//${address}/console`, rel: "noreferrer" },
    name,
  );
}

/**
 * Shows a symbol and a word, so that the state does not depend on colour.
 * @param {Member} member
 * @param {Status} status
 * @returns {HTMLElement}
 */
function stateOf(member, status) {
  const health = healthOf(member, status);
  const [sign, kind, word] =
    health === "dead"
      ? ["✕", "bad", "not responding"]
      : health === "suspected"
        ? ["!", "doubtful", "suspected"]
        : [member.role === "leader" ? "★" : "●", "good", member.role];
  return element(
    "span",
    { class: `state ${kind}` },
    element("span", { class: "sign", "aria-hidden": "true" }, sign),
    word,
  );
}

/**
 * @param {Member} member
 * @param {Status} status
 * @returns {HTMLElement | string}
 */
function lagOf({ id, match_index: match }, status) {
  const isSelf = id === status.self_node_id;
  if (!isSelf && match === null) return "–";
  const reached = isSelf ? status.applied_index : (match ?? 0);
  const lag = Math.max(0, status.commit_index - reached);
  if (lag < SLOW_ENTRIES) return number.format(lag);
  return element("strong", { class: "state doubtful" }, `! ${number.format(lag)} slow`);
}

/**
 * @param {number | null} value
 * @returns {string}
 */
function count(value) {
  return value === null ? "–" : number.format(Math.round(value));
}
