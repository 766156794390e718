/** ACL EXPLAIN: reports, for each of a user's selectors, the rules that allow or deny a request. */
import { KeyAccess, Verdict, ALL_DATABASES, type AccessRequest } from "./access-request.ts";
import { ruleToken } from "./command-rules.ts";
import type { CompiledSelector, User } from "./compiled-user.ts";
import type { SelectorDefinition } from "./selector-definition.ts";
import { escapeBytes } from "./tokens.ts";

/** The decision for one part of the request. */
export interface AccessFinding {
  readonly part: "command" | "database" | "key" | "channel";
  /** Index of the key or channel; 0 for the command. */
  readonly index: number;
  readonly isAllowed: boolean;
  /** The deciding rule, or null if no rule of the selector applies. */
  readonly rule: string | null;
  /** One sentence; a byte string. */
  readonly text: string;
}

export interface SelectorExplanation {
  /** 0 for the user's own rules, and 1 or more for its selectors in order. */
  readonly selector: number;
  readonly isAllowed: boolean;
  readonly findings: readonly AccessFinding[];
}

export interface AccessExplanation {
  /** The result of the ordinary access check. */
  readonly verdict: Verdict;
  readonly selectors: readonly SelectorExplanation[];
  /** The explanation as readable byte strings, starting with the verdict. */
  readonly lines: readonly string[];
}

const VERDICTS: Readonly<Record<Verdict, string>> = {
  [Verdict.Allowed]: "allowed",
  [Verdict.Command]: "denied: the command",
  [Verdict.Key]: "denied: a key",
  [Verdict.Channel]: "denied: a channel",
  [Verdict.Database]: "denied: a database",
};

const ACCESS_WORDS = ["touch", "read", "write", "read and write"] as const;

export function explainAccess(user: User, request: AccessRequest): AccessExplanation {
  const verdict = user.check(request);
  const { root, selectors: more } = user.definition;
  const selectors = [root, ...more].map((definition, selector): SelectorExplanation => {
    const compiled = user.compiled[selector];
    const findings = [
      explainCommand(definition, request, { compiled, isRoot: selector === 0 }),
      ...explainDatabases(definition, request),
      ...explainKeys(definition, compiled, request),
      ...explainChannels(definition, compiled, request),
    ];
    return { selector, isAllowed: findings.every(({ isAllowed }) => isAllowed), findings };
  });
  const lines = [VERDICTS[verdict], ...selectors.flatMap(selectorLines)];
  return { verdict, selectors, lines };
}

function selectorLines(explanation: SelectorExplanation): string[] {
  const { selector, findings } = explanation;
  const name = selector === 0 ? "own rules" : `selector ${selector}`;
  return findings.map(({ isAllowed, text }) => `${name}: ${isAllowed ? "yes" : "no"}: ${text}`);
}

function explainCommand(
  definition: SelectorDefinition,
  request: AccessRequest,
  selector: { readonly compiled: CompiledSelector; readonly isRoot: boolean },
): AccessFinding {
  const { commands, index } = definition;
  const id = request.commandId;
  const { name, isNoAuth } = index.entries[id];
  const found = (isAllowed: boolean, rule: string | null, why: string): AccessFinding => ({
    part: "command",
    index: 0,
    isAllowed,
    rule,
    text: `'${name}' is ${isAllowed ? "allowed" : "denied"} by ${why}`,
  });
  const firstArgument = selector.compiled.firstArgumentRule(request);
  if (!commands.allows(id) && firstArgument >= 0) {
    const rules = commands.rules.filter(
      (rule) => rule.kind === "firstArgument" && rule.entry.id === id,
    );
    const rule = ruleToken(rules[firstArgument]);
    return found(true, rule, `'${rule}'`);
  }
  if (selector.isRoot && isNoAuth && !commands.allows(id) && !commands.deniesByName(id)) {
    return found(true, null, "being allowed for every user who is not denied it by name");
  }
  const deciding = commands.decidingRule(id);
  if (deciding === undefined && index.withheld.has(id)) {
    return found(false, null, "acl-new-commands: it is new, and no rule allows it by name");
  }
  if (deciding !== undefined) {
    const rule = ruleToken(deciding);
    return found(commands.allows(id), rule, `'${rule}'`);
  }
  const base = commands.allowsByDefault ? "+@all" : "-@all";
  return found(commands.allowsByDefault, base, `'${base}', as no rule after it names it`);
}

function explainDatabases(
  definition: SelectorDefinition,
  { databases }: AccessRequest,
): AccessFinding[] {
  if (databases === 0 || definition.databases === ALL_DATABASES) return [];
  const isAllowed = (databases & ~definition.databases) === 0;
  const rule = definition.databaseRule();
  const text = `access to the request's databases is ${isAllowed ? "allowed" : "denied"} by '${rule}'`;
  return [{ part: "database", index: 0, isAllowed, rule, text }];
}

function explainKeys(
  definition: SelectorDefinition,
  compiled: CompiledSelector,
  request: AccessRequest,
): AccessFinding[] {
  const patterns = definition.keyWords();
  return Array.from({ length: request.keyCount }, (_, index) => {
    const rule = definition.allowsAllKeys ? 0 : compiled.keyRule(request, index);
    const key = printable(request, request.keyStarts[index], request.keyEnds[index]);
    const access = ACCESS_WORDS[request.keyAccess[index] & KeyAccess.ReadWrite];
    const isAll = request.keyAccess[index] === KeyAccess.ReadAll;
    const what = isAll ? "to read all keys" : `to ${access} key ${index + 1}, '${key}',`;
    return finding("key", { index, what, rule: rule < 0 ? null : patterns[rule] });
  });
}

function explainChannels(
  definition: SelectorDefinition,
  compiled: CompiledSelector,
  request: AccessRequest,
): AccessFinding[] {
  return Array.from({ length: request.channelCount }, (_, index) => {
    const start = request.channelStarts[index];
    const end = request.channelEnds[index];
    const isPattern = request.channelsArePatterns;
    const rule = definition.allowsAllChannels
      ? "&*"
      : definition.channels.map((pattern) => `&${pattern}`)[
          compiled.channelRule(request.buffer, start, end, isPattern)
        ];
    const kind = isPattern ? "pattern, which has to be allowed literally," : "channel";
    const what = `${kind} ${index + 1}, '${printable(request, start, end)}',`;
    return finding("channel", { index, what, rule: rule ?? null });
  });
}

function finding(
  part: "key" | "channel",
  { index, what, rule }: { index: number; what: string; rule: string | null },
): AccessFinding {
  const why = rule === null ? `is allowed by no ${part} pattern` : `is allowed by '${rule}'`;
  return { part, index, isAllowed: rule !== null, rule, text: `${what} ${why}` };
}

/** Keys are arbitrary bytes, so this escapes everything but printable ASCII and truncates long ones. */
function printable(request: AccessRequest, start: number, end: number): string {
  const SHOWN_BYTES_MAX = 128;
  const cut = end - start > SHOWN_BYTES_MAX;
  const bytes = Buffer.from(request.buffer.subarray(start, cut ? start + SHOWN_BYTES_MAX : end));
  const escaped = bytes.toString("latin1").replaceAll(/[^ -~]+/g, escapeBytes);
  return cut ? `${escaped}...` : escaped;
}
