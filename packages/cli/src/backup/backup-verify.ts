/** `ferrite backup verify`: is a backup whole, and what is in it? Needs no node. */
import type { BackupHeader } from "@ferrite/node/backup";
import { Command, Option } from "commander";
import { CliError } from "../errors.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { readPlace } from "./backup-place.ts";
import { withSourceOptions, type SourceFlags } from "./source-options.ts";

interface VerifyFlags extends SourceFlags {
  readonly headerOnly: boolean;
  readonly json: boolean;
}

interface Verified {
  readonly header: BackupHeader;
  /** Of a folder: how far its log leads. */
  readonly end: { readonly index: number; readonly time: string } | null;
}

const NOTES = `
The backup is read completely and loaded into memory, as in a restore, so this needs as much memory as a node.
With --header-only, only the header is read, which needs no key.

For a folder, the newest backup and the archived log after it are verified.

The exit status is 0 if the backup can be restored.`;

export function backupVerify(world: World, finish: (code: number) => void): Command {
  return withSourceOptions(new Command("verify"))
    .addOption(
      new Option("--header-only", "only show the backup's header")
        .default(false)
        .conflicts(["requireEncryption", "fromCluster"]),
    )
    .option("--json", "print JSON", false)
    .description("check that a backup can be restored")
    .addHelpText("after", NOTES)
    .action(async (path: string, flags: VerifyFlags) => {
      const { telling } = await import("./backup-problem.ts");
      const { header, end } = await telling(() =>
        flags.headerOnly ? readHeader(world, path) : verify(world, path, flags),
      );
      if (flags.json) {
        const ofLog = end === null ? {} : { last_index: end.index, last_time: end.time };
        world.print(JSON.stringify({ ...headerFields(header), ...ofLog }, null, 2));
      } else {
        for (const line of headerLines(header)) world.print(line);
        if (end !== null) world.print(`reaches index ${end.index}, ${end.time}`);
        if (!flags.headerOnly) world.print("intact: the backup can be restored");
      }
      finish(0);
    });
}

async function readHeader(world: World, path: string): Promise<Verified> {
  const { openBackup } = await import("@ferrite/node/backup");
  const { name, pieces } = await readPlace(world, path);
  const backup = await openBackup(name, pieces);
  await backup.close();
  return { header: backup.header, end: null };
}

async function verify(world: World, path: string, flags: SourceFlags): Promise<Verified> {
  const { loadRestored } = await import("./restore-source.ts");
  const { machine, header, isOfArchive } = await loadRestored(world, { path, to: null, flags });
  const { appliedIndex: index, keyspace, timeMs } = machine;
  const hasGoneOn = isOfArchive && index > header.index;
  if (!hasGoneOn && (index !== header.index || keyspace.size !== header.keys)) {
    throw new CliError(
      "refused",
      `${path} contains ${keyspace.size} keys, but its header says ${header.keys}`,
    );
  }
  return { header, end: isOfArchive ? { index, time: new Date(timeMs).toISOString() } : null };
}

function headerFields(header: BackupHeader): Readonly<Record<string, unknown>> {
  return {
    kind: header.kind,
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
    compression: header.compression,
    encrypted: header.encryption !== null,
  };
}

export function headerLines(header: BackupHeader): readonly string[] {
  const { keys, users, clusterId, node, version, index, timeMs, createdMs, encryption } = header;
  return [
    `cluster     ${clusterId}, read from ${printable(node)}, version ${printable(version)}`,
    `contains    ${keys} keys and ${users} users, at index ${index}`,
    `last write  ${new Date(timeMs).toISOString()}`,
    `taken       ${new Date(createdMs).toISOString()}`,
    `encrypted   ${encryption === null ? "no" : "yes"}`,
  ];
}
