/** Imports an append-only file, or the files that the manifest of an `appendonlydir` lists. */
import { readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { splitFileWords } from "@ferrite/acl";
import { CliError, badArgument } from "../errors.ts";
import { ByteSource } from "../rdb/byte-source.ts";
import { keyText } from "../terminal/key-text.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import { requireNoConflicts, type Cluster } from "./cluster-topology.ts";
import { copyFile, damaged, findRdbFile, type ImportJob, type RdbFile } from "./copy-file.ts";
import { firstKeys, PIECE_BYTES, toBytes } from "./keys.ts";
import { runLibraryCommand } from "./libraries.ts";
import { ImportChannel, type Target } from "./import-channel.ts";
import { KeySet } from "./replay/key-set.ts";
import {
  INDEX_COMMAND,
  isWrite,
  loadFactsOf,
  Replayer,
  SWEEPING,
  sweepsSelection,
} from "./replay/replayer.ts";
import { StreamReader, type StreamCommand } from "./replay/stream-reader.ts";
import type { Selection } from "./selection.ts";

/** The auxiliary fields at the start of a snapshot fit into this many bytes. */
const HEAD_BYTES = 512;
const COMMANDS = /^(?:\*\d|#)/;
/** The auxiliary field with which Redis marks the snapshot at the start of an append-only file. */
const PREAMBLE = ["aof-base\xc0\x01", "aof-preamble\xc0\x01"];
const MANIFEST = ".manifest";

/** One file of an import. */
export interface InputFile extends RdbFile {
  readonly hasSnapshot: boolean;
  /** Its first bytes show that it belongs to an append-only file. */
  readonly isAppendOnly: boolean;
}

/** The files that `path` stands for, in their order. @throws CliError */
export async function findInput(world: World, path: string): Promise<readonly InputFile[]> {
  const first = await findRdbFile(world, path);
  const isFolder = path !== "-" && (await stat(path)).isDirectory();
  const manifests = isFolder ? await manifestsIn(path) : [path].filter(isManifest);
  if (isFolder && manifests.length !== 1) {
    const problem = manifests.length === 0 ? "is a folder without the" : "has more than one";
    throw badArgument(`${path} ${problem} manifest of an append-only file: name a file`);
  }
  if (manifests.length === 0) {
    if (first.isKept) await refusePart(path);
    return [await withKind(first)];
  }
  const files: InputFile[] = [];
  for (const part of await partsOf(manifests[0])) {
    const file = await withKind(await findRdbFile(world, part));
    files.push({
      ...file,
      isAppendOnly: true,
      hasSnapshot: file.hasSnapshot && file.sizeBytes !== 0,
    });
  }
  return files;
}

function isManifest(path: string): boolean {
  // Redis writes a new manifest under this prefix first.
  return path.endsWith(MANIFEST) && !basename(path).startsWith("temp-");
}

async function manifestsIn(folder: string): Promise<readonly string[]> {
  return (await readdir(folder)).filter(isManifest).map((name) => join(folder, name));
}

/** The base file and then the increments. Each line is `file NAME seq N type b|h|i`, and `h` marks an outdated file. */
async function partsOf(manifest: string): Promise<readonly string[]> {
  const lines = (await readFile(manifest, "latin1")).split(/\r?\n/);
  const parts = lines
    .filter((line) => !/^(?:#|\s*$)/.test(line))
    .map((line) => {
      const words = splitFileWords(line) ?? [];
      const valueOf = (field: string): string =>
        words.find((_, at) => at % 2 === 1 && words[at - 1] === field) ?? "";
      const [name, type] = [toBytes(valueOf("file")).toString(), valueOf("type")];
      if (name !== "" && name === basename(name) && /^[bhi]$/.test(type)) return { name, type };
      throw new CliError("damaged", `${manifest} has the invalid line ${keyText(toBytes(line))}`);
    });
  const used = ["b", "i"].flatMap((wanted) => parts.filter(({ type }) => type === wanted));
  if (used.length === 0) throw new CliError("damaged", `${manifest} lists no file`);
  return used.map(({ name }) => join(dirname(manifest), name));
}

/** One part of an append-only file lacks the writes of the others. @throws CliError */
async function refusePart(path: string): Promise<void> {
  const name = /^(.*)\.\d+\.(?:base|incr)\.(?:rdb|aof)$/.exec(path)?.[1];
  if (name === undefined || (await stat(name + MANIFEST).catch(() => null)) === null) return;
  throw badArgument(`${path} is only one part of an append-only file: import ${name}${MANIFEST}`);
}

/** Reads the first bytes, and keeps them for a file that can be read only once. */
async function withKind(file: RdbFile): Promise<InputFile> {
  const rest = file.open()[Symbol.asyncIterator]();
  let head = Buffer.alloc(0);
  while (head.length < HEAD_BYTES) {
    const next = await rest.next();
    if (next.done === true) break;
    head = Buffer.concat([head, next.value]);
  }
  const text = head.toString("latin1", 0, HEAD_BYTES);
  const hasSnapshot = !COMMANDS.test(text);
  const kind = {
    hasSnapshot,
    isAppendOnly: !hasSnapshot || PREAMBLE.some((mark) => text.includes(mark)),
  };
  if (file.isKept) {
    await rest.return?.();
    return { ...file, ...kind };
  }
  async function* open(): AsyncGenerator<Uint8Array> {
    yield head;
    yield* { [Symbol.asyncIterator]: () => rest };
  }
  return { ...file, ...kind, open };
}

/** Whether commands follow the snapshot that has been read. Other bytes may follow too: `redis-cli --rdb -` leaves a mark. */
export async function hasCommands(source: ByteSource): Promise<boolean> {
  const rest = await source.takeSome(1);
  return rest.length > 0 && "*#".includes(rest.toString("latin1"));
}

/**
 * Only an import channel replays the commands. A dry run checks the snapshots, and without a target the files are only validated.
 * @throws CliError
 */
export async function copyAppendOnly(
  job: ImportJob,
  files: readonly InputFile[],
  target: Target | null,
): Promise<void> {
  const { cluster, selection, report } = job;
  if (cluster !== null) await requireNoConflicts(cluster, job.onConflict);
  const hasKeys = cluster !== null && (await cluster.allSizes()).size > 0;
  const channel = target instanceof ImportChannel ? target : null;
  const ownKeys = channel === null ? new KeySet() : await Replayer.readOwnKeys(channel);
  const replayer = new Replayer({
    ...job,
    channel,
    ownKeys,
    factsOf: await loadFactsOf(),
    onUncertain: ({ name }, reason) =>
      report.leaveOut("notReplayed", toBytes(name), printable(reason)),
  });
  // An uncertain key has a wrong value, and nothing to copy the right one from.
  const removeUncertain = async (): Promise<void> => {
    await replayer.flush();
    await channel?.remove(firstKeys(replayer.uncertain, Infinity));
  };
  const replay = async (command: StreamCommand, unit: number): Promise<void> => {
    if (command.name === "function") {
      if (channel !== null) await runLibraryCommand(channel, command.words, report);
      report.changed++;
    } else if (!SWEEPING.has(command.name)) {
      if (!replayer.add(command, { atMs: Date.now(), unit })) leaveOutCommand(command, job);
    } else if (sweepsSelection(command, selection)) {
      requireSweepable(command, hasKeys, selection);
      await removeUncertain();
      if (channel !== null) await sweep(channel.cluster, command, selection);
      report.changed++;
    }
  };
  for (const file of files) {
    const readRest = async (source: ByteSource): Promise<void> => {
      const reader = new StreamReader(source.offset);
      try {
        while (!(await source.isAtEnd())) {
          for (const { commands, offset } of reader.read(await source.takeSome(PIECE_BYTES)))
            for (const command of commands.filter(isWrite)) await replay(command, offset);
          await replayer.flush();
        }
      } catch (error) {
        throw damaged(file, error);
      }
      if (reader.unfinishedBytes === 0) return;
      const where = `${file.name}, byte ${reader.offset}`;
      if (file !== files.at(-1)) throw new CliError("damaged", `${where}: the file is truncated`);
      report.problems.push(
        `${where}: the last command or transaction is truncated, or a length in it is corrupt; ${reader.unfinishedBytes} bytes were left out`,
      );
    };
    if (!file.hasSnapshot) await readRest(new ByteSource(file.open()));
    else await copyFile(job, file, target, { onKey: (key) => ownKeys.delete(key), readRest });
  }
  await removeUncertain();
}

/** Reports a command that Ferrite does not know, or that names no key. */
function leaveOutCommand({ name, words, database }: StreamCommand, job: ImportJob): void {
  const { selection, report } = job;
  if (selection.databaseOf(database) === null) return;
  if (!INDEX_COMMAND.test(name))
    report.leaveOutOnce("command", words.at(1) ?? Buffer.alloc(0), printable(name.toUpperCase()));
  else if (name.includes("create")) report.leftOutSearchIndexes++;
}

function requireSweepable({ name }: StreamCommand, hasKeys: boolean, selection: Selection): void {
  if (name === "swapdb" && !selection.hasAllDatabases)
    throw new CliError("refused", "the file has SWAPDB, so all of its databases must be imported");
  if (!hasKeys) return;
  const what = `the file has ${name.toUpperCase()}, which would also affect the cluster's own keys`;
  throw new CliError("refused", `${what}: import it into an empty cluster`);
}

/** Runs FLUSHALL, FLUSHDB or SWAPDB on every shard. @throws CliError */
async function sweep(
  cluster: Cluster,
  command: StreamCommand,
  selection: Selection,
): Promise<void> {
  const database = command.name === "flushdb" ? selection.databaseOf(command.database)! : 0;
  if (!cluster.topology.hasDatabase(database)) return;
  for (const shard of cluster.shards(database)) {
    const { repeats } = shard;
    await shard.askOne(...command.words);
    if (command.name !== "swapdb" || shard.repeats === repeats) continue;
    throw new CliError("refused", "SWAPDB may have run twice: empty the cluster and import again");
  }
}
