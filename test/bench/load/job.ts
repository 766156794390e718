/**
 * The jobs and results of the load generator. It runs in its own process, so that it shares no event loop with the
 * program that starts the servers.
 */

/**
 * The kinds of load:
 * - `set`: plain SET.
 * - `setWait`: SETs followed by one `WAIT 1`. Like a Raft write, they are then on a second server.
 * - `get`: GET of existing keys.
 * - `fill`: SET of every key once, in order.
 * - `command`, `commandWait`: `LoadJob.command`, alone or followed by such a WAIT.
 * - `etcdPut`: put to etcd.
 */
export type LoadKind = "set" | "setWait" | "get" | "fill" | "command" | "commandWait" | "etcdPut";

export interface LoadJob {
  readonly kind: LoadKind;
  /** The arguments of a custom command. `{n}` is replaced by the twelve digits of the drawn key. */
  readonly command?: readonly string[];
  /** If set, this command replaces every second command of a pipeline. */
  readonly alternate?: readonly string[];
  /** Ports on 127.0.0.1; the connections are spread over them evenly. */
  readonly ports: readonly number[];
  readonly connections: number;
  /** Commands sent at once on a connection before it waits for all their replies. */
  readonly pipeline: number;
  /** Wraps each pipeline in MULTI and EXEC. */
  readonly transaction?: boolean;
  /** Keys are drawn uniformly from this many. */
  readonly keyCount: number;
  /** Draws only keys in these hash slots. */
  readonly slots?: readonly (readonly [number, number])[];
  readonly valueBytes: number;
  /** The warm-up runs before the measured time and is not counted. */
  readonly warmupMs: number;
  /** The measured time. For `fill`, which ends by itself, it is a timeout. */
  readonly durationMs: number;
  /** The same seed gives the same sequence of keys. */
  readonly seed: number;
  /** The credentials to log in with. Without them, connections use the default user. */
  readonly login?: Login;
  /** The certificate is not verified, because the measurement starts after the handshakes. */
  readonly tls?: boolean;
}

export interface Login {
  readonly user: string;
  readonly password: string;
}

/**
 * A flood of requests that the server rejects:
 * - `denied`: GET of keys that the user may not read.
 * - `wrongAuth`: AUTH as the user "guessed", with a different wrong password each time.
 */
export interface SteadyJob {
  readonly kind: "denied" | "wrongAuth";
  readonly port: number;
  readonly connections: number;
  readonly perSecond: number;
  readonly durationMs: number;
  readonly login?: Login;
}

export interface SteadyResult {
  readonly sentPerSecond: number;
  readonly answeredPerSecond: number;
  readonly errorReplies: number;
  readonly firstError: string;
}

export interface LoadResult {
  /** Commands completed within the measured time. A WAIT counts as part of its SET. */
  readonly operations: number;
  /** The start of the measured time, in Unix ms. */
  readonly startedAtMs: number;
  readonly measuredMs: number;
  readonly operationsPerSecond: number;
  /** From sending a unit (a command, or a pipeline of them) to its last reply. */
  readonly latencyP50Ms: number;
  readonly latencyP99Ms: number;
  readonly latencyMaxMs: number;
  readonly errorReplies: number;
  /** Text of the first error, or empty. */
  readonly firstError: string;
  /** The generator's CPU time divided by the measured time. Near 1, the generator is the bottleneck. */
  readonly generatorLoad: number;
}
