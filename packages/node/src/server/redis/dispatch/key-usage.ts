/**
 * OBJECT IDLETIME and OBJECT FREQ. A node records only its own reads, so a program that deletes idle keys would delete those that are read
 * at other nodes. Like eviction, these commands therefore use the lowest staleness that any reachable node of the shard reports.
 */
import { DATABASES } from "@ferrite/storage";
import { z } from "zod";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import type { ReadCommand } from "../../../engine/commands/command.ts";
import { findKeyUntouched } from "../../../engine/commands/lookup.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { ConnectionHost } from "../client/connection-host.ts";
import { runCommand, type ConnectionContext } from "./command-runner.ts";

const REQUEST = "staleness";
/** For a longer key, which might not fit in a peer frame, the reply covers only this node. */
export const USAGE_KEY_BYTES_MAX: number = 256 * 1024;
/** With an LFU policy, the staleness is this number minus the counter. */
const FREQUENCY_MAX = 255;

const requestSchema = z.object({
  key: z.string(),
  database: z.int().nonnegative().lt(DATABASES),
  byFrequency: z.boolean(),
});

export function runKeyUsage(context: ConnectionContext, command: ReadCommand, argv: Argv): void {
  const { client } = context;
  const { remoteClients } = client.host;
  const nodes = remoteClients.nodes().filter(({ shardId }) => shardId === null);
  if (nodes.length === 0 || argv.ends[2] - argv.starts[2] > USAGE_KEY_BYTES_MAX)
    return runCommand(context, command, argv);
  const byFrequency = command.name === "object|freq";
  const request = { key: argv.latin1(2), database: client.database, byFrequency };
  const least = { staleness: -1, value: 0 };
  const run: ReadCommand["run"] = (read) => {
    const { keyspace, nowMs } = read;
    if (keyspace.countsUses !== byFrequency) return command.run(read);
    const ref = findKeyUntouched(read, 2);
    if (ref === 0) return read.reply.nullBulk();
    least.staleness = keyspace.staleness(ref, nowMs);
    least.value = byFrequency ? keyspace.frequency(ref, nowMs) : keyspace.idleSeconds(ref, nowMs);
  };
  runCommand(context, command, argv, { cost: command.cost, run });
  // The command has replied already.
  if (least.staleness < 0) return;
  const answer = client.answerLater(request.key.length);
  let open = nodes.length;
  for (const node of nodes) {
    remoteClients.ask(node, REQUEST, request, (staleness) => {
      if (typeof staleness === "number" && staleness < least.staleness) {
        least.staleness = staleness;
        least.value = byFrequency ? FREQUENCY_MAX - staleness : staleness;
      }
      if (--open === 0) answer((reply) => reply.integer(least.value));
    });
  }
}

export function serveKeyUsage({ pubsub, replica }: ConnectionHost): void {
  pubsub.requests.serve(REQUEST, (body) => {
    const request = requestSchema.safeParse(body).data;
    const { keyspace } = replica;
    if (request?.byFrequency !== keyspace.countsUses) return null;
    const key = Buffer.from(request.key, "latin1");
    const nowMs = replica.logicalNowMs();
    return withDatabase(keyspace, request.database, () => {
      const ref = keyspace.find(key, 0, key.length, nowMs);
      return ref === 0 ? null : keyspace.staleness(ref, nowMs);
    });
  });
}
