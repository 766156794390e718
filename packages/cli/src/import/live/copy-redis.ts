/** Connects to a running Redis and to the cluster, and copies or compares their keys. */
import { existsSync } from "node:fs";
import { formatHostPort } from "@ferrite/node/config";
import { withCliErrors } from "../../backup/backup-problem.ts";
import type { ConnectionFlags } from "../../connection/connection-options.ts";
import { CliError } from "../../errors.ts";
import { pause } from "../../stop-signal.ts";
import type { World } from "../../world.ts";
import { openCluster, requireNoConflicts } from "../cluster-topology.ts";
import { compareAll, ComparisonReport, type Sides } from "../compare/comparison.ts";
import { counted, ImportReport } from "../import-report.ts";
import type { OnConflict } from "../key-request.ts";
import { ImportChannel } from "../import-channel.ts";
import { loadFactsOf, Replayer } from "../replay/replayer.ts";
import { IndexCopier } from "../search/index-copier.ts";
import type { Selection } from "../selection.ts";
import { Sessions } from "../sessions.ts";
import { requireNoMigration, settingDifferences, whileUnchanged } from "../source/source-checks.ts";
import {
  SourceTopology,
  withSourceOptions,
  type SourceLocation,
} from "../source/source-topology.ts";
import { CommandKeys } from "./changed-keys.ts";
import { Cutover, noCutover, type CutoverReport } from "./cutover.ts";
import { EventFollower } from "./event-follower.ts";
import { StreamFollower, type FollowerOptions } from "./follower.ts";
import { SourceHold, type HoldOutcome, type SourceHoldOptions } from "./source-hold.ts";
import { StatusLine } from "./status-line.ts";

const FILE_CHECK_INTERVAL_MS = 200;
const ALL_ARE_HERE = "all keys are copied; replicating new writes from the source until";
const STILL_WRITTEN =
  "the source is still being written to; its most recent writes were not copied";

/** How the import ends. `stop` is aborted by Ctrl-C. */
export type Ending =
  | { readonly kind: "caughtUp" }
  | { readonly kind: "stopped"; readonly stop: AbortSignal }
  | ({ readonly kind: "cutover" } & Pick<SourceHoldOptions, "stop" | "file" | "pauseTimeoutMs">);

interface Locations {
  readonly source: SourceLocation;
  readonly flags: ConnectionFlags;
  readonly selection: Selection;
  /** How many keys are listed for each reason. */
  readonly names: number;
}

export interface CopyRedisOptions extends Locations {
  readonly onConflict: OnConflict;
  readonly ending: Ending;
  /** Copy with SCAN and keyspace events, for a source that does not accept replicas. */
  readonly scan: boolean;
  readonly psyncCommand?: string;
  readonly indexAlias?: readonly string[];
  /** Is called when the copy is over. After a successful cutover, the source is then still held. */
  readonly onCopied: (report: ImportReport, cutover: CutoverReport | null) => void;
}

type Connected = Pick<FollowerOptions, "sides" | "commandKeys" | "status">;

/** Resolves with null unless a cutover has succeeded. @throws CliError */
export function copyRedis(world: World, options: CopyRedisOptions): Promise<HoldOutcome | null> {
  const { onConflict, ending, selection, indexAlias: aliases = [] } = options;
  return withSides(world, options, ending.kind !== "caughtUp", async (connected) => {
    const { sides, commandKeys, status } = connected;
    const { cluster } = sides;
    await requireNoConflicts(cluster, onConflict);
    if (ending.kind === "cutover") await requireWholeSource(sides);
    const report = new ImportReport(options.names);
    const [source, target] = [sides.source, cluster].map((side) =>
      side.shard(side.topology.primaries[0], { encoding: "utf8" }),
    );
    // Only database 0 has indexes.
    const indexes =
      commandKeys.has("ft._list") && selection.databaseOf(0) === 0
        ? new IndexCopier({
            source,
            cluster: target,
            report,
            onConflict,
            notify: status.notify,
            aliases,
          })
        : null;
    const factsOf = await loadFactsOf();
    await using channel = await ImportChannel.open(cluster);
    const ownKeys = await Replayer.readOwnKeys(channel);
    const parts = { world, cluster, report, indexes, channel, factsOf, ownKeys };
    return await follow({ ...options, ...connected, ...parts });
  });
}

/** A cutover stops all writes at the source, so it must not have keys that stay there. @throws CliError */
async function requireWholeSource({ source }: Sides): Promise<void> {
  const isWhole = (await source.sizes()).size === (await source.allSizes()).size;
  if (isWhole && !source.selection.hasPatterns) return;
  const fix = "use --follow, stop the writers of the selected keys, and press Ctrl-C";
  throw new CliError(
    "refused",
    `a cutover would also stop writes to keys that are not imported: ${fix}`,
  );
}

