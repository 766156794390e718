/** `ferrite export`: writes the cluster's keys to an RDB file that Redis can load. */
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { Readable } from "node:stream";
import type { Omission } from "@ferrite/node/backup";
import { ANY_REDIS, OLDEST_SERVERS, type RdbTarget } from "@ferrite/node/rdb";
import { Command, InvalidArgumentError } from "commander";
import {
  readPattern,
  withConnection,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { backupLocation, withSourceOptions, type SourceFlags } from "../backup/backup-location.ts";
import { Losses } from "../backup/losses.ts";
import { readTime } from "../terminal/time-option.ts";
import { keyText } from "../terminal/key-text.ts";
import { bytesText } from "../terminal/progress-line.ts";
import type { World, Finish } from "../world.ts";
import type { Exported } from "./export-keys.ts";
import { badArgument } from "../errors.ts";

/** Parses the value of `--for`. */
export function exportTarget(text: string): RdbTarget {
  const [, name, major, minor = "0"] =
    /^(?:(redis|valkey)-)?(\d{1,2})(?:\.(\d{1,2}))?(?:\.\d+)?$/u.exec(text.toLowerCase()) ?? [];
  const server = name === "valkey" ? name : "redis";
  const version = Number(major) * 100 + Number(minor);
  if (version >= OLDEST_SERVERS[server]) return { server, version };
  throw new InvalidArgumentError(
    "It must be a Redis version of 5.0 or later, such as 7.2, or a Valkey version, such as valkey-9.0.",
  );
}

export function versionText(version: number): string {
  return `${Math.floor(version / 100)}.${version % 100}`;
}

const FILE_DEFAULT = "dump.rdb";
/** The exit status if the file was written, but lacks something. */
const INCOMPLETE = 2;
/** The most omitted keys that the output names. It counts all. */
const NAMED_KEYS_MAX = 10;
/** A file that needs a newer Redis gets a hint about `--for`. */
const WIDESPREAD_REDIS = 700;

const NOTES = `
The file is a consistent snapshot of all keys and functions, and includes every write acknowledged before the export. The cluster keeps
serving. The user needs permission to run FERRITE.BACKUP and to read all keys. To load the file, stop Redis, copy the
file to \`dir\`/\`dbfilename\`, make the Redis user its owner, and start Redis. Redis ignores it if \`appendonly yes\` is set.

Of a sharded cluster, the file has every key once, from one consistent snapshot of each shard. --backup takes
any file of the set, or its folder. With --to-time it replays the archived log, which needs as much memory as a node.

The last line of output gives the oldest version that loads the file. --for leaves out what the given server does not
support. Probabilistic structures (BF, CF, CMS, TOPK, TDIGEST) and the definitions of search indexes are always left out.

The exit status is 0 if the file has everything, 2 if something was left out, and 1 after an error.

Examples:
  $ ferrite export dump.rdb
  $ ferrite export - | ssh new-server 'cat > /var/lib/redis/dump.rdb'
  $ ferrite export dump.rdb --for 7.0                      for an older Redis
  $ ferrite export dump.rdb --for valkey-9.0               for Valkey
  $ ferrite export dump.rdb --backup monday.backup         from a backup, without a cluster
  $ ferrite export dump.rdb --backup /backups/ --to-time 14:02 --match 'cust:*'`;

interface ExportFlags extends ConnectionFlags, SourceFlags {
  readonly backup?: string;
  readonly for?: RdbTarget;
  readonly users?: string;
  readonly toTime?: number;
  readonly match?: Buffer;
  readonly withoutJson?: boolean;
}

export function exportCommand(world: World, finish: Finish): Command {
  return withConnection(
    withSourceOptions(
      new Command("export")
        .argument("[file]", "the RDB file to write, or - for standard output", FILE_DEFAULT)
        .option(
          "--for <server>",
          "the server that must load the file: a Redis version such as 7.0, or valkey-9.0",
          exportTarget,
        )
        .option("--without-json", "leave out JSON documents, for a server without a JSON module")
        .option("--users <file>", "also write the users, without their passwords, to this ACL file")
        .option(
          "--backup <backup>",
          "export this backup, or a folder's newest one, instead of a running cluster",
        )
        .option(
          "--to-time <time>",
          "with --backup, replay the folder's archived log up to this time",
          readTime,
        )
        .option(
          "--match <pattern>",
          "export only the keys that match this pattern, as in KEYS",
          readPattern,
        ),
    ),
  )
    .description("export the cluster's keys and functions to an RDB file for Redis or Valkey")
    .addHelpText("after", NOTES)
    .action(async (file: string, flags: ExportFlags) => {
      if (flags.requireEncryption && flags.backup === undefined) {
        throw badArgument("--require-encryption needs --backup: an RDB file is never encrypted");
      }
      if (flags.fromCluster !== undefined && flags.backup === undefined) {
        throw badArgument("--from-cluster needs --backup with a folder");
      }
      if (flags.toTime !== undefined && flags.backup === undefined) {
        throw badArgument("--to-time needs --backup with the folder of an archive");
      }
      if (flags.users === "-") throw badArgument("--users needs the name of a file");
      if (flags.users !== undefined && (flags.for?.version ?? Infinity) < WIDESPREAD_REDIS) {
        throw badArgument("--users needs Redis 7.0 or later, or Valkey");
      }
      const place = await backupLocation(world, file);
      if (place.kind === "stream" && world.isTerminal) {
        const fix = "redirect it to a file or program";
        throw badArgument(`an RDB file is binary and cannot be written to a terminal: ${fix}`);
      }
      // Imported late, because it is slow to load.
      const { exportBackup, exportCluster } = await import("./export-keys.ts");
      const write = async (pieces: AsyncIterable<Buffer>): Promise<number> =>
        place.kind === "stream"
          ? world.writeBytes(pieces)
          : place.store.write(place.name ?? FILE_DEFAULT, pieces);
      const { backup, withoutJson: lacksJson = false } = flags;
      const target = { ...(flags.for ?? ANY_REDIS), lacksJson };
      const losses = new Losses();
      const leftOutKeys: string[] = [];
      const onOmitted = ({ kind, key }: Omission): void => {
        if (key === undefined || leftOutKeys.length === NAMED_KEYS_MAX) return;
        const part = kind === "key" ? "" : "a part of ";
        leftOutKeys.push(`${part}${keyText(key.name)} (${key.type}) in database ${key.database}`);
      };
      const path = place.kind === "stream" ? null : place.store.pathOf(place.name ?? FILE_DEFAULT);
      // The file's own folder has room for data of this size, whereas TMPDIR is often in memory.
      const temporary = path === null || file.startsWith("s3://") ? tmpdir() : dirname(path);
      const options = { ...flags, target, onOmitted, losses, temporary };
      const exported =
        backup === undefined
          ? await exportCluster(world, options, write)
          : await exportBackup(world, backup, options, write);
      const userNotes =
        flags.users === undefined ? [] : await writeUsers(world, flags.users, exported, target);
      const lines = flags.json
        ? [
            JSON.stringify({
              path,
              ...fields(exported, target),
              lostKeys: losses.count || undefined,
              userNotes: flags.users === undefined ? undefined : userNotes,
            }),
          ]
        : [
            ...userNotes,
            ...leftOutKeys.map((key) => `left out: ${key}`),
            text(path, exported, target),
          ];
      for (const line of lines) {
        if (place.kind === "stream") world.complain(line);
        else world.print(line);
      }
      const status = losses.report(world, "the file has all other data");
      finish(
        status === 0 && (exported.omissions.text !== "" || userNotes.length > 0)
          ? INCOMPLETE
          : status,
      );
    });
}

/** Returns what the file lacks. */
async function writeUsers(
  world: World,
  path: string,
  { users }: Exported,
  target: RdbTarget,
): Promise<readonly string[]> {
  const { exportUsers } = await import("@ferrite/node/backup");
  const { file, notes } = exportUsers(users, target);
  const place = await backupLocation(world, path);
  if (place.kind === "store")
    await place.store.write(place.name ?? "users.acl", Readable.from([file]));
  return notes.map(([name, note]) => `user ${keyText(name)}: ${note}`);
}

/** For `--json`. A count of omissions is absent if it is 0. */
function fields(
  { keys, libraries, index, sizeBytes, since, omissions }: Exported,
  { server }: RdbTarget,
): object {
  const leftOut = Object.values(omissions.keys).reduce((sum, count) => sum + count, 0);
  return {
    keys,
    libraries,
    index,
    sizeBytes,
    [server]: versionText(since),
    ...(leftOut === 0 ? {} : { leftOut, leftOutTypes: omissions.keys }),
    leftOutSearchIndexes: omissions.others.searchIndex,
    leftOutLibraries: omissions.others.library,
    streamsWithoutIdempotentIds: omissions.others.idempotentIds,
    streamsWithoutReleasedEntries: omissions.others.releasedEntries,
    setsWithoutMemberExpiry: omissions.others.memberExpiry,
    keysWithoutBlessing: omissions.others.blessing,
  };
}

function text(path: string | null, exported: Exported, target: RdbTarget): string {
  const { keys, libraries, index, sizeBytes, since, omissions } = exported;
  const functions = libraries === 1 ? "1 function library" : `${libraries} function libraries`;
  const count = `${keys === 1 ? "1 key" : `${keys} keys`}${libraries === 0 ? "" : ` and ${functions}`}`;
  const server = `${target.server === "redis" ? "Redis" : "Valkey"} ${versionText(since)}`;
  const isNew = target.version === Infinity && since > WIDESPREAD_REDIS;
  const older = isNew ? " (--for 7.0 writes one for an older Redis)" : "";
  const missing = omissions.text === "" ? "" : `; left out: ${omissions.text}`;
  const module = exported.hasJson
    ? ", with a JSON module (--without-json leaves the documents out)"
    : "";
  const where = path ?? "standard output";
  return `${where}: ${count} at index ${index}, ${bytesText(sizeBytes)}, for ${server} and later${older}${module}${missing}`;
}
