import type { CommandCatalogue, CommandEntry } from "@ferrite/acl";
import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeContext, EdgeCommand } from "../command.ts";
import { quotedArgument } from "../registry/refusal.ts";
import { replyByteStrings } from "./byte-string.ts";
import { subcommandSyntaxText } from "../registry/subcommand-syntax.ts";

/** ACL CAT [categoryname] */
export const aclCat: EdgeCommand = {
  kind: "edge",
  name: "acl|cat",
  summary: "Lists the categories of commands, or the commands of one",
  complexity: "O(1): their number is fixed",
  since: "6.0.0",
  group: "server",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [{ name: "categoryname", type: "string", flags: ["optional"] }],
  run: runCat,
};

function runCat({ argv, reply, server }: EdgeContext): void {
  const { catalogue } = server.access;
  if (argv.count === 2) return replyByteStrings(reply, catalogue.categories);
  if (argv.count > 3) return reply.error(subcommandSyntaxText(argv, "ACL"));
  const category = argv.latin1(2).toLowerCase();
  if (!catalogue.categories.includes(category)) {
    return reply.error(`ERR Unknown category '${quotedArgument(argv, 2)}'`);
  }
  return replyByteStrings(reply, commandsIn(catalogue, category));
}

/** Sub-commands follow their container, which may be of another category. */
function commandsIn(catalogue: CommandCatalogue, category: string): string[] {
  const isIn = ({ categories, isForeseen }: CommandEntry): boolean =>
    isForeseen !== true && categories.includes(category);
  return catalogue.commands
    .flatMap((command) => [command, ...command.subcommands])
    .filter(isIn)
    .map(({ name }) => name);
}
