/** `ferrite shard add`: invites a group, says how to start it, and waits until it has joined. */
import { isLoopbackAddress } from "@ferrite/node/config";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import {
  openShardSession,
  shardsOf,
  readShardList,
  type ShardList,
} from "../connection/shard-discovery.ts";
import { CliError, nullOnFailure } from "../errors.ts";
import { linkProblemIn } from "../status/member-report.ts";
import { surveyMembers } from "../member/newcomer-watch.ts";
import { findMembers, readStatus } from "../status/members.ts";
import { printable } from "../terminal/table.ts";
import { withTypedCommands } from "../terminal/typed-command.ts";
import type { World } from "../world.ts";
import { readAccepted, watchMap } from "./watch-map.ts";
import type { WaitFlags } from "../connection/connection-options.ts";

const WHAT_CHANGES = [
  "This cluster is now shard 0 of a sharded cluster. For its clients this means:",
  "  - The keys of one command, transaction or script must be in one slot, or the reply is CROSSSLOT.",
  "    Keys with the same {hash tag} are in one slot.",
  "  - Only database 0 exists.",
  "  - Clients must run in cluster mode before you rebalance, because keys of other shards get MOVED.",
  "",
];

export interface AddFlags extends WaitFlags {
  readonly endSentinel?: boolean;
}

interface Invitation {
  readonly id: number;
  readonly names: readonly string[];
}

/** Does nothing if these nodes already form the shard. @throws CliError */
export async function addShard(
  world: World,
  flags: AddFlags,
  { id, names }: Invitation,
): Promise<void> {
  const announce = (line: string): void => {
    if (flags.json) world.complain(line);
    else world.print(line);
  };
  let isKnown = false;
  const hasJoined = (list: ShardList | null): boolean => {
    const shard = list?.shards.find((each) => each.id === id);
    return (
      shard !== undefined && (isKnown || (shard.clusterId !== null && shard.invited.length === 0))
    );
  };
  const accepted = await withSession(world, flags, async (session) => {
    const before = await readShardList(session);
    if (before === null || !(await isServing(world, { session, flags, before }, { id, names }))) {
      const confirmation = flags.endSentinel === true ? ["ENDSENTINEL"] : [];
      await session.askOne("FERRITE.SHARD", "ADD", ...confirmation, String(id), ...names);
    } else isKnown = true;
    if (before === null) for (const line of WHAT_CHANGES) announce(line);
    return await readAccepted(session);
  });
  let { list } = accepted;
  if (!hasJoined(list))
    for (const line of startLines(list, { id, names })) announce(printable(line));
  if (flags.wait) {
    const isGone = ({ shards }: ShardList): boolean => !shards.some((each) => each.id === id);
    if (!hasJoined(list)) world.complain(`waiting for shard ${id} to join`);
    const isOver = (seen: ShardList): boolean => hasJoined(seen) || isGone(seen);
    list = await watchMap(world, flags, { ...accepted, what: `adding shard ${id}`, isOver }).catch(
      (error: unknown) => explainAbsence(world, flags, names, error),
    );
    if (isGone(list)) throw new CliError("refused", `shard ${id} was removed before it joined`);
  }
  const shard = list.shards.find((each) => each.id === id);
  if (hasJoined(list)) refuseLoopback(list, id);
  if (flags.json)
    return world.print(JSON.stringify({ ...shard, joined: hasJoined(list) }, null, 2));
  if (!hasJoined(list)) return;
  const isEmpty = shard?.slots.length === 0 && list.moves.length === 0;
  const next = isEmpty ? "; `ferrite shard rebalance` gives it slots" : "";
  world.print(withTypedCommands(world, `shard ${id} has joined${next}`));
}

/** Adds to a timeout why the invited nodes have not joined. @throws CliError */
async function explainAbsence(
  world: World,
  flags: WaitFlags,
  names: readonly string[],
  error: unknown,
): Promise<never> {
  if (!(error instanceof CliError) || !error.message.includes("is not complete")) throw error;
  const reports = await surveyMembers(world, await findMembers(world, flags));
  const refused = names.flatMap((name) => {
    const problem = linkProblemIn(reports, name);
    return problem === null ? [] : [printable(`${name}: ${problem}`)];
  });
  const absent =
    "the nodes have not formed their group or cannot reach the first shard; their logs and " +
    "/readyz give the reason";
  const lines = [error.message, ...(refused.length > 0 ? refused : [absent])];
  throw new CliError(error.code, lines.join("\n"), { cause: error });
}

/** A shard joins over its own connection, but slots move only if the other shards can dial it. @throws CliError */
function refuseLoopback({ shards }: ShardList, id: number): void {
  const membersOf = (shard: number) => shards.find((each) => each.id === shard)?.members ?? [];
  const local = membersOf(id).find(({ peerAddress }) => isLoopbackAddress(peerAddress));
  if (local === undefined || membersOf(0).some(({ peerAddress }) => isLoopbackAddress(peerAddress)))
    return;
  const text =
    `shard ${id} has joined, but ${local.name} announces the loopback address ${local.peerAddress}, ` +
    "which other machines cannot reach; set node-address on it and restart it";
  throw new CliError("refused", printable(text));
}

/** Whether these nodes already run as that shard. If not, a new invitation lets a restored group replace it. */
async function isServing(
  world: World,
  asked: { readonly session: NodeSession; readonly flags: WaitFlags; readonly before: ShardList },
  { id, names }: Invitation,
): Promise<boolean> {
  const { nodeId } = await readStatus(asked.session);
  const shard = shardsOf(asked.before, nodeId, asked.flags).find((each) => each.id === id);
  const named = shard?.nodes.filter(({ name }) => names.includes(name)) ?? [];
  if (shard === undefined || id === 0 || named.length === 0) return false;
  const clusterIdThere = async (): Promise<string> => {
    using session = await openShardSession(world, { ...shard, nodes: named });
    return (await readStatus(session)).clusterId;
  };
  const clusterId = await clusterIdThere().catch(nullOnFailure());
  return clusterId !== null && clusterId === shard.clusterId;
}

function startLines({ shards: [first] }: ShardList, { id, names }: Invitation): string[] {
  const firstShard = first.members.map(({ name, peerAddress }) => `${name}=${peerAddress}`);
  const peers = names.map((name) => `${name}=HOST:PORT`).join(",");
  return [
    `Shard ${id} is invited. Start ${names.join(", ")} with the cluster-token of this cluster, ` +
      "certificates from its peer CA, and these settings:",
    "",
    `  shard-id ${id}`,
    `  first-shard ${firstShard.join(",")}`,
    ...(names.length === 1 ? [] : [`  peers ${peers}`]),
    "",
  ];
}
