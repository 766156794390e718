/** Connects to a running Redis and to the cluster, and copies or compares their keys. */
import { formatHostPort } from "@ferrite/node/config";
import type { ConnectionFlags } from "../../connection/connection-options.ts";
import { CliError } from "../../errors.ts";
import type { World } from "../../world.ts";
import { compareAll, ComparisonReport, type Sides } from "../compare/comparison.ts";
import type { CopyOptions } from "../copy-file.ts";
import { DatabaseSessions, requireNoConflicts, keyCount } from "../database-sessions.ts";
import { counted, ImportReport } from "../import-report.ts";
import { openImportSession } from "../import-session.ts";
import { ImportChannel } from "../replay/import-channel.ts";
import { loadFactsOf, Replayer } from "../replay/replayer.ts";
import { IndexCopier } from "../search/index-copier.ts";
import { SourceTopology, readInfo, type SourceLocation } from "../source/source-topology.ts";
import { SourceSessions } from "../source/source-sessions.ts";
import { CommandKeys } from "./changed-keys.ts";
import { Cutover, noCutover, type CutoverReport } from "./cutover.ts";
import { SourceHold, type HoldOutcome, type SourceHoldOptions } from "./source-hold.ts";
import { StatusLine } from "./status-line.ts";
import { ProgressLine, bytesText } from "../../terminal/progress-line.ts";
import type { OnConflict } from "../key-request.ts";
import { DATABASES } from "../keys.ts";
import { readLibraries, writeLibraries } from "../key-writer.ts";
import { KeyCopier } from "./key-copier.ts";
import type { Requester } from "../../connection/node-session.ts";
import { printable } from "../../terminal/table.ts";
import { existsSync } from "node:fs";
import { pause, untilStopped } from "../../stop-signal.ts";
import { Follower, type FollowerOptions } from "./follower.ts";
import { ProgressSignal, SourceLinks } from "./source-links.ts";

const FILE_CHECK_INTERVAL_MS = 200;
const ALL_ARE_HERE = "all keys are copied; replicating new writes from the source until";
const STILL_WRITTEN =
  "the source is still being written to; its most recent writes were not copied";

/** How the import ends. `stop` is aborted by Ctrl-C. */
export type Ending =
  | { readonly kind: "caughtUp" }
  | { readonly kind: "stopped"; readonly stop: AbortSignal }
  | CutoverEnding;

type CutoverEnding = { readonly kind: "cutover" } & Pick<
  SourceHoldOptions,
  "stop" | "file" | "pauseTimeoutMs"
>;

export interface ReplicationOptions extends Omit<FollowerOptions, "links" | "progress"> {
  readonly status: StatusLine;
  readonly ending: Ending;
  /** Is called when the copy is over. After a successful cutover, the source is then still held. */
  readonly onCopied: (cutover: CutoverReport | null) => void;
}

/** Copies the snapshot of every primary, replays the writes that follow it, and ends the import as the options say. */
export class Replication {
  readonly #options: ReplicationOptions;
  readonly #progress = new ProgressSignal();
  readonly #links: SourceLinks;
  readonly #follower: Follower;
  /** Rejects with the error that ends the import. */
  #failure: Promise<never>;

  constructor(options: ReplicationOptions) {
    const { sides, status } = options;
    const progress = this.#progress;
    this.#options = options;
    this.#links = new SourceLinks({ source: sides.source, progress, notify: status.notify });
    this.#follower = new Follower({ ...options, progress, links: this.#links });
    this.#failure = this.#links.failure;
  }

