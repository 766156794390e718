/**
 * Checks that redis-py's first read after a failover is not stale with the default settings. SENTINEL_CLIENTS names the directory
 * into which clients/install.sh has installed the clients, and LEADER_KILLS sets the number of failovers.
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, it, onTestFinished } from "vitest";
import { scaled } from "../../depth.ts";
import { FERRITE, report, TestCluster } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { releasedProgram } from "../../promises/releases/released-program.ts";

const INSTALLED = process.env["SENTINEL_CLIENTS"] ?? "";
if (INSTALLED === "") process.stderr.write("skipped: SENTINEL_CLIENTS is not set\n");
const KILLS = Number(process.env["LEADER_KILLS"] ?? scaled(15));

it.skipIf(INSTALLED === "").for([
  { origin: "a new cluster", release: null },
  { origin: "a cluster upgraded from 0.2.0", release: "1e3d5e2" },
])(
  "the first read after a leader kill returns the last acknowledged write in $origin",
  { timeout: 400_000 + KILLS * 30_000 },
  async ({ origin, release }) => {
    let program = release === null ? FERRITE : releasedProgram(release);
    const cluster = await TestCluster.prepare({
      hasClusterPorts: true,
      programOf: () => program,
      settingsUnknownTo: () => (program === FERRITE ? [] : ["cluster-client-port"]),
    });
    onTestFinished(() => cluster.close());
    const sentinelPorts = await freePorts(cluster.nodes.length);
    const start = (index: number): Promise<void> => {
      cluster.spawn(index, { "sentinel-port": String(sentinelPorts[index]) });
      return cluster.ready(index);
    };
    await Promise.all(cluster.nodes.map(({ index }) => start(index)));
    program = FERRITE;
    if (release !== null) {
      for (const { index } of cluster.nodes) await cluster.end(index, "SIGTERM");
      await Promise.all(cluster.nodes.map(({ index }) => start(index)));
    }
    await cluster.newestLevel();

    const clients = spawn("python3", [join(import.meta.dirname, "clients/first_reads.py")], {
      stdio: ["pipe", "pipe", "inherit"],
      env: {
        ...process.env,
        PYTHONPATH: join(INSTALLED, "python"),
        SENTINEL_PORTS: sentinelPorts.join(),
        PORTS: cluster.clusterPorts.join(),
      },
    });
    onTestFinished(() => void clients.kill("SIGKILL"));
    const lines = createInterface(clients.stdout)[Symbol.asyncIterator]();
    const stale: string[] = [];
    for (let kill = 1; kill <= KILLS; kill++) {
      const leader = await cluster.leader();
      clients.stdin.write(`${kill} ${cluster.pid(leader)}\n`);
      const line = await lines.next();
      if (line.done === true) throw new Error("the clients exited; see their output above");
      const reads = JSON.parse(line.value) as Record<string, string | null>;
      for (const client of ["sentinel", "cluster"]) {
        if (reads[client] !== String(kill))
          stale.push(`${client} read ${reads[client]}, not ${kill}`);
      }
      await cluster.ended(leader);
      await start(leader);
    }
    report(`${origin}: ${KILLS} leader kills, ${stale.length} of ${2 * KILLS} first reads stale`);
    expect(stale).toEqual([]);
    expect(await cluster.call(0, "FERRITE.CONSISTENCY")).toBe("lease");
  },
);
