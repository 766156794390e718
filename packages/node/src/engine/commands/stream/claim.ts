/** Gives an entry that is pending, or becomes so, to the consumer of a command whose first argument is the stream. */
import { addCounters, type Counter, type StreamId } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { seeConsumer } from "./see-consumer.ts";

export interface Claim {
  /** The argument with the consumer. */
  readonly consumer: number;
  readonly deliveredAtMs: number;
  /** Deliveries from now on; null: one more than before, or as many with `keepsCount`. */
  readonly deliveries: Counter | null;
  readonly keepsCount: boolean;
}

/** `before`: how often it was delivered. */
export function claimEntry(
  context: WriteContext,
  claim: Claim,
  id: StreamId,
  before: Counter,
): void {
  const { group } = context.keyspace.streams;
  seeConsumer(context, 1, claim.consumer);
  const deliveries = claim.deliveries ?? addCounters(before, claim.keepsCount ? 0 : 1);
  group.deliver(id, group.consumer.number, claim.deliveredAtMs, deliveries);
}
