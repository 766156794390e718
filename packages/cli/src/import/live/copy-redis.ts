/** Copies a running Redis, and optionally keeps replicating its writes. */
import { formatHostPort } from "@ferrite/node/config";
import type { ConnectionFlags } from "../../connection/connection-options.ts";
import type { Requester } from "../../connection/node-session.ts";
import { openSession } from "../../connection/operator-login.ts";
import { CliError } from "../../errors.ts";
import { untilStopped } from "../../stop-signal.ts";
import type { World } from "../../world.ts";
import { copyFile, checkFile, type CopyOptions } from "../copy-file.ts";
import { ImportReport } from "../import-report.ts";
import { runLibraryCommand } from "../library-writer.ts";
import { DatabaseSessions } from "../database-sessions.ts";
import { BYTES } from "../import-session.ts";
import { ChangeFeed, type ChangedKey } from "./change-feed.ts";
import { CommandKeys } from "./changed-keys.ts";
import { ReplicaLink, type ReplicationPosition } from "./replica-link.ts";
import { scanRedis } from "./scan-redis.ts";
import { withSnapshot } from "./snapshot-file.ts";
import { SOURCE_CREDENTIALS } from "./source-options.ts";
import { KeyCopier } from "./key-copier.ts";

const KEYS_AT_ONCE = 500;
const ALL_ARE_HERE =
  "ferrite: all keys are copied; replicating new writes from the source until Ctrl-C";
const STILL_WRITTEN =
  "ferrite: the source is still being written to; its most recent writes were not copied";

export interface CopyRedisOptions extends CopyOptions {
  readonly source: ConnectionFlags;
  readonly cluster: ConnectionFlags;
  /** Null: stop once the writes made during the initial copy have been copied. */
  readonly untilStopped: AbortSignal | null;
  /** Copy with SCAN, for a source that does not accept replicas. */
  readonly isScan: boolean;
}

/** @throws CliError */
export async function copyRedis(world: World, options: CopyRedisOptions): Promise<ImportReport> {
  const { source, cluster: clusterFlags, onConflict, isScan } = options;
  const sessionOptions = { credentials: SOURCE_CREDENTIALS };
  const openLink = async (position: ReplicationPosition | null): Promise<ReplicaLink> =>
    ReplicaLink.open(await openSession(world, source, { ...BYTES, ...sessionOptions }), position);
  const opened: { close(): void }[] = [];
  try {
    const control = await DatabaseSessions.open(world, source, sessionOptions);
    opened.push(control);
    const cluster = await DatabaseSessions.openCluster(world, clusterFlags);
    opened.push(cluster);
    if (onConflict === "skip") await requireEmpty(cluster);
    if (isScan) return await scanRedis(world, control, cluster, options);
    const link = await openLink(null);
    opened.push(link);
    return await replicate(world, link, { ...options, control, cluster, openLink });
  } catch (error) {
    throw withSourceOptions(error, source);
  } finally {
    for (const each of opened) each.close();
  }
}

/** Rewrites the advice in an error about the source to name the `--from-*` options. */
function withSourceOptions(error: unknown, { host, port = 0 }: ConnectionFlags): unknown {
  if (!(error instanceof CliError)) return error;
  if (!error.message.startsWith(`${formatHostPort({ host, port })}: `)) return error;
  const message = error.message.replaceAll(/--(?=cacert|cert|key)/g, "--from-");
  // Wrapping hides the original cause, whose advice about a missing node does not apply to the source.
  return new CliError(error.code, message, { cause: error });
}

interface Replication extends Omit<CopyRedisOptions, "cluster"> {
  /** The connections that read keys and metadata from the source. */
  readonly control: DatabaseSessions;
  readonly cluster: DatabaseSessions;
  readonly openLink: (position: ReplicationPosition) => Promise<ReplicaLink>;
}

