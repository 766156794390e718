import { beforeEach, describe, expect, it } from "vitest";
import { BatchReader, uuidBytes } from "../../../src/engine/state-machine/batch.ts";
import { POOLED_BYTES_MIN } from "../../../src/engine/state-machine/entry-pool.ts";
import {
  DEFAULT_REPLICA_LIMITS,
  type ProposalLimits,
} from "../../../src/cluster/replica/options.ts";
import {
  Proposals,
  SHARE_BYTES_MIN,
  type OwnBatch,
} from "../../../src/cluster/replica/writes/proposals.ts";
import type { WriteClient } from "../../../src/engine/state-machine/write-client.ts";
import { SilentReply } from "../../../src/engine/resp/reply.ts";

const NODE = uuidBytes("00112233-4455-4677-8899-aabbccddeeff");

class Client implements WriteClient {
  readonly failures: string[] = [];

  replyForWrite(): SilentReply {
    return new SilentReply();
  }

  writeApplied(): void {
    throw new Error("apply is not part of these tests");
  }

  writeFailed(errorText: string): void {
    this.failures.push(errorText.split(" ")[0]);
  }
}

let client: Client;
let proposals: Proposals;
let sent: OwnBatch[];
const accept = (batch: OwnBatch): boolean => {
  sent.push(batch);
  return true;
};

function make(limits: Partial<ProposalLimits> = {}): Proposals {
  return new Proposals({
    nodeBytes: NODE,
    incarnation: 100,
    // With gatherMsMax at 0, each call of `pump` sends a batch without waiting for more writes. Some tests override this.
    limits: { ...DEFAULT_REPLICA_LIMITS, gatherMsMax: 0, ...limits },
  });
}

function submit(text = "*1\r\n$4\r\nPING\r\n", nowMs = 0): string | null {
  const bytes = Buffer.from(text);
  const clock = { monotonicMs: () => nowMs };
  return proposals.submit(bytes, 0, bytes.length, { client, clock, userId: 0, aclRevision: 0 });
}

function refuse(
  sequence: number,
  retryAtMs: number,
  reason: "notLeader" | "gap" = "notLeader",
): void {
  proposals.refused({ kind: "forwardRefused", incarnation: 100, sequence, reason }, retryAtMs);
}

function numbered(batches: readonly OwnBatch[]): string[] {
  return batches.map((batch) => {
    const reader = new BatchReader();
    reader.open(batch.bytes);
    expect([reader.incarnation, reader.sequence]).toEqual([batch.incarnation, batch.sequence]);
    return `${batch.incarnation}.${batch.sequence}`;
  });
}

beforeEach(() => {
  client = new Client();
  proposals = make();
  sent = [];
});

