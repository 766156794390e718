/** Defects that break the atomicity of transactions and scripts, or WATCH. The bank workload detects them. */
import { inFaults, type Mutation } from "../mutation.ts";

const IN_APPLY = "packages/node/src/engine/state-machine/transactions-in-apply.ts";
const HEADER = "packages/node/src/engine/state-machine/snapshot-format.ts";

export const transactions: readonly Mutation[] = [
  {
    id: "script-torn",
    bugs: [],
    title: "A command in a script is occasionally skipped",
    source: "A script takes effect as a whole, unless it fails",
    patches: [
      {
        file: "packages/node/src/engine/state-machine/scripts/script-commands.ts",
        find: "        keyspace.makeRoom();\n        command.run(context);\n",
        replace:
          "        keyspace.makeRoom();\n" +
          '        if (command.name !== "decrby" || context.nowMs % 8 !== 0) command.run(context);\n',
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "scripts-forgotten",
    bugs: [],
    title: "Restoring a snapshot does not restore the cached scripts",
    source: "Snapshots must hold all state that apply depends on",
    patches: [
      {
        file: HEADER,
        find: "parts.scripts.restore(header.scripts ?? null)",
        replace: "parts.scripts.restore(null)",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "transaction-torn",
    bugs: [],
    title: "The last command of a transaction is occasionally skipped",
    source: "All of a transaction takes effect, or nothing",
    patches: [
      {
        file: IN_APPLY,
        find: "      commands.runWrite(command, context, client, asker);\n",
        replace:
          "      if (left === 1 && nowMs % 8 === 0) reply.integer(0);\n" +
          "      else commands.runWrite(command, context, client, asker);\n",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "watch-early",
    bugs: [],
    title: "Watched keys are checked when EXEC arrives, but not when it is applied",
    source: "EXEC must not overwrite a concurrent write to a watched key",
    patches: [
      {
        file: IN_APPLY,
        find: "      if (stamps.hasChangedSince(changes, buffer, keyStart, keyEnd, keyDatabase)) return true;\n",
        replace: "",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "watch-forgotten",
    bugs: [],
    title: "Restoring a snapshot does not restore when keys last changed",
    source: "Snapshots must hold all state that apply depends on",
    patches: [
      {
        file: HEADER,
        find: "parts.changes.stamps.restore(header.changes ?? null)",
        replace: "parts.changes.stamps.restore(null)",
      },
    ],
    hunts: [inFaults(40)],
  },
];
