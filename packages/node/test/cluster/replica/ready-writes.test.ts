/** Tests when a node may send Raft messages that depend on a disk write, both with and without free disk space. */
import type { Message, Ready } from "@ferrite/raft";
import { expect, it } from "vitest";
import { ReadyWrites, type FillingLog } from "../../../src/cluster/replica/writes/ready-writes.ts";

const ENTRY = { index: 1, term: 1, kind: 0 as const, data: new Uint8Array(1) };
const VOTE: Message = {
  kind: "voteResponse",
  from: "a",
  to: "b",
  term: 2,
  granted: true,
};
const ACKNOWLEDGEMENT: Message = {
  kind: "appendResponse",
  from: "a",
  to: "b",
  term: 1,
  success: true,
  matchIndex: 1,
  rejectedIndex: 0,
  hintIndex: 0,
  hintTerm: 0,
};

function ready(parts: Partial<Ready>): Ready {
  return { hardState: null, entries: [], messagesAfterPersist: [], ...parts } as unknown as Ready;
}

/**
 * Uses a Raft log whose normal writes never finish, so that only `keepVote` can persist anything. Returns the messages that were
 * sent and the votes that were persisted.
 */
function run(isFull: boolean): { readonly sent: string[]; readonly kept: unknown[] } {
  const sent: string[] = [];
  const kept: unknown[] = [];
  const log: FillingLog = {
    isFull,
    submit: () => undefined,
    keepVote: (vote, onKept) => {
      kept.push(vote);
      onKept();
    },
    reset: () => undefined,
    compact: () => undefined,
    close: () => undefined,
  };
  const writes = new ReadyWrites(
    log,
    { term: 1, vote: null, commit: 0 },
    {
      written: () => undefined,
      durable: (messages) => sent.push(...messages.map(({ kind }) => kind)),
    },
  );
  writes.persist(ready({ entries: [ENTRY], messagesAfterPersist: [ACKNOWLEDGEMENT] }));
  const hardState = { term: 2, vote: "b", commit: 0 };
  writes.persist(ready({ hardState, messagesAfterPersist: [ACKNOWLEDGEMENT, VOTE] }));
  // The node responds again to a repeated vote request in the same term.
  writes.persist(ready({ messagesAfterPersist: [VOTE] }));
  return { sent, kept };
}

it("a vote response waits until earlier entries are on disk, unless the disk is full, and an append response always waits", () => {
  expect(run(false)).toEqual({ sent: [], kept: [] });
  const vote = { term: 2, vote: "b" };
  expect(run(true)).toEqual({ sent: ["voteResponse", "voteResponse"], kept: [vote, vote] });
});