  /** Resolves with null unless a cutover has succeeded. @throws CliError */
  async run(): Promise<HoldOutcome | null> {
    const { ending, sides, status, channel, report, onCopied } = this.#options;
    const links = this.#links;
    const follower = this.#follower;
    try {
      const total = keyCount(await sides.source.sizes());
      status.show(() => `receiving the snapshot: ${bytesText(links.snapshotBytes)}`);
      await Promise.race([links.start(), this.#failure]);
      status.log(() => `copying: ${report.written} of ${counted(total)}, ${follower.status}`);
      const working = follower.run();
      const failed = working.then(() => links.failure);
      this.#failure = Promise.race([links.failure, channel.failure, failed]);
      await Promise.race([this.#failure, this.#follow()]);
      if (ending.kind === "cutover") return await this.#cutOver(ending);
      follower.stop();
      await working;
      report.leaveOutEvicted(await channel.close());
      onCopied(null);
      return null;
    } finally {
      follower.stop();
      await links.close();
    }
  }

  async #follow(): Promise<void> {
    const { ending, status, report } = this.#options;
    const follower = this.#follower;
    await this.#progress.until(() => this.#links.feeds.every(({ isLoaded }) => isLoaded));
    status.show(() => `following: ${follower.status}`);
    await follower.catchUp();
    // The summary comes only at the end, which is too late to decide against a switch.
    if (ending.kind !== "caughtUp") for (const line of report.leftOutLines()) status.notify(line);
    if (ending.kind === "cutover") {
      if (ending.file !== null) await this.#waitForFile(ending.file, ending.stop);
      if (ending.stop.aborted) throw noCutover("the import was interrupted");
      return;
    }
    if (ending.kind === "stopped") {
      if (!ending.stop.aborted) status.notify(`${ALL_ARE_HERE} Ctrl-C`);
      await untilStopped(this.#failure, ending.stop);
      if (ending.stop.aborted)
        status.notify("copying the last writes; a second Ctrl-C gives them up");
      await follower.catchUp();
    }
    const { writeCount } = follower;
    await this.#options.sides.source.requireNoMigration();
    await follower.catchUp();
    if (follower.hasMigratingKeys) {
      throw new CliError("refused", "the source is moving a slot: import again when it has moved");
    }
    if (follower.writeCount > writeCount) status.notify(STILL_WRITTEN);
  }

  async #waitForFile(path: string, stop: AbortSignal): Promise<void> {
    this.#options.status.notify(`${ALL_ARE_HERE} ${path} exists`);
    while (!stop.aborted && !existsSync(path) && !this.#links.isClosed) {
      await pause(FILE_CHECK_INTERVAL_MS, stop);
    }
  }

  async #cutOver(ending: CutoverEnding): Promise<HoldOutcome | null> {
    const { status, channel, onCopied } = this.#options;
    const follower = this.#follower;
    const parts = {
      ...this.#options,
      ...ending,
      follower,
      links: this.#links,
      failure: this.#failure,
      notify: status.notify,
    };
    const hold = new SourceHold(parts);
    const cutover = new Cutover({ ...parts, slipped: hold.slipped });
    status.notify("comparing both sides before the pause");
    status.show(() => `cutover: ${cutover.status}, ${follower.status}`);
    const report = await cutover.run();
    status.show(() => hold.status);
    onCopied(report);
    if (report.pausedUntilMs === null) return null;
    const [outcome] = await Promise.all([hold.run(report.pausedUntilMs), channel.close()]);
    return outcome;
  }
}

/** Copies with SCAN, for managed services that accept no replicas. Concurrent writes may be missed. @throws CliError */
async function scanRedis(
  world: World,
  { source, cluster, hasExpireTime }: Sides,
  report: ImportReport,
  onConflict: OnConflict,
): Promise<void> {
  using line = new ProgressLine(world.screens.notices);
  const sizes = await source.sizes();
  for (const database of sizes.keys()) cluster.requireDatabase(database);
  const total = keyCount(sizes);
  let copiedBytes = 0;
  for (const [database, count] of sizes) {
    if (database >= DATABASES) {
      report.leaveOutUnnamed("database", count, String(database));
      continue;
    }
    const sides = { source: await source.of(database), cluster: await cluster.of(database) };
    const copier = new KeyCopier({ ...sides, report, hasExpireTime });
    for await (const keys of source.scan(database)) {
      await copier.copy(keys);
      line.show(() => ({
        doneBytes: copiedBytes + copier.copiedBytes,
        totalBytes: null,
        note: `${report.written} of ${total} keys written`,
      }));
    }
    copiedBytes += copier.copiedBytes;
  }
  const libraries = await readLibraries(await source.of(0), report);
  await writeLibraries(cluster.first, libraries, { report, onConflict });
}

const EVENTS = "notify-keyspace-events";

/** Applications depend on some settings that an import does not copy. Returns one notice for each such setting that differs or cannot be read. @throws CliError */
export async function settingDifferences(
  source: Requester,
  cluster: Requester,
): Promise<readonly string[]> {
  const [theirs, ours] = await Promise.all([source, cluster].map(readSettings));
  return [...theirs].flatMap(([name, value]) => {
    const own = ours.get(name);
    if (value === undefined)
      return [`the source does not show its ${name}; check that Ferrite has the same`];
    // Keyspace events are off by default.
    if (sorted(value) === sorted(own ?? "")) return [];
    const here = own === undefined ? "Ferrite does not show its own" : `Ferrite has "${own}"`;
    const quoted = `"${printable(value)}"`;
    return [
      `the source has ${name} ${quoted}, but ${here}; to match it, run CONFIG SET ${name} ${quoted}`,
    ];
  });
}

async function readSettings(server: Requester): Promise<ReadonlyMap<string, string | undefined>> {
  const [events] = await server.ask([["CONFIG", "GET", EVENTS]]);
  return new Map([
    ["maxmemory-policy", (await readInfo(server, "memory")).get("maxmemory_policy")],
    [EVENTS, Array.isArray(events) ? (events[1] as string | undefined) : undefined],
  ]);
}

/** Servers print the flags of keyspace events in different orders. */
function sorted(value: string): string {
  return Array.from(value).toSorted().join("");
}

interface Locations {
  readonly source: SourceLocation;
  readonly cluster: ConnectionFlags;
}

export interface CopyRedisOptions extends CopyOptions, Locations {
  readonly ending: Ending;
  /** Copy with SCAN, for a source that does not accept replicas. */
  readonly isScan: boolean;
  readonly indexAliases: readonly string[];
  /** Is called when the copy is over. After a successful cutover, the source is then still held. */
  readonly onCopied: (report: ImportReport, cutover: CutoverReport | null) => void;
}

interface Connected {
  readonly sides: Sides;
  readonly commandKeys: CommandKeys;
  readonly status: StatusLine;
  /** Everything in this list is closed at the end. */
  readonly opened: { close(): void }[];
}

/** Resolves with null unless a cutover has succeeded. @throws CliError */
export function copyRedis(world: World, options: CopyRedisOptions): Promise<HoldOutcome | null> {
  const { onConflict, ending } = options;
  return withSides(world, options, ending.kind !== "caughtUp", async (connected) => {
    const { sides, commandKeys } = connected;
    await requireNoConflicts(sides.cluster, onConflict);
    const report = new ImportReport(options.names);
    const indexes = commandKeys.has("ft._list")
      ? await openIndexCopier(world, options, connected, report)
      : null;
    if (options.isScan) {
      await sides.source.whileUnchanged(() => scanRedis(world, sides, report, onConflict));
      await indexes?.copy();
      options.onCopied(report, null);
      return null;
    }
    const factsOf = await loadFactsOf();
    const channel = await ImportChannel.open(sides.cluster);
    try {
      const ownKeys = await Replayer.readOwnKeys(channel);
      const onCopied = (cutover: CutoverReport | null): void => {
        connected.status.clear();
        options.onCopied(report, cutover);
      };
      const parts = { world, report, indexes, channel, factsOf, ownKeys, onCopied };
      return await new Replication({ ...options, ...connected, ...parts }).run();
    } finally {
      await channel.close();
    }
  });
}

/** Writes nothing. @throws CliError */
export function compareRedis(
  world: World,
  locations: Locations,
  names: number,
): Promise<ComparisonReport> {
  return withSides(world, locations, true, ({ sides, status }) =>
    sides.source.whileUnchanged(async () => {
      const report = new ComparisonReport(names);
      status.show(() => `${counted(report.compared)} compared, ${report.different} different`);
      for await (const { compared, differences } of compareAll(sides)) {
        report.compared += compared;
        for (const difference of differences) report.add(difference);
      }
      return report;
    }),
  );
}

async function withSides<T>(
  world: World,
  locations: Locations,
  isStatusLogged: boolean,
  work: (connected: Connected) => Promise<T>,
): Promise<T> {
  const status = new StatusLine(world, isStatusLogged);
  const opened: { close(): void }[] = [status];
  let topology: SourceTopology | null = null;
  try {
    topology = await SourceTopology.find(world, locations.source);
    const source = new SourceSessions(topology, status.notify);
    opened.push(source);
    // A primary that cannot be reached now is a mistake in the setup, not an outage to wait for.
    for (const primary of topology.primaries) await source.at(primary).askOne("INFO", "server");
    const cluster = await DatabaseSessions.openCluster(world, locations.cluster);
    opened.push(cluster);
    const commandKeys = await CommandKeys.read(await source.of(0));
    for (const notice of await settingDifferences(source.at(topology.primaries[0]), cluster.first))
      status.notify(notice);
    const sides = { source, cluster, hasExpireTime: commandKeys.has("pexpiretime") };
    return await work({ sides, commandKeys, status, opened });
  } catch (error) {
    const { server, sentinels } = locations.source;
    // Nothing but the source has been contacted until its topology is known.
    const addresses = topology === null ? null : [server, ...sentinels, ...topology.primaries];
    throw withSourceOptions(error, addresses?.map((address) => formatHostPort(address)) ?? null);
  } finally {
    for (const each of opened) each.close();
  }
}

/** Rewrites the advice in an error about the source to name the `--from-*` options. Null addresses match any error. */
function withSourceOptions(error: unknown, addresses: readonly string[] | null): unknown {
  if (!(error instanceof CliError)) return error;
  if (addresses?.some((address) => error.message.startsWith(`${address}: `)) === false)
    return error;
  const message = error.message.replaceAll(/--(?=cacert|cert|key)/g, "--from-");
  // Wrapping hides the original cause, whose advice about a missing node does not apply to the source.
  return new CliError(error.code, message, { cause: error });
}

async function openIndexCopier(
  world: World,
  { cluster: flags, onConflict, indexAliases: aliases }: CopyRedisOptions,
  { sides, status: { notify }, opened }: Connected,
  report: ImportReport,
): Promise<IndexCopier> {
  const cluster = await openImportSession(world, flags, { encoding: "utf8" });
  opened.push(cluster);
  const source = await sides.source.text();
  return new IndexCopier({ source, cluster, report, onConflict, notify, aliases });
}
