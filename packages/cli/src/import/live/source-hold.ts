/**
 * Keeps the source paused after a cutover, until its clients are gone or the operator confirms, and then makes it refuse writes.
 * A write that the source accepts meanwhile is not copied, because the clients of Ferrite may have changed its key, so it is reported.
 */
import { existsSync } from "node:fs";
import { formatHostPort } from "@ferrite/node/config";
import { CLIENT_IDS_PER_SHARD } from "@ferrite/node/slots";
import type { Requester } from "../../connection/node-session.ts";
import { CliError } from "../../errors.ts";
import { pause } from "../../stop-signal.ts";
import { keyText } from "../../terminal/key-text.ts";
import { printable } from "../../terminal/table.ts";
import type { Sides } from "../compare/comparison.ts";
import { nameList } from "../import-report.ts";
import { readInfo, reconnecting, runAt, type Address } from "../sessions.ts";
import { EventFollower } from "./event-follower.ts";
import type { SourceLinks } from "./source-links.ts";
import { WriteFence } from "./write-fence.ts";

/** Ten years, so that the source accepts no write if the importer is killed or cannot change its settings. */
const HOLD_MS = 10 * 365 * 86_400_000;
/** The pause is renewed, because another client may end it. */
const RENEW_INTERVAL_MS = 250;
/** The source must be without clients for this long, because a client may be about to reconnect. */
const QUIET_MS = 3000;
/** Further keys of slipped writes are not counted. */
const SLIPPED_KEYS_MAX = 100_000;
const ADDRESSES_SHOWN = 3;

/** "temporary" means that a server of the source is only paused, so its waiting writes run if the pause ends. */
export type HoldOutcome = "clean" | "temporary" | "slipped";

/** The writes that the source has accepted since it was paused. */
export class SlippedWrites {
  count = 0;
  readonly #keys = new Set<string>();

