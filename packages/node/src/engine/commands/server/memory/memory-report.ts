/** MEMORY DOCTOR: what is remarkable, with what to do about it. */
import type { ServerView } from "../../views/server-view.ts";
import { humanBytes } from "../human-bytes.ts";
import { memoryFigures } from "./memory-figures.ts";

/** Parts of a whole from which on something is worth a word. */
const NEARLY_FULL = 0.9;
const PEAK_FACTOR = 1.5;
const CLIENTS_PART = 0.25;
const IDLE_PART = 0.5;
/** Below it a node is so small that parts mean nothing. */
const SMALL_BYTES = 64 * 1024 * 1024;

export function memoryReport(server: ServerView): string {
  const { used, peak, clients } = memoryFigures(server);
  const { dataBytes, usedBytes } = server.replica.keyspace;
  const limit = Number(server.settings.get("maxmemory") ?? 0);
  const found: string[] = [];
  if (limit > 0 && dataBytes > limit * NEARLY_FULL) {
    found.push(
      `Keys take ${humanBytes(dataBytes)} of maxmemory (${humanBytes(limit)}). Beyond it maxmemory-policy decides what goes, or writes are refused.`,
    );
  }
  if (used > SMALL_BYTES && clients > used * CLIENTS_PART) {
    found.push(
      `Requests and replies of clients take ${humanBytes(clients)}. CLIENT LIST shows whose (qbuf, omem).`,
    );
  }
  if (usedBytes > SMALL_BYTES && dataBytes < usedBytes * IDLE_PART) {
    found.push(
      `Keys take ${humanBytes(dataBytes)} of the ${humanBytes(usedBytes)} that were laid out for them: many were deleted. New keys use that room; a restart gives it back.`,
    );
  }
  if (peak > SMALL_BYTES && peak > used * PEAK_FACTOR) {
    found.push(
      `It once was ${humanBytes(peak)}, and is ${humanBytes(used)} now: the system may still count the rest as this process'.`,
    );
  }
  if (found.length === 0) return "There is nothing remarkable about the memory of this node.\n";
  return found.map((text) => `- ${text}\n`).join("");
}
