/** The client types of CLIENT LIST TYPE and CLIENT KILL TYPE. */
import type { Argv } from "../../../engine/resp/argv.ts";
import { quotedArgument } from "../../../engine/commands/registry/refusal.ts";
import type { ClientView } from "../../../security/client/client-view.ts";

export type ClientType = "normal" | "master" | "replica" | "pubsub";

const TYPES: readonly (readonly [string, ClientType])[] = [
  ["NORMAL", "normal"],
  ["SLAVE", "replica"],
  ["REPLICA", "replica"],
  ["PUBSUB", "pubsub"],
  ["MASTER", "master"],
];

export function readClientType(argv: Argv, index: number): ClientType | null {
  for (const [word, type] of TYPES) if (argv.isWord(index, word)) return type;
  return null;
}

export function unknownClientType(argv: Argv, index: number): string {
  return `ERR Unknown client type '${quotedArgument(argv, index)}'`;
}

/** No client is a master, because nodes use their own peer links. */
export function clientTypeOf({ subscriptions, isReplica }: ClientView): ClientType {
  if (isReplica) return "replica";
  return subscriptions === null ? "normal" : "pubsub";
}
