/** The progress of apply inside an entry, which can pause between two records. */
import type { ColdPlace } from "@ferrite/storage";
import type { Reply } from "../resp/reply.ts";
import type { ServicePlace } from "./waiting-service.ts";
import type { WriteClient } from "./write-client.ts";

/** A request was rolled back because this node could not read a cold value. The next `apply` runs it again. */
export interface AwaitedValue {
  readonly place: ColdPlace;
  /** The request's record, counted from 1. */
  readonly command: number;
  /** Its reply, which has begun but is empty. */
  readonly reply: Reply;
}

export interface BegunEntry {
  /** The client of each command, or null if the clients are on another node. */
  readonly clients: readonly WriteClient[] | null;
  readonly place: ServicePlace;
  /** False for an expiry or eviction entry, where only serving the blocked clients remains. */
  readonly hasCommands: boolean;
  /** The number of records that have run. */
  ran: number;
  awaited: AwaitedValue | null;
}

const GIVEN_UP =
  "UNKNOWNOUTCOME this node could not read a cold value that the write needs; the other nodes may have applied it";

/** Replies to the clients that are left in an entry that awaits a value. */
export function failRemainingClients({ clients, place, ran, awaited }: BegunEntry): void {
  awaited!.reply.error(GIVEN_UP);
  const [begun, ...later] = clients?.slice(ran) ?? [];
  begun?.writeApplied(place.index);
  for (const client of later) client.writeFailed(GIVEN_UP);
}
