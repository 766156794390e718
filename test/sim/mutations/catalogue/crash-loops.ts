/** Defects in how safe mode skips a command that crashes the nodes. */
import { inScenario, type Mutation } from "../mutation.ts";

const REPLICA = "packages/node/src/cluster/replica";

export const crashLoops: readonly Mutation[] = [
  {
    id: "skip-by-quorum",
    bugs: [],
    title: "A quorum decides to skip a command, although the remaining member has applied it",
    source: "Two-phase commit needs every vote",
    patches: [
      {
        file: `${REPLICA}/safe-mode/skip-votes.ts`,
        find: "vote.members.every((id) => voters.has(id))",
        replace: "voters.size > vote.members.length / 2",
      },
    ],
    hunts: [inScenario("crash-loop-retried-during-vote")],
  },
  {
    id: "skip-acknowledged",
    bugs: [],
    title: "A restarted member forgets that it has applied a command, and votes to skip it",
    source: "The applied index is not durable",
    patches: [
      {
        file: `${REPLICA}/safe-mode/safe-mode.ts`,
        find: " || this.#ports.hasFinished(place)",
        replace: "",
      },
    ],
    hunts: [inScenario("crash-loop-applied-elsewhere")],
  },
  {
    id: "skip-wrong-command",
    bugs: [],
    title: "A skip also removes an acknowledged command of the same entry",
    source: "An entry is a batch of several clients' commands",
    patches: [
      {
        file: `${REPLICA}/safe-mode/skip-votes.ts`,
        find: "withoutCommand(result, command)",
        replace: "withoutCommand(withoutCommand(result, command), 1)",
      },
    ],
    hunts: [inScenario("crash-loop-skipped")],
  },
  {
    id: "skip-not-replicated",
    bugs: [],
    title: "A member that joins later receives the skipped command",
    source: "A skip is not a log entry",
    patches: [
      {
        file: `${REPLICA}/peers/outgoing.ts`,
        find: "this.replica.ports.safeMode?.admitAll(message.entries) ?? ",
        replace: "",
      },
    ],
    hunts: [inScenario("crash-loop-skipped")],
  },
  {
    id: "skip-not-archived",
    bugs: [],
    title: "The archived log contains the skipped command, so a restore runs it",
    source: "A skip is not a log entry",
    patches: [
      {
        file: `${REPLICA}/snapshots/snapshot-manager.ts`,
        find: "safeMode?.admitAll(entries) ?? ",
        replace: "",
      },
    ],
    hunts: [inScenario("crash-loop-skipped")],
  },
];
