import { element, table } from "./elements.js";

/**
 * @typedef {object} Shard
 * @property {number} id
 * @property {string} slots
 * @property {number} slot_count
 * @property {string | null} leader_name
 * @property {readonly { name: string, is_up: boolean, http_address: string | null }[]} members
 */

/**
 * @typedef {object} Sharding
 * @property {number} shard_id
 * @property {readonly Shard[]} shards
 * @property {{ from: number, to: number, slots: string, slots_left: number, slots_planned: number } | null} move
 * @property {string | null} move_failure
 */

const number = new Intl.NumberFormat("en");

const COLUMNS = [
  { title: "Shard" },
  { title: "Leader" },
  { title: "Members" },
  { title: "Slots", isNumber: true },
  { title: "Ranges" },
];

/**
 * @param {Sharding} sharding
 * @returns {HTMLElement}
 */
export function shardsView(sharding) {
  const rows = sharding.shards.map((shard) => [
    shard.id === sharding.shard_id
      ? element("span", {}, shard.id, " ", element("small", {}, "this shard"))
      : shard.id,
    leaderOf(shard),
    element(
      "span",
      {},
      ...shard.members.flatMap((member, at) => [at === 0 ? null : ", ", memberOf(member)]),
    ),
    number.format(shard.slot_count),
    shard.slots || "–",
  ]);
  const note = noteOf(sharding);
  return element(
    "div",
    {},
    table({ label: "Shards", columns: COLUMNS, rows, empty: "There are no shards." }),
    note === null ? null : element("p", { class: "note" }, note),
  );
}

/**
 * @param {Shard} shard
 * @returns {HTMLElement | string}
 */
function leaderOf({ leader_name: leader, members }) {
  if (leader !== null) return leader;
  const text = members.length === 0 ? "! has not joined" : "! no leader known";
  return element("strong", { class: "state doubtful" }, text);
}

/**
 * @param {Shard["members"][number]} member
 * @returns {HTMLElement | string}
 */
function memberOf({ name, is_up: isUp, http_address: address }) {
  if (!isUp) return `${name} (not responding)`;
  if (address === null) return name;
  return element(
    "a",
    { href: `${location.protocol}//${address}/console`, rel: "noreferrer" },
    name,
  );
}

/**
 * @param {Sharding} sharding
 * @returns {string | null}
 */
function noteOf({ move, move_failure: failure }) {
  if (move === null) return failure === null ? null : `The latest moves stopped early: ${failure}`;
  const { from, to, slots, slots_left: left, slots_planned: planned } = move;
  const progress = `${number.format(planned - left)} of ${number.format(planned)} slots have moved`;
  return `Slots ${slots} are moving from shard ${from} to shard ${to}; ${progress}.`;
}
