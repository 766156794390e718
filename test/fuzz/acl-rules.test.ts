/**
 * Sends mutated ACL rules to the user table, which applies them on every node, and to `prepareRules`, which hashes their passwords
 * before they enter the Raft log. A change is either applied completely, or refused without effect and with a one-line error that
 * contains no secret.
 */
import { beforeAll, describe, expect, test } from "vitest";
import { createUserTable, prepareRules } from "@ferrite/acl";
import type { UserTable } from "@ferrite/acl";
import { makePasswordRule, makeRule } from "../compat/acl-rule-generator.ts";
import type { Prng } from "../compat/prng.ts";
import { report } from "../e2e/harness/cluster.ts";
import {
  CATALOGUE,
  CHEAP_PASSWORDS,
  decisionsOf,
  isSecretInPlace,
  NOW_MS,
  SECRET,
  STORED,
  VOCABULARY,
} from "./acl-words.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream, randomBytes } from "./mutate.ts";
import { threadMs } from "./thread-time.ts";

/** The number of rule changes to test. The environment variable FUZZ_FACTOR multiplies it. */
const ROUNDS = rounds(40_000);
const PREPARED_ROUNDS = rounds(5000);
const REPLICA_ROUNDS = rounds(5000);
const TABLE_ROUNDS = 200;
/** The CPU time that one change may take. The limit is generous, so that it also holds on a busy machine. */
const CHANGE_MS_MAX = 1000;

const TOKENS = [
  "+",
  "-",
  "@",
  "|",
  "~",
  "%R~",
  "%RW~",
  "%",
  "&",
  "(",
  ")",
  " ",
  '"',
  "'",
  "\\",
  "\\x41",
  "\0",
  "\r\n",
  "*",
  "[a-z]",
  "allkeys",
  "+@all",
  "-@dangerous",
  `>${SECRET}`,
  `<${SECRET}`,
  `#${STORED}`,
  `!${STORED}`,
  "#",
  "expire-at=",
  "expire-in=60",
  "max-clients=3",
  "ops-per-sec=",
  "99999999999999999999",
  "__proto__",
  "constructor",
  "\xff",
];
const NAMES = [
  "alice",
  "bob",
  "",
  "default",
  "__proto__",
  "constructor",
  "a b",
  "\x00",
  "\xff",
  "(",
];

interface Change {
  readonly name: string;
  readonly rules: readonly string[];
}

function changeOf(random: Prng): Change {
  const rules = Array.from({ length: random.below(8) }, () => {
    if (random.oneIn(12)) return `${random.pick([">", "<"])}${SECRET}`;
    if (random.oneIn(12)) return `${random.pick(["#", "!"])}${STORED}`;
    if (random.oneIn(12)) return makePasswordRule(random);
    const rule = makeRule(random, VOCABULARY);
    return random.oneIn(3) ? mutated(rule, random) : rule;
  });
  const name = random.oneIn(20) ? randomBytes(random.below(12), random).toString("latin1") : "";
  return { name: name || random.pick(NAMES), rules };
}

function mutated(rule: string, random: Prng): string {
  return mutateStream(Buffer.from(rule, "latin1"), random, TOKENS).toString("latin1");
}

