import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { PeerSet } from "../bench/peers/peer-set.ts";
import { infoField } from "../bench/peers/peer.ts";
import { respCall } from "../bench/peers/resp-call.ts";

it("the benchmark targets the new leader after a leadership transfer", async () => {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-bench-"));
  const peers = new PeerSet(folder);
  onTestFinished(async () => {
    await peers.close();
    rmSync(folder, { recursive: true, force: true });
  });
  const before = [...(await peers.get("ferrite")).ports];
  await respCall(before[0], "FERRITE.LEADER", "TRANSFER");
  await expect.poll(() => infoField(before[0], "raft", "raft_role")).toBe("follower");

  const { ports, tlsPorts } = await peers.get("ferrite");
  expect(await infoField(ports[0], "raft", "raft_role")).toBe("leader");
  expect(new Set(ports)).toEqual(new Set(before));
  expect(tlsPorts).toEqual(ports.map((port) => port + 1));
});
