/**
 * Parses the `syntax` of a command's declaration into the arguments that COMMAND DOCS reports. The notation is that of
 * the Redis manual, with the names and types that COMMAND DOCS adds:
 *
 *     member                 a string; `key` is a key
 *     count:integer          a value of another type; keys take the key specifications in order, or the one at `#2`
 *     addr(ip:port)          a value that help texts show under another name
 *     NX                     a keyword, which is any word without lower-case letters; `CH(change)` names it
 *     COUNT count            a keyword that introduces a value or a group; `<NX> count` keeps the two apart
 *     <point: x y>           a named block
 *     <order: ASC | DESC>    a named choice
 *     [...]                  like <...>, but optional
 *     member...              repeats; `<GET pattern>...` repeats the keyword too
 *     [CH]@6.2.0             exists since that version; `!6.2.0` means deprecated since then
 */
import type { CommandArgument } from "./command.ts";

const TOKEN = /[[\]<>|]|\.\.\.|[@!][\d.]+|(?:[^\s[\]<>|@!.]|\.(?!\.\.))+/g;
const VALUE =
  /^(?<name>[\w=~*$][^(:#]*)(?:\((?<alias>.+)\))?(?::(?<type>[a-z-]+))?(?:#(?<index>\d))?$/;
const KEYWORD = /^[^a-z[\]<>|(]+(?:\(.+\))?$/;

export function parseSyntax(syntax: string): CommandArgument[] {
  const tokens: string[] = syntax.match(TOKEN) ?? [];
  let keyCount = 0;
  const take = (pattern: RegExp): string | undefined =>
    pattern.test(tokens[0] ?? "") ? tokens.shift() : undefined;
  const fail = (): never => {
    throw new Error(`the syntax '${syntax}' is malformed before '${tokens.join(" ")}'`);
  };

  function word(): CommandArgument {
    const text = take(VALUE) ?? fail();
    const { name, alias, type, index } = VALUE.exec(text)!.groups!;
    if (KEYWORD.test(text))
      return { name: alias ?? name.toLowerCase(), type: "pure-token", token: name };
    const isKey = (type ?? name) === "key";
    return {
      name,
      type: (type ?? (isKey ? "key" : "string")) as CommandArgument["type"],
      ...(alias !== undefined && { displayText: alias }),
      ...((isKey || index !== undefined) && { keySpecIndex: Number(index ?? keyCount++) }),
    };
  }

  function group(end: RegExp): CommandArgument {
    const name = take(/.:$/)?.slice(0, -1);
    const parts = [argument()];
    const type = tokens[0] === "|" ? "oneof" : "block";
    while (take(end) === undefined) {
      if (type === "oneof" && take(/^\|$/) === undefined) fail();
      parts.push(argument());
    }
    if (name !== undefined) return { name, type, arguments: parts };
    return parts.length === 1 ? parts[0] : fail();
  }

  function argument(): CommandArgument {
    const introduces = KEYWORD.test(tokens[0] ?? "") && /^[a-z<]/.test(tokens[1] ?? "");
    const token = introduces ? tokens.shift() : undefined;
    const bracket = take(/^[[<]$/);
    const inner = bracket === undefined ? word() : group(bracket === "[" ? /^]$/ : /^>$/);
    const flags = [...(inner.flags ?? [])];
    if (bracket === "[") flags.unshift("optional");
    if (take(/^\.\.\.$/) !== undefined) {
      flags.push("multiple");
      if (bracket !== undefined && inner.token !== undefined) flags.push("multiple_token");
    }
    const since = take(/^@/)?.slice(1);
    const deprecatedSince = take(/^!/)?.slice(1);
    return {
      ...inner,
      ...(token !== undefined && { token }),
      ...(flags.length > 0 && { flags }),
      ...(since !== undefined && { since }),
      ...(deprecatedSince !== undefined && { deprecatedSince }),
    };
  }

  const all: CommandArgument[] = [];
  while (tokens.length > 0) all.push(argument());
  return all;
}
