/**
 * Tests redis-py, Celery, go-redis and Jedis in Sentinel mode. SENTINEL_CLIENTS names the directory into which clients/install.sh
 * has installed them.
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect, it } from "vitest";
import { FAULTS, lostJobs, type Workload } from "./failover.ts";

const INSTALLED = process.env["SENTINEL_CLIENTS"] ?? "";
const SOURCES = join(import.meta.dirname, "clients");
if (INSTALLED === "") process.stderr.write("skipped: SENTINEL_CLIENTS is not set\n");

/**
 * Returns a workload that runs the given client programs. They report their progress by printing the lines `acknowledged <job>` and
 * `completed`.
 */
function programs(...commands: readonly (readonly string[])[]): Workload {
  return (ports, progress) => {
    const env = {
      ...process.env,
      SENTINELS: ports.map((port) => `127.0.0.1:${port}`).join(","),
      PYTHONPATH: join(INSTALLED, "python"),
      CLASSPATH: `${INSTALLED}:${INSTALLED}/jars/*`,
    };
    const children = commands.map(([program, ...words]) =>
      spawn(program, words, { cwd: SOURCES, env }),
    );
    for (const child of children) {
      child.stderr.on("data", (bytes: Buffer) => progress.failed(bytes.toString()));
      createInterface(child.stdout).on("line", (line) => {
        const [event, job] = line.split(" ");
        if (event === "acknowledged") progress.acknowledged(job);
        if (event === "completed") progress.completed();
      });
    }
    return () => {
      for (const child of children) child.kill("SIGKILL");
    };
  };
}

it.skipIf(INSTALLED === "").each(FAULTS)(
  "redis-py, Celery, go-redis and Jedis continue after a %s of the leader, and lose no job except at most one Celery task",
  async (fault) => {
    const python = ["python3", "-u", "jobs.py"];
    const lost = await lostJobs(fault, {
      "redis-py": programs([...python, "redis-py"]),
      "celery-tasks": programs([...python, "worker"], [...python, "producer"]),
      "go-redis": programs([join(INSTALLED, "go-jobs")]),
      jedis: programs(["java", "-XX:TieredStopAtLevel=1", "Jobs"]),
    });
    // One lost Celery task is tolerated, because a worker loses the task that it is fetching if the reply to its BRPOP is lost.
    expect(lost.filter((job) => !job.startsWith("celery-tasks "))).toEqual([]);
    expect(lost.length).toBeLessThanOrEqual(1);
  },
);
