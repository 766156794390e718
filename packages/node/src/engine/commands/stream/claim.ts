/** Assigns a new or existing pending entry to a consumer. Argument 1 of the command is the stream. */
import { addCounters, type Counter, type StreamId } from "@ferrite/storage";
import { LEVEL_0_4 } from "../../feature-level.ts";
import { INT64_MAX } from "../arguments/integer.ts";
import type { WriteContext } from "../command.ts";
import { deliver, touchConsumer } from "./group-changes.ts";

export interface Claim {
  /** The index of the consumer argument. */
  readonly consumer: number;
  readonly deliveredAtMs: number;
  /** The new delivery count. Null increments the old one, unless `keepsCount` is set. */
  readonly deliveries: Counter | null;
  readonly keepsCount: boolean;
}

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
  return count === INT64_MAX && featureLevel >= LEVEL_0_4 ? count : addCounters(count, 1);
}
