/**
 * Keeps writes from filling the memory with cold data. A write that modifies a cold value or page makes it resident, and most such
 * writes must work when memory is full, because they remove data. So apply moves the result back to disk instead of refusing them.
 */
import { COLD_VALUE_BYTES_MIN, type Keyspace } from "@ferrite/storage";
import { withDatabase } from "../commands/arguments/database.ts";
import { BatchKind, CEILING_UNIT_BYTES, type BatchReader } from "./batch.ts";
import { dataBytesBelow, maxMemoryOf } from "./budget/memory-ceiling.ts";
import { SEGMENT_BYTES_MAX, SEGMENT_BYTES_MIN } from "./spills.ts";

/** A segment has about the size that the leader would choose, which is a 64th of `maxmemory`. */
const SEGMENT_PART = 1 / 64;
const ALL_PAGES = { from: 0, to: Infinity };
/** A value that has grown more than this has been replaced by other data, which moves only within the quota. */
const GROWTH_FACTOR_MAX = 4;

/**
 * The size of the data above which values return to disk. A batch's ceiling is rounded down to 16 MiB. While the leader can make room,
 * the result is rounded up again, so that the ends of a queue stay in memory while it is drained. Otherwise it leaves room for other writes.
 */
function dataBytesMax({ kind, memoryCeilingBytes }: BatchReader, canMove: boolean): number {
  // No client uses a hash when its fields expire.
  if (kind === BatchKind.Expiry) return 0;
  return canMove
    ? maxMemoryOf(memoryCeilingBytes + CEILING_UNIT_BYTES)
    : dataBytesBelow(memoryCeilingBytes);
}

interface ReturningState {
  readonly keyspace: Keyspace;
  readonly settings: { readonly current: { readonly maxDiskBytes: number } };
}

/** Called after each record, and at the end of an entry. The quota does not apply, because these values have just counted towards it. */
export function returnToDisk(state: ReturningState, batch: BatchReader): void {
  if (state.keyspace.cold.returns.warmed.size > 0) returnWarmed(state, batch);
}

function returnWarmed({ keyspace, settings }: ReturningState, batch: BatchReader): void {
  const { cold, sizes } = keyspace;
  const names = [...cold.returns.warmed.values()];
  cold.returns.warmed.clear();
  const { totalBytes } = sizes;
  const { isExhausted, liveBytes } = cold.segments;
  const canMove = !isExhausted && liveBytes < settings.current.maxDiskBytes;
  cold.returns.areGoingBack = cold.movesPages && totalBytes > dataBytesMax(batch, canMove);
  if (!cold.returns.areGoingBack) return;
  const segmentBytes = Math.min(
    Math.max(Math.floor(totalBytes * SEGMENT_PART), SEGMENT_BYTES_MIN),
    SEGMENT_BYTES_MAX,
  );
  for (const { page, key, database, coldBytes } of names) {
    keyspace.makeRoom(false);
    if (page !== 0) {
      if (cold.returns.residentPageBytes(page) >= COLD_VALUE_BYTES_MIN)
        cold.pages.relocate(page, segmentBytes);
      continue;
    }
    withDatabase(keyspace, database, () => {
      const ref = keyspace.find(key, 0, key.length, 0);
      if (ref === 0) return;
      const bytesMax = coldBytes * GROWTH_FACTOR_MAX;
      if (keyspace.sizes.sampledBytes(ref, true) - key.length > bytesMax) return;
      if (cold.isEligible(ref)) cold.spill(ref, segmentBytes);
      // The write may have converted a packed collection into pages.
      else
        cold.pages.spill(
          ref,
          ALL_PAGES,
          { bytesMin: COLD_VALUE_BYTES_MIN, bytesMax },
          segmentBytes,
        );
    });
  }
}
