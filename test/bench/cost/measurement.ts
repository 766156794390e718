/** Measures rows: records each one without valgrind, checks its replies, and counts its roles in a limited number of processes. */
import type { BenchError } from "../errors.ts";
import { Counter, type Count, type CountOptions } from "./counter.ts";
import { BASELINE_FILE, FIGURES_FILE, readFigures } from "./figures.ts";
import type { Role } from "./memory-cluster.ts";
import type { Program } from "./program.ts";
import { countRedis, repliesOfRedis } from "./redis.ts";
import { checkReplies } from "./replies.ts";
import { commonWarmup, type Row } from "./rows.ts";
import { checksumOf } from "./script.ts";
import type { Result } from "./table.ts";

export interface Measurement extends CountOptions {
  readonly jobs: number;
  readonly level: string | undefined;
  readonly warmupFactor: number;
  readonly countsFollower: boolean;
  readonly recountsRedis: boolean;
  measured(result: Result): void;
  failed(row: Row, error: BenchError): void;
}

type Task = () => Promise<void>;

export async function measureRows(
  rows: readonly Row[],
  program: Program,
  options: Measurement,
): Promise<void> {
  const { level, warmupFactor } = options;
  const [figures, baselines] = [FIGURES_FILE, BASELINE_FILE].map((file) => readFigures(file).rows);
  const common = commonWarmup();
  await using stack = new AsyncDisposableStack();
  const counters: Partial<Record<Role, Counter>> = {};

  /** Returns the counts that the row needs. The last one to finish reports the result. */
  async function prepare(row: Row): Promise<Task[]> {
    const script = await row.script(warmupFactor);
    const recording = program.cluster.record(common, script, level);
    checkReplies(script, recording.replies, await repliesOfRedis(script), row.replyPattern);
    const requests = checksumOf(warmupFactor === 1 ? script : await row.script(1));
    const recorded = figures[row.name];
    const [same, baseline] = [recorded, baselines[row.name]].map((cost) =>
      cost?.requests === requests ? cost : undefined,
    );

    const counts: Partial<Record<Role, Count>> = {};
    let redis = options.recountsRedis ? undefined : (same ?? baseline)?.redis;
    const hasFollower = options.countsFollower && (row.isReplicated || level !== undefined);
    const roles: Role[] = hasFollower ? ["leader", "follower"] : ["leader"];
    const tasks = roles.map((role): Task => async () => {
      const byFunction = options.byFunction && role === "leader";
      counters[role] ??= stack.use(
        new Counter(program, role, recording, { ...options, byFunction }),
      );
      counts[role] = await counters[role].count(recording, script.requests);
    });
    if (redis === undefined)
      tasks.push(async () => void (redis = await countRedis(script, program.folder)));

    let tasksLeft = tasks.length;
    return tasks.map((task) => async () => {
      await task();
      if (--tasksLeft > 0) return;
      const { instructions: leader, allocatedBytes, functions } = counts.leader!;
      const follower = counts.follower?.instructions;
      const cost = { requests, leader, follower, redis: redis!, allocatedBytes };
      options.measured({ row, cost, requestCount: script.requests, recorded, baseline, functions });
    });
  }

  /** The bundle has its own copy of the class `BenchError`. */
  function fail(row: Row, error: unknown): never[] {
    if ((error as BenchError | undefined)?.code !== "ERR_FERRITE_BENCH") throw error;
    options.failed(row, error as BenchError);
    return [];
  }

  // The generator prepares one row at a time, which the virtual clock requires, and only when a process is free for it.
  async function* allTasks(): AsyncGenerator<readonly [Row, Task]> {
    for (const row of rows) {
      for (const task of await prepare(row).catch((error: unknown) => fail(row, error)))
        yield [row, task];
    }
  }
  const tasks = allTasks();
  await Promise.all(
    Array.from({ length: options.jobs }, async () => {
      for await (const [row, task] of tasks)
        await task().catch((error: unknown) => fail(row, error));
    }),
  );
}
