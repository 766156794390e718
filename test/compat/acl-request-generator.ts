/** Random key, connection, server and ACL requests, for comparing users' permissions. */
import { EdgeGenerator } from "./cluster-edge-generator.ts";
import { CommandGenerator } from "./command-generator.ts";
import type { Prng } from "./prng.ts";

/** Excludes commands that change the connection's user or whose replies vary between runs. */
const EXCLUDED = /^(auth|reset|hello|client (list|kill|reply)|config (set|resetstat)|wait|quit)\b/i;

const ACL_REQUESTS: readonly (readonly string[])[] = [
  ["ACL", "WHOAMI"],
  ["ACL", "USERS"],
  ["ACL", "GENPASS", "x"],
  ["ACL", "GETUSER", "nobody"],
  ["acl", "Cat", "nosuch"],
  ["ACL", "DRYRUN", "nobody", "get", "a"],
  ["ACL", "DELUSER", "nobody"],
  ["ACL", "SETUSER", "bob", "nosuch"],
  ["ACL", "NOSUCH"],
  ["ACL"],
  ["ACL", "LOG", "x"],
];

export function makeAclRequest(random: Prng): string[] {
  for (;;) {
    const words = makeAnyRequest(random);
    if (!EXCLUDED.test(words.join(" ")) && !words.some(dependsOnClock)) return words;
  }
}

/** The result of GT and LT would depend on when each server reads its clock. */
function dependsOnClock(word: string): boolean {
  return /^[gl]t$/i.test(word);
}

function makeAnyRequest(random: Prng): string[] {
  if (random.oneIn(12)) return [...random.pick(ACL_REQUESTS)];
  if (random.oneIn(4)) return new EdgeGenerator(random).next();
  return new CommandGenerator(random).next();
}
