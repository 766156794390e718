/** The commands of a Sentinel port: SENTINEL, and a few that it shares with the data ports. */
import type { CommandSpec, LaterCommand } from "../../../engine/commands/command.ts";
import type { LaterContext } from "../../commands/edge-command.ts";
import { runTransferTo } from "../../commands/ferrite/leader.ts";
import { replyHelp } from "../../../engine/commands/registry/help.ts";
import { CommandTable } from "../../../engine/commands/registry/table.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { SentinelRecord, Topology } from "./topology.ts";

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
