import { describe, expect, it } from "vitest";
import { TestCluster } from "./cluster.ts";

const DEFAULT_USER_ID = 0;

describe("a full disk", () => {
  it("fails a write with NOSPACE if the write was submitted just before the disk filled up and was never appended", () => {
    const cluster = new TestCluster(1, { timeoutMs: 2000 });
    const node = cluster.leader();
    cluster.settle();
    const early = node.write(DEFAULT_USER_ID, "SET", "early", "1");
    node.replica.diskLacks("room");
    const late = node.write(DEFAULT_USER_ID, "SET", "late", "1");
    expect(late.outcome).toMatch(/^NOSPACE /);
    cluster.runUntil("the write is given up", () => early.outcome !== null);
    expect(early.outcome).toBe(late.outcome);

    node.replica.diskLacks(null);
    const again = node.write(DEFAULT_USER_ID, "SET", "early", "2", "NX");
    cluster.runUntil("writes are taken again", () => again.outcome !== null);
    expect(again.outcome).toBe("+OK\r\n");
  });
});
