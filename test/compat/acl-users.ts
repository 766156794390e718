/**
 * Compares ACL LIST and ACL GETUSER of both servers by meaning. The two drop
 * different redundant command rules, so the commands that the rules allow are compared. Everything else is compared as is, and each ACL LIST
 * line must agree with ACL GETUSER.
 */
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import type { ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { textsOf } from "./acl-vocabulary.ts";
import { encodeWords } from "./requests.ts";
import type { Session } from "./target.ts";

/** Ferrite prints this flag, which has no effect, only if a rule has set it. */
const DEFAULT_FLAG = "sanitize-payload";

interface Selector {
  readonly commands: string;
  readonly keys: string;
  readonly channels: string;
}

interface Described extends Selector {
  readonly flags: readonly string[];
  readonly passwordCount: number;
  readonly selectors: readonly Selector[];
  /** The user's line in ACL LIST, with the passwords masked. */
  readonly line: string;
}

/** Returns the differences between the two servers' users. */
export async function compareUsers(
  theirs: Session,
  ours: Session,
): Promise<{ readonly differences: readonly string[]; readonly compared: number }> {
  const [expected, actual] = await Promise.all([describeAll(theirs), describeAll(ours)]);
  const names = [...expected.keys()];
  const differences = [...actual.keys()].join() === names.join() ? [] : ["other users are listed"];
  for (const name of names) {
    const own = expected.get(name)!;
    const their = actual.get(name);
    if (their === undefined) continue;
    const read = await withMeaning(theirs, their);
    const isComposed = [own, their].every((user) => compose(name, user) === user.line);
    if (isComposed && compose(name, await withMeaning(theirs, own)) === compose(name, read))
      continue;
    differences.push(
      [`user ${JSON.stringify(name)}`, `  redis:   ${own.line}`, `  ferrite: ${their.line}`].join(
        "\n",
      ),
    );
  }
  return { differences, compared: names.length };
}

/** Every user by its name, in the order of ACL LIST. */
async function describeAll(session: Session): Promise<Map<string, Described>> {
  const [list, users] = await session.exchange([
    encodeWords(["ACL", "LIST"]),
    encodeWords(["ACL", "USERS"]),
  ]);
  const lines = textsOf(readReply(list)!.node);
  const described = new Map<string, Described>();
  for (const [at, name] of textsOf(readReply(users)!.node).entries()) {
    const [reply] = await session.exchange([encodeWords(["ACL", "GETUSER", name])]);
    const fields = fieldsOf(readReply(reply)!.node);
    described.set(name, {
      ...selectorOf(fields),
      flags: textsOf(fields.get("flags")!).filter((flag) => flag !== DEFAULT_FLAG),
      passwordCount: textsOf(fields.get("passwords")!).length,
      selectors: itemsOf(fields.get("selectors")!).map((item) => selectorOf(fieldsOf(item))),
      line: withoutPasswords(lines[at] ?? "", `user ${name} `),
    });
  }
  return described;
}

function withoutPasswords(line: string, prefix: string): string {
  if (!line.startsWith(prefix)) return line;
  const rules = line
    .slice(prefix.length)
    .replace(` ${DEFAULT_FLAG}`, "")
    .replaceAll(/(?<= |^)#\S+/g, "#");
  // Ferrite quotes a pattern that would otherwise close a selector.
  return prefix + plainPattern(rules.replaceAll(/"([^" ]*\))"/g, "$1"));
}

/** Returns the user with the allowed commands in place of its command rules. */
async function withMeaning(theirs: Session, user: Described): Promise<Described> {
  const selectors: Selector[] = [];
  for (const selector of user.selectors) {
    selectors.push({ ...selector, commands: await allowedBy(theirs, selector.commands) });
  }
  return { ...user, commands: await allowedBy(theirs, user.commands), selectors };
}

const commandLists = new Map<string, readonly string[]>();

/** The commands of a category in redis-server. */
async function commandsOf(theirs: Session, category: string): Promise<readonly string[]> {
  if (!commandLists.has(category)) {
    const request = category === "all" ? ["COMMAND", "LIST"] : ["ACL", "CAT", category];
    const [reply] = await theirs.exchange([encodeWords(request)]);
    commandLists.set(category, textsOf(readReply(reply)!.node));
  }
  return commandLists.get(category)!;
}

/** Applies the rules in order, and lists the commands, subcommands and first arguments that they allow. */
async function allowedBy(theirs: Session, rules: string): Promise<string> {
  const all = await commandsOf(theirs, "all");
  let allowed: string[] = [];
  for (const rule of rules.toLowerCase().split(" ")) {
    const name = rule.slice(1);
    const named = new Set(name.startsWith("@") ? await commandsOf(theirs, name.slice(1)) : [name]);
    const isCovered = (each: string): boolean => named.has(each) || named.has(each.split("|")[0]);
    const isFirstArgument = !name.startsWith("@") && !all.includes(name);
    if (isFirstArgument && allowed.includes(name.split("|")[0])) continue;
    allowed = allowed.filter((each) => !isCovered(each));
    if (rule.startsWith("+")) allowed.push(...(isFirstArgument ? [name] : all.filter(isCovered)));
  }
  return allowed.toSorted().join();
}

/** Builds the expected ACL LIST line from ACL GETUSER. */
function compose(name: string, user: Described): string {
  const passwords = Array.from({ length: user.passwordCount }, () => "#");
  const selectors = user.selectors.map((selector) => `(${composeSelector(selector)})`);
  return ["user", name, ...user.flags, ...passwords, composeSelector(user), ...selectors].join(" ");
}

function composeSelector({ keys, channels, commands }: Selector): string {
  const reset = channels === "&*" ? "" : "resetchannels";
  return [keys, reset, channels, commands].filter((part) => part !== "").join(" ");
}

function selectorOf(fields: ReadonlyMap<string, ReplyNode>): Selector {
  const text = (name: string): string => {
    const node = fields.get(name);
    return node?.kind === "bulk" ? (node.text ?? "") : "";
  };
  return {
    commands: text("commands"),
    keys: plainPattern(text("keys")),
    channels: text("channels"),
  };
}

/** Redis prints `%RW~*` as `~*`, although it parses the two differently. */
function plainPattern(text: string): string {
  return text.replaceAll(/(?<=^|[ (])%RW~\*(?=$|[ )])/g, "~*");
}

/** A map, or an array of names and values. */
function fieldsOf(node: ReplyNode): ReadonlyMap<string, ReplyNode> {
  const items = itemsOf(node);
  const fields = new Map<string, ReplyNode>();
  for (let at = 0; at + 1 < items.length; at += 2) {
    const name = items[at];
    if (name.kind === "bulk" && name.text !== null) fields.set(name.text, items[at + 1]);
  }
  return fields;
}

function itemsOf(node: ReplyNode): readonly ReplyNode[] {
  if (node.kind !== "aggregate" || node.items === null) throw new Error("not an array or map");
  return node.items;
}
