/** The reply of a container's HELP subcommand, in Redis's layout. */
import type { Reply } from "../../resp/reply.ts";

/** `lines` has each subcommand in capitals, followed by its indented description. */
export function replyHelp(
  { reply }: { readonly reply: Reply },
  container: string,
  lines: readonly string[],
): void {
  reply.array(lines.length + 3);
  reply.simple(`${container} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`);
  for (const line of lines) reply.simple(line);
  reply.simple("HELP");
  reply.simple("    Print this help.");
}
