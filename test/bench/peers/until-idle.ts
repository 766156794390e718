/** Waits until servers have finished background work, such as indexing, which slows their replies. */
import { setTimeout as delay } from "node:timers/promises";
import { waitUntil } from "./peer.ts";

/** Below this fraction of a core, the servers count as idle. */
const IDLE_SHARE = 0.1;
const IDLE_TIMEOUT_MS = 300_000;

/** @param cpuTimeMs the servers' total CPU time so far */
export async function untilServersIdle(cpuTimeMs: () => Promise<number>): Promise<void> {
  await waitUntil("an idle period of the servers", IDLE_TIMEOUT_MS, async () => {
    const before = await cpuTimeMs();
    await delay(1000);
    return (await cpuTimeMs()) - before < IDLE_SHARE * 1000;
  });
}
