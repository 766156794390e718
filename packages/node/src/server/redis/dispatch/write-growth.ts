/**
 * Estimates the memory that a write adds beyond its request's size. `maxmemory` is checked against the applied state before a write is
 * submitted, so this estimate counts towards the connection's limit of bytes in flight.
 */
import { ValueType } from "@ferrite/storage";
import type { GrowthToLength, KeyContext, WriteCommand } from "../../../engine/commands/command.ts";
import { extractKeys } from "../../../engine/commands/registry/key-extraction.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import { SilentReply } from "../../../engine/resp/silent-reply.ts";
import type { ClientStream } from "../client/client-stream.ts";
import { basicCost } from "../../../engine/commands/costs.ts";

export interface Growth {
  readonly bytes: number;
  /** Whether the write copies keys, which may include the data of earlier writes in flight. */
  readonly isCopy: boolean;
}

const UNHEARD = new SilentReply();
const NONE: Growth = { bytes: 0, isCopy: false };
const ANY: Growth = { bytes: Infinity, isCopy: false };

/** Estimates from this node's current keys. */
export function growthOf(command: WriteCommand, argv: Argv, client: ClientStream): Growth {
  const { grows } = command;
  if (grows === undefined) return NONE;
  if (grows === "anyhow") return ANY;
  if (grows === "asScriptsBefore") {
    return { bytes: client.scriptGrowth.expectedBytes, isCopy: false };
  }
  let growth = NONE;
  const run = (context: KeyContext): void => {
    growth = grows === "byCopies" ? growthByCopies(context, command) : growthOfKey(context, grows);
  };
  client.host.writePath.runRead({ cost: basicCost, run }, argv, UNHEARD, client);
  return growth;
}

/** Estimates the growth of the key in argument 1. */
function growthOfKey(context: KeyContext, grows: "whenNew" | GrowthToLength): Growth {
  const { argv, keyspace } = context;
  const ref = find(context, 1);
  if (grows === "whenNew") return ref === 0 ? ANY : NONE;
  const isString = ref !== 0 && keyspace.type(ref) === ValueType.String;
  const bytes = grows.lengthOf(argv) - (isString ? keyspace.valueLength(ref) : 0);
  return bytes > 0 ? { bytes, isCopy: false } : NONE;
}

function growthByCopies(context: KeyContext, command: WriteCommand): Growth {
  const { argv, keyspace } = context;
  const keys = extractKeys(command, argv) ?? [];
  const sources = keys.filter(({ flags }) => flags.includes("RO"));
  // There is no destination key, as without a STORE option.
  if (sources.length === keys.length) return NONE;
  const refs = sources.map(({ index }) => find(context, index)).filter((ref) => ref !== 0);
  return { bytes: refs.reduce((sum, ref) => sum + keyspace.entryBytes(ref), 0), isCopy: true };
}

/** Does not update the key's access clock. */
function find({ argv, keyspace, nowMs }: KeyContext, index: number): number {
  return keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
}
