/**
 * About how much a write adds that is longer than its request. `maxmemory` is looked at before a write goes to the log, by what is
 * applied: so such writes count with this for the bytes that a connection may have on their way.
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
  /** What writes before it bring may be copied, too. */
  readonly isCopy: boolean;
}

const UNHEARD = new SilentReply();
const NONE: Growth = { bytes: 0, isCopy: false };
const ANY: Growth = { bytes: Infinity, isCopy: false };

/** By the keys as they are on this node now. */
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

/** Of the key of argument 1. */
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
  // Without STORE.
  if (sources.length === keys.length) return NONE;
  const refs = sources.map(({ index }) => find(context, index)).filter((ref) => ref !== 0);
  return { bytes: refs.reduce((sum, ref) => sum + keyspace.entryBytes(ref), 0), isCopy: true };
}

/** Counts as no use of the key. */
function find({ argv, keyspace, nowMs }: KeyContext, index: number): number {
  return keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], nowMs);
}
