/**
 * ACL DRYRUN must predict the real outcome. For random users, and every command with random arguments, each request is first checked
 * with DRYRUN and then sent by that user (S12). SECURITY_RUNS sets the number of runs, and SECURITY_SEED the seed.
 */
import * as fc from "fast-check";
import { afterAll, beforeAll, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { makeRule } from "../compat/acl-rule-generator.ts";
import type { AclVocabulary } from "../compat/acl-rule-generator.ts";
import { commonVocabulary } from "../compat/acl-vocabulary.ts";
import { CommandGenerator } from "../compat/command-generator.ts";
import { Prng } from "../compat/prng.ts";
import { encodeWords } from "../compat/requests.ts";
import { SocketTarget } from "../compat/socket-target.ts";
import type { Session } from "../compat/target.ts";
import { report, TestCluster } from "../e2e/harness/cluster.ts";

const RUNS = Number(process.env["SECURITY_RUNS"] ?? scaled(40));
const SEED = Number(process.env["SECURITY_SEED"] ?? 1);
const TIMEOUT_MS = 1_000_000;
const USER = "alice";
/** How long to wait for a reply from an allowed command, which may send none. */
const SILENCE_MS = 300;

const ARGUMENTS = [
  "a",
  "b",
  "key:1",
  "K",
  "",
  "\x00\xff",
  "0",
  "1",
  "2",
  "-1",
  "x",
  "*",
  "GET",
  "\xe9",
];
/** Commands that close the connection, change its user or reply mode, or stream replies. Each gets its own connection. */
const NEEDS_OWN_CONNECTION =
  /^(auth|hello|quit|reset|multi|monitor|[ps]?(un)?subscribe|fetch_or_compute|client\|kill|client\|reply|ferrite\.audit\|follow)$/;
/** Commands that may stop the node, or change users, files or settings. They are sent only if they will be denied. */
const UNSAFE_IF_ALLOWED =
  /^(shutdown|failover|client\|pause|acl\|(load|save|setuser|deluser)|config\|(set|rewrite))$/;
/** Fixed arguments for WAIT and WAITAOF, which could block with random arguments. */
const FIXED_ARGUMENTS: Readonly<Record<string, readonly string[]>> = {
  wait: ["0", "0"],
  waitaof: ["0", "0", "0"],
};
const MOMENT = "0.001";
const TIMEOUT_IS_FIRST = /^b[lz]mpop$/;
const TIMEOUT_IS_LAST = /^(b[lr]pop|brpoplpush|blmove|bzpop(min|max))$/;

interface Scenario {
  readonly rules: readonly string[];
  /** The seed for the arguments. */
  readonly seed: number;
}

let cluster: TestCluster | undefined;
let node: SocketTarget;
let admin: Session;
let words: AclVocabulary;

beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  node = new SocketTarget("ferrite", { host: "127.0.0.1", port: cluster.nodes[0].port });
  admin = await node.open(2);
  words = await commonVocabulary(admin, admin);
});
afterAll(async () => {
  await admin.close();
  await cluster?.close();
});

/** Every command and subcommand with random arguments, and some well-formed requests. */
function requestsOf(random: Prng): string[][] {
  const all = [...words.commands, ...words.containers, ...words.subcommands].map((name) => {
    const some = Array.from({ length: random.below(5) }, () => random.pick(ARGUMENTS));
    if (TIMEOUT_IS_FIRST.test(name)) some.unshift(MOMENT);
    if (TIMEOUT_IS_LAST.test(name)) some.push(MOMENT);
    return [...name.split("|"), ...(FIXED_ARGUMENTS[name] ?? some)];
  });
  const wellFormed = Array.from({ length: 60 }, () => new CommandGenerator(random).next());
  return [...all, ...wellFormed].filter(([name]) => /^[\w.]+$/.test(name));
}

function nameOf([name, second = ""]: readonly string[]): string {
  const full = `${name}|${second}`.toLowerCase();
  return words.subcommands.includes(full) ? full : name.toLowerCase();
}

/** Returns the first reply to a request on a new connection, or null if there is none. Only an allowed request may time out. */
async function firstReply(request: readonly string[], mayRun: boolean): Promise<string | null> {
  const session = await node.open(2);
  await session.exchange([encodeWords(["AUTH", USER, "any"])]);
  const silence = new Promise<null>((resolve) => {
    if (mayRun) setTimeout(() => resolve(null), SILENCE_MS);
  });
  const realReply = session.exchange([encodeWords(request)]).then(
    ([reply]) => reply.toString("latin1"),
    () => null,
  );
  const reply = await Promise.race([realReply, silence]);
  await session.close();
  return reply;
}

async function ask(session: Session, requests: readonly (readonly string[])[]): Promise<string[]> {
  const replies = await session.exchange(requests.map(encodeWords));
  return replies.map((reply) => reply.toString("latin1"));
}

