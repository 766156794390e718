/** Defects that break the atomicity of transactions and scripts, or WATCH. The bank workload detects them. */
import { inFaults, type Mutation } from "../mutation.ts";

const IN_APPLY = "packages/node/src/engine/state-machine/transactions-in-apply.ts";
const HEADER = "packages/node/src/engine/state-machine/state-header.ts";

export const transactions: readonly Mutation[] = [
  {
    id: "script-torn",
    bugs: [],
    title: "Now and then a command of a script does nothing",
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
    title: "A node that begins with a snapshot does not know the scripts of the cluster",
    source: "What apply goes by has to be in snapshots",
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
    title: "Now and then the last command of a transaction is left out",
    source: "All of a transaction takes effect, or nothing",
    patches: [
      {
        file: IN_APPLY,
        find: "      commands.runWrite(command, context, listener, client, asker);\n",
        replace:
          "      if (left === 1 && nowMs % 8 === 0) reply.integer(0);\n" +
          "      else commands.runWrite(command, context, listener, client, asker);\n",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "watch-early",
    bugs: [],
    title:
      "Whether a watched key has changed is judged when EXEC comes, and not when it is applied",
    source: "What another node wrote meanwhile is overwritten",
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
    title: "A node that begins with a snapshot does not know when keys changed last",
    source: "What apply goes by has to be in snapshots",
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
