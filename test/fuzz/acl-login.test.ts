/**
 * Sends mutated user names and passwords to the authenticator, and compares its decisions with a model that knows the passwords.
 * The authenticator must never throw, must give every refusal the same text, and must not accept a stored hash as a password.
 */
import { beforeAll, describe, expect, test } from "vitest";
import { createUserTable, fastDigest, hashDigestSync } from "@ferrite/acl";
import type { UserTable } from "@ferrite/acl";
import type { Prng } from "../compat/prng.ts";
import { report } from "../e2e/harness/cluster.ts";
import { AuthThrottle } from "../../packages/node/src/security/authentication/auth-throttle.ts";
import { authenticationError } from "../../packages/node/src/security/authentication/authentication-result.ts";
import { Authenticator } from "../../packages/node/src/security/authentication/authenticator.ts";
import type { LoginAttempt } from "../../packages/node/src/security/authentication/authenticator.ts";
import { runHashingJob } from "../../packages/node/src/security/authentication/hashing/hashing-job.ts";
import { silentLogger } from "../../packages/node/src/platform/logging/server-logger.ts";
import { CATALOGUE, NOW_MS } from "./acl-words.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream, randomBytes } from "./mutate.ts";
import { threadMs } from "./thread-time.ts";

/** The number of logins to test. The environment variable FUZZ_FACTOR multiplies it. */
const ROUNDS = rounds(40_000);
/** This many logins run concurrently, so that checks of the same password overlap. */
const CONCURRENT_LOGINS = 20;
const LOGIN_MS_MAX = 1000;

/** The passwords to try, as byte strings. Some contain bytes that a client can send but a person cannot type. */
const PASSWORDS = [
  "",
  "secret",
  "Secret",
  "secret\x00",
  "secret\x00more",
  "\x00",
  "p\xc3\xa4ssw\xc3\xb6rd",
  "p\xe4ssw\xf6rd",
  "\xff\xfe\xfd",
  "a b\tc\r\nd",
  "x".repeat(4096),
  `${"x".repeat(4095)}y`,
  "pbkdf2-sha256$1$00$00",
  fastDigest(Buffer.from("secret")).toString("hex"),
];

interface Account {
  readonly name: string;
  readonly isEnabled: boolean;
  readonly passwords: readonly string[];
  readonly isOpen: boolean;
}

const ACCOUNTS: readonly Account[] = [
  { name: "alice", isEnabled: true, passwords: ["secret"], isOpen: false },
  { name: "Alice", isEnabled: true, passwords: ["Secret", "x".repeat(4096)], isOpen: false },
  { name: "off", isEnabled: false, passwords: ["secret", ""], isOpen: false },
  { name: "none", isEnabled: true, passwords: [], isOpen: false },
  { name: "empty", isEnabled: true, passwords: [""], isOpen: false },
  { name: "open", isEnabled: true, passwords: [], isOpen: true },
  { name: "closed", isEnabled: false, passwords: [], isOpen: true },
  {
    name: "\xc3\xa9ve",
    isEnabled: true,
    passwords: ["p\xc3\xa4ssw\xc3\xb6rd", "\x00"],
    isOpen: false,
  },
  { name: "__proto__", isEnabled: true, passwords: ["secret\x00", "\xff\xfe\xfd"], isOpen: false },
];

function stored(password: string, salt: number): string {
  const digest = fastDigest(Buffer.from(password, "latin1"));
  return hashDigestSync(digest, { salt: Buffer.alloc(16, salt), iterations: 1 });
}

function tableOf(accounts: readonly Account[]): UserTable {
  const table = createUserTable(CATALOGUE);
  for (const [salt, { name, isEnabled, passwords, isOpen }] of accounts.entries()) {
    const rules = passwords.map((password) => `#${stored(password, salt)}`);
    if (isEnabled) rules.push("on");
    if (isOpen) rules.push("nopass");
    expect(table.setUser(name, rules, NOW_MS).ok).toBe(true);
  }
  expect(table.setUser("default", ["off", "resetpass"], NOW_MS).ok).toBe(true);
  return table;
}

/** The stored hashes, whole and in part. None of them may work as a password. */
function storedTexts(table: UserTable): string[] {
  return table
    .all()
    .flatMap((user) => [
      ...user.passwords,
      ...user.passwords.map((password) => password.split("$").at(-1) ?? ""),
      ...user.passwords.map((password) => `#${password}`),
    ]);
}

function attemptOf(random: Prng, stolen: readonly string[]): { name: string; password: string } {
  const name = random.pick(ACCOUNTS).name;
  const password = random.oneIn(20) ? random.pick(stolen) : random.pick(PASSWORDS);
  return {
    name: random.oneIn(6) ? changed(name, random) : name,
    password: random.oneIn(3) ? changed(password, random) : password,
  };
}

function changed(text: string, random: Prng): string {
  const way = random.below(8);
  if (way === 0) return text.split("\x00")[0];
  if (way === 1) return `${text}\x00`;
  if (way === 2) return Buffer.from(text, "latin1").toString("utf8");
  if (way === 3)
    return randomBytes(random.below(random.oneIn(9) ? 16_384 : 32), random).toString("latin1");
  return mutateStream(Buffer.from(text, "latin1"), random).toString("latin1");
}

