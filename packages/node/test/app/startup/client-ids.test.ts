import { expect, it } from "vitest";
import {
  CLIENT_IDS_PER_START,
  ClientIds,
  type ClientIdPorts,
} from "../../../src/app/startup/identity/client-ids.ts";
import { SHARDS_MAX } from "../../../src/engine/shards/slot-map.ts";
import { CLIENT_IDS_PER_SHARD } from "../../../src/engine/shards/slots.ts";

const FOUNDERS = ["00000001", "00000002"];

function idsOf(ports: Partial<ClientIdPorts>): ClientIds {
  return new ClientIds({
    shardId: 0,
    nodeId: FOUNDERS[0],
    founders: FOUNDERS,
    start: 1,
    addedBy: () => 0,
    reserveStart: () => undefined,
    ...ports,
  });
}

it("shards, members and starts have separate ranges of exact IDs, above those of release 0.4.0", () => {
  const members: Partial<ClientIdPorts>[] = [
    ...FOUNDERS.map((nodeId) => ({ nodeId })),
    ...[1, 2, 4029].map((change) => ({ nodeId: "0000000a", addedBy: () => change })),
    ...["7c3a91e0", "ffffffff"].map((nodeId) => ({ nodeId })),
  ];
  const firsts = [0, 1, SHARDS_MAX - 1].flatMap((shardId) =>
    members.flatMap((member) =>
      [1, 2, 2047].map((start) => {
        const id = idsOf({ ...member, shardId, start }).next();
        expect(Math.floor(id / CLIENT_IDS_PER_SHARD)).toBe(shardId);
        return id;
      }),
    ),
  );
  const sorted = [2 ** 32, ...firsts].toSorted((one, other) => one - other);
  const distances = sorted.slice(1).map((id, at) => id - sorted[at]);
  expect(sorted[0]).toBe(2 ** 32);
  expect(Math.min(...distances)).toBeGreaterThanOrEqual(CLIENT_IDS_PER_START);
  expect(sorted.at(-1)).toBeLessThan(Number.MAX_SAFE_INTEGER);
});

it("a run that has used up its IDs reserves the next start, so that a restart repeats none", () => {
  let stored = 1;
  const ids = idsOf({ reserveStart: (start) => (stored = start) });
  const first = ids.next();
  for (let count = 0; count < CLIENT_IDS_PER_START; count++) ids.next();
  const last = ids.next();
  expect(last).toBe(first + CLIENT_IDS_PER_START + 1);
  expect(idsOf({ start: stored + 1 }).next()).toBeGreaterThan(last);
  expect(stored).toBe(2);
});