/** Copies all keys and the writes that follow, and ends the import as the options say. */
async function follow(options: CopyRedisOptions & FollowerOptions): Promise<HoldOutcome | null> {
  const { ending, status, channel, report, onCopied } = options;
  const follower = options.scan
    ? new EventFollower(options, ending.kind !== "caughtUp")
    : new StreamFollower(options, options.psyncCommand);
  const links = follower instanceof EventFollower ? follower : follower.links;
  const ended = new AbortController();
  try {
    await follower.start();
    const working = follower.run();
    const failures = [channel.failure, working.then(() => channel.failure)];
    const failure = Promise.race("failure" in links ? [links.failure, ...failures] : failures);
    await Promise.race([failure, awaitEnding(options, follower, ended.signal)]);
    if (ending.kind !== "cutover") {
      follower.stop();
      await working;
      report.leaveOutEvicted(await channel.close());
      status.clear();
      onCopied(report, null);
      return null;
    }
    const parts = { ...options, ...ending, follower, links, failure, notify: status.notify };
    const hold = new SourceHold(parts);
    const cutover = new Cutover({ ...parts, slipped: hold.slipped });
    status.notify("comparing both sides before the pause");
    status.show(() => `cutover: ${cutover.status}, ${follower.status}`);
    const result = await cutover.run();
    status.show(() => hold.status);
    onCopied(report, result);
    if (result.pausedUntilMs === null) return null;
    const [outcome] = await Promise.all([hold.run(result.pausedUntilMs), channel.close()]);
    return outcome;
  } finally {
    ended.abort();
    follower.stop();
    links.close();
  }
}

/** Resolves when a cutover is to begin, or when the last writes of another import are copied. */
async function awaitEnding(
  { ending, status, report, sides }: CopyRedisOptions & FollowerOptions,
  follower: StreamFollower | EventFollower,
  ended: AbortSignal,
): Promise<void> {
  await follower.catchUp();
  status.show(() => `following: ${follower.status}`);
  if (ending.kind !== "caughtUp") {
    const stop = AbortSignal.any([ending.stop, ended]);
    // The summary comes only at the end, which is too late to decide against a switch.
    for (const line of report.leftOutLines()) status.notify(line);
    const file = ending.kind === "cutover" ? ending.file : undefined;
    if (file !== null && !stop.aborted) {
      status.notify(`${ALL_ARE_HERE} ${file === undefined ? "Ctrl-C" : `${file} exists`}`);
      while (!stop.aborted && !existsSync(file ?? "")) await pause(FILE_CHECK_INTERVAL_MS, stop);
    }
    if (ending.kind === "cutover" && stop.aborted) throw noCutover("the import was interrupted");
    if (ending.kind === "cutover" || ended.aborted) return;
    status.notify("copying the last writes; a second Ctrl-C gives them up");
    await (follower instanceof EventFollower ? follower.verify(null, false) : follower.catchUp());
  }
  const { writeCount } = follower;
  await requireNoMigration(sides.source);
  await follower.catchUp();
  if (follower.hasMigratingKeys) {
    throw new CliError("refused", "the source is moving a slot: import again when it has moved");
  }
  if (follower.writeCount > writeCount) status.notify(STILL_WRITTEN);
}

/** Writes nothing. @throws CliError */
export function compareRedis(world: World, locations: Locations): Promise<ComparisonReport> {
  return withSides(world, locations, true, ({ sides, status }) =>
    whileUnchanged(sides.source, async () => {
      const report = new ComparisonReport(locations.names);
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
  { source: location, flags, selection }: Locations,
  isStatusLogged: boolean,
  work: (connected: Connected) => Promise<T>,
): Promise<T> {
  using status = new StatusLine(world, isStatusLogged);
  let topology: SourceTopology | null = null;
  try {
    topology = await SourceTopology.find(world, location);
    using source = new Sessions(topology, selection, status.notify);
    // A primary that cannot be reached now is a mistake in the setup, not an outage to wait for.
    for (const primary of topology.primaries) await source.at(primary).askOne("INFO", "server");
    using cluster = await openCluster(world, flags, selection, status.notify);
    const commandKeys = new CommandKeys(source.first, await source.first.askOne("COMMAND"));
    for (const notice of await settingDifferences(source.first, cluster.first))
      status.notify(notice);
    const sides = { source, cluster, hasExpireTime: commandKeys.has("pexpiretime") };
    return await withCliErrors(() => work({ sides, commandKeys, status }));
  } catch (error) {
    // Nothing but the source has been contacted until its topology is known.
    const addresses = topology && [location.server, ...location.sentinels, ...topology.primaries];
    throw withSourceOptions(error, addresses?.map((address) => formatHostPort(address)) ?? null);
  }
}
