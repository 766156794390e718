import { expect, it } from "vitest";
import type { Publication } from "../../../src/engine/commands/views/pubsub-view.ts";
import {
  MessageBatch,
  readHead,
  readMessages,
  countsOf,
} from "../../../src/server/pubsub/message-batch.ts";

const MESSAGES: readonly Publication[] = [
  { isShard: false, channel: Buffer.from("news"), message: Buffer.from("hello") },
  { isShard: true, channel: Buffer.from([0, 255]), message: Buffer.alloc(0) },
  { isShard: false, channel: Buffer.alloc(0), message: Buffer.alloc(70_000, "x") },
];

function written(): Buffer {
  const batch = new MessageBatch();
  for (const [index, message] of MESSAGES.entries()) batch.add(message, [7, 9, 8][index]);
  expect(batch.count).toBe(3);
  const bytes = batch.take(12);
  expect(batch.count).toBe(0);
  return bytes;
}

it("an encoded batch decodes to the same messages, and to the highest Raft log index that any of them must wait for", () => {
  const bytes = written();
  expect(readHead(bytes)).toEqual({ incarnation: 12, afterIndex: 9 });
  expect(readMessages(bytes)).toEqual(MESSAGES);
});

it("decoding a truncated batch returns only its complete messages", () => {
  const bytes = written();
  for (const length of [0, 7, 15]) expect(readHead(bytes.subarray(0, length))).toBeNull();
  for (const [length, count] of [
    [16, 0],
    [20, 0],
    [33, 0],
    [34, 1],
    [bytes.length - 1, 2],
    [bytes.length, 3],
  ]) {
    expect(readMessages(bytes.subarray(0, length))).toEqual(MESSAGES.slice(0, count));
  }
});

it("decoding a batch stops at an invalid length field", () => {
  const bytes = written();
  bytes.writeUInt32LE(0xffff_ffff, 17);
  expect(readMessages(bytes)).toEqual([]);
});

it("the receiver counts of a batch are encoded as an empty buffer if all of them are zero", () => {
  expect(countsOf([0, 0])).toHaveLength(0);
  expect([...countsOf([0, 258])]).toEqual([0, 0, 0, 0, 2, 1, 0, 0]);
});