/** Copies the snapshot, and then the keys that have changed since. */
async function replicate(
  world: World,
  link: ReplicaLink,
  replication: Replication,
): Promise<ImportReport> {
  const { control, cluster, openLink, untilStopped } = replication;
  const commandKeys = await CommandKeys.read(control.first);
  return withSnapshot(world, link, `the snapshot of ${control.first.where}`, async (file) => {
    const report = new ImportReport(replication.names);
    const feed = new ChangeFeed(link, {
      commandKeys,
      resume: openLink,
      onOutage: (problem) => world.complain(`ferrite: ${problem}; trying again`),
      onElsewhere: (database, keys) => {
        for (const key of keys) {
          report.leaveOutOnce("changedElsewhere", Buffer.from(key, "latin1"), String(database));
        }
      },
    });
    const copy = async (): Promise<ImportReport> => {
      await checkFile(world, file, replication, cluster);
      const onLibraryConflict = replication.onConflict;
      const wanted = { ...replication, onConflict: "replace", onLibraryConflict } as const;
      await copyFile(world, file, wanted, cluster, report);
      const hasExpireTime = commandKeys.has("pexpiretime");
      const sides = { source: control, cluster };
      const copier = new ChangesCopier({ ...sides, report, hasExpireTime });
      const followLibraries = async (): Promise<void> => {
        for (const command of feed.libraryCommands.splice(0)) {
          if (await runLibraryCommand(cluster.first, command, report)) report.changed++;
        }
      };
      const following = { feed, copier, followLibraries };
      await catchUp(following, await writtenOffset(control.first));
      if (untilStopped !== null) {
        if (!untilStopped.aborted) world.complain(ALL_ARE_HERE);
        await keepUp(following, untilStopped);
        await catchUp(following, await writtenOffset(control.first));
      }
      if (feed.waitingCount > 0) world.complain(STILL_WRITTEN);
      return report;
    };
    try {
      // The feed ends only by failing, which must also end the copy.
      return await Promise.race([feed.run(), copy()]);
    } finally {
      feed.close();
    }
  });
}

/** Changes at the source always overwrite keys in the cluster, so a cluster with keys needs `--on-conflict replace`. */
async function requireEmpty(cluster: DatabaseSessions): Promise<void> {
  const size = [...(await cluster.sizes()).values()].reduce((sum, keys) => sum + keys, 0);
  if (size === 0) return;
  const keys = size === 1 ? "a key" : `${size} keys`;
  throw new CliError(
    "refused",
    `the cluster has ${keys}: empty it, or let the source's keys overwrite existing ones ` +
      "(`--on-conflict replace`)",
  );
}

interface Following {
  readonly feed: ChangeFeed;
  readonly copier: ChangesCopier;
  readonly followLibraries: () => Promise<void>;
}

async function keepUp(
  { feed, copier, followLibraries }: Following,
  stop: AbortSignal,
): Promise<void> {
  while (!stop.aborted) {
    const { progress } = feed;
    const changed = feed.changedKeys(KEYS_AT_ONCE);
    await followLibraries();
    if (changed.length > 0) await copier.copy(changed);
    else await untilStopped(progress, stop);
  }
}

/** Copies all writes up to `offset` and then stops, because a busy source never runs out of changes. */
async function catchUp(
  { feed, copier, followLibraries }: Following,
  offset: number,
): Promise<void> {
  while (feed.offset < offset) {
    const { progress } = feed;
    const changed = feed.changedKeys(KEYS_AT_ONCE);
    if (changed.length > 0) await copier.copy(changed);
    else await progress;
  }
  // The queue is ordered, so this count covers every key that changed before `offset`.
  for (let left = feed.waitingCount; left > 0; left -= KEYS_AT_ONCE) {
    await copier.copy(feed.changedKeys(KEYS_AT_ONCE));
  }
  await followLibraries();
}

async function writtenOffset(control: Requester): Promise<number> {
  const facts = await control.askText("INFO", "replication");
  const offset = /^master_repl_offset:(\d+)/m.exec(facts)?.[1];
  if (offset === undefined) {
    throw new CliError("refused", `${control.where}: INFO does not report a replication offset`);
  }
  return Number(offset);
}

interface ChangesCopierOptions {
  readonly source: DatabaseSessions;
  readonly cluster: DatabaseSessions;
  readonly report: ImportReport;
  /** See KeyCopierOptions. */
  readonly hasExpireTime: boolean;
}

/** Copies the current values of changed keys in all databases. */
export class ChangesCopier {
  readonly #options: ChangesCopierOptions;
  readonly #byDatabase = new Map<number, KeyCopier>();

  constructor(options: ChangesCopierOptions) {
    this.#options = options;
  }

  /** @throws CliError if either side refused a command */
  async copy(changed: readonly ChangedKey[]): Promise<void> {
    for (const [database, keys] of Map.groupBy(changed, (key) => key.database)) {
      const copier = await this.#copierOf(database);
      await copier.copy(keys.map(({ name }) => name));
    }
  }

  async #copierOf(database: number): Promise<KeyCopier> {
    const there = this.#byDatabase.get(database);
    if (there !== undefined) return there;
    const { source, cluster, report, hasExpireTime } = this.#options;
    const sides = { source: await source.of(database), cluster: await cluster.of(database) };
    const copier = new KeyCopier({ ...sides, report, pass: "later", hasExpireTime });
    this.#byDatabase.set(database, copier);
    return copier;
  }
}
