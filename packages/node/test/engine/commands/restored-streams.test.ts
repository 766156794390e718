/**
 * RESTORE stores a stream's entries in batches, whereas older nodes append them one by one. Both methods must produce the same
 * bytes in storage, because nodes compare their state hashes.
 */
import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { RestoredPending } from "../../../src/engine/commands/dump/restored-stream.ts";
import { MEMORY_ROOM_BYTES_MIN } from "../../../src/engine/state-machine/budget/budget.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

const value = fc.oneof(
  { weight: 9, arbitrary: fc.nat().map((number) => `value:${number}`) },
  { weight: 3, arbitrary: fc.bigInt({ min: -(2n ** 40n), max: 2n ** 40n }).map(String) },
  { weight: 1, arbitrary: fc.nat(9000).map((length) => "x".repeat(length)) },
);
const entry = fc.tuple(fc.constantFrom("usual", "usual", "usual", "other"), value);

function payloadOf(entries: readonly (readonly string[])[]): Buffer {
  const client = new KeyspaceClient();
  for (const fields of entries) client.send(["XADD", "stream", "*", ...fields]);
  return Buffer.from(client.ask("DUMP stream") as string, "latin1");
}

function expectSameAsOneByOne(payload: Buffer, prepare: (client: KeyspaceClient) => void): unknown {
  const [buffered, oneByOne] = [false, true].map((isOneByOne) => {
    const client = new KeyspaceClient();
    const { keyspace } = client.evaluator;
    const { rows } = keyspace.streams;
    if (isOneByOne) {
      rows.appendBuffered = (id, source, count) => rows.append(id, source, 0, count);
    }
    prepare(client);
    const reply = client.send(["RESTORE", "stream", "0", payload]);
    keyspace.checkInvariants();
    const { totalBytes, writtenBytes } = keyspace.sizes;
    return { reply, hash: keyspace.stateHash(), totalBytes, writtenBytes };
  });
  expect(buffered).toEqual(oneByOne);
  return buffered.reply;
}

describe("A restored stream", () => {
  it("has the same state hash and memory size as a stream whose entries were appended one by one", async () => {
    const entries = fc.array(entry, { minLength: 1, maxLength: 300, size: "max" });
    const property = fc.property(entries, fc.constantFrom(0, 100, 4096), (all, rowBytes) => {
      const reply = expectSameAsOneByOne(payloadOf(all), ({ evaluator }) => {
        evaluator.keyspace.limits.streamNodeBytesMax = rowBytes;
      });
      expect(reply).toBe("OK");
    });
    await fc.assert(property, { numRuns: scaled(20) });
  });

  it("is refused with an OOM error, and leaves no key behind, if memory runs out during RESTORE", () => {
    const payload = payloadOf(Array.from({ length: 900 }, () => ["field", "x".repeat(30)]));
    const replies = [3000, 50_000, 1_000_000].map((freeBytes) => {
      const client = new KeyspaceClient();
      const { keyspace } = client.evaluator;
      client.evaluator.ceilingBytes = 0;
      // Once 300 of the 900 entries are stored, pretend that only `freeBytes` of memory are left.
      vi.spyOn(keyspace.sizes, "extraBytes", "get").mockImplementation(() =>
        keyspace.streams.head.length < 300 ? 0 : MEMORY_ROOM_BYTES_MIN - freeBytes,
      );
      const reply = client.send(["RESTORE", "stream", "0", payload]);
      keyspace.checkInvariants();
      expect(keyspace.size).toBe(reply === "OK" ? 1 : 0);
      return reply;
    });
    expect(replies).toEqual([expect.stringMatching(/^-OOM/), expect.stringMatching(/^-OOM/), "OK"]);
  });
});

it("While a stream is restored, each pending entry can be added only once and claimed by a consumer only once, in any order", async () => {
  const numbers = fc.array(fc.nat(60), { maxLength: 80, size: "max" });
  const idOf = (number: number): Buffer => Buffer.alloc(16, number);
  const property = fc.property(numbers, numbers, fc.boolean(), (added, claimed, isSorted) => {
    const pending = new RestoredPending();
    const expected = new Set<number>();
    for (const number of isSorted ? [...new Set(added)].toSorted((a, b) => a - b) : added) {
      const isNew = pending.add({
        id: idOf(number),
        deliveredAtMs: number,
        deliveries: BigInt(number),
      });
      expect(isNew).toBe(!expected.has(number));
      expected.add(number);
    }
    for (const number of claimed) {
      const deliveries = pending.claim(idOf(number)) ? pending.deliveries : null;
      expect(deliveries).toBe(expected.delete(number) ? BigInt(number) : null);
    }
    expect(pending.unclaimed).toBe(expected.size);
  });
  await fc.assert(property, { numRuns: scaled(50) });
});
