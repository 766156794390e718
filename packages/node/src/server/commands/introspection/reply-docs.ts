/** Commands as COMMAND DOCS describes them. */
import type { CommandArgument, CommandSpec } from "../../../engine/commands/command.ts";
import { mapOf, setOf, wordSet, type ReplyValue } from "../replies.ts";

export function docsOf(commands: readonly CommandSpec[]): ReplyValue {
  return mapOf(commands.map((command) => [command.name, commandDocs(command)]));
}

function commandDocs(command: CommandSpec): ReplyValue {
  const { complexity, docFlags, history } = command;
  return {
    summary: command.summary,
    since: command.since,
    group: command.group,
    complexity: complexity === "" ? undefined : complexity,
    doc_flags: docFlags && wordSet(docFlags),
    deprecated_since: command.deprecatedSince,
    replaced_by: command.replacedBy,
    history: history && setOf(history),
    arguments: command.arguments.length > 0 ? command.arguments.map(argumentDocs) : undefined,
    subcommands: command.kind === "container" ? docsOf(command.subcommands) : undefined,
  };
}

function argumentDocs(argument: CommandArgument): ReplyValue {
  const { name, displayText = name, flags, arguments: inner } = argument;
  return {
    name,
    type: argument.type,
    display_text: inner === undefined ? displayText : undefined,
    key_spec_index: argument.keySpecIndex,
    token: argument.token,
    summary: argument.summary,
    since: argument.since,
    deprecated_since: argument.deprecatedSince,
    flags: flags && wordSet(flags),
    value: argument.value,
    arguments: inner?.map(argumentDocs),
  };
}
