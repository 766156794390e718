/** HIMPORT, and the field sets that a connection has prepared. */
import { container } from "../../engine/commands/builders.ts";
import type { ContainerCommand, RunnableCommand } from "../../engine/commands/command.ts";
import {
  encodeFieldNames,
  FIELD_SET_AT,
  himportSet,
} from "../../engine/commands/hash/field-set.ts";
import { helpCommand } from "../../engine/commands/registry/help.ts";
import { LEVEL_0_5 } from "../../engine/feature-level.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import { encodeRequest } from "../../engine/resp/multibulk.ts";
import type { ClientView, FieldSets } from "../../security/client/client-view.ts";
import { edge } from "./edge-command.ts";

/** The limit on the names of all field sets and their fields, for one connection. */
export const FIELD_SET_BYTES_MAX: number = 4 * 1024 * 1024;
const FIELD_SET_OVERHEAD_BYTES = 256;

const FACTS = { group: "hash", since: "8.10.0", needsLevel: LEVEL_0_5 } as const;
const OF_CONNECTION = { ...FACTS, flags: ["noscript"] } as const;

function fieldSetsOf(client: Pick<ClientView, "fieldSets">): FieldSets {
  return (client.fieldSets ??= { prepared: new Map(), bytes: 0, queued: new Map() });
}

/** Returns the encoded names of a PREPARE request, or an error text. */
function namesOf(argv: Argv): Buffer | string {
  const names = Array.from({ length: argv.count - 3 }, (_, at) => argv.bytes(3 + at));
  const isDistinct = new Set(names.map((name) => name.toString("latin1"))).size === names.length;
  return isDistinct ? encodeFieldNames(names) : "ERR duplicate field name in fieldset";
}

function bytesOf(name: string, names: Buffer | undefined): number {
  return names === undefined ? 0 : FIELD_SET_OVERHEAD_BYTES + name.length + names.length;
}

/** For HIMPORT SET with a known field set, returns the request that goes to the log. Otherwise it returns null. */
export function withFieldNames(
  client: Pick<ClientView, "fieldSets">,
  command: RunnableCommand,
  argv: Argv,
  isQueued: boolean,
): Buffer | null {
  if (command.group !== "hash" || !command.name.startsWith("himport|")) return null;
  const { prepared, queued } = fieldSetsOf(client);
  if (command.name === himportSet.name) {
    const name = argv.latin1(FIELD_SET_AT);
    const names = isQueued && queued.has(name) ? queued.get(name) : prepared.get(name);
    if (names === undefined) return null;
    return encodeRequest(
      Array.from({ length: argv.count }, (_, at) => (at === FIELD_SET_AT ? names : argv.bytes(at))),
    );
  }
  if (!isQueued) return null;
  if (argv.isWord(1, "PREPARE")) {
    const names = namesOf(argv);
    if (typeof names !== "string") queued.set(argv.latin1(2), names);
  } else if (argv.isWord(1, "DISCARD")) queued.set(argv.latin1(2), undefined);
  else if (argv.isWord(1, "DISCARDALL"))
    for (const name of [...prepared.keys(), ...queued.keys()]) queued.set(name, undefined);
  return null;
}

export const himport: ContainerCommand = container("himport", FACTS, {
  summary: "A container for the commands that load hashes with the same fields",
  subcommands: [
    edge("himport|discard", OF_CONNECTION, {
      summary: "Removes a field set of the connection",
      syntax: "fieldset",
      run({ argv, client, reply }) {
        const sets = fieldSetsOf(client);
        const name = argv.latin1(2);
        sets.bytes -= bytesOf(name, sets.prepared.get(name));
        reply.integer(Number(sets.prepared.delete(name)));
      },
    }),
    edge("himport|discardall", OF_CONNECTION, {
      summary: "Removes all field sets of the connection",
      run({ client, reply }) {
        reply.integer(client.fieldSets?.prepared.size ?? 0);
        client.fieldSets = null;
      },
    }),
    helpCommand("himport", FACTS, [
      "PREPARE <fieldset> <field> [<field> ...]",
      "    Name a list of fields for this connection.",
      "SET <key> <fieldset> <value> [<value> ...]",
      "    Replace a key with a hash of those fields.",
      "DISCARD <fieldset>",
      "    Remove a field set.",
      "DISCARDALL",
      "    Remove all field sets.",
    ]),
    edge("himport|prepare", OF_CONNECTION, {
      summary: "Names a list of fields for HIMPORT SET on this connection",
      differs:
        "the field sets of a connection take at most 4 MiB, and hashes do not share their names",
      complexity: "O(N) where N is the number of fields",
      syntax: "fieldset field...",
      run({ argv, client, reply }) {
        const tooLarge = `ERR the field sets of a connection take at most ${FIELD_SET_BYTES_MAX} bytes`;
        if (argv.ends[argv.count - 1] - argv.starts[0] > 2 * FIELD_SET_BYTES_MAX)
          return reply.error(tooLarge);
        const names = namesOf(argv);
        if (typeof names === "string") return reply.error(names);
        const sets = fieldSetsOf(client);
        const name = argv.latin1(2);
        const bytes = sets.bytes + bytesOf(name, names) - bytesOf(name, sets.prepared.get(name));
        if (bytes > FIELD_SET_BYTES_MAX) return reply.error(tooLarge);
        sets.prepared.set(name, names);
        sets.bytes = bytes;
        return reply.ok();
      },
    }),
    himportSet,
  ],
});
