/** Shared helpers of the ACL fuzz tests: a vocabulary of all commands, and probes of a user's permissions. */
import { KeyAccess } from "@ferrite/acl";
import type { AccessRequest, CommandCatalogue, PasswordWork, User } from "@ferrite/acl";
import { formatStoredPassword, hashDigestSync, verifyDigestSync } from "@ferrite/acl";
import { createCommandTable } from "@ferrite/node/simulation";
import { commandCatalogue } from "../../packages/node/src/engine/commands/registry/catalogue.ts";
import type { AclVocabulary } from "../compat/acl-rule-generator.ts";

export const CATALOGUE: CommandCatalogue = commandCatalogue(createCommandTable());

/** The whole command table, as rules name it. */
export const VOCABULARY: AclVocabulary = {
  commands: CATALOGUE.commands.filter(isPlain).map(({ name }) => name),
  containers: CATALOGUE.commands.filter((command) => !isPlain(command)).map(({ name }) => name),
  subcommands: CATALOGUE.commands.flatMap(({ subcommands }) => subcommands.map(({ name }) => name)),
  categories: CATALOGUE.categories,
};

function isPlain(command: { readonly subcommands: readonly unknown[] }): boolean {
  return command.subcommands.length === 0;
}

/** A password that must never appear in any output. */
export const SECRET = "hunter2-canary";
/** A stored password hash that matches no known password. */
export const STORED: string = formatStoredPassword({
  iterations: 10,
  salt: Buffer.alloc(16, 7),
  hash: Buffer.alloc(32, 9),
});

/** Matches a password rule, alone or among several rules in one argument. */
const IN_PLACE = new RegExp(`^[<>]|[\\s"'][<>]${SECRET}`);
/** Matches a pattern or first-argument rule without whitespace. Its quotes and signs do not start another rule. */
const ONE_PATTERN = /^(?:~|&|%[rw]{1,2}~|\+[\w.-]+\|)[^\0\t-\r ]*$/i;

/** Whether the secret occurs in these rules only as a password. Elsewhere it is no secret and may be echoed. */
export function isSecretInPlace(rules: readonly string[]): boolean {
  return rules.every((rule) => !rule.includes(SECRET) || standsAsPassword(rule));
}

function standsAsPassword(rule: string): boolean {
  if (!rule.startsWith("(")) return IN_PLACE.test(rule) && !ONE_PATTERN.test(rule);
  // In a selector, a quote may start anywhere in a word and is not part of it.
  const words = rule.slice(1).replaceAll(/["']/g, "").split(/\s+/);
  return words.every((word) => !word.includes(SECRET) || IN_PLACE.test(word));
}

/** Hashes with one iteration, since the tests do not depend on the cost. */
export const CHEAP_PASSWORDS: PasswordWork = {
  hash: (digest) =>
    Promise.resolve(hashDigestSync(digest, { salt: Buffer.alloc(16, 3), iterations: 1 })),
  verify: (digest, stored) => Promise.resolve(verifyDigestSync(digest, stored)),
  nowMs: () => NOW_MS,
};

/** A time between the expiry times that rules may name. */
export const NOW_MS = 1_800_000_000_000;

const ASKED_KEYS = ["a", "key:1", "\xff\x00", ""];
const ASKED = Array.from({ length: CATALOGUE.size }, (_, id) =>
  [KeyAccess.Read, KeyAccess.ReadWrite].map((access) =>
    request(id, ASKED_KEYS[id % ASKED_KEYS.length], access),
  ),
).flat();

/** The user's decisions for every command and some keys and channels. Users with equal decisions count as equivalent. */
export function decisionsOf(user: User): string {
  const verdicts: number[] = ASKED.map((asked) => user.check(asked));
  const channels = ["a", "*", "key:1"].map((channel) => Buffer.from(channel));
  for (const channel of channels) {
    verdicts.push(
      Number(user.maySubscribe(channel, false)),
      Number(user.maySubscribe(channel, true)),
    );
  }
  return verdicts.join("");
}

/** A request with one argument, which is also its key. */
function request(commandId: number, key: string, access: KeyAccess): AccessRequest {
  const buffer = Buffer.from(key, "latin1");
  return {
    commandId,
    buffer,
    firstArgumentStart: 0,
    firstArgumentEnd: buffer.length,
    databases: 1,
    keyCount: 1,
    keyStarts: Int32Array.of(0),
    keyEnds: Int32Array.of(buffer.length),
    keyAccess: Uint8Array.of(access),
    channelCount: 0,
    channelStarts: new Int32Array(0),
    channelEnds: new Int32Array(0),
    channelsArePatterns: false,
  };
}
