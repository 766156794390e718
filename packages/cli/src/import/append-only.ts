/** Imports an append-only file, or the files that the manifest of an `appendonlydir` lists. */
import { readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { CliError, badArgument } from "../errors.ts";
import { ByteSource } from "../rdb/byte-source.ts";
import { keyText } from "../terminal/key-text.ts";
import { printable } from "../terminal/table.ts";
import type { World } from "../world.ts";
import {
  checkFile,
  copyFile,
  snapshotOptions,
  damaged,
  findRdbFile,
  type CopyOptions,
  type Sessions,
  type RdbFile,
} from "./copy-file.ts";
import { requireNoConflicts, type DatabaseSessions } from "./database-sessions.ts";
import { ImportReport } from "./import-report.ts";
import { firstKeys, toBytes, DATABASES } from "./keys.ts";
import { runLibraryCommand } from "./key-writer.ts";
import { channelSessions, ImportChannel } from "./replay/import-channel.ts";
import {
  INDEX_COMMAND,
  isReplayed,
  isWrite,
  loadFactsOf,
  Replayer,
  SWEEPING,
  plainWrites,
  type FactsOf,
} from "./replay/replayer.ts";
import { StreamReader, type StreamCommand, type Unit } from "./replay/stream-reader.ts";

const PIECE_BYTES = 256 * 1024;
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
      const words = Array.from(line.matchAll(/"((?:\\.|[^"\\])*)"|\S+/g), ([word, quoted]) =>
        word.startsWith('"') ? unescaped(quoted) : word,
      );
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

