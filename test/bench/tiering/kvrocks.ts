/** One Kvrocks node that holds the same data set, except for the jobs, because the scripts of BullMQ fail on it. */
import { join } from "node:path";
import { freePortBase } from "../peers/free-ports.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import { versionOf } from "../peers/programs.ts";
import { respCall } from "../peers/resp-call.ts";
import { ServerProcess } from "../peers/server-process.ts";
import { untilServersIdle } from "../peers/until-idle.ts";
import { loadDataSet, type DataSet } from "./data-set.ts";

const KVROCKS: string = process.env["KVROCKS"] ?? "kvrocks";
const START_TIMEOUT_MS = 60_000;
const MEBIBYTE = 1024 * 1024;

export interface Server {
  readonly port: number;
  readonly pid: number;
  /** Holds the files from which it reads values. */
  readonly folder: string;
}

/** `work` gets null if Kvrocks is not installed. */
export async function withKvrocks(
  options: {
    readonly directory: string;
    readonly maxMemoryBytes: number;
    readonly dataSet: DataSet;
  },
  work: (kvrocks: Server | null) => Promise<void>,
): Promise<void> {
  const version = versionOf(KVROCKS);
  if (version === null) {
    console.log("skipped: the comparison with Kvrocks. Put kvrocks on the path, or set KVROCKS.");
    return await work(null);
  }
  const folder = join(options.directory, "kvrocks");
  const port = await freePortBase([0]);
  const cacheMiB = Math.ceil(options.maxMemoryBytes / MEBIBYTE);
  const args = ["--bind", "127.0.0.1", "--port", String(port), "--dir", folder];
  args.push("--rocksdb.block_cache_size", String(cacheMiB));
  const server = new ServerProcess("kvrocks", KVROCKS, args, `${folder}.log`);
  try {
    await waitUntil("start of kvrocks", START_TIMEOUT_MS, async () => {
      server.assertRunning();
      return (await respCall(port, "PING")) === "PONG";
    });
    const dataSet = { ...options.dataSet, jobs: 0, bytes: (options.dataSet.bytes * 3) / 4 };
    const perSecond = (await loadDataSet(port, dataSet)) / MEBIBYTE;
    console.log(
      `${version}, one node without fsync, block cache ${cacheMiB} MiB: loaded ${perSecond.toFixed(0)} MiB/s`,
    );
    const seconds = async (field: string): Promise<number> =>
      Number(await infoField(port, "cpu", field));
    await untilServersIdle(
      async () => 1000 * ((await seconds("used_cpu_user")) + (await seconds("used_cpu_sys"))),
    );
    await work({ port, pid: Number(await infoField(port, "server", "process_id")), folder });
  } finally {
    await server.stop();
  }
}
