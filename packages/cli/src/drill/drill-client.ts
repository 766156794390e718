/** A client that writes continuously through one node and records the outcomes. */
import { setTimeout as pause } from "node:timers/promises";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { RespError, type RespValue } from "../connection/resp-value.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";

/** Simulates a busy application without saturating the disk, because a drill measures the unavailability window. */
const PAUSE_MS = 2;
const RETRY_MS = 10;
/** The keys expire even if the drill is interrupted. */
const KEY_SECONDS = 3600;

export class DrillClient {
  readonly node: string;
  /** Keys whose write was acknowledged; the value is the key's number. */
  readonly acknowledged: string[] = [];
  /** Keys whose write has an unknown outcome. */
  readonly open: string[] = [];
  /** The number of writes that were definitely rejected. */
  refused = 0;
  /** The number of connections that broke or failed. */
  reconnects = 0;
  longestWaitMs = 0;
  /** The most recent error. */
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
    // Count the time since the last acknowledgement, in case no later write succeeded.
    this.#waited();
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await withSession(this.#world, this.#flags, (session) => this.#write(session));
      } catch (error) {
        // This includes a login that fails because the node is starting.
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
