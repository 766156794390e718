/** What leaves a node when, on a disk that has room and on one that has none. */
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

/** A log that makes nothing durable but votes, and those only when it is asked to. */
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
  // Asked again in the same term, it answers again.
  writes.persist(ready({ messagesAfterPersist: [VOTE] }));
  return { sent, kept };
}

it("a vote waits for the entries before it, but not on a full disk, where an acknowledgement still does", () => {
  expect(run(false)).toEqual({ sent: [], kept: [] });
  const vote = { term: 2, vote: "b" };
  expect(run(true)).toEqual({ sent: ["voteResponse", "voteResponse"], kept: [vote, vote] });
});
