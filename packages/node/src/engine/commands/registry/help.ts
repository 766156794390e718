/** The reply of a container's HELP subcommand, in Redis's layout. */
import type { Reply } from "../../resp/reply.ts";
import type { EdgeCommand, CommandFacts } from "../command.ts";
import { stateless } from "../builders.ts";
import { hasRedis88Texts } from "../../replay/level-rules.ts";

/** `lines` has each subcommand in capitals, followed by its indented description. */
export function replyHelp(
  { reply, featureLevel }: { readonly reply: Reply; readonly featureLevel?: number },
  container: string,
  lines: readonly string[],
): void {
  reply.array(lines.length + 3);
  reply.simple(`${container} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`);
  for (const line of lines) reply.simple(line);
  reply.simple("HELP");
  reply.simple(hasRedis88Texts(featureLevel) ? "    Print this help." : "    Prints this help.");
}

/** The HELP subcommand of a container. */
export function helpCommand(
  container: string,
  facts: Pick<CommandFacts, "group" | "since"> &
    Partial<Pick<CommandFacts, "needsLevel" | "categories">>,
  lines: readonly string[],
): EdgeCommand {
  return stateless(`${container}|help`, facts, {
    summary: "Returns help text for the subcommands",
    flags: ["loading", "stale"],
    run: (context) => replyHelp(context, container.toUpperCase(), lines),
  });
}
