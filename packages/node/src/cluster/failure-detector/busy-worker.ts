/**
 * The thread that sends busy notices while one turn of the main thread keeps running commands. It stops with the process, so
 * a node that has crashed, is suspended or is partitioned falls silent at once. On an idle node it sleeps.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import type { BusyThreadData, NoticePlan } from "./busy-notifier.ts";
import { DatagramPort } from "./datagram-port.ts";
import { BUSY_CHECK_MS, BUSY_NOTICE_MS } from "./limits.ts";
import { Sealer } from "./sealed-datagram.ts";

const { self, session, host, counter, turn } = workerData as BusyThreadData;
const sealer = new Sealer(self, session, counter);
let plan: NoticePlan = { leader: null, keys: [], receivers: [] };

function latestPlan(): NoticePlan {
  for (;;) {
    const received = receiveMessageOnPort(parentPort!);
    if (received === undefined) return plan;
    plan = received.message as NoticePlan;
  }
}

/** The node's UDP port belongs to the main thread, so notices leave from a temporary one. */
function openPort(): Promise<DatagramPort> {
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

async function notifyDuring(turnNumber: number, sinceMs: number): Promise<void> {
  const { leader, keys, receivers } = latestPlan();
  if (leader === null) return;
  const port = await openPort();
  while (Atomics.load(turn, 0) === turnNumber) {
    const busyMs = Math.round(performance.now() - sinceMs);
    const message = { kind: "busy", nonce: busyMs, target: leader } as const;
    for (const { id: keyId, secret } of keys) {
      const key = { id: keyId, of: () => secret };
      for (const { id, address } of receivers) port.send(sealer.seal(key, id, message), address);
    }
    await sleep(BUSY_NOTICE_MS);
  }
  port.close();
}

async function watch(): Promise<never> {
  for (;;) {
    latestPlan();
    Atomics.wait(turn, 0, 0);
    const turnNumber = Atomics.load(turn, 0);
    const sinceMs = performance.now();
    await sleep(BUSY_CHECK_MS);
    if (turnNumber !== 0 && Atomics.load(turn, 0) === turnNumber) {
      await notifyDuring(turnNumber, sinceMs);
    }
  }
}

// A rejection ends the thread, and the main thread logs it.
void watch();
