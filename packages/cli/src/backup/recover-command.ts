/**
 * `ferrite recover --from-survivor`: creates a new cluster from one node's disk, after permanent quorum loss or when
 * all nodes hang on one command.
 */
import type { CommandPosition, Survivor, LogRest } from "@ferrite/node/backup";
import { Command, Option, InvalidArgumentError } from "commander";
import { wholeNumber } from "../connection/connection-options.ts";
import { lossText } from "./losses.ts";
import { CliError, badArgument } from "../errors.ts";
import { readSettings, addSettingOptions } from "../start/given-settings.ts";
import type { World } from "../world.ts";
import { keyText } from "../terminal/key-text.ts";

const LABEL_WIDTH = 14;

/** @throws InvalidArgumentError */
export function readPlace(text: string): CommandPosition {
  const [, index, command] = /^([1-9]\d{0,14})\.([1-9]\d{0,8})$/.exec(text) ?? [];
  if (index !== undefined) return { index: Number(index), command: Number(command) };
  throw new InvalidArgumentError(
    "It must be a log position like 48211.1, as printed by --find-slower-than-ms or by a node in safe mode.",
  );
}

export function slowLines(rest: LogRest | null, timeoutMs: number): readonly string[] {
  if (rest === null) {
    return [`no command in this node's log takes more than ${timeoutMs} ms; nothing was changed`];
  }
  return [
    ...restLines("too slow", rest),
    `nothing was changed; --before ${positionText(rest.place)} recovers without these writes`,
  ];
}

export function restLines(label: string, rest: LogRest): readonly string[] {
  const { place, name, user, sizeBytes, timeMs, writesBehind, lastTimeMs } = rest;
  const what = name?.replace("|", " ").toUpperCase() ?? "a write that is not a keyspace command";
  const whose = user === null ? "" : ` of user ${keyText(Buffer.from(user, "latin1"))}`;
  const writes = writesBehind === 1 ? "1 write" : `${writesBehind} writes`;
  const laterS = ((lastTimeMs - timeMs) / 1000).toFixed(1);
  return [
    `${label.padEnd(LABEL_WIDTH)}${positionText(place)}: ${what}${whose}, ${sizeBytes} bytes, ${new Date(timeMs).toISOString()}`,
    `${"after it".padEnd(LABEL_WIDTH)}${writesBehind === 0 ? "no writes" : `${writes} within ${laterS} s`}`,
  ];
}

export function positionText({ index, command }: CommandPosition): string {
  return `${index}.${command}`;
}

/** A day. */
const COMMAND_MS_MAX = 86_400_000;

interface RecoverFlags extends Readonly<Record<string, unknown>> {
  readonly fromSurvivor?: boolean;
  readonly yesIGiveUpTheOtherMembers?: string;
  readonly findSlowerThanMs?: number;
  readonly before?: CommandPosition;
  readonly valuesFrom?: readonly string[];
}

const NOTES = `
Use this for disaster recovery after permanent quorum loss. If the failed nodes can still be started, start them
instead: that loses no data.

Run it on the stopped node with the most recent log, using that node's normal settings. The command shows what the disk
contains and asks you to confirm the cluster ID. The node then becomes a new single-node cluster. The old members are
rejected until they rejoin with empty data directories. Committed writes that never reached this node are lost. The
previous files are kept in the data directory, under before-recovery-1.

It also recovers a cluster whose nodes all hang on the same command at every start: --find-slower-than-ms identifies
the command, and --before discards it and everything after it.

Examples:
  $ ferrite recover --from-survivor --config /etc/ferrite/ferrite.conf
  $ ferrite recover --from-survivor --dir /var/lib/ferrite --yes-i-give-up-the-other-members CLUSTER-ID
  $ ferrite recover --from-survivor --dir /var/lib/ferrite --find-slower-than-ms 30000
  $ ferrite recover --from-survivor --dir /var/lib/ferrite --before 48211.1`;

export function recoverCommand(world: World): Command {
  const command = new Command("recover")
    .description("recover from one surviving node after permanent quorum loss")
    .requiredOption("--from-survivor", "recover from the data directory of this stopped node")
    .option("--config <file>", "the node's configuration file, in redis.conf syntax")
    .option(
      "--yes-i-give-up-the-other-members <cluster-id>",
      "confirm without a prompt, for scripts",
    )
    .addOption(
      new Option(
        "--find-slower-than-ms <ms>",
        "only report the first command in the log that takes longer than this",
      )
        .argParser(wholeNumber(COMMAND_MS_MAX))
        .conflicts(["before", "yesIGiveUpTheOtherMembers"]),
    )
    .option(
      "--before <place>",
      "discard the command at this log position and all later ones",
      readPlace,
    )
    .option(
      "--values-from <dir...>",
      "take corrupt cold values from these data directories of other stopped members",
    );
  return addSettingOptions(command)
    .addHelpText("after", NOTES)
    .action((options: RecoverFlags) => recover(world, options));
}