function unescaped(text: string): string {
  return text.replaceAll(/\\(?:x([\da-f]{2})|(.))/g, (_, hex?: string, other?: string) =>
    hex === undefined ? other! : String.fromCodePoint(Number.parseInt(hex, 16)),
  );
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

/** Passes the commands after each file's snapshot to `take`. @throws CliError damaged */
async function readParts(
  files: readonly InputFile[],
  report: ImportReport,
  readSnapshot: (
    file: InputFile,
    readRest: (source: ByteSource) => Promise<void>,
  ) => Promise<unknown>,
  take: (units: readonly Unit[]) => Promise<void> | void,
): Promise<void> {
  for (const file of files) {
    const readRest = async (source: ByteSource): Promise<void> => {
      const reader = new StreamReader(source.offset);
      try {
        while (!(await source.isAtEnd()))
          await take(reader.read(await source.takeSome(PIECE_BYTES)));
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
    await (file.hasSnapshot ? readSnapshot(file, readRest) : readRest(new ByteSource(file.open())));
  }
}

/** Reads the files and writes nothing. A dry run passes its sessions. @throws CliError damaged, or refused for what `cluster` cannot take */
export async function checkAppendOnly(
  world: World,
  files: readonly InputFile[],
  options: CopyOptions,
  cluster?: DatabaseSessions,
  dryRun?: Sessions,
): Promise<ImportReport> {
  const report = new ImportReport(options.names);
  const factsOf = await loadFactsOf();
  const hasKeys = cluster !== undefined && (await requireNoConflicts(cluster, options.onConflict));
  await readParts(
    files,
    report,
    (file, readRest) => {
      const reading = {
        ...options,
        ...snapshotOptions(options.onConflict, () => undefined),
        readRest,
      };
      return dryRun === undefined
        ? checkFile(world, file, reading, cluster, report)
        : copyFile(world, file, reading, dryRun, report);
    },
    (units) => {
      for (const command of units.flatMap(({ commands }) => commands).filter(isWrite)) {
        if (SWEEPING.has(command.name)) requireNoOwnKeys(hasKeys, command);
        else if (command.name !== "function") checkCommand(command, factsOf, report, cluster);
        report.changed++;
      }
    },
  );
  return report;
}

function checkCommand(
  command: StreamCommand,
  factsOf: FactsOf,
  report: ImportReport,
  cluster?: DatabaseSessions,
): void {
  const words = plainWrites(command, 0).at(0);
  if (words === undefined) return;
  const facts = factsOf(words);
  if (facts === null || facts.keys.length === 0) return leaveOutCommand(command, report);
  cluster?.requireDatabase(command.database);
  const key = words[facts.keys[0].index];
  if (command.database >= DATABASES)
    report.leaveOutOnce("changedElsewhere", key, String(command.database));
  else if (!isReplayed(facts))
    report.leaveOutOnce("notReplayed", key, `${command.name.toUpperCase()} cannot be replayed`);
}

/** Reports a command that Ferrite does not know, or that names no key. */
function leaveOutCommand({ name, words }: StreamCommand, report: ImportReport): void {
  if (!INDEX_COMMAND.test(name))
    report.leaveOutOnce("command", words.at(1) ?? Buffer.alloc(0), printable(name.toUpperCase()));
  else if (name.includes("create")) report.leftOutSearchIndexes++;
}

function requireNoOwnKeys(hasKeys: boolean, { name }: StreamCommand): void {
  if (!hasKeys) return;
  const what = `the file has ${name.toUpperCase()}, which would also affect the cluster's own keys`;
  throw new CliError("refused", `${what}: import it into an empty cluster`);
}

/** @throws CliError */
export async function copyAppendOnly(
  world: World,
  files: readonly InputFile[],
  options: CopyOptions,
  cluster: DatabaseSessions,
): Promise<ImportReport> {
  const report = new ImportReport(options.names);
  const hasKeys = await requireNoConflicts(cluster, options.onConflict);
  const factsOf = await loadFactsOf();
  const channel = await ImportChannel.open(cluster);
  try {
    const ownKeys = await Replayer.readOwnKeys(channel);
    const replayer = new Replayer({
      channel,
      report,
      factsOf,
      ownKeys,
      onUncertain: ({ name }, reason) =>
        report.leaveOut("notReplayed", toBytes(name), printable(reason)),
    });
    // An uncertain key has a wrong value, and nothing to copy the right one from.
    const removeUncertain = async (): Promise<void> => {
      await replayer.flush();
      await channel.remove(firstKeys(replayer.uncertain, Infinity));
    };
    const replay = async (units: readonly Unit[]): Promise<void> => {
      for (const { commands, offset } of units) {
        for (const command of commands.filter(isWrite)) {
          report.changed++;
          if (command.name === "function")
            await runLibraryCommand(cluster.first, command.words, report);
          else if (SWEEPING.has(command.name)) {
            requireNoOwnKeys(hasKeys, command);
            await removeUncertain();
            await sweep(cluster, command);
          } else if (!replayer.add(command, { atMs: Date.now(), unit: offset }))
            leaveOutCommand(command, report);
        }
      }
      await replayer.flush();
    };
    const snapshot = {
      ...options,
      ...snapshotOptions(options.onConflict, (key) => void ownKeys.delete(key)),
    };
    const sessions = channelSessions(channel);
    await readParts(
      files,
      report,
      (file, readRest) => copyFile(world, file, { ...snapshot, readRest }, sessions, report),
      replay,
    );
    await removeUncertain();
  } finally {
    report.leaveOutEvicted(await channel.close());
  }
  return report;
}

/** Runs FLUSHALL, FLUSHDB or SWAPDB on every shard. @throws CliError */
async function sweep(
  cluster: DatabaseSessions,
  { name, words, database }: StreamCommand,
): Promise<void> {
  if (name === "flushdb" && !cluster.hasDatabase(database)) return;
  for (const shard of await cluster.shards(name === "flushdb" ? database : 0)) {
    const { repeats } = shard;
    await shard.askOne(...words);
    if (name !== "swapdb" || shard.repeats === repeats) continue;
    throw new CliError("refused", "SWAPDB may have run twice: empty the cluster and import again");
  }
}
