/** The report of MEMORY DOCTOR. */
import type { ServerView } from "../../server-view.ts";
import { humanBytes } from "../human-bytes.ts";
import { memoryFigures } from "./memory-figures.ts";

/** The ratios at which a finding is reported. */
const NEARLY_FULL = 0.9;
const PEAK_FACTOR = 1.5;
const CLIENTS_PART = 0.25;
const IDLE_PART = 0.5;
/** Below this size, ratios are meaningless. */
const SMALL_BYTES = 64 * 1024 * 1024;

export function memoryReport(server: ServerView): string {
  const { used, peak, searchIndexes, process, clients } = memoryFigures(server);
  const { dataBytes, usedBytes } = server.replica.keyspace;
  const limit = Number(server.settings.get("maxmemory") ?? 0);
  const found: string[] = [];
  // With tiering, the memory is meant to be nearly full.
  const { maxDiskBytes, isExhausted } = server.replica.tiering();
  const canMove = maxDiskBytes > 0 && !isExhausted;
  if (limit > 0 && !canMove && used > limit * NEARLY_FULL) {
    const users = searchIndexes === 0 ? "Keys" : "Keys and search indexes";
    found.push(
      `${users} use ${humanBytes(used)} of maxmemory (${humanBytes(limit)}). At the limit, the ` +
        "node evicts keys or rejects writes, depending on maxmemory-policy." +
        (maxDiskBytes > 0 ? " No more values can move to disk; see INFO tiering." : ""),
    );
  }
  if (process > SMALL_BYTES && clients > process * CLIENTS_PART) {
    found.push(
      `Client buffers use ${humanBytes(clients)}. CLIENT LIST shows the usage per client (qbuf, ` +
        "omem).",
    );
  }
  if (usedBytes > SMALL_BYTES && dataBytes < usedBytes * IDLE_PART) {
    found.push(
      `Keys use ${humanBytes(dataBytes)} of the ${humanBytes(usedBytes)} allocated for them, ` +
        "because many were deleted. New keys reuse the free space; a restart releases it.",
    );
  }
  if (peak > SMALL_BYTES && peak > used * PEAK_FACTOR) {
    found.push(
      `Memory usage peaked at ${humanBytes(peak)} and is now ${humanBytes(used)}. The operating ` +
        "system may still attribute the difference to this process.",
    );
  }
  if (found.length === 0) return "No memory problems were found on this node.\n";
  return found.map((text) => `- ${text}\n`).join("");
}