/** An independent grammar of the valid rules. An accepted rule must match one of these forms. */
const KEYWORD = new RegExp(
  `^(?:on|off|nopass|resetpass|reset|clearselectors|(?:skip-)?sanitize-payload|${[
    "(?:all|no)commands",
    "(?:all|reset)keys",
    "(?:all|reset)channels",
  ].join("|")})$`,
  "i",
);
const COMMAND_RULE = /^[+-](?:@[a-z]+|[a-z0-9._-]+(?:\|[^\0\t-\r ]*)?)$/i;
const PATTERN_RULE = /^(?:~|&|%[rw]{1,2}~)[^\0\t-\r ]*$/i;
const LIMIT_RULE = /^(?:expire-at|max-clients|ops-per-sec)=[0-9]{1,10}$/i;
const STORED_RULE = /^[#!]pbkdf2-sha256\$[1-9][0-9]*\$(?:[0-9a-f]{2}){8,64}\$[0-9a-f]{64}$/i;

function isKnownForm(rule: string): boolean {
  if (rule === "") return true;
  if (rule.startsWith("(")) return rule.endsWith(")");
  return [KEYWORD, COMMAND_RULE, PATTERN_RULE, LIMIT_RULE, STORED_RULE].some((form) =>
    form.test(rule),
  );
}

/** Rejoins selectors that were split at their spaces. */
function joinSelectors(rules: readonly string[]): string[] {
  const whole: string[] = [];
  let open = false;
  for (const rule of rules) {
    if (open) whole[whole.length - 1] += ` ${rule}`;
    else whole.push(rule);
    open = (open || rule.startsWith("(")) && !rule.endsWith(")");
  }
  return whole;
}

const DEFAULT_LINE = "user default off";

type SetUser = Pick<UserTable, "setUser">;

/** Applies the change and checks the result. `problem` describes what the user table did wrong, or is null. */
function checkChange(
  table: UserTable,
  { name, rules }: Change,
  subject: SetUser = table,
): { readonly problem: string | null; readonly isTaken: boolean } {
  const before = table.stateHash();
  const startedMs = threadMs();
  let outcome: ReturnType<UserTable["setUser"]>;
  try {
    outcome = subject.setUser(name, rules, NOW_MS);
  } catch (error) {
    return { problem: `it threw ${String(error)}`, isTaken: false };
  }
  const tookMs = threadMs() - startedMs;
  const isTaken = outcome.ok;
  const problem =
    tookMs > CHANGE_MS_MAX
      ? `it took ${tookMs} ms`
      : outcome.ok
        ? checkAccepted(table, { name, rules })
        : checkRefusal(outcome.errorText, rules, before === table.stateHash());
  return { problem, isTaken };
}

function checkAccepted(table: UserTable, { name, rules }: Change): string | null {
  const garbage = joinSelectors(rules).find((rule) => !isKnownForm(rule));
  if (garbage !== undefined) return `it accepts ${JSON.stringify(garbage)}`;
  const user = table.get(name);
  if (user === undefined) return "there is no such user";
  const line = user.describe();
  const copy = createUserTable(CATALOGUE);
  const read = copy.seed(name === "default" ? [line] : [line, DEFAULT_LINE], NOW_MS);
  if (!read.ok) return `the user's line cannot be parsed: ${line}: ${read.errorText}`;
  const twin = copy.get(name);
  if (twin === undefined) return `the user's line names another user: ${line}`;
  if (twin.describe() !== line)
    return `the user's line changes when it is parsed: ${twin.describe()}`;
  if (decisionsOf(twin) !== decisionsOf(user))
    return `the user's line gives different permissions: ${line}`;
  return null;
}

function checkRefusal(text: string, rules: readonly string[], isUnchanged: boolean): string | null {
  if (!isUnchanged) return "a refused change changed something";
  if (!/^[A-Z]+ [^\r\n]+$/.test(text)) return `not a one-line error: ${JSON.stringify(text)}`;
  if (text.includes(SECRET) && isSecretInPlace(rules)) return "it echoes a password";
  return null;
}

describe("Mutated ACL rules", () => {
  beforeAll(() => announceSeed("ACL rules"));

  test("either produce a user that survives printing and parsing, or are refused and change nothing (F27, S06)", () => {
    let taken = 0;
    let table = createUserTable(CATALOGUE);
    for (let round = 1; round <= ROUNDS; round++) {
      if (round % TABLE_ROUNDS === 0) table = createUserTable(CATALOGUE);
      const change = changeOf(roundRandom(round));
      const { problem, isTaken } = checkChange(table, change);
      if (problem !== null)
        throw new Error(`${roundName(round)}: ${JSON.stringify(change)}: ${problem}`);
      if (isTaken) taken++;
    }
    report(`${ROUNDS} changes of rules, ${taken} of them accepted`);
    expect(taken).toBeGreaterThan(ROUNDS / 20);
    expect(taken).toBeLessThan(ROUNDS * 0.9);
  });

  test("give the same users on a node that replayed all changes and on one that restored a snapshot", () => {
    let table = createUserTable(CATALOGUE);
    let other = createUserTable(CATALOGUE);
    for (let round = 1; round <= REPLICA_ROUNDS; round++) {
      const random = roundRandom(round);
      if (random.oneIn(300))
        [table, other] = [createUserTable(CATALOGUE), createUserTable(CATALOGUE)];
      if (random.oneIn(5)) {
        const record: unknown = JSON.parse(JSON.stringify(table.record()));
        other = createUserTable(CATALOGUE);
        other.restore(record);
      }
      const change = changeOf(random);
      const outcomes = [table, other].map((each) =>
        each.setUser(change.name, change.rules, NOW_MS),
      );
      const texts = outcomes.map((outcome) => (outcome.ok ? "OK" : outcome.errorText));
      const where = `${roundName(round)}: ${JSON.stringify(change)}`;
      expect(texts[1], where).toBe(texts[0]);
      expect(other.stateHash(), where).toBe(table.stateHash());
    }
  });

  test("contain no plaintext password once `prepareRules` has prepared them for the Raft log (S13)", async () => {
    let prepared = 0;
    for (let round = 1; round <= PREPARED_ROUNDS; round++) {
      const { rules } = changeOf(roundRandom(-round));
      const result = await prepareRules(rules, undefined, CHEAP_PASSWORDS);
      const said = result.ok ? result.rules.join(" ") : result.errorText;
      const leaks = isSecretInPlace(rules) && said.includes(SECRET);
      if (leaks || (result.ok && result.rules.some((rule) => /^[<>]/.test(rule)))) {
        throw new Error(`${roundName(-round)}: ${JSON.stringify(rules)} became ${said}`);
      }
      if (result.ok) prepared++;
    }
    expect(prepared).toBeGreaterThan(PREPARED_ROUNDS / 20);
  });

  test("are processed in bounded time even if they are very many or very long", () => {
    const fragments = [
      "+@all",
      "-get",
      "(~a",
      "~*?*?*?",
      "%R~a",
      "((((",
      '("',
      "+a|",
      "\\",
      "expire-at=1",
    ];
    for (const word of fragments) {
      const table = createUserTable(CATALOGUE);
      for (const rules of [
        [word.repeat(30_000)],
        Array.from({ length: 20_000 }, () => word),
        [`(${`${word} `.repeat(20_000)})`],
      ]) {
        const { problem } = checkChange(table, { name: "alice", rules });
        expect(problem, word).toBeNull();
      }
    }
  });

  test("fail the checks if the user table throws, applies half a change, echoes a password, accepts an invalid rule or is slow (canary)", () => {
    const table = createUserTable(CATALOGUE);
    const found = (setUser: UserTable["setUser"], rules: readonly string[] = ["on"]): string => {
      return checkChange(table, { name: "alice", rules }, { setUser }).problem ?? "";
    };
    const refuse =
      (errorText: string): UserTable["setUser"] =>
      () => ({ ok: false, errorText });
    expect(found(() => JSON.parse("{"))).toMatch(/^it threw/);
    const halfDone: UserTable["setUser"] = (name) => {
      table.setUser(name, ["on", "~half"], NOW_MS);
      return { ok: false, errorText: "ERR no" };
    };
    expect(found(halfDone)).toBe("a refused change changed something");
    expect(found(refuse(`ERR not '>${SECRET}'`), [`>${SECRET}`])).toBe("it echoes a password");
    expect(found(refuse("ERR a\r\nb"))).toMatch(/^not a one-line error/);
    const lenient: UserTable["setUser"] = (name) => table.setUser(name, ["on"], NOW_MS);
    expect(found(lenient, ["onn"])).toBe('it accepts "onn"');
    const slow: UserTable["setUser"] = (...change) => {
      const untilMs = threadMs() + CHANGE_MS_MAX + 10;
      while (threadMs() < untilMs);
      return table.setUser(...change);
    };
    expect(found(slow)).toMatch(/^it took/);
  });
});
