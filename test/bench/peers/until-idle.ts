/** Waits until servers have finished background work, such as indexing, which slows their replies. */
import { setTimeout as delay } from "node:timers/promises";
import { waitUntil } from "./peer.ts";

/** Below this fraction of a core, the servers count as idle. */
const REST_SHARE = 0.1;
const REST_TIMEOUT_MS = 300_000;

/** @param processorMs the servers' total CPU time so far */
export async function untilServersIdle(processorMs: () => Promise<number>): Promise<void> {
  await waitUntil("rest of the servers", REST_TIMEOUT_MS, async () => {
    const before = await processorMs();
    await delay(1000);
    return (await processorMs()) - before < REST_SHARE * 1000;
  });
}
