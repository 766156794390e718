/**
 * Resolves `seeds` and `seeds-file` to the addresses of possible members. Each lookup resolves all seeds again, concurrently, so a failing
 * seed does not block the others. An error is logged once, and stays in `problem` until it is resolved.
 */
import { setTimeout as pause } from "node:timers/promises";
import type { Logger } from "pino";
import { formatHostPort, type HostPort } from "../../config/host-port.ts";
import { formatSeed, type Seed } from "../../config/seed.ts";
import { LOOKUP_TIMEOUT_MS, PLACES_MAX, SERVICE_RECORDS_MAX } from "./limits.ts";
import { systemResolver, type NameResolver } from "./resolver.ts";
import { SeedsFile } from "./seeds-file.ts";

export interface SeedSettings {
  readonly seeds: readonly Seed[];
  readonly seedsFile: string | null;
  readonly seedsDnsServers: readonly string[];
}

type FinderLogger = Pick<Logger, "info" | "warn">;

/** The result of resolving one seed. */
interface Found {
  readonly addresses: readonly string[];
  readonly problem: string | null;
}

export class SeedFinder {
  readonly #settings: SeedSettings;
  readonly #logger: FinderLogger;
  readonly #resolver: NameResolver;
  readonly #lookupTimeoutMs: number;
  readonly #file: SeedsFile | null;
  readonly #listeners = new Set<() => void>();
  #problems: readonly string[] = [];

  constructor(
    settings: SeedSettings,
    logger: FinderLogger,
    resolver: NameResolver = systemResolver(settings.seedsDnsServers),
    lookupTimeoutMs: number = LOOKUP_TIMEOUT_MS,
  ) {
    this.#settings = settings;
    this.#logger = logger;
    this.#resolver = resolver;
    this.#lookupTimeoutMs = lookupTimeoutMs;
    const { seedsFile } = settings;
    const notify = (): void => {
      for (const listener of this.#listeners) listener();
    };
    this.#file = seedsFile === null ? null : new SeedsFile(seedsFile, notify);
  }

  /** A description of the current errors, or null. */
  get problem(): string | null {
    return this.#problems.length === 0 ? null : this.#problems.join(" ");
  }

  /** Calls the listener when the file changes. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Returns the host:port of every possible member. Never rejects. */
  async look(): Promise<readonly string[]> {
    const inFile = (await this.#file?.read()) ?? { seeds: [], problem: null };
    const seeds = [...this.#settings.seeds, ...inFile.seeds];
    const found = await Promise.all(seeds.map((seed) => this.#follow(seed)));
    const addresses = [...new Set(found.flatMap((each) => each.addresses))];
    const problems = [inFile.problem, ...found.map((each) => each.problem)];
    if (addresses.length > PLACES_MAX) {
      problems.push(
        `The seeds resolve to more than ${PLACES_MAX} addresses; the rest are ignored.`,
      );
    }
    this.#notify(problems.filter((problem) => problem !== null));
    return addresses.slice(0, PLACES_MAX);
  }

  close(): void {
    this.#file?.close();
    this.#resolver.cancel();
    this.#listeners.clear();
  }

  async #follow(seed: Seed): Promise<Found> {
    const timeoutMs = this.#lookupTimeoutMs;
    const giveUp = new AbortController();
    const late = pause(timeoutMs, null, { signal: giveUp.signal, ref: false }).then(() => {
      throw new Error(`no response within ${timeoutMs} ms`);
    });
    // Prevents an unhandled rejection when the timer is aborted.
    late.catch(() => undefined);
    try {
      return { addresses: await Promise.race([this.#addressesOf(seed), late]), problem: null };
    } catch (error) {
      return { addresses: [], problem: problemOf(seed, error) };
    } finally {
      giveUp.abort();
    }
  }

  async #addressesOf(seed: Seed): Promise<readonly string[]> {
    if (seed.kind === "host") return await this.#addressesAt(seed);
    const records = (await this.#resolver.services(seed.name)).slice(0, SERVICE_RECORDS_MAX);
    const found = await Promise.allSettled(records.map((record) => this.#addressesAt(record)));
    const addresses = found.flatMap((each) => (each.status === "fulfilled" ? each.value : []));
    const failed = found.find((each) => each.status === "rejected");
    // Some targets may have no address yet, such as a pod that is starting, so the seed fails only if all do.
    if (addresses.length === 0 && failed !== undefined) throw failed.reason;
    return addresses;
  }

  async #addressesAt({ host, port }: HostPort): Promise<readonly string[]> {
    const addresses = await this.#resolver.addresses(host);
    return addresses.map((address) => formatHostPort({ host: address, port }));
  }

  /** Logs each new problem once, and logs when all are resolved. */
  #notify(problems: readonly string[]): void {
    for (const problem of problems) {
      if (!this.#problems.includes(problem))
        this.#logger.warn({ problem }, "a seed does not resolve to any address");
    }
    if (problems.length === 0 && this.#problems.length > 0) {
      this.#logger.info({}, "all seeds resolve again");
    }
    this.#problems = problems;
  }
}

function problemOf(seed: Seed, error: unknown): string {
  const reason = error instanceof Error ? error.message : String(error);
  const hint =
    seed.kind === "service"
      ? " (give the full name of an SRV record, or add a port to a host name)"
      : "";
  return `The seed ${formatSeed(seed)} cannot be looked up: ${reason}${hint}.`;
}
