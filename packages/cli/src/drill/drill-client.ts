/** A client that writes through one node all the time, and remembers what it was told. */
import { setTimeout as pause } from "node:timers/promises";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";

/** As a busy program, and not as many as the disk can do: what counts is the gap. */
const PAUSE_MS = 2;
const RETRY_MS = 10;
/** Whatever happens to the drill, its keys are gone then. */
const KEY_SECONDS = 3600;

export class DrillClient {
  readonly node: string;
  /** Keys whose write was acknowledged; the value is the key's number. */
  readonly acknowledged: string[] = [];
  /** Keys of which nobody can say whether they were written. */
  readonly open: string[] = [];
  /** Writes that were refused for certain. */
  refused = 0;
  /** Connections that ended or could not be made, and were tried again. */
  reconnects = 0;
  longestWaitMs = 0;
  /** What it was told last that was no OK. */
  problem: string | null = null;
  readonly #world: World;
  readonly #flags: ConnectionFlags;
  readonly #prefix: string;
  #written = 0;
  #lastMs = performance.now();
  #isStopped = false;
  #work: Promise<void> = Promise.resolve();

  constructor(
    world: World,
    flags: ConnectionFlags,
    place: { readonly node: string; readonly prefix: string },
  ) {
    this.#world = world;
    this.#flags = flags;
    this.node = place.node;
    this.#prefix = `${place.prefix}:${place.node}`;
  }

  start(): void {
    this.#lastMs = performance.now();
    this.#work = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#work;
    // One that was never answered again has waited until now.
    this.#waited();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await withSession(this.#world, this.#flags, (session) => this.#write(session));
      } catch (error) {
        // Also a login that is refused for now: the node is starting.
        if (!(error instanceof CliError)) throw error;
        this.reconnects++;
        this.problem = error.message;
        await pause(RETRY_MS);
      }
    }
  }

  async #write(session: NodeSession): Promise<void> {
    while (!this.#isStopped) {
      const number = this.#written++;
      const key = `${this.#prefix}:${number}`;
      const reply = await this.#send(session, key, String(number));
      if (reply instanceof RespError) this.problem = reply.text;
      if (reply === "OK") this.#acknowledge(key);
      else if (!(reply instanceof RespError) || reply.text.startsWith("UNKNOWNOUTCOME")) {
        this.open.push(key);
      } else this.refused++;
      await pause(reply === "OK" ? PAUSE_MS : RETRY_MS);
    }
  }

  async #send(session: NodeSession, key: string, value: string): Promise<RespValue> {
    try {
      const [reply = null] = await session.ask([["SET", key, value, "EX", String(KEY_SECONDS)]]);
      return reply;
    } catch (error) {
      this.open.push(key);
      throw error;
    }
  }

  #acknowledge(key: string): void {
    this.#waited();
    this.acknowledged.push(key);
  }

  #waited(): void {
    const nowMs = performance.now();
    this.longestWaitMs = Math.max(this.longestWaitMs, nowMs - this.#lastMs);
    this.#lastMs = nowMs;
  }
}

/** The number that a key was written with. */
export function valueOf(key: string): string {
  return key.slice(key.lastIndexOf(":") + 1);
}
