/** `ferrite backup verify`: checks that a backup is intact and shows its contents. It needs no node. */
import { tmpdir } from "node:os";
import type { BackupHeader } from "@ferrite/node/backup";
import { Command, Option } from "commander";
import { CliError } from "../errors.ts";
import { bytesText } from "../terminal/progress-line.ts";
import { printable } from "../terminal/table.ts";
import type { World, Finish } from "../world.ts";
import type { ArchiveSecrets } from "./stored-backup.ts";
import { siblingName } from "./backup-names.ts";
import { readPlace, SOURCE_HELP, withSourceOptions, type SourceFlags } from "./backup-location.ts";
import { Losses } from "./losses.ts";
import type { Restored } from "./restore-source.ts";

interface VerifyFlags extends SourceFlags {
  readonly headerOnly: boolean;
  readonly json: boolean;
}

interface Verified {
  readonly header: BackupHeader;
  /** For a folder, the end of the archived log. */
  readonly end: { readonly index: number; readonly time: string } | null;
  /** For a sharded cluster, the headers of all files. */
  readonly shards?: readonly BackupHeader[];
}

const NOTES = `
The backup is read completely, and every value and segment is checked. Large collections wait in TMPDIR, encrypted.
Replaying an archived log needs as much memory as a node, and room in TMPDIR for the cold values.
With --header-only, only the header is read, which needs no key.

For a folder, the newest backup and the archived log after it are verified. For a sharded cluster, the files of all
shards are verified, one at a time, whichever of them you name.

The exit status is 0 if every backup can be restored with all its keys.`;

export function backupVerify(world: World, finish: Finish): Command {
  return withSourceOptions(new Command("verify"))
    .argument("<backup...>", SOURCE_HELP)
    .addOption(
      new Option("--header-only", "only show the backup's header")
        .default(false)
        .conflicts(["requireEncryption", "fromCluster"]),
    )
    .option("--json", "print JSON", false)
    .description("check that a backup can be restored")
    .addHelpText("after", NOTES)
    .action(async (paths: readonly string[], flags: VerifyFlags) => {
      const { withCliErrors } = await import("./backup-problem.ts");
      const { ArchiveSecrets } = await import("./stored-backup.ts");
      const secrets = new ArchiveSecrets(world, flags);
      const covered = new Set<string | null>();
      let status = 0;
      for (const path of paths) {
        if (covered.has(path)) continue;
        const losses = new Losses();
        const verified = await withCliErrors(() =>
          flags.headerOnly
            ? readHeader(world, path)
            : verify(world, path, flags, { secrets, losses }),
        );
        if (paths.length > 1 && !flags.json) world.print(`${printable(path)}:`);
        for (const line of resultLines(verified, flags, losses)) world.print(line);
        if (losses.report(world, `a restore of ${printable(path)} gets all other data`) !== 0)
          status = 1;
        for (const { shard } of verified.shards ?? []) covered.add(siblingName(path, shard!.id));
      }
      finish(status);
    });
}

function resultLines(
  { header, end, shards }: Verified,
  flags: VerifyFlags,
  losses: Losses,
): string[] {
  if (flags.json) {
    const ofLog = end && { last_index: end.index, last_time: end.time };
    const ofShards = shards && { shards: shards.map(headerFields) };
    return [
      JSON.stringify({ ...headerFields(header), ...ofLog, ...ofShards, ...losses.fields }, null, 2),
    ];
  }
  const lines = (shards ?? [header]).flatMap(headerLines);
  if (end !== null) lines.push(`reaches index ${end.index}, ${end.time}`);
  if (!flags.headerOnly && losses.count === 0) lines.push("intact: the backup can be restored");
  return lines;
}

async function readHeader(world: World, path: string): Promise<Verified> {
  const { openBackup } = await import("@ferrite/node/backup");
  const { name, pieces } = await readPlace(world, path, {});
  const backup = await openBackup(name, pieces);
  await backup.close();
  return { header: backup.header, end: null };
}

