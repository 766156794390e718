/**
 * Counts the system calls and copied bytes of three real nodes, per request. Unlike instruction counts, these depend on timing, which
 * decides how many requests share a batch. It needs `cc`, and `perf` with access to tracepoints.
 */
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { BenchError } from "../errors.ts";
import { runLoad } from "../load/run-load.ts";
import { startFerrite } from "../peers/ferrite.ts";
import { infoField } from "../peers/peer.ts";
import { respCall } from "../peers/resp-call.ts";
import { fillJob, WORKLOADS } from "./workloads.ts";

const LOAD_MS = 3000;
const FILL_MS_MAX = 60_000;
const run = promisify(execFile);

export async function printProcessCosts(names: readonly string[], folder: string): Promise<void> {
  const library = join(folder, "count-copies.so");
  const counter = join(folder, "copied-bytes");
  const source = join(import.meta.dirname, "count-copies.c");
  await run("cc", ["-O2", "-fno-builtin", "-shared", "-fPIC", "-o", library, source]);
  writeFileSync(counter, Buffer.alloc(8));
  const copiedBytes = (): number => Number(readFileSync(counter).readBigUInt64LE());
  const environment = { LD_PRELOAD: library, COPIED_BYTES_FILE: counter };
  const cluster = await startFerrite(folder, [], { environment });
  try {
    const ids = await Promise.all(
      cluster.ports.map((port) => infoField(port, "server", "process_id")),
    );
    for (const name of names) {
      const workload = WORKLOADS[name];
      await cluster.followLeader!();
      const ports = [cluster.ports[0]];
      await respCall(ports[0], "FLUSHALL");
      if (workload.prepare !== undefined) await respCall(ports[0], ...workload.prepare);
      await runLoad({ ...fillJob(workload), ports, durationMs: FILL_MS_MAX });
      const job = { ...workload.job, ports, durationMs: LOAD_MS };
      await runLoad(job);
      const before = copiedBytes();
      // perf counts the nodes for as long as the load generator runs.
      const generator = [process.execPath, join(import.meta.dirname, "../load/load-main.ts")];
      const events = ["-x,", "-e", "raw_syscalls:sys_enter", "-p", ids.join()];
      const { stdout, stderr } = await run("perf", [
        "stat",
        ...events,
        "--",
        ...generator,
        JSON.stringify(job),
      ]);
      const { operations, errorReplies, firstError } = JSON.parse(stdout);
      if (errorReplies > 0) throw new BenchError(`${name} got ${firstError}`);
      const calls = (Number.parseInt(stderr) / operations).toFixed(2);
      const bytes = Math.round((copiedBytes() - before) / operations);
      console.log(`${name}: ${calls} system calls and ${bytes} copied bytes per request`);
    }
  } finally {
    await cluster.stop();
  }
}
