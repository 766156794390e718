/**
 * Sends busy notices ("alive, but blocked") to the peers while commands block one turn of the main event loop. It runs
 * in a shared worker thread and stops with the process, so a node that has crashed, is suspended or is partitioned
 * falls silent at once. On an idle node it sleeps.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { BusyWatchData, NoticePlan } from "./busy-notifier.ts";
import { DatagramPort } from "./datagram-port.ts";
import { BUSY_CHECK_MS, BUSY_NOTICE_MS } from "./limits.ts";
import { Sealer } from "./sealed-datagram.ts";

/** The node's UDP port belongs to the main thread, so notices leave from a temporary one. */
function openPort(host: string): Promise<DatagramPort> {
  return new Promise((resolve, reject) => {
    const port: DatagramPort = new DatagramPort(host, 0, {
      onOpened: () => resolve(port),
      onOpenFailed: reject,
      // Nothing is addressed to this port, and pings already count failures to reach the same members.
      onDatagram: () => undefined,
      onFlood: () => undefined,
      onSendFailed: () => undefined,
    });
    port.keepOpen(0);
  });
}

/** Runs until the main thread closes `port`. Posts the first error under each plan to it. */
export async function watchTurns(data: BusyWatchData): Promise<void> {
  const { self, session, host, counter, turn, port: main } = data;
  const sealer = new Sealer(self, session, counter);
  let plan: NoticePlan = { leader: null, keys: [], receivers: [] };
  let failedPlan: NoticePlan | null = null;
  const closed = new AbortController();
  main.on("message", (next: NoticePlan) => (plan = next));
  main.on("close", () => closed.abort());

  async function notifyDuring(turnNumber: number, sinceMs: number): Promise<void> {
    const { leader, keys, receivers } = plan;
    if (leader === null) return;
    const port = await openPort(host);
    try {
      while (Atomics.load(turn, 0) === turnNumber) {
        const busyMs = Math.round(performance.now() - sinceMs);
        const message = { kind: "busy", nonce: busyMs, target: leader } as const;
        for (const { id: keyId, secret } of keys) {
          const key = { id: keyId, of: () => secret };
          for (const { id, address } of receivers) {
            port.send(sealer.seal(key, id, message), address);
          }
        }
        await sleep(BUSY_NOTICE_MS);
      }
    } finally {
      port.close();
    }
  }

  while (!closed.signal.aborted) {
    await Atomics.waitAsync(turn, 0, 0).value;
    const turnNumber = Atomics.load(turn, 0);
    const sinceMs = performance.now();
    await sleep(BUSY_CHECK_MS);
    if (turnNumber === 0 || Atomics.load(turn, 0) !== turnNumber) continue;
    try {
      await notifyDuring(turnNumber, sinceMs);
    } catch (error) {
      if (failedPlan !== plan) main.postMessage(error, []);
      failedPlan = plan;
    }
  }
}
