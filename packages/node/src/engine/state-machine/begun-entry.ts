/** The progress of apply inside an entry, which can pause between two records. */
import type { Reply } from "../resp/reply.ts";
import type { ApplyListener } from "./apply-listener.ts";
import { ValueAwaited } from "./atomic-requests.ts";
import type { ServicePlace } from "./waiting-service.ts";
import type { WriteClient } from "./write-client.ts";

/** Apply has paused for the disk. The next `apply` repeats the step that was undone. */
export interface AwaitedValue extends Pick<ValueAwaited, "place" | "cause"> {
  /** The record that needs the value, counted from 1. */
  readonly command: number;
  /** False if that record has run, and the value is needed to serve a blocked client after it. */
  readonly isUndone: boolean;
}

export interface BegunEntry {
  /** The client of each command, or null if the clients are on another node. */
  readonly clients: readonly WriteClient[] | null;
  readonly place: ServicePlace;
  /** What its records are. An entry of removals becomes "done" before blocked clients are served. */
  records: "commands" | "removals" | "done";
  /** The number of records that have run. */
  ran: number;
  /** The number of records that have run or been rehearsed (write-rehearsal.ts). */
  rehearsed: number;
  awaited: AwaitedValue | null;
  /** The reply of the next record, if that has begun and was undone. It is empty. */
  reply: Reply | null;
}

export function beginEntry(
  records: BegunEntry["records"],
  place: ServicePlace,
  clients: BegunEntry["clients"] = null,
): BegunEntry {
  return { clients, place, records, ran: 0, rehearsed: 0, awaited: null, reply: null };
}

/** Notes that `error` has interrupted the entry. @throws error, or its cause, if the caller cannot wait */
export function pauseEntry(begun: BegunEntry, error: unknown, listener: ApplyListener): void {
  if (!(error instanceof ValueAwaited)) throw error;
  if (listener.awaitsValues !== true) throw error.cause;
  const isUndone = begun.reply !== null || begun.records === "removals";
  const command = Math.max(begun.ran + Number(isUndone), 1);
  begun.awaited = { place: error.place, cause: error.cause, command, isUndone };
  if (begun.reply !== null) begun.clients?.[begun.ran].writePaused?.();
}

const GIVEN_UP =
  "UNKNOWNOUTCOME this node could not read a cold value that the write needs; the other nodes may have applied it";

/** Replies to the clients that are left in an entry that awaits a value. */
export function failRemainingClients({ clients, place, ran, reply }: BegunEntry): void {
  const left = clients?.slice(ran) ?? [];
  if (reply !== null) {
    const begun = left.shift();
    (begun?.writeResumes?.() ?? reply).error(GIVEN_UP);
    begun?.writeApplied(place.index);
  }
  for (const client of left) client.writeFailed(GIVEN_UP);
}
