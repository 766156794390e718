/** One client as CLIENT LIST and CLIENT INFO print it. */
import type { ClientView } from "./client-view.ts";

export type ClientType = "normal" | "master" | "replica" | "pubsub";

/** No client is a master, because nodes use their own peer links. */
export function clientTypeOf({ subscriptions, isReplica }: ClientView): ClientType {
  if (isReplica) return "replica";
  return subscriptions === null ? "normal" : "pubsub";
}

/** Returns a byte string without a line ending. */
export function clientLine(client: ClientView, nowMs: number): string {
  const output = client.outputBufferBytes();
  const input = client.queryBufferBytes();
  const { transaction } = client;
  const fields: readonly (readonly [name: string, value: string | number])[] = [
    ["id", client.id],
    ["addr", client.address],
    ["laddr", client.localAddress],
    // Node.js does not expose file descriptors.
    ["fd", -1],
    ["name", client.name],
    ["age", wholeSeconds(nowMs - client.connectedAtMs)],
    ["idle", wholeSeconds(nowMs - client.lastInteractionAtMs)],
    ["flags", clientFlags(client)],
    ["db", client.database],
    ["sub", client.subscriptions?.channel.size ?? 0],
    ["psub", client.subscriptions?.pattern.size ?? 0],
    ["ssub", client.subscriptions?.shard.size ?? 0],
    ["multi", transaction.queuedCommands],
    ["watch", transaction.watchedKeyCount],
    ["qbuf", input],
    ["qbuf-free", 0],
    ["argv-mem", 0],
    ["multi-mem", transaction.queuedBytes],
    ["rbs", 0],
    ["rbp", 0],
    ["obl", output],
    ["oll", 0],
    ["omem", output],
    ["omem-shared", 0],
    ["omem-unshared", output],
    ["tot-mem", input + output],
    ["events", output > 0 ? "rw" : "r"],
    ["cmd", client.lastCommandName],
    ["user", client.user ?? "default"],
    ["redir", client.tracking?.redirectsTo ?? -1],
    ["resp", client.protocol],
    ["lib-name", client.libraryName],
    ["lib-ver", client.libraryVersion],
    ["io-thread", 0],
    ["tot-net-in", client.receivedBytes],
    ["tot-net-out", client.sentBytes],
    ["tot-cmds", client.commandCount],
  ];
  return fields.map(([name, value]) => `${name}=${value}`).join(" ");
}

function clientFlags(client: ClientView): string {
  const { tracking, transaction } = client;
  const letters: readonly (readonly [string, boolean])[] = [
    ["O", client.isMonitor],
    ["S", client.isReplica],
    ["P", client.subscriptions !== null],
    ["x", transaction.queuedCommands >= 0],
    ["b", client.isBlocked],
    ["t", tracking !== null],
    ["R", tracking?.isRedirectBroken === true],
    ["B", tracking?.isBroadcast === true],
    ["d", transaction.hasWatchedKeyChanged],
    ["e", client.noEvict],
    ["T", client.noTouch],
  ];
  const flags = letters.filter(([, isSet]) => isSet).map(([letter]) => letter);
  return flags.length === 0 ? "N" : flags.join("");
}

function wholeSeconds(milliseconds: number): number {
  return Math.max(0, Math.floor(milliseconds / 1000));
}
