/**
 * Observes running commands for the statistics, the slow log, LATENCY, HOTKEYS and MONITOR. The command runner reports reads and
 * node-local commands. Writes are reported during apply, on their client's node.
 */
import type { RunnableCommand } from "../../engine/commands/command.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { Argv } from "../../engine/resp/argv.ts";
import { multibulkBytes } from "../../engine/resp/multibulk.ts";
import { FAST_REQUEST_BYTES_MAX, type CommandCounts, type Statistics } from "./statistics.ts";
import { HotKeys } from "./hot-keys.ts";
import { LatencyEvents, keptWords, SlowLog } from "./slow-log.ts";
import { escapeBytes } from "@ferrite/acl";

const WORD = "EXEC";
const SMALL = 0x20;

/**
 * Encodes the letter case of EXEC with one bit per letter. Monitors see the command after the transaction has run, when the request's bytes
 * are gone.
 */
export function execSpelling({ buffer, starts }: Argv): number {
  let spelling = 0;
  for (let at = 0; at < WORD.length; at++) {
    if ((buffer[starts[0] + at] & SMALL) !== 0) spelling |= 1 << at;
  }
  return spelling;
}

/** Rebuilds the request from its spelling. */
function execRequest(spelling: number): Argv {
  const argv = new Argv();
  const word = Buffer.from(WORD);
  for (let at = 0; at < WORD.length; at++) if ((spelling & (1 << at)) !== 0) word[at] |= SMALL;
  argv.reset(word);
  argv.push(0, WORD.length);
  return argv;
}

