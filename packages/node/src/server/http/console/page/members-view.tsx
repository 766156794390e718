/** The members and shards, as `/cluster/status` reports them. */
import { Table } from "./elements.tsx";
import { whole } from "./formats.ts";

interface Member {
  id: string;
  name: string;
  role: "leader" | "follower" | "learner";
  match_index: number | null;
  client_address: string;
  http_address: string | null;
  clients: number | null;
  operations_per_second: number | null;
}

interface Sharding {
  shard_id: number;
  shards: {
    id: number;
    slots: string;
    slot_count: number;
    leader_name: string | null;
    members: {
      name: string;
      is_up: boolean;
      client_address: string;
      http_address: string | null;
    }[];
  }[];
  move: {
    from: number;
    to: number;
    slots: string;
    slots_left: number;
    slots_planned: number;
  } | null;
  move_failure: string | null;
}

export interface Status {
  self_node_id: string;
  leader_id: string | null;
  leader_name: string | null;
  write_refusal: string | null;
  memory_refusal: string | null;
  not_ready: string | null;
  commit_index: number;
  applied_index: number;
  members: Member[];
  /** It has no entry for this node. */
  peer_health?: Record<string, { status: "alive" | "suspected" | "dead" }>;
  sharding?: Sharding;
}

/** The lag, in entries, up to which a node counts as ready. */
const SLOW_ENTRIES = 10_000;
const LOOPBACK = /^(?:127(?:\.\d+){3}|\[::1\]|(?:.+\.)?localhost)(?::\d+)?$/;

/** Describes the whole cluster, with the worst problem first. */
export function summaryOf(status: Status): { text: string; isHealthy: boolean } {
  const { leader_name: leader, write_refusal: refusal, not_ready: notReady, sharding } = status;
  const others = sharding?.shards.filter(({ id }) => id !== sharding.shard_id) ?? [];
  const members = [
    ...status.members.map(({ id, name }) => ({ name, is_up: healthOf(id, status) === "alive" })),
    ...others.flatMap((shard) => shard.members),
  ];
  const silent = members.filter((member) => !member.is_up).map(({ name }) => name);
  const problems = [
    leader === null
      ? "No leader: writes are delayed or rejected."
      : refusal !== null
        ? `This node rejects writes: ${refusal}.`
        : notReady !== null && `Not ready for clients: ${notReady}.`,
    status.memory_refusal && "Writes that need memory fail with OOM.",
    ...others.map(
      (shard) => shard.leader_name === null && `Shard ${shard.id} has no known leader.`,
    ),
    silent.length > 0 && `No response from ${silent.join(", ")}.`,
  ].filter(Boolean);
  const leaders = sharding ? "Every shard has a leader" : `${leader} is the leader`;
  const all =
    members.length === 1 ? " and the only member" : `; all ${members.length} members respond`;
  return { text: problems.join(" ") || `${leaders}${all}.`, isHealthy: problems.length === 0 };
}

export function Members({ status }: { status: Status }) {
  const { self_node_id: self, leader_id: leader } = status;
  const count = (value: number | null) => (value === null ? "–" : whole.format(value));
  const rows = status.members.map((member) => {
    const reached = member.id === self ? status.applied_index : member.match_index;
    const lag = reached === null ? null : Math.max(0, status.commit_index - reached);
    const health = healthOf(member.id, status);
    // A symbol and a word show the state, so that it does not depend on colour.
    const [sign, kind, word] = {
      dead: ["✕", "bad", "not responding"],
      suspected: ["!", "doubtful", "suspected"],
      alive: [member.role === "leader" ? "★" : "●", "good", member.role],
    }[health];
    return [
      <span>
        {health === "dead" ? member.name : link(member)}{" "}
        {member.id === self && <small>this node</small>}
      </span>,
      <span class={`state ${kind}`}>
        <span class="sign" aria-hidden="true">
          {sign}
        </span>
        {word}
      </span>,
      (lag ?? 0) < SLOW_ENTRIES ? (
        count(lag)
      ) : (
        <strong class="doubtful">! {count(lag)} slow</strong>
      ),
      count(member.clients),
      count(member.operations_per_second),
      member.client_address,
    ];
  });
  const columns = ["Member", "State", "#Lag", "#Clients", "#Commands/s", "Address"];
  return (
    <>
      <Table label="Members" columns={columns} rows={rows} empty="There are no members." />
      {leader !== null && leader !== self && (
        <p class="note">
          Replication lag of the other members is shown on the leader, {status.leader_name}.
        </p>
      )}
    </>
  );
}

export function Shards({ sharding }: { sharding: Sharding }) {
  const { shard_id: own, move, move_failure: failure } = sharding;
  const rows = sharding.shards.map(({ id, leader_name: leader, members, ...shard }) => [
    <span>
      {id} {id === own && <small>this shard</small>}
    </span>,
    leader ?? (
      <strong class="state doubtful">
        ! {members.length === 0 ? "has not joined" : "no leader known"}
      </strong>
    ),
    <span>
      {members.map((member, at) => [
        at > 0 && ", ",
        member.is_up ? link(member) : `${member.name} (not responding)`,
      ])}
    </span>,
    whole.format(shard.slot_count),
    shard.slots || "–",
  ]);
  const columns = ["Shard", "Leader", "Members", "#Slots", "Ranges"];
  const note = move
    ? `Slots ${move.slots} are moving from shard ${move.from} to shard ${move.to}; ` +
      `${whole.format(move.slots_planned - move.slots_left)} of ${whole.format(move.slots_planned)} slots have moved.`
    : failure && `The latest moves stopped early: ${failure}`;
  return (
    <>
      <Table label="Shards" columns={columns} rows={rows} empty="There are no shards." />
      {note && <p class="note">{note}</p>}
    </>
  );
}

function healthOf(id: string, status: Status) {
  return status.peer_health?.[id]?.status ?? "alive";
}

function link(member: Pick<Member, "name" | "client_address" | "http_address">) {
  const { name, http_address: address } = member;
  // A port on the loopback interface is in reach only if the browser and the member share a machine.
  const isLocal = LOOPBACK.test(location.host) && LOOPBACK.test(member.client_address);
  return address && (isLocal || !LOOPBACK.test(address)) ? (
    <a href={`${location.protocol}//${address}/console`}>{name}</a>
  ) : (
    name
  );
}
