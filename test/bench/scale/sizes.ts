/** The dimensions that are scaled tenfold, and the load for each size. */
import type { LoadJob } from "../load/job.ts";
import { runLoad } from "../load/run-load.ts";
import { respCall } from "../peers/resp-call.ts";
import { fullSettings } from "../settings.ts";

export type Work = Pick<LoadJob, "connections" | "pipeline" | "keyCount" | "valueBytes" | "login">;

export interface Size {
  /** The name that selects it on the command line. */
  readonly what: string;
  readonly title: string;
  readonly work: Work;
  /** Runs before the keys are written. */
  readonly prepare?: (port: number) => Promise<void>;
}

const FILL_BOUND_MS = 900_000;
/** The bytes of values per pipeline while filling. */
const FILL_BYTES = 4096;
const VALUES_BYTES = 100_000 * 1024;
const RULES = 100;
const PASSWORD = "password-of-the-bench";

const usual: Work = {
  connections: 50,
  pipeline: 1,
  keyCount: fullSettings.keyCount,
  valueBytes: fullSettings.valueBytes,
};
const shown = (count: number): string => count.toLocaleString("en-US");

function keys(count: number): Size {
  const work = { ...usual, pipeline: 16, keyCount: count };
  return { what: "keys", title: `${shown(count)} keys, pipeline 16`, work };
}

function connections(count: number): Size {
  const work = { ...usual, connections: count };
  return { what: "connections", title: `${shown(count)} connections`, work };
}

/** The total size of the values is constant, and so is that of snapshots. */
function values(kibibytes: number): Size {
  const valueBytes = kibibytes * 1024;
  const work = { ...usual, connections: 10, keyCount: VALUES_BYTES / valueBytes, valueBytes };
  return { what: "values", title: `values of ${shown(kibibytes)} KiB, 10 clients`, work };
}

/** The measured user is created last, and only its last pattern matches the keys. */
function users(count: number): Size {
  const work = { ...usual, login: { user: `user${count}`, password: PASSWORD } };
  const prepare = async (port: number): Promise<void> => {
    for (let number = 1; number <= count; number++) {
      const patterns = Array.from({ length: RULES - 3 }, (_, at) => `~shop${number}:part${at}:*`);
      const rules = [...patterns, "~key:*", "+@read", "+@write", "+wait"];
      const password = number === count ? `>${PASSWORD}` : "nopass";
      await respCall(port, "ACL", "SETUSER", `user${number}`, "on", password, ...rules);
    }
  };
  return { what: "users", title: `${shown(count)} users of ${RULES} rules`, work, prepare };
}

export const sizes: readonly Size[] = [
  keys(1_000_000),
  keys(10_000_000),
  connections(1000),
  connections(10_000),
  values(100),
  values(1000),
  users(100),
  users(1000),
];

/** Writes each key once. */
export async function fill(
  port: number,
  work: Pick<Work, "keyCount" | "valueBytes">,
): Promise<void> {
  await runLoad({
    kind: "fill",
    ports: [port],
    connections: 20,
    pipeline: Math.ceil(FILL_BYTES / work.valueBytes),
    keyCount: work.keyCount,
    valueBytes: work.valueBytes,
    warmupMs: 0,
    durationMs: FILL_BOUND_MS,
    seed: 1,
  });
}