describe("a node's queue of writes to propose to the leader", () => {
  it("puts all writes that arrived since it last sent into one batch", () => {
    submit();
    submit();
    proposals.pump(accept, 0);
    expect(sent).toHaveLength(1);
    expect(sent[0].clients).toHaveLength(2);
  });

  it("puts writes that were checked under different ACL revisions into different batches (S03)", () => {
    const bytes = Buffer.from("*1\r\n$4\r\nPING\r\n");
    for (const [userId, aclRevision] of [
      [0, 3],
      [7, 3],
      [7, 4],
    ]) {
      proposals.submit(bytes, 0, bytes.length, {
        client,
        clock: { monotonicMs: () => 0 },
        userId,
        aclRevision,
      });
    }
    proposals.pump(accept, 0);
    const found = sent.map((batch) => {
      const reader = new BatchReader();
      reader.open(batch.bytes);
      const users: number[] = [];
      while (reader.next()) users.push(reader.recordUserId);
      return [reader.aclRevision, users];
    });
    expect(found).toEqual([
      [3, [0, 7]],
      [4, [7]],
    ]);
  });

  it("numbers batches in order and limits how many are in flight", () => {
    proposals = make({ inflightBatchesMax: 2 });
    for (let round = 0; round < 3; round++) {
      submit();
      proposals.pump(accept, 0);
    }
    expect(numbered(sent)).toEqual(["100.1", "100.2"]);
    expect(proposals.take(100, 1)).toHaveLength(1);
    proposals.pump(accept, 0);
    expect(numbered(sent)).toEqual(["100.1", "100.2", "100.3"]);
  });

  it("delays a batch until that batch holds as many writes as are already in flight", () => {
    proposals = make({ gatherMsMax: 10 });
    for (let write = 0; write < 3; write++) submit();
    proposals.pump(accept, 0);
    submit();
    submit();
    proposals.pump(accept, 9);
    expect(numbered(sent)).toEqual(["100.1"]);
    submit();
    proposals.pump(accept, 9);
    expect(sent.map((batch) => batch.clients.length)).toEqual([3, 3]);
    for (let write = 0; write < 5; write++) submit();
    proposals.pump(accept, 9);
    expect(sent).toHaveLength(2);
    submit();
    proposals.pump(accept, 9);
    expect(sent.map((batch) => batch.clients.length)).toEqual([3, 3, 6]);
  });

  it("stops delaying a batch once the batches in flight have been applied, and reports that it can send", () => {
    proposals = make({ gatherMsMax: 10 });
    expect(proposals.hasGathered(0)).toBe(false);
    submit();
    submit();
    expect(proposals.hasGathered(0)).toBe(true);
    proposals.pump(accept, 0);
    submit();
    proposals.pump(accept, 1);
    expect(proposals.hasGathered(1)).toBe(false);
    expect(proposals.take(100, 1)).toHaveLength(2);
    expect(proposals.hasGathered(1)).toBe(true);
    proposals.pump(accept, 1);
    expect(sent.map((batch) => batch.clients.length)).toEqual([2, 1]);
    expect(proposals.hasGathered(1)).toBe(false);
  });

  it("delays a batch for at most gatherMsMax after the previous batch", () => {
    proposals = make({ gatherMsMax: 10 });
    submit();
    submit();
    proposals.pump(accept, 0);
    submit(undefined, 5);
    proposals.pump(accept, 9);
    expect(sent).toHaveLength(1);
    proposals.pump(accept, 10);
    submit(undefined, 20);
    proposals.pump(accept, 20);
    expect(sent.map((batch) => batch.clients.length)).toEqual([2, 1, 1]);
  });

  it("sends each write within gatherMsMax, even while earlier batches stay in flight for 100 ms", () => {
    proposals = make(DEFAULT_REPLICA_LIMITS);
    for (let nowMs = 0; nowMs <= 100; nowMs++) {
      submit(undefined, nowMs);
      proposals.pump(accept, nowMs);
      const unsent = nowMs + 1 - sent.reduce((sum, { clients }) => sum + clients.length, 0);
      expect(unsent).toBeLessThan(DEFAULT_REPLICA_LIMITS.gatherMsMax);
    }
  });

  it("limits the batches in flight by inflightBatchBytesMax, but always allows four batches", () => {
    const sentOf = (inflightBatchBytesMax: number): number => {
      proposals = make({ inflightBatchBytesMax });
      sent = [];
      for (let round = 0; round < 10; round++) {
        submit();
        proposals.pump(accept, 0);
      }
      return sent.length;
    };
    expect(sentOf(1)).toBe(4);
    expect(sentOf(6 * sent[0].bytes.length)).toBe(6);
    expect(sentOf(6 * sent[0].bytes.length + 1)).toBe(7);
  });

  it("stops delaying a batch once its size reaches gatherBytesMax", () => {
    proposals = make({ gatherMsMax: 10, gatherBytesMax: 1000 });
    submit();
    submit();
    proposals.pump(accept, 0);
    submit(`*2\r\n$4\r\nPING\r\n$800\r\n${"x".repeat(800)}\r\n`);
    proposals.pump(accept, 1);
    expect(sent).toHaveLength(1);
    proposals = make({ gatherMsMax: 10, gatherBytesMax: 800 });
    sent = [];
    submit();
    submit();
    proposals.pump(accept, 0);
    submit(`*2\r\n$4\r\nPING\r\n$800\r\n${"x".repeat(800)}\r\n`);
    proposals.pump(accept, 1);
    expect(sent.map((batch) => batch.clients.length)).toEqual([2, 1]);
  });

  it("reports nothing to send while the leader is unavailable, while too many batches are in flight, or during a back-off", () => {
    proposals = make({ gatherMsMax: 10 });
    submit();
    proposals.pump(() => false, 0);
    submit();
    expect(proposals.hasGathered(100)).toBe(false);
    proposals = make({ inflightBatchesMax: 1 });
    submit();
    proposals.pump(accept, 0);
    submit();
    expect(proposals.hasGathered(100)).toBe(false);
    refuse(1, 200);
    expect(proposals.hasGathered(199)).toBe(false);
  });

  it("resends all unapplied batches with the same sequence numbers when the leader changes (R12)", () => {
    submit();
    proposals.pump(accept, 0);
    submit();
    proposals.pump(accept, 0);
    proposals.sendAllAgain();
    proposals.pump(accept, 0);
    expect(numbered(sent)).toEqual(["100.1", "100.2", "100.1", "100.2"]);
  });

  it("resends a batch that has been neither applied nor refused after resendAfterMs", () => {
    proposals = make({ resendAfterMs: 50 });
    submit();
    proposals.pump(accept, 0);
    proposals.tick(49);
    proposals.pump(accept, 49);
    expect(sent).toHaveLength(1);
    proposals.tick(50);
    proposals.pump(accept, 50);
    expect(sent).toHaveLength(2);
  });

  it("waits longer before it resends a large batch", () => {
    proposals = make({ resendAfterMs: 50 });
    submit("x".repeat(16 * 1024 * 1024));
    proposals.pump(accept, 0);
    proposals.tick(50 + 1023);
    proposals.pump(accept, 1073);
    expect(sent).toHaveLength(1);
    proposals.tick(50 + 1024);
    proposals.pump(accept, 1074);
    expect(sent).toHaveLength(2);
  });

  it("returns a batch's waiting clients to the state machine only once, and only for the oldest unapplied batch", () => {
    submit();
    proposals.pump(accept, 0);
    submit();
    proposals.pump(accept, 0);
    expect(proposals.take(100, 2)).toBeNull();
    expect(proposals.take(99, 1)).toBeNull();
    expect(proposals.take(100, 1)).toEqual([client]);
    expect(proposals.take(100, 1)).toBeNull();
  });

  it("replies CLUSTERDOWN for a batch that times out without having been sent, and reuses its sequence number (R06)", () => {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(() => false, 0);
    proposals.tick(DEFAULT_REPLICA_LIMITS.timeoutMs);
    expect(client.failures).toEqual(["CLUSTERDOWN"]);
    submit("*1\r\n$4\r\nPING\r\n", 20_000);
    proposals.pump(accept, 20_000);
    expect(numbered(sent)).toEqual(["100.1"]);
  });

  it("replies UNKNOWNOUTCOME for a sent batch that times out, never resends it, and numbers later batches from 1 under a new incarnation number (R06)", () => {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    submit("*1\r\n$4\r\nPING\r\n", 9_000);
    proposals.pump(() => false, 9_000);
    proposals.tick(10_000);
    expect(client.failures).toEqual(["UNKNOWNOUTCOME"]);
    sent = [];
    proposals.sendAllAgain();
    proposals.pump(accept, 10_000);
    expect(numbered(sent)).toEqual(["101.1"]);
  });

  it("replies CLUSTERDOWN for a batch that times out after the leader refused the only attempt to send it", () => {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    refuse(1, 0);
    proposals.tick(10_000);
    expect(client.failures).toEqual(["CLUSTERDOWN"]);
  });

  it("replies UNKNOWNOUTCOME for a batch that times out after the leader refused only one of two attempts to send it", () => {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    proposals.sendAllAgain();
    proposals.pump(accept, 1);
    refuse(1, 0);
    proposals.tick(10_000);
    expect(client.failures).toEqual(["UNKNOWNOUTCOME"]);
  });

  it("waits until the retry time before it resends a batch that the leader refused", () => {
    submit();
    proposals.pump(accept, 0);
    refuse(1, 20);
    proposals.pump(accept, 19);
    expect(sent).toHaveLength(1);
    proposals.pump(accept, 20);
    expect(sent).toHaveLength(2);
  });

  it("resends all unapplied batches, oldest first, when the leader reports a gap in the sequence numbers", () => {
    for (let batch = 0; batch < 3; batch++) {
      submit();
      proposals.pump(accept, 0);
    }
    refuse(3, 20, "gap");
    sent = [];
    proposals.pump(accept, 20);
    expect(numbered(sent)).toEqual(["100.1", "100.2", "100.3"]);
  });

  it("starts a new batch at the size limit, so that the size of each log entry stays bounded", () => {
    proposals = make({ batchBytesMax: 200 });
    for (let write = 0; write < 10; write++) submit(`*1\r\n$60\r\n${"x".repeat(60)}\r\n`);
    proposals.pump(accept, 0);
    expect(sent.length).toBeGreaterThan(3);
    for (const batch of sent) expect(batch.bytes.length).toBeLessThanOrEqual(200 + 100);
  });

  it("refuses an oversized command, and refuses writes while it is full, with an error that says they were not applied", () => {
    proposals = make({ commandBytesMax: 100, queueBytesMax: 300 });
    expect(submit("x".repeat(101))).toContain("100");
    let error: string | null = null;
    for (let write = 0; write < 10 && error === null; write++) error = submit("x".repeat(90));
    expect(error).toMatch(/^CLUSTERDOWN .*proposal-queue-bytes.*not applied/);
  });

  it("lets a client's pipeline use whatever is free of half the queue, and always at least SHARE_BYTES_MIN", () => {
    proposals = make({ queueBytesMax: 1_000_000 });
    submit("x".repeat(300_000));
    expect(proposals.shareBytes).toBeCloseTo(200_000, -3);
    submit("x".repeat(300_000));
    expect(proposals.shareBytes).toBe(SHARE_BYTES_MIN);
  });

  it("accepts one write that is as large as the whole queue", () => {
    proposals = make({ queueBytesMax: 300 });
    submit();
    expect(submit("x".repeat(300))).toBeNull();
    expect(submit()).toMatch(/^CLUSTERDOWN/);
    proposals.pump(accept, 0);
    for (const batch of sent) proposals.take(batch.incarnation, batch.sequence);
    expect(submit()).toBeNull();
  });

  it("fails all writes when the node stops, with UNKNOWNOUTCOME if they were sent and with CLUSTERDOWN if not", () => {
    submit();
    proposals.pump(accept, 0);
    submit();
    proposals.failAll();
    expect(client.failures).toEqual(["UNKNOWNOUTCOME", "CLUSTERDOWN"]);
    expect(proposals.isIdle).toBe(true);
    expect(proposals.queuedBytes).toBeLessThan(100);
  });

  it("replies UNKNOWNOUTCOME for batches that an installed snapshot already contains, and continues with the later batches", () => {
    for (let batch = 0; batch < 3; batch++) {
      submit();
      proposals.pump(accept, 0);
    }
    proposals.jumpTo(2);
    expect(client.failures).toEqual(["UNKNOWNOUTCOME", "UNKNOWNOUTCOME"]);
    expect(proposals.take(100, 3)).toEqual([client]);
    submit();
    proposals.pump(accept, 0);
    expect(numbered(sent).at(-1)).toBe("100.4");
  });

  it("continues its sequence numbers after a snapshot that contained all of its pending batches", () => {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    proposals.jumpTo(1);
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(() => false, 0);
    proposals.tick(10_000);
    submit("*1\r\n$4\r\nPING\r\n", 10_000);
    proposals.pump(accept, 10_000);
    expect(client.failures).toEqual(["UNKNOWNOUTCOME", "CLUSTERDOWN"]);
    expect(numbered(sent).at(-1)).toBe("100.2");
  });

  it("leaves its batches pending when an installed snapshot contains none of them", () => {
    submit();
    proposals.pump(accept, 0);
    proposals.jumpTo(0);
    expect(client.failures).toEqual([]);
    expect(proposals.take(100, 1)).toEqual([client]);
  });

  /** The leader has refused the first batch, and the second is in flight. */
  function refusedBeforeSent(): void {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    submit("*1\r\n$4\r\nPING\r\n", 5_000);
    proposals.pump(accept, 5_000);
    refuse(1, 60_000);
  }

  it("renumbers the batches that follow a timed-out batch under a new incarnation number, so that no sequence number is used twice", () => {
    refusedBeforeSent();
    submit("*1\r\n$4\r\nPING\r\n", 6_000);
    proposals.pump(accept, 6_000);
    const handedOut = sent[1].bytes;
    const before = Buffer.from(handedOut);
    proposals.tick(10_000);
    expect(client.failures).toEqual(["CLUSTERDOWN"]);
    sent = [];
    proposals.sendAllAgain();
    proposals.pump(accept, 10_000);
    expect(numbered(sent)).toEqual(["101.1", "101.2"]);
    // The original bytes must stay unchanged, because the Raft log or a peer connection may still refer to them.
    expect(handedOut).toEqual(before);
  });

  it("replies CLUSTERDOWN for the batches that follow a refused batch, because they cannot have been applied (R06)", () => {
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    submit("*1\r\n$4\r\nPING\r\n", 0);
    proposals.pump(accept, 0);
    refuse(2, 60_000);
    proposals.tick(10_000);
    expect(client.failures).toEqual(["UNKNOWNOUTCOME", "CLUSTERDOWN", "CLUSTERDOWN"]);
  });

  it("replies CLUSTERDOWN for a refused batch and for the batches sent after it when the node stops", () => {
    refusedBeforeSent();
    proposals.failAll();
    expect(client.failures).toEqual(["CLUSTERDOWN", "CLUSTERDOWN"]);
    expect(proposals.isIdle).toBe(true);
  });
});

describe("a large command", () => {
  const large = "*".repeat(POOLED_BYTES_MIN);

  it("gets a batch of its own, which can afterwards be marked as slow to apply", () => {
    for (const text of ["*", large.slice(1), large]) submit(text);
    proposals.expectLongWrite();
    submit();
    proposals.pump(accept, 0);
    expect(sent.map(({ clients }) => clients.length)).toEqual([2, 1, 1]);
    expect(sent.map(({ mayTakeLong }) => mayTakeLong)).toEqual([false, true, false]);
  });

  it("is held back by the limit on bytes in flight, but not by the limit on the number of batches", () => {
    proposals = make({ inflightBatchesMax: 4, inflightBatchBytesMax: 6 * POOLED_BYTES_MIN });
    for (let count = 0; count < 8; count++) submit(large);
    proposals.pump(accept, 0);
    expect(sent).toHaveLength(6);
  });
});
