import { expect, it, onTestFinished, vi } from "vitest";
import { ReplicaSource, type ReplicaSourcePorts } from "../../src/app/export/replica-source.ts";
import type { SyncRequest } from "../../src/cluster/replica/replica-view.ts";
import type { WriteClient } from "../../src/engine/state-machine/write-client.ts";

it("WAIT asks a Redis replica for its offset again after the first request has failed", async () => {
  let refusal: string | null = null;
  let isConnected = true;
  const warn = vi.fn<() => void>();
  const feed = { record: () => ({ id: "stream", offset: 4 }) };
  const source = new ReplicaSource({
    replica: {
      machine: { changes: { feed }, users: { revision: 0 } },
      resubmit(_write: Buffer, writer: WriteClient) {
        if (refusal === null) writer.writeApplied(1);
        return refusal;
      },
    },
    config: () => ({ replBacklogBytes: 1024 }),
    logger: { warn },
  } as unknown as ReplicaSourcePorts);
  const request = {
    client: { address: "127.0.0.1:1", push: () => undefined, close: () => undefined },
    handshake: { wantsStream: true },
    position: { id: "stream", offset: 4 },
    answer: () => undefined,
    isWanted: () => isConnected,
  } as unknown as SyncRequest;
  onTestFinished(() => {
    isConnected = false;
    source.acknowledge(request.client, 4);
  });
  source.appended("stream", 0, Buffer.from("PING"));
  source.sync(request);
  await expect.poll(() => source.facts().replicas[0]?.state).toBe("online");

  refusal = "CLUSTERDOWN no leader";
  const counts: number[] = [];
  source.awaitReplicas(1, Infinity, (count) => counts.push(count));
  await expect.poll(() => warn.mock.calls.length).toBe(1);
  expect(counts).toEqual([]);

  refusal = null;
  await vi.waitFor(() => {
    source.acknowledge(request.client, 4);
    expect(counts).toEqual([1]);
  }, 30_000);
});