/** Whether the model accepts this login. */
function isRight({ name, password }: { name: string; password: string }): boolean {
  const account = ACCOUNTS.find((each) => each.name === name);
  if (account === undefined || !account.isEnabled) return false;
  // The round trip through latin1 reduces the password to the bytes that are sent, because the server compares bytes.
  return (
    account.isOpen || account.passwords.includes(Buffer.from(password, "latin1").toString("latin1"))
  );
}

type Check = Pick<Authenticator, "authenticate">;

function authenticator(table: UserTable): Authenticator {
  let sleeps = 0;
  return new Authenticator({
    users: () => table,
    credentialsRefusal: () => null,
    isProtected: () => true,
    policyIterations: () => 1,
    clusterNowMs: () => NOW_MS,
    hashing: { run: (job) => Promise.resolve(runHashingJob(job)) },
    throttle: new AuthThrottle({ isEnabled: false, maxDelayMs: 1 }),
    monotonicNowMs: () => sleeps++,
    sleep: () => Promise.resolve(),
    onRehash: () => {
      throw new Error("unexpected rehash");
    },
    logger: { ...silentLogger, error: fail, warn: fail },
    cacheEntriesMax: 5,
  });
}

function fail(fields: Record<string, unknown>, message: string): never {
  throw new Error(`it logged ${message}: ${JSON.stringify(fields)}`);
}

/** The only error that a refused client may get. */
const REFUSAL = "WRONGPASS invalid username-password pair or user is disabled.";

/** Attempts the login and checks the result against the model. `problem` describes what the authenticator did wrong, or is null. */
async function checkLogin(
  check: Check,
  { name, password }: { readonly name: string; readonly password: string },
): Promise<{ readonly problem: string | null; readonly isIn: boolean }> {
  const attempt: LoginAttempt = {
    name,
    password: Buffer.from(password, "latin1"),
    origin: "remote",
    address: "203.0.113.7",
  };
  const startedMs = threadMs();
  try {
    const result = await check.authenticate(attempt);
    const isIn = result.kind === "accepted";
    const tookMs = threadMs() - startedMs;
    const problem =
      isIn !== isRight({ name, password })
        ? `it is ${result.kind}`
        : isIn && result.user.name !== name
          ? `it is authenticated as ${result.user.name}`
          : !isIn && authenticationError(result) !== REFUSAL
            ? `it gets the error ${authenticationError(result)}`
            : tookMs > LOGIN_MS_MAX
              ? `it took ${tookMs} ms`
              : null;
    return { problem, isIn };
  } catch (error) {
    return { problem: `it threw ${String(error)}`, isIn: false };
  }
}

describe("A login with a mutated name or password", () => {
  beforeAll(() => announceSeed("ACL login"));

  test("succeeds only with the right password, and otherwise always gets the same error (F16, S13, S14)", async () => {
    const table = tableOf(ACCOUNTS);
    const stolen = storedTexts(table);
    const check = authenticator(table);
    let acceptedCount = 0;
    for (let round = 1; round <= ROUNDS; round += CONCURRENT_LOGINS) {
      const random = roundRandom(round);
      const attempts = Array.from({ length: CONCURRENT_LOGINS }, () => attemptOf(random, stolen));
      const verdicts = await Promise.all(attempts.map((attempt) => checkLogin(check, attempt)));
      for (const [at, { problem, isIn }] of verdicts.entries()) {
        if (problem !== null) {
          throw new Error(`${roundName(round)}: ${JSON.stringify(attempts[at])}: ${problem}`);
        }
        if (isIn) acceptedCount++;
      }
    }
    report(`${ROUNDS} logins, ${acceptedCount} of them accepted`);
    expect(check.checksInFlight).toBe(0);
    expect(acceptedCount).toBeGreaterThan(ROUNDS / 20);
    expect(acceptedCount).toBeLessThan(ROUNDS / 2);
  });

  test("fails the checks if the authenticator decides wrongly, returns a different error or throws (canary)", async () => {
    const table = tableOf(ACCOUNTS);
    const user = table.get("alice")!;
    const wrong = { name: "alice", password: "sec" };
    const found = async (check: Check): Promise<string> =>
      (await checkLogin(check, wrong)).problem ?? "";
    expect(await found({ authenticate: () => ({ kind: "accepted", user }) })).toBe(
      "it is accepted",
    );
    expect(await found({ authenticate: () => ({ kind: "failed" }) })).toMatch(/^it gets the error/);
    expect(await found({ authenticate: () => Promise.reject(new Error("no")) })).toMatch(
      /^it threw/,
    );
    const right = { name: "alice", password: "secret" };
    const refusing: Check = {
      authenticate: () => ({ kind: "refused", reason: "wrong-password" }),
    };
    expect((await checkLogin(refusing, right)).problem).toBe("it is refused");
  });
});