const PLAIN = /^[ !#-[\]-~]*$/;
const NEEDS_ESCAPE = /[^ !#-[\]-~]/g;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '\\"',
  "\\": "\\\\",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\u0007": "\\a",
  "\b": "\\b",
};

/** Encodes a request for monitors. `origin` is the database and the client in Redis' notation, and `hidden` works as in `keptWords`. */
function monitorLine(
  argv: Argv,
  atMicroseconds: number,
  origin: string,
  hidden: (index: number) => string | null,
): Buffer {
  const seconds = Math.floor(atMicroseconds / 1e6);
  const rest = String(atMicroseconds % 1e6).padStart(6, "0");
  let text = `+${seconds}.${rest} [${origin}]`;
  for (let index = 0; index < argv.count; index++) {
    text += ` "${hidden(index) ?? quoted(argv.latin1(index))}"`;
  }
  return Buffer.from(`${text}\r\n`, "latin1");
}

/** Escapes an argument so that it cannot close its quotes, end the line or inject terminal sequences. */
function quoted(text: string): string {
  if (PLAIN.test(text)) return text;
  return text.replace(NEEDS_ESCAPE, (character) => ESCAPES[character] ?? escapeBytes(character));
}

/** One in this many calls of the fast commands is timed. It must be a power of two. */
const TIMED_CALLS_INTERVAL = 64;
/** With a slow log threshold below this, every call is timed. */
const FINE_MICROSECONDS = 1000;
/** Replaces secret arguments, as in Redis. */
const REDACTED = "(redacted)";

/** What the watch needs of the server. */
export interface CommandWatchParts {
  readonly clock: { nowMs(): number; nowMicroseconds(): number };
  readonly statistics: Statistics;
  readonly settings: { isSecret(name: string): boolean };
  config(): NodeConfig;
}

export interface WatchedClient extends ClientView {
  /** Returns the number of reply bytes that were written since the previous call. */
  takeReplyBytes(): number;
}

export class CommandWatch {
  readonly slowLog: SlowLog;
  readonly latency: LatencyEvents;
  readonly hotKeys: HotKeys;
  /** The clients in MONITOR mode. Without any, a command costs only a check of its size. */
  readonly monitors: Set<ClientView> = new Set();
  readonly #parts: CommandWatchParts;
  #timesAll = false;
  #slowMicroseconds = Infinity;
  #delayMs = Infinity;
  #isTracked = true;
  #hasShownScript = false;

  constructor(parts: CommandWatchParts) {
    this.#parts = parts;
    this.slowLog = new SlowLog(() => parts.config().slowLogLengthMax);
    this.latency = new LatencyEvents(() => parts.clock.nowMs());
    this.hotKeys = new HotKeys(
      () => parts.clock.nowMs(),
      () => this.#chooseTimedCalls(),
    );
    this.applyConfig(parts.config());
  }

  applyConfig({ slowLogMicroseconds, latencyThresholdMs, latencyTracking }: NodeConfig): void {
    this.#slowMicroseconds = slowLogMicroseconds < 0 ? Infinity : slowLogMicroseconds;
    this.#delayMs = latencyThresholdMs === 0 ? Infinity : latencyThresholdMs;
    this.#isTracked = latencyTracking;
    this.#chooseTimedCalls();
  }

  /** Whether `chargeKeys` records anything. */
  get chargesKeys(): boolean {
    return this.hotKeys.isOn;
  }

  runMaintenance(): void {
    this.hotKeys.expire();
  }

  /** HOTKEYS sees only timed calls, so that the others need no check for it. */
  #chooseTimedCalls(): void {
    this.#timesAll = this.#slowMicroseconds < FINE_MICROSECONDS || this.hotKeys.isOn;
  }

  /** Whether the command's next call is timed. */
  times(counts: CommandCounts, requestBytes: number): boolean {
    return (
      !counts.isBrief ||
      (counts.calls & (TIMED_CALLS_INTERVAL - 1)) === 0 ||
      requestBytes > FAST_REQUEST_BYTES_MAX ||
      this.#timesAll
    );
  }

  /** Shows a request to monitors. `scriptDatabase` is set for a command that a script runs. */
  show(command: RunnableCommand, argv: Argv, client: ClientView, scriptDatabase?: number): void {
    const { flags } = command;
    if (flags.includes("admin")) return;
    // A script was not shown if it never started, because its source or name was invalid.
    if (flags.includes("skip_monitor") && this.#hasShownScript) {
      this.#hasShownScript = false;
      return;
    }
    this.#show(argv, client, this.#hidden(command, argv), scriptDatabase);
  }

  /** Monitors see a script before the commands that it runs. */
  showScript(argv: Argv, client: ClientView): void {
    this.#hasShownScript = true;
    this.#show(argv, client, () => null);
  }

  /** Shows the EXEC of a transaction that does not run. */
  showEnd(argv: Argv, client: ClientView): void {
    this.#show(argv, client, () => null);
  }

  /** Shows EXEC, in its original letter case, after the transaction's commands, whatever its outcome. */
  showExec(client: ClientView, spelling: number): void {
    if (this.monitors.size > 0) this.#show(execRequest(spelling), client, () => null);
  }

  #show(
    argv: Argv,
    client: ClientView,
    hidden: (index: number) => string | null,
    scriptDatabase?: number,
  ): void {
    const atMicroseconds = this.#parts.clock.nowMicroseconds();
    const database = scriptDatabase ?? client.database;
    const origin = scriptDatabase === undefined ? originOf(client) : "lua";
    const line = monitorLine(argv, atMicroseconds, `${database} ${origin}`, hidden);
    for (const monitor of this.monitors) monitor.push(line);
  }

  /** Returns the start time of a timed call, whose reply is the next output of the client. */
  begin(client: WatchedClient): number {
    if (this.hotKeys.isOn) client.takeReplyBytes();
    return performance.now();
  }

  /** Records a call that began at the monotonic time `startedMs`, and returns its end time. */
  ran(command: RunnableCommand, argv: Argv, client: WatchedClient, startedMs: number): number {
    const endedMs = performance.now();
    const tookMs = endedMs - startedMs;
    this.#count(command, tookMs);
    if (tookMs * 1000 >= this.#slowMicroseconds) {
      this.#log(command, this.wordsOf(command, argv), client, tookMs);
    }
    if (!this.hotKeys.isOn) return endedMs;
    this.chargeKeys(command, argv, client, tookMs);
    return performance.now();
  }

  /** Attributes a call and its reply to its keys. A call that runs again after a wait passes 0 for `requestBytes`. */
  chargeKeys(
    command: RunnableCommand,
    argv: Argv,
    client: WatchedClient,
    tookMs: number,
    requestBytes: number = multibulkBytes(argv),
  ): void {
    const bytes = requestBytes + client.takeReplyBytes();
    this.hotKeys.record(command, argv, { microseconds: tookMs * 1000, bytes });
  }

  /** Like `ran`, for a call that blocked. `tookMs` excludes the wait, and `words` is the result of `wordsOf` from before it. */
  hasWaited(
    command: RunnableCommand,
    words: readonly Buffer[],
    client: ClientView,
    tookMs: number,
  ): void {
    this.#count(command, tookMs);
    if (tookMs * 1000 >= this.#slowMicroseconds) this.#log(command, words, client, tookMs);
  }

  /** What the slow log keeps of a request. */
  wordsOf(command: RunnableCommand, argv: Argv): readonly Buffer[] {
    return keptWords(argv, this.#hidden(command, argv), this.#parts.config());
  }

  #count(command: RunnableCommand, tookMs: number): void {
    const counts = this.#parts.statistics.of(command);
    counts.addTimed(tookMs, this.#isTracked);
    if (command.kind !== "write" && (counts.calls & (TIMED_CALLS_INTERVAL - 1)) === 1) {
      this.#parts.statistics.durations.add(tookMs / 1000);
    }
    this.delayed(command.flags.includes("fast") ? "fast-command" : "command", tookMs);
  }

  /** Records a latency event if it reaches the threshold. */
  delayed(event: string, tookMs: number): void {
    if (tookMs >= this.#delayMs) this.latency.add(event, tookMs);
  }

  #log(
    command: RunnableCommand,
    words: readonly Buffer[],
    client: ClientView,
    tookMs: number,
  ): void {
    if (command.flags.includes("skip_slowlog")) return;
    this.slowLog.add({
      atSeconds: Math.floor(this.#parts.clock.nowMs() / 1000),
      microseconds: Math.floor(tookMs * 1000),
      words,
      address: client.address,
      clientName: client.name,
      user: client.user ?? "",
    });
  }

  #hidden(command: RunnableCommand, argv: Argv): (index: number) => string | null {
    const secrets = command.secretsOf?.(argv, (name) => this.#parts.settings.isSecret(name)) ?? [];
    return (index) => (secrets.includes(index) ? REDACTED : null);
  }
}

function originOf({ address, origin }: ClientView): string {
  return origin === "unix" ? `unix:${address.replace(/:0$/, "")}` : address;
}
