/** `ferrite recover --from-survivor`: most members are gone for good, or all are held by one command, and one disk goes on. */
import type { LogPlace, Survivor } from "@ferrite/node/backup";
import { Command, Option } from "commander";
import { wholeNumber } from "../connection/connection-options.ts";
import { CliError } from "../errors.ts";
import { readSettings } from "../start/given-settings.ts";
import { addSettingOptions } from "../start/setting-options.ts";
import type { World } from "../world.ts";
import { readPlace, restLines, slowLines } from "./log-rest-text.ts";

/** A day. */
const COMMAND_MS_MAX = 86_400_000;

interface RecoverFlags extends Readonly<Record<string, unknown>> {
  readonly fromSurvivor?: boolean;
  readonly yesIGiveUpTheOtherMembers?: string;
  readonly findSlowerThanMs?: number;
  readonly before?: LogPlace;
}

const NOTES = `
For a cluster whose majority does not come back. As long as it may, start those nodes instead: nothing is lost then.

Run it on the stopped node that is furthest, with the settings that it starts with. It shows what that disk holds, and
asks for the id of the cluster. The node then goes on as a new cluster of one; the old members are refused from then on, and
join with empty data directories. What the lost majority had agreed on and this node never heard is lost. The files of
before stay in the data directory, in before-recovery-1.

Also for a cluster whose nodes are all held by a command that does not end, again at each start: --find-slower-than-ms says
which it is, and --before goes on without it.

Examples:
  $ ferrite recover --from-survivor --config /etc/ferrite/ferrite.conf
  $ ferrite recover --from-survivor --dir /var/lib/ferrite --yes-i-give-up-the-other-members CLUSTER-ID
  $ ferrite recover --from-survivor --dir /var/lib/ferrite --find-slower-than-ms 30000
  $ ferrite recover --from-survivor --dir /var/lib/ferrite --before 48211.1`;

export function recoverCommand(world: World): Command {
  const command = new Command("recover")
    .description("go on from one disk when the majority is lost for good")
    .requiredOption("--from-survivor", "from the data directory of this stopped node")
    .option("--config <file>", "the settings of the node, in redis.conf syntax")
    .option("--yes-i-give-up-the-other-members <cluster-id>", "for scripts: do not ask")
    .addOption(
      new Option(
        "--find-slower-than-ms <ms>",
        "only name the first command of the log that takes longer",
      )
        .argParser(wholeNumber(COMMAND_MS_MAX))
        .conflicts(["before", "yesIGiveUpTheOtherMembers"]),
    )
    .option("--before <place>", "leave out that command of the log, and all behind it", readPlace);
  addSettingOptions(command);
  return command
    .addHelpText("after", NOTES)
    .action((options: RecoverFlags) => recover(world, options));
}

async function recover(world: World, options: RecoverFlags): Promise<void> {
  const { config } = readSettings(world, options);
  const { Recovery } = await import("@ferrite/node/backup");
  const { asAtStart } = await import("./backup-problem.ts");
  const { offlineLogger } = await import("./offline-logger.ts");
  try {
    const recovery = new Recovery(config, offlineLogger(world, config));
    try {
      const { findSlowerThanMs, before = null } = options;
      if (recovery.isHalfDone) {
        if (findSlowerThanMs !== undefined) {
          const how = "without --find-slower-than-ms it is finished";
          throw new CliError(
            "dataDirectory",
            `a recovery of this directory was broken off: ${how}`,
          );
        }
        const { asideDirectory } = recovery.finish();
        world.print(
          `finished the recovery that was broken off; the old files are in ${asideDirectory}`,
        );
        return;
      }
      if (findSlowerThanMs !== undefined) {
        const rest = await recovery.findSlowCommand(findSlowerThanMs);
        for (const line of slowLines(rest, findSlowerThanMs)) world.print(line);
        return;
      }
      const survivor = await recovery.read(before);
      for (const line of survivorLines(survivor)) world.print(line);
      await confirm(world, survivor.genesis.clusterId, options.yesIGiveUpTheOtherMembers);
      const { clusterId, asideDirectory } = await recovery.run(survivor);
      world.print(
        `${survivor.identity.name} is the new cluster ${clusterId}; the old files are in ${asideDirectory}`,
      );
      world.print(
        "start it, then let the others join with empty data directories: ferrite member add NAME",
      );
    } finally {
      recovery.close();
    }
  } catch (error) {
    throw asAtStart(error, config);
  }
}

/** By term, then index, people see which of several survivors is furthest. */
export function survivorLines(survivor: Survivor): readonly string[] {
  const { identity, genesis, machine, commitIndex, lacksEntries, leftOut } = survivor;
  const others = machine.members
    .all()
    .map(({ record }) => record.name)
    .filter((name) => name !== identity.name);
  const uncertain = machine.appliedIndex - commitIndex;
  return [
    `cluster       ${genesis.clusterId}`,
    `this node     ${identity.name}`,
    `given up      ${others.join(", ") || "nobody"}`,
    `holds         ${machine.keyspace.size} keys, up to term ${machine.appliedTerm}, index ${machine.appliedIndex}`,
    `last write    ${new Date(machine.timeMs).toISOString()}`,
    ...(leftOut === null ? [] : restLines("left out", leftOut)),
    ...(uncertain > 0
      ? [
          `not certain   the last ${uncertain} entries: this node never heard that they were agreed. They are kept`,
        ]
      : []),
    ...(lacksEntries
      ? [
          "incomplete    this disk was damaged and has not got back all it had: rather take another survivor",
        ]
      : []),
  ];
}

async function confirm(world: World, clusterId: string, given: string | undefined): Promise<void> {
  if (given === undefined && !world.input.isTerminal) {
    throw new CliError(
      "badArgument",
      `nothing was changed: there is no terminal to ask. Say --yes-i-give-up-the-other-members ${clusterId}`,
    );
  }
  const typed =
    given ??
    (await world.input.readHidden("To give up the other members type the id of the cluster: "));
  if (typed.trim() === clusterId) return;
  throw new CliError("badArgument", "nothing was changed: that is not the id of this cluster");
}
