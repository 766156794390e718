/**
 * The changes to the open consumer group that depend on the time or on blocked clients. Each is also sent to Redis replicas in an explicit
 * form. `key` and `group` are argument indexes, and the consumer follows the group.
 */
import { addCounters, type Counter, type StreamId } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { idText } from "./stream-id-text.ts";
import { keepsFatalCount } from "../../replay/level-rules.ts";
import { INT64_MAX } from "../arguments/integer.ts";

interface Claim {
  /** The index of the consumer argument. */
  readonly consumer: number;
  readonly deliveredAtMs: number;
  /** The new delivery count. Null increments the old one, unless `keepsCount` is set. */
  readonly deliveries: Counter | null;
  readonly keepsCount: boolean;
}

// Assigns a new or existing pending entry to a consumer. Argument 1 of the command is the stream.

/** `before` is the entry's previous delivery count. */
export function claimEntry(
  context: WriteContext,
  claim: Claim,
  id: StreamId,
  before: Counter,
): void {
  touchConsumer(context, 1, claim.consumer);
  const deliveries =
    claim.deliveries ?? (claim.keepsCount ? before : oneMoreDelivery(context, before));
  deliver(context, { key: 1, group: claim.consumer - 1 }, id, claim.deliveredAtMs, deliveries);
}

/** The highest count marks an entry that XNACK has declared fatal, so it does not wrap around. */
export function oneMoreDelivery({ featureLevel }: WriteContext, count: Counter): Counter {
  return count === INT64_MAX && keepsFatalCount(featureLevel) ? count : addCounters(count, 1);
}

/** Finds or creates the consumer of argument `index`, and updates its times. As in Redis, this does not count as a change of the key. */
export function touchConsumer(
  context: WriteContext,
  key: number,
  index: number,
  isActive = true,
): void {
  const { argv, keyspace, nowMs } = context;
  const countsAsActive = isActive || context.olderRedis?.lacksActiveTime === true;
  const isNew = keyspace.streams.group.see(
    new ArgumentRange().set(argv, index),
    nowMs,
    countsAsActive,
  );
  if (!isNew) return;
  context.happened(key, KeyEvent.Stream, "xgroup-createconsumer");
  context.effects?.add([
    "XGROUP",
    "CREATECONSUMER",
    ...[key, index - 1, index].map((at) => argv.bytes(at)),
  ]);
}

/** An attempt to read or claim creates the consumer and resets its idle time. Returns whether the group has changed. */
export function noteAttempt(context: WriteContext, key: number, index: number): boolean {
  if (context.olderRedis?.lacksActiveTime) return false;
  touchConsumer(context, key, index, false);
  return true;
}

/** Makes an entry pending for the consumer that was touched last. */
export function deliver(
  { argv, keyspace, effects }: WriteContext,
  { key, group }: { readonly key: number; readonly group: number },
  id: StreamId,
  atMs: number,
  deliveries: Counter,
): void {
  const open = keyspace.streams.group;
  open.deliver(id, open.consumer.number, atMs, deliveries);
  if (!effects) return;
  const names = [key, group, group + 1].map((at) => argv.bytes(at));
  const options = ["TIME", String(atMs), "RETRYCOUNT", String(deliveries), "FORCE", "JUSTID"];
  effects.add(["XCLAIM", ...names, "0", idText(id), ...options]);
}

/** Forgets a pending entry that was deleted from the stream. The key and group are the arguments 1 and 2. */
export function dropDeleted({ argv, keyspace, effects }: WriteContext, id: StreamId): void {
  if (keyspace.streams.group.acknowledge(id))
    effects?.add(["XACK", argv.bytes(1), argv.bytes(2), idText(id)]);
}

/** Call this after the group's last delivered ID has changed. */
export function noteProgress(
  { argv, keyspace, effects }: WriteContext,
  key: number,
  group: number,
): void {
  if (!effects) return;
  const { lastId, entriesRead } = keyspace.streams.group.record;
  const position = [idText(lastId), "ENTRIESREAD", String(entriesRead)];
  effects.add(["XGROUP", "SETID", argv.bytes(key), argv.bytes(group), ...position]);
}