  readonly add = (keys: readonly Buffer[]): void => {
    this.count++;
    for (const key of keys) if (this.#keys.size < SLIPPED_KEYS_MAX) this.#keys.add(keyText(key));
  };

  text(namesMax: number): string {
    const writes = this.count === 1 ? "1 write" : `${this.count} writes`;
    const names = nameList([...this.#keys].slice(0, namesMax), this.#keys.size);
    return `the source accepted ${writes} after the cutover, which Ferrite lacks${names}`;
  }
}

export interface SourceHoldOptions {
  readonly sides: Sides;
  readonly links: SourceLinks | EventFollower;
  readonly stop: AbortSignal;
  /** The cutover begins when this file exists. Null means at once. */
  readonly file: string | null;
  readonly pauseTimeoutMs: number;
  readonly names: number;
  readonly notify: (text: string) => void;
}

interface HeldServer {
  readonly address: Address;
  readonly isPrimary: boolean;
  /** Until then, a failed renewal is taken for a short outage. */
  pausedUntilMs: number;
  isShutDown: boolean;
  /** INFO replication of a primary at the latest renewal. */
  facts: ReadonlyMap<string, string>;
  /** The address of each client, or null if the server does not show it. */
  clients: readonly Client[];
  /** Whether a failed renewal has been reported. */
  isReported: boolean;
}

type Client = string | null;

export class SourceHold {
  readonly slipped: SlippedWrites = new SlippedWrites();
  readonly #options: SourceHoldOptions;
  readonly #servers = new Map<string, HeldServer>();
  /** Why a write may have gone unnoticed. */
  #doubt: string | null = null;

  constructor(options: SourceHoldOptions) {
    this.#options = options;
  }

  get status(): string {
    const clients = this.#clients();
    const known = clients.filter((address) => address !== null).slice(0, ADDRESSES_SHOWN);
    return `the source is paused; clients left: ${clients.length}${known.length === 0 ? "" : ` (${known.join(", ")})`}`;
  }

  /** The primaries are paused until `pausedUntilMs`. @throws CliError if a write may have gone unnoticed */
  async run(pausedUntilMs: number): Promise<HoldOutcome> {
    const { sides, links, stop, file, pauseTimeoutMs, names, notify } = this.#options;
    // Sentinel may name Ferrite as the primary from now on, and the importer's own connections must not count as clients.
    await links.stopChecking();
    sides.source.topology.disconnect();
    sides.source.closeSessions();
    for (const primary of sides.source.topology.primaries) this.#add(primary, true, pausedUntilMs);
    let reported = 0;
    for (let quietSinceMs = Date.now(); ;) {
      const isConfirmed = stop.aborted || (file !== null && !existsSync(file));
      await Promise.all(Array.from(this.#servers.values(), (server) => this.#renew(server)));
      if (this.#clients().length > 0) quietSinceMs = Date.now();
      if (isConfirmed || Date.now() - quietSinceMs >= QUIET_MS) break;
      if (reported === 0 && (reported = this.slipped.count) > 0)
        notify("a write has slipped through the pause");
      await pause(Math.min(RENEW_INTERVAL_MS, pauseTimeoutMs / 4), stop);
    }
    const left = this.#clients().length;
    notify(left === 0 ? "no client is left at the source" : `clients left at the source: ${left}`);
    const fences = await this.#fence();
    for (const line of fences.flatMap((fence) => fence.lines())) notify(line);
    if (this.slipped.count > 0) notify(this.slipped.text(names));
    if (this.#doubt !== null) {
      throw new CliError(
        "refused",
        `the source may have accepted writes after the cutover: ${this.#doubt}`,
      );
    }
    if (this.slipped.count > 0) return "slipped";
    return fences.every(({ isRefusing }) => isRefusing) ? "clean" : "temporary";
  }

  /** Makes every running server refuse writes, and reads those that it has accepted until then. */
  async #fence(): Promise<readonly WriteFence[]> {
    const {
      links,
      sides: { source },
    } = this.#options;
    const running = [...this.#servers.values()].filter(({ isShutDown }) => !isShutDown);
    const fences = await Promise.all(
      running.map(({ address }) => WriteFence.raise(address, source.at(address))),
    );
    await Promise.all(running.map((server) => this.#renew(server)));
    for (const { address, isPrimary, facts, isShutDown } of this.#servers.values()) {
      // A shutdown ends the events, and does not say how many there were.
      if (!isPrimary || (isShutDown && links instanceof EventFollower)) continue;
      const doubt = await links.drain(address, facts);
      this.#doubt ??= doubt;
    }
    await Promise.all(fences.map((fence) => fence.endPause()));
    return fences;
  }

  #clients(): readonly Client[] {
    return [...this.#servers.values()].flatMap(({ clients }) => clients);
  }

  #add(address: Address, isPrimary: boolean, pausedUntilMs: number): void {
    const name = formatHostPort(address);
    if (this.#servers.has(name)) return;
    const unseen = {
      facts: new Map<string, string>(),
      clients: [],
      isReported: false,
      isShutDown: false,
    };
    this.#servers.set(name, { address, isPrimary, pausedUntilMs, ...unseen });
  }

  async #renew(held: HeldServer): Promise<void> {
    const { sides, links, pauseTimeoutMs, notify } = this.#options;
    const server = sides.source.at(held.address);
    const untilMs = Date.now() + pauseTimeoutMs;
    try {
      await runAt(server, "CLIENT", "PAUSE", String(HOLD_MS), "WRITE");
      held.pausedUntilMs = untilMs;
      held.isShutDown = false;
      const isSubscribed = held.isPrimary && links instanceof EventFollower;
      held.clients = await reconnecting(() => readClients(server, isSubscribed));
      if (held.isPrimary)
        this.#check(held, await reconnecting(() => readInfo(server, "replication")));
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      // A server that has been shut down accepts no writes, and its link has delivered all that it had.
      const isShutDown = isRefusedConnection(error);
      held.isShutDown = isShutDown;
      if (isShutDown || !held.isPrimary) held.clients = [];
      else if (Date.now() < held.pausedUntilMs) held.clients = [null];
      else {
        held.clients = [];
        this.#doubt ??= error.message;
      }
      if (!isShutDown && !held.isReported)
        notify(`${error.message}; its pause could not be renewed`);
      held.isReported ||= !isShutDown;
    }
  }

  #check(held: HeldServer, facts: ReadonlyMap<string, string>): void {
    const { topology } = this.#options.sides.source;
    held.facts = facts;
    if (facts.get("role") === "slave")
      this.#doubt ??= `${formatHostPort(held.address)} is no longer the primary`;
    if (topology.kind === "server") return;
    // Sentinel takes a paused primary for failed. A paused replica is not promoted, and would accept no write if it were.
    for (const [name, value] of facts) {
      const [, host, port] = /^ip=([^,]+),port=([1-9]\d*),/.exec(value) ?? [];
      if (/^slave\d+$/.test(name) && host !== undefined)
        this.#add(topology.locate({ host, port: Number(port) }), false, 0);
    }
  }
}

/** The connections that may write: all but the importer's own, replication links and Sentinels. */
async function readClients(server: Requester, isSubscribed: boolean): Promise<readonly Client[]> {
  const [list] = await server.ask([["CLIENT", "LIST"]]);
  if (typeof list === "string") {
    const lines = list.split("\n");
    const own = lines.findLast((line) => / cmd=client(?:\|list)? /.test(line));
    const subscriber = isSubscribed && lines.findLast((line) => line.includes(" cmd=psubscribe "));
    // A sharded Ferrite lists the clients of all shards, and each shard is asked.
    return lines
      .filter(
        (line) =>
          line !== "" && line !== subscriber && !/ name=sentinel-| flags=\w*[SM]/.test(line),
      )
      .filter((line) => line !== own && (own === undefined || shardOf(line) === shardOf(own)))
      .map((line) => printable(/ addr=(\S+)/.exec(line)?.[1] ?? ""));
  }
  // A user without CLIENT LIST learns only the numbers, which include Sentinels and a replica's link to its primary.
  const facts = await readInfo(server, "default");
  const own = facts.get("master_link_status") === "up" || isSubscribed ? 2 : 1;
  const length = Number(facts.get("connected_clients")) - own;
  return Array.from({ length }, () => null);
}

function shardOf(clientLine: string): number {
  return Math.floor(Number(/^id=(\d+)/.exec(clientLine)?.[1] ?? 0) / CLIENT_IDS_PER_SHARD);
}

function isRefusedConnection(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return (
    (error as NodeJS.ErrnoException).code === "ECONNREFUSED" || isRefusedConnection(error.cause)
  );
}
