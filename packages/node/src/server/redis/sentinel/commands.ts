/** The commands of a Sentinel port (SENTINEL, and a few that it shares with the data ports), and the view of the cluster that they report. */
import type { CommandSpec, LaterCommand } from "../../../engine/commands/command.ts";
import type { LaterContext } from "../../commands/edge-command.ts";
import { runTransferTo } from "../../commands/ferrite/leader.ts";
import { replyHelp } from "../../../engine/commands/registry/help.ts";
import { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { NodeId } from "@ferrite/raft";
import type { NodeConfig } from "../../../config/node-config.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { memberTlsAddress } from "../../commands/cluster/topology.ts";
import type { MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";
import type { SentinelView } from "../../../security/client/client-view.ts";
import type { ServerView } from "../../commands/server-view.ts";
import { announcedMembers } from "../../../engine/membership/regions.ts";

/** A node that has had no leader for this many election timeouts has lost the quorum. It allows for one split vote. */
export const LEADERLESS_ELECTION_TIMEOUTS_MAX = 4;

type WatchedReplica = Pick<ReplicaView, "members" | "leaderSilenceMs">;

/** Decides which member this node names as the master, and when it has lost the quorum. */
export class LeaderWatch {
  readonly #replica: WatchedReplica;
  readonly #leaderlessMsMax: number;
  /** At most one per connection, because a waiting query holds up its connection. */
  readonly #waiting = new Set<() => void>();
  /** Summed from ticks, so that a stall of this process does not count. A starting node has no quorum to lose. */
  #leaderlessMs = Infinity;

  constructor(replica: WatchedReplica, electionTimeoutMs: number) {
    this.#replica = replica;
    this.#leaderlessMsMax = LEADERLESS_ELECTION_TIMEOUTS_MAX * electionTimeoutMs;
  }

  /** The leader, if this node is in contact with it. */
  master(): MemberView | undefined {
    if (this.#replica.leaderSilenceMs() >= this.#leaderlessMsMax) return undefined;
    return this.#replica.members().find(({ isLeader, connected }) => isLeader && connected);
  }

  get isElecting(): boolean {
    return this.#leaderlessMs < this.#leaderlessMsMax && this.master() === undefined;
  }

  get hasLostQuorum(): boolean {
    return this.#leaderlessMs >= this.#leaderlessMsMax && this.#leaderlessMs !== Infinity;
  }

  /** Calls `done` when there is a master or the quorum is lost. The returned function cancels that. */
  afterElection(done: () => void): () => void {
    this.#waiting.add(done);
    return () => void this.#waiting.delete(done);
  }

  /** Returns true once for each loss of the quorum. */
  advance(elapsedMs: number): boolean {
    const hadQuorum = this.#leaderlessMs < this.#leaderlessMsMax;
    this.#leaderlessMs = this.master() === undefined ? this.#leaderlessMs + elapsedMs : 0;
    if (this.isElecting) return false;
    for (const done of this.#waiting) done();
    this.#waiting.clear();
    return hadQuorum && this.hasLostQuorum;
  }
}

export type SentinelRecord = Readonly<Record<string, string | number>>;

/** The Sentinel port that a connected member has announced, or null. */
export type SentinelPortOf = (member: NodeId, isTls: boolean) => number | null;

export interface TopologyParts {
  readonly server: ServerView;
  readonly config: NodeConfig;
  readonly leader: LeaderWatch;
  readonly portOf: SentinelPortOf;
}

/** The cluster in Sentinel's terms, with the addresses for either plaintext or TLS clients. */
export class Topology implements SentinelView {
  readonly masterName: string;
  readonly leader: LeaderWatch;
  readonly #parts: TopologyParts;
  readonly #isTls: boolean;

  constructor(parts: TopologyParts, isTls: boolean) {
    this.masterName = parts.config.sentinelMasterName;
    this.leader = parts.leader;
    this.#parts = parts;
    this.#isTls = isTls;
  }

  /** Where a member serves data. Redis writes an unknown address as `?` and 0. */
  addressOf(member: MemberView | undefined): { readonly ip: string; readonly port: number } {
    if (member === undefined) return { ip: "?", port: 0 };
    const tlsAddress = this.#isTls ? memberTlsAddress(this.#parts.server, member.id) : null;
    const { host, port } = splitAddress(tlsAddress ?? member.clientAddress);
    return { ip: host, port };
  }

  /** A node ID in the form of a Redis run ID: 40 hexadecimal digits. */
  runIdOf(id: NodeId): string {
    return id.replaceAll("-", "").padEnd(40, "0");
  }

  master(): SentinelRecord {
    const { server, config } = this.#parts;
    const members = this.#members();
    const master = this.leader.master();
    return {
      name: this.masterName,
      ...this.addressOf(master),
      runid: master === undefined ? "" : this.runIdOf(master.id),
      flags: flagsOf("master", master !== undefined),
      "role-reported": "master",
      "down-after-milliseconds": config.electionTimeoutMs,
      "config-epoch": server.replica.term(),
      "num-slaves": members.length - 1,
      "num-other-sentinels": members.length - 1,
      quorum: Math.floor(members.filter(({ learner }) => !learner).length / 2) + 1,
    };
  }

  replicas(): SentinelRecord[] {
    const { replica } = this.#parts.server;
    const master = this.leader.master();
    const masterAddress = this.addressOf(master);
    const others = this.#members().filter(({ id }) => id !== master?.id);
    return others.map((member) => {
      const { ip, port } = this.addressOf(member);
      const isUp = member.connected && master !== undefined;
      return {
        name: `${ip}:${port}`,
        ip,
        port,
        runid: this.runIdOf(member.id),
        flags: flagsOf("slave", isUp),
        "role-reported": "slave",
        "master-link-status": isUp ? "ok" : "err",
        "master-host": masterAddress.ip,
        "master-port": masterAddress.port,
        "slave-priority": member.learner ? 0 : 100,
        "slave-repl-offset": member.isSelf ? replica.appliedIndex() : (member.matchIndex ?? 0),
      };
    });
  }

  sentinels(): SentinelRecord[] {
    return this.#members().flatMap((member) => {
      const port = member.isSelf ? null : this.#parts.portOf(member.id, this.#isTls);
      if (port === null) return [];
      const runid = this.runIdOf(member.id);
      const { ip } = this.addressOf(member);
      return [{ name: runid, ip, port, runid, flags: flagsOf("sentinel", member.connected) }];
    });
  }

  masterSummary(): string {
    const master = this.leader.master();
    const { ip, port } = this.addressOf(master);
    const { length } = this.#members();
    const status = master === undefined ? "sdown" : "ok";
    return `name=${this.masterName},status=${status},address=${ip}:${port},slaves=${length - 1},sentinels=${length}`;
  }

  #members(): readonly MemberView[] {
    return announcedMembers(this.#parts.server.replica.members());
  }
}

function flagsOf(role: string, isUp: boolean): string {
  return isUp ? role : `s_down,${role},disconnected`;
}

const SHARED =
  "auth client hello info ping psubscribe punsubscribe quit role subscribe unsubscribe".split(" ");
const SHARED_SUBCOMMAND = /^client\|(?:getname|id|info|setinfo|setname)$/;

const UNKNOWN_MASTER = "ERR No such master with that name";
const NO_QUORUM = "NOQUORUM this node is not in contact with a leader; ask another node";
const SHARDED =
  "ERR this cluster is sharded and has no single master; connect with a Redis Cluster client";
const NOT_CONFIGURABLE =
  "ERR Ferrite's Sentinel port only reports the cluster's leader; change members with FERRITE.MEMBER";

/** These commands never reach the log, so they work at every feature level. */
const FACTS = {
  complexity: "O(N) where N is the number of members",
  since: "2.8.4",
  group: "server",
  flags: ["noscript", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
} as const;

/** The command of the data ports that a user must be allowed to run: the one that reveals or does the same. */
export function permissionFor({ name }: CommandSpec): string {
  if (name === "sentinel|failover") return "failover";
  return name.startsWith("sentinel") ? "cluster|nodes" : name;
}

/** A command that `rename-command` hides in `dataTable` is absent here too. */
export function sentinelTable(
  dataTable: CommandTable,
  topologyOf: (context: LaterContext) => Topology,
): CommandTable {
  const isOffered = (name: string): boolean => dataTable.byName(name)?.name === name;
  const shared = SHARED.filter(isOffered).map((name): CommandSpec => {
    const spec = dataTable.byName(name)!;
    if (spec.kind !== "container") return spec;
    return {
      ...spec,
      subcommands: spec.subcommands.filter((each) => SHARED_SUBCOMMAND.test(each.name)),
    };
  });
  const subcommands = SUBCOMMANDS.filter(({ name }) => name !== "failover" || isOffered(name)).map(
    ({ name, run, ...facts }): LaterCommand<LaterContext> => ({
      ...FACTS,
      ...facts,
      kind: "edge",
      answersLater: true,
      name: `sentinel|${name}`,
      run: (context) => {
        const topology = topologyOf(context);
        if (context.server.shards.isSharded && name !== "help") context.reply.error(SHARDED);
        else if (facts.arity !== 3 || context.argv.latin1(2) === topology.masterName)
          run(context, topology);
        else if (name === "get-master-addr-by-name") context.reply.nullArray();
        else context.reply.error(UNKNOWN_MASTER);
      },
    }),
  );
  const summary = "A container for Sentinel commands";
  return new CommandTable([
    ...shared,
    { ...FACTS, kind: "container", name: "sentinel", summary, arity: -2, subcommands },
  ]);
}

interface Subcommand extends Partial<Pick<LaterCommand, "categories">> {
  readonly name: string;
  /** With 3, the last argument is the master name. */
  readonly arity: number;
  readonly summary: string;
  readonly run: (context: LaterContext, topology: Topology) => void;
}

const SUBCOMMANDS: readonly Subcommand[] = [
  {
    name: "get-master-addr-by-name",
    arity: 3,
    summary: "Returns the host and port of the leader",
    run: afterElection((reply, topology) => {
      const master = topology.leader.master();
      if (master === undefined) return reply.nullArray();
      const { ip, port } = topology.addressOf(master);
      reply.array(2);
      reply.bulkText(ip);
      reply.bulkText(String(port));
    }),
  },
  {
    name: "master",
    arity: 3,
    summary: "Describes the leader",
    run: afterElection((reply, topology) => {
      // An error makes node-redis ask the next Sentinel.
      if (topology.leader.master() === undefined) reply.error(NO_QUORUM);
      else replyRecord(reply, topology.master());
    }),
  },
  {
    name: "masters",
    arity: 2,
    summary: "Describes the leader, as a list of one",
    run: afterElection((reply, topology) => replyRecords(reply, [topology.master()])),
  },
  ...["replicas", "slaves"].map((name) => ({
    name,
    arity: 3,
    summary: "Lists the members other than the leader",
    run: afterElection((reply, topology) => replyRecords(reply, topology.replicas())),
  })),
  {
    name: "sentinels",
    arity: 3,
    summary: "Lists the Sentinel ports of the other members",
    run: ({ reply }, topology) => replyRecords(reply, topology.sentinels()),
  },
  {
    name: "myid",
    arity: 2,
    summary: "Returns the ID of this node",
    run: ({ reply, server }, topology) => reply.bulkText(topology.runIdOf(server.replica.nodeId)),
  },
  {
    name: "ckquorum",
    arity: 3,
    summary: "Checks that this node is in contact with a leader",
    run: ({ reply, server }, topology) => {
      if (topology.leader.master() === undefined) return reply.error(NO_QUORUM);
      const { length } = server.replica.members().filter((each) => each.connected && !each.learner);
      reply.simple(
        `OK ${length} usable Sentinels. Quorum and failover authorization can be reached`,
      );
    },
  },
  {
    name: "failover",
    arity: 3,
    summary: "Transfers leadership to the most up-to-date voter",
    categories: ["admin", "slow", "dangerous"],
    run: (context) => runTransferTo(context, null),
  },
  ...["monitor", "remove", "reset", "set"].map((name) => ({
    name,
    arity: -2,
    summary: "Is rejected, because the cluster manages its own members",
    run: ({ reply }: LaterContext) => reply.error(NOT_CONFIGURABLE),
  })),
  {
    name: "help",
    arity: 2,
    summary: "Prints this help",
    run: (context) => {
      const lines = SUBCOMMANDS.filter(({ name }) => name !== "help").flatMap(
        ({ name, arity, summary }) => [
          `${name.toUpperCase()}${arity === 3 ? " <master-name>" : ""}`,
          `    ${summary}.`,
        ],
      );
      replyHelp(context, "SENTINEL", lines);
    },
  },
];

/** A client that gets no master backs off for longer than an election takes, so the reply waits for the result. */
function afterElection(write: (reply: Reply, topology: Topology) => void): Subcommand["run"] {
  return (context, topology) => {
    if (!topology.leader.isElecting) return write(context.reply, topology);
    const { reply } = context;
    const cancel = topology.leader.afterElection(() => {
      write(reply, topology);
      deferred.resume();
    });
    const deferred = context.defer(cancel);
  };
}

function replyRecords(reply: Reply, records: readonly SentinelRecord[]): void {
  reply.array(records.length);
  for (const record of records) replyRecord(reply, record);
}

function replyRecord(reply: Reply, record: SentinelRecord): void {
  const fields = Object.entries(record);
  reply.map(fields.length);
  for (const text of fields.flat()) reply.bulkText(String(text));
}