async function verify(
  world: World,
  path: string,
  flags: SourceFlags,
  { secrets, losses }: { readonly secrets: ArchiveSecrets; readonly losses: Losses },
): Promise<Verified> {
  const { keyCountProblem, OfflineSegments, shardSetProblem } =
    await import("@ferrite/node/backup");
  const { openShardPart } = await import("./stored-backup.ts");
  const { loadFile } = await import("./archive.ts");
  const { loadRestored } = await import("./restore-source.ts");
  const checked = (name: string, restored: Restored): ReturnType<typeof summaryOf> => {
    const summary = summaryOf(restored);
    const problem =
      summary.hasGoneOn || losses.count > 0
        ? null
        : keyCountProblem(restored.machine.keyspace, restored.header);
    if (problem !== null) throw new CliError("refused", `${name} ${problem}`);
    return summary;
  };
  // Only the summary is kept, so that one shard is in memory at a time.
  const verifyShard = (shardId: number | null): Promise<ReturnType<typeof summaryOf>> => {
    const segments = new OfflineSegments(tmpdir());
    const source = { path, to: null, flags, shardId, segments, onlyVerifies: true, losses };
    return loadRestored(world, source, secrets)
      .then((restored) => checked(path, restored))
      .finally(() => segments.close());
  };
  const first = await verifyShard(null);
  const { header } = first;
  const parts = [];
  for (const id of first.shardIds) {
    if (id === (header.shard?.id ?? 0)) parts.push(first);
    else if (first.isOfArchive) parts.push(await verifyShard(id));
    else {
      const backup = await openShardPart(first, id);
      const machine = await loadFile({ backup, file: first.file }, secrets, {
        segments: null,
        losses,
      });
      parts.push(checked(backup.name, { ...first, machine, header: backup.header }));
    }
  }
  const { end } = first;
  if (header.shard === undefined) return { header, end };
  const shards = parts.slice(0, header.shard.ids.length).map((part) => part.header);
  // The logs of the shards may end in the middle of a move, which a restore repairs.
  if (parts.some(({ hasGoneOn }) => hasGoneOn)) return { header, end, shards };
  const problem = shardSetProblem(parts.flatMap(({ shard }) => shard ?? []));
  if (problem !== null) throw new CliError("refused", `${path} cannot be restored: ${problem}`);
  return { header, end, shards };
}

function summaryOf({ machine, header, file, isOfArchive, shardIds }: Restored) {
  const { appliedIndex: index, timeMs } = machine;
  const { record } = machine.shards;
  return {
    header,
    file,
    isOfArchive,
    shardIds,
    hasGoneOn: index !== header.index || (record?.id ?? 0) !== (header.shard?.id ?? 0),
    end: isOfArchive ? { index, time: new Date(timeMs).toISOString() } : null,
    shard: record && { record, aclRevision: machine.users.record().revision },
  };
}

function headerFields(header: BackupHeader): Readonly<Record<string, unknown>> {
  return {
    kind: header.kind,
    ...(header.shard === undefined ? {} : { shard_id: header.shard.id }),
    cluster_id: header.clusterId,
    node: header.node,
    version: header.version,
    index: header.index,
    term: header.term,
    time: new Date(header.timeMs).toISOString(),
    created: new Date(header.createdMs).toISOString(),
    keys: header.keys,
    users: header.users,
    size_bytes: header.sizeBytes,
    ...(header.cold && {
      segments: header.cold.segments,
      segment_bytes: header.cold.sizeBytes,
      segments_inline: header.cold.isInline,
    }),
    compression: header.compression,
    encrypted: header.encryption !== null,
  };
}

export function headerLines(header: BackupHeader): readonly string[] {
  const { keys, users, clusterId, node, version, index, timeMs, createdMs, encryption } = header;
  const { shard, cold } = header;
  return [
    ...(shard === undefined
      ? []
      : [`shard       ${shard.id}, of the shards ${shard.ids.join(", ")}`]),
    `cluster     ${clusterId}, read from ${printable(node)}, version ${printable(version)}`,
    `contains    ${keys} keys and ${users} users, at index ${index}`,
    ...(cold === undefined
      ? []
      : [
          `cold values ${bytesText(cold.sizeBytes)} in ${cold.segments} segments, ` +
            (cold.isInline ? "in this file" : "in separate files"),
        ]),
    `last write  ${new Date(timeMs).toISOString()}`,
    `taken       ${new Date(createdMs).toISOString()}`,
    `encrypted   ${encryption === null ? "no" : "yes"}`,
  ];
}
