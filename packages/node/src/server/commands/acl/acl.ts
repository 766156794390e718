/** The ACL container, and its subcommands CAT, GENPASS, WHOAMI and HELP. */
import type { CommandCatalogue, CommandEntry } from "@ferrite/acl";
import { parseInteger } from "../../../engine/commands/arguments/integer.ts";
import { container } from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER } from "../../../engine/commands/error-texts.ts";
import { quotedArgument, subcommandSyntaxText } from "../../../engine/commands/registry/refusal.ts";
import {
  aclDeluser,
  aclGetuser,
  aclList,
  aclLoad,
  aclSave,
  aclSetuser,
  aclUsers,
} from "./user-commands.ts";
import { aclDryrun, aclExplain, aclLog } from "./permission-commands.ts";
import { bytesOf, replyValue } from "../replies.ts";
import { helpCommand } from "../../../engine/commands/registry/help.ts";

const FACTS = { group: "server", since: "6.0.0", flags: ["noscript", "loading", "stale"] } as const;

const aclCat: EdgeCommand = edge("acl|cat", FACTS, {
  summary: "Lists the categories of commands, or the commands of one",
  complexity: "O(1): their number is fixed",
  syntax: "[category]",
  run({ argv, reply, server }) {
    const { catalogue } = server.access;
    if (argv.count === 2) return replyValue(reply, catalogue.categories);
    if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "ACL"));
    const category = argv.latin1(2).toLowerCase();
    if (!catalogue.categories.includes(category)) {
      return reply.error(`ERR Unknown category '${quotedArgument(argv, 2)}'`);
    }
    return replyValue(reply, commandsIn(catalogue, category));
  },
});

/** Lists subcommands after their container, which may be in another category. */
function commandsIn(catalogue: CommandCatalogue, category: string): string[] {
  const isIn = ({ categories, isForeseen }: CommandEntry): boolean =>
    isForeseen !== true && categories.includes(category);
  return catalogue.commands
    .flatMap((command) => [command, ...command.subcommands])
    .filter(isIn)
    .map(({ name }) => name);
}

const BITS_DEFAULT = 256;
const BITS_MAX = 4096;
const BITS_PER_DIGIT = 4;
const OUT_OF_RANGE =
  "ERR ACL GENPASS argument must be the number of bits for the output password, " +
  `a positive number up to ${BITS_MAX}`;

const aclGenpass: EdgeCommand = edge("acl|genpass", FACTS, {
  summary: "Generates a random password",
  syntax: "[bits:integer]",
  run({ argv, reply, server }) {
    if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "ACL"));
    let bits: number | bigint = BITS_DEFAULT;
    if (argv.count === 3) {
      const given = parseInteger(argv.buffer, argv.starts[2], argv.ends[2]);
      if (given === null) return reply.error(NOT_AN_INTEGER);
      if (given < 1 || given > BITS_MAX) return reply.error(OUT_OF_RANGE);
      bits = given;
    }
    const digits = Math.ceil(Number(bits) / BITS_PER_DIGIT);
    const random = server.randomBytes(Math.ceil(digits / 2));
    return reply.bulkText(random.toString("hex").slice(0, digits));
  },
});

const aclWhoami: EdgeCommand = edge("acl|whoami", FACTS, {
  summary: "Returns the username of the connection",
  run: ({ reply, client }) => replyValue(reply, client.user === null ? null : bytesOf(client.user)),
});

/** ACL HELP: the text of Redis, plus EXPLAIN. */
const aclHelp: EdgeCommand = helpCommand("acl", { group: "server", since: "6.0.0" }, [
  "CAT [<category>]",
  "    List all commands that belong to <category>, or all command categories",
  "    when no category is specified.",
  "DELUSER <username> [<username> ...]",
  "    Delete a list of users.",
  "DRYRUN <username> <command> [<arg> ...]",
  "    Returns whether the user can execute the given command without executing the command.",
  "EXPLAIN <username> <command> [<arg> ...]",
  "    Returns which rules decide whether the user can execute the given command.",
  "GETUSER <username>",
  "    Get the user's details.",
  "GENPASS [<bits>]",
  "    Generate a secure 256-bit user password. The optional `bits` argument can",
  "    be used to specify a different size.",
  "LIST",
  "    Show users details in config file format.",
  "LOAD",
  "    Reload users from the ACL file.",
  "LOG [<count> | RESET]",
  "    Show the ACL log entries.",
  "SAVE",
  "    Save the current config to the ACL file.",
  "SETUSER <username> <attribute> [<attribute> ...]",
  "    Create or modify a user with the specified attributes.",
  "USERS",
  "    List all the registered usernames.",
  "WHOAMI",
  "    Return the current connection username.",
]);

export const acl: ContainerCommand = container("acl", "server", {
  summary: "A container for commands that manage users and their rules",
  since: "6.0.0",
  subcommands: [
    aclCat,
    aclDeluser,
    aclDryrun,
    aclExplain,
    aclGenpass,
    aclGetuser,
    aclHelp,
    aclList,
    aclLoad,
    aclLog,
    aclSave,
    aclSetuser,
    aclUsers,
    aclWhoami,
  ],
});
