import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { startFerrite } from "./ferrite.ts";
import { infoField, waitUntil, type Peer, type LoopDelays } from "./peer.ts";

const PRELOAD = fileURLToPath(new URL("../load/loop-delay-preload.ts", import.meta.url));
const REPORT_TIMEOUT_MS = 10_000;

/** A single node that reports its event loop delays. */
export async function startSingleFerrite(folder: string): Promise<Peer> {
  const file = join(folder, "loop-delays.json");
  const peer = await startFerrite(folder, [], {
    nodeCount: 1,
    environment: { NODE_OPTIONS: `--import=${PRELOAD}`, TEST_LOOP_DELAYS: file },
  });
  const processId = Number(await infoField(peer.ports[0], "server", "process_id"));
  return {
    ...peer,
    takeLoopDelays: async () => {
      rmSync(file, { force: true });
      process.kill(processId, "SIGUSR2");
      await waitUntil("the node's report", REPORT_TIMEOUT_MS, async () => existsSync(file));
      return JSON.parse(readFileSync(file, "utf8")) as LoopDelays;
    },
  };
}