/** The real outcome that a DRYRUN reply predicts. */
function expectedOf(dryRun: string): "runs" | "command" | "key" | "channel" | "no request" {
  if (dryRun === "+OK\r\n") return "runs";
  if (dryRun.startsWith("-ERR ")) return "no request";
  if (/no permissions to run the '[^']+' command/.test(dryRun)) return "command";
  if (/no permissions to access the '[^]*' key/.test(dryRun)) return "key";
  if (/no permissions to access the '[^]*' channel/.test(dryRun)) return "channel";
  throw new Error(`DRYRUN said ${dryRun}`);
}

/** Whether the real reply contradicts DRYRUN. EXEC wraps its errors in EXECABORT, which is removed first. */
function contradicts(dryRun: string, realReply: string | null): boolean {
  const real =
    realReply?.replace(
      /^-EXECABORT Transaction discarded because of: (NOPERM )?/,
      (_, code: string | undefined) => (code === undefined ? "-ERR " : "-NOPERM "),
    ) ?? null;
  const isDenied = real !== null && real.startsWith("-NOPERM ");
  const expected = expectedOf(dryRun);
  if (expected === "runs") return isDenied;
  if (expected === "no request") return real === null || !real.startsWith("-ERR ");
  if (!isDenied) return true;
  return expected === "command"
    ? real.toLowerCase() !== noPermission(dryRun)
    : !real.includes(`No permissions to access a ${expected}`);
}

/** The expected text of a real denial, derived from the DRYRUN reply. */
function noPermission(dryRun: string): string {
  const text = dryRun.slice(dryRun.indexOf("\r\n") + 2);
  return `-noperm ${text.toLowerCase()}`;
}

async function runScenario({ rules, seed }: Scenario): Promise<{ denied: number; asked: number }> {
  const random = new Prng(seed);
  const setUp = rules.map((rule) => ["ACL", "SETUSER", USER, rule]);
  await ask(admin, [["ACL", "DELUSER", USER], ...setUp, ["ACL", "SETUSER", USER, "on", "nopass"]]);
  const requests = requestsOf(random);
  const dryRuns = await ask(
    admin,
    requests.map((request) => ["ACL", "DRYRUN", USER, ...request]),
  );
  const isPlain = (at: number): boolean => {
    const name = nameOf(requests[at]);
    return (
      !NEEDS_OWN_CONNECTION.test(name) &&
      !(UNSAFE_IF_ALLOWED.test(name) && expectedOf(dryRuns[at]) === "runs")
    );
  };
  const plain = [...requests.keys()].filter(isPlain);
  const session = await node.open(2);
  const [, ...answers] = await ask(session, [
    ["AUTH", USER, "any"],
    ...plain.map((at) => requests[at]),
  ]);
  await session.close();
  const real = new Map<number, string | null>(plain.map((at, position) => [at, answers[position]]));
  for (const [at, request] of requests.entries()) {
    if (!NEEDS_OWN_CONNECTION.test(nameOf(request))) continue;
    real.set(at, await firstReply(request, expectedOf(dryRuns[at]) === "runs"));
  }
  for (const [at, reply] of real) {
    if (contradicts(dryRuns[at], reply)) {
      throw new Error(`${JSON.stringify(requests[at])}: DRYRUN ${dryRuns[at]}, really ${reply}`);
    }
  }
  const denied = dryRuns.filter((dryRun) => !/^[+-]/.test(dryRun)).length;
  return { denied, asked: real.size };
}

test(
  "ACL DRYRUN matches the real decision, for random users and every command (S12)",
  { timeout: TIMEOUT_MS },
  async () => {
    let denied = 0;
    let asked = 0;
    const rule = fc.noShrink(fc.nat()).map((seed) => makeRule(new Prng(seed), words));
    const scenarios = fc.record({
      rules: fc.array(rule, { maxLength: 12, size: "max" }),
      seed: fc.noShrink(fc.nat()),
    });
    await fc.assert(
      fc.property(scenarios, async (scenario) => {
        const counts = await runScenario(scenario);
        denied += counts.denied;
        asked += counts.asked;
      }),
      { seed: SEED, numRuns: RUNS },
    );
    report(`${RUNS} users, ${asked} requests really sent, ${denied} of them denied`);
    expect(denied).toBeGreaterThan(asked / 10);
    expect(denied).toBeLessThan(asked * 0.9);
  },
);

test("self-check: `contradicts` detects a real reply that differs from the prediction of DRYRUN", () => {
  const command = "$57\r\nUser ada has no permissions to run the 'del' command\r\n";
  const real = "-NOPERM User ada has no permissions to run the 'del' command\r\n";
  expect(contradicts(command, real)).toBe(false);
  expect(contradicts(command, ":1\r\n")).toBe(true);
  expect(contradicts(command, real.replace("del", "get"))).toBe(true);
  expect(contradicts("+OK\r\n", real)).toBe(true);
  expect(contradicts("+OK\r\n", null)).toBe(false);
  expect(contradicts("-ERR Command 'x' not found\r\n", real)).toBe(true);
});