async function recover(world: World, options: RecoverFlags): Promise<void> {
  const { config } = readSettings(world, options);
  const { Recovery } = await import("@ferrite/node/backup");
  const { toStartupError, offlineLogger } = await import("./backup-problem.ts");
  try {
    using cleanup = new DisposableStack();
    const recovery = cleanup.adopt(new Recovery(config, offlineLogger(world, config)), (each) =>
      each.close(),
    );
    const { findSlowerThanMs, before = null } = options;
    if (recovery.isHalfDone) {
      if (findSlowerThanMs !== undefined) {
        const how = "run the command without --find-slower-than-ms to finish it";
        throw new CliError("dataDirectory", `a recovery of this directory was interrupted: ${how}`);
      }
      const { previousFilesDirectory } = recovery.finish();
      world.print(
        `finished the recovery that was interrupted; the old files are in ${previousFilesDirectory}`,
      );
      return;
    }
    if (findSlowerThanMs !== undefined) {
      const rest = await recovery.findSlowCommand(findSlowerThanMs);
      for (const line of slowLines(rest, findSlowerThanMs)) world.print(line);
      return;
    }
    const survivor = await recovery.read(before, options.valuesFrom);
    for (const line of survivorLines(survivor)) world.print(line);
    await confirmClusterId(world, survivor.genesis.clusterId, options.yesIGiveUpTheOtherMembers);
    const { clusterId, previousFilesDirectory } = await recovery.run(survivor);
    world.print(
      `${survivor.identity.name} is the new cluster ${clusterId}; the old files are in ${previousFilesDirectory}`,
    );
    world.print(
      "start this node, then add the others with empty data directories: ferrite member add " +
        "NAME",
    );
    if (survivor.salvaged.lostKeys + survivor.omitted.length > 0) {
      throw new CliError(
        "damaged",
        "the cluster was recovered, but without the lost keys and omitted commands that are listed above",
      );
    }
  } catch (error) {
    throw toStartupError(error, config);
  }
}

/** The term and index let an operator choose the most up-to-date of several survivors. */
export function survivorLines(survivor: Survivor): readonly string[] {
  const { identity, genesis, machine, commitIndex, lacksEntries, leftOut, salvaged } = survivor;
  const others = machine.members
    .all()
    .map(({ record }) => record.name)
    .filter((name) => name !== identity.name);
  const uncertain = machine.appliedIndex - commitIndex;
  const lines = [
    `cluster       ${genesis.clusterId}`,
    `this node     ${identity.name}`,
    `abandoned     ${others.join(", ") || "none"}`,
    `contains      ${machine.keyspace.size} keys, up to term ${machine.appliedTerm}, index ${machine.appliedIndex}`,
    `last write    ${new Date(machine.timeMs).toISOString()}`,
    ...(leftOut === null ? [] : restLines("discarded", leftOut)),
  ];
  const add = (label: string, text: string): number => lines.push(label.padEnd(LABEL_WIDTH) + text);
  const { problems, lostKeys } = salvaged;
  const prefer = "prefer another survivor";
  if (uncertain > 0) {
    const why = "this node never learned whether they were committed. They are kept";
    add("unconfirmed", `the last ${uncertain} entries: ${why}`);
  }
  if (lacksEntries)
    add("incomplete", `this disk was corrupt and has not been fully repaired: ${prefer}`);
  for (const problem of problems) add("corrupt", problem);
  if (lostKeys > 0) {
    const fix = problems.length > 0 ? "name another survivor with --values-from" : prefer;
    add("lost", `${lostKeys} keys, whose values on disk are unreadable: ${fix}`);
    add("lost keys", survivor.lostKeyList);
    for (const part of survivor.lostParts) add("only a part", lossText(part));
  }
  for (const place of survivor.omitted)
    add("omitted", `the command at ${positionText(place)}, which needs an unreadable value`);
  return lines;
}

/** @throws CliError unless the operator types the ID, or has given it */
export async function confirmClusterId(
  world: World,
  clusterId: string,
  given: string | undefined,
): Promise<void> {
  if (given === undefined && !world.input.isTerminal) {
    throw badArgument(
      "nothing was changed: there is no terminal to prompt for confirmation. Pass " +
        `--yes-i-give-up-the-other-members ${clusterId}`,
    );
  }
  const typed =
    given ?? (await world.input.readHidden("To abandon the other members, type the cluster ID: "));
  if (typed.trim() === clusterId) return;
  throw badArgument("nothing was changed: that is not the ID of this cluster");
}
