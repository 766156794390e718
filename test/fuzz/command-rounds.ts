/** Generates rounds of requests for one data type, with a few for other types mixed in. */
import type { RunnableCommand } from "../../packages/node/src/engine/commands/command.ts";
import type { CommandTable } from "../../packages/node/src/engine/commands/registry/table.ts";
import type { Prng } from "../compat/prng.ts";
import type { LawfulRequest } from "./command-laws.ts";
import { describedRequest } from "./described-requests.ts";

const START_MS = 1_800_000_000_000;
const REQUESTS = 40;

/** Commands that create the initial value of the key `@`, by `familyOf`. */
export const VALUES: Readonly<Record<string, readonly string[]>> = {
  string: ["set @ 1"],
  bitmap: ["set @ x"],
  hyperloglog: ["pfadd @ x y"],
  hash: ["hset @ x 1 y z", "hpexpire @ 100 FIELDS 1 y"],
  list: ["rpush @ x y 1"],
  set: ["sadd @ x y 1"],
  "sorted-set": ["zadd @ 1 x 2 y"],
  geo: ["geoadd @ 1 1 x 0.5 1 y"],
  stream: ["xadd @ 1-1 x y", "xgroup create @ x 0", "xreadgroup GROUP x x STREAMS @ >"],
  bf: ["bf.insert @ CAPACITY 2 ITEMS x"],
  cf: ["cf.insert @ CAPACITY 4 ITEMS x"],
  cms: ["cms.initbydim @ 2 2", "cms.incrby @ x 4294967290"],
  topk: ["topk.reserve @ 2", "topk.add @ x"],
  tdigest: ["tdigest.create @ COMPRESSION 1", "tdigest.add @ 1 2 3"],
  "vector-set": ["vadd @ VALUES 2 1 0.5 x", "vadd @ VALUES 2 0 1 y"],
  search: ["hset @ x 1", "ft.create x SCHEMA x TAG"],
  json: ['json.set @ $ {"n":1,"s":"x","t":true,"a":[1,{"n":2.5,"a":[]}]}'],
  ferrite: ["lock @ x 100"],
};

export function familyOf({ name, group }: RunnableCommand): string {
  return group === "probabilistic" ? name.split(".")[0] : group;
}

/**
 * All reads and writes except scripts and imports, which run other commands, and PFDEBUG, which re-encodes a value without an event,
 * as in Redis.
 */
export function keyCommands(table: CommandTable): RunnableCommand[] {
  return table.commands
    .filter(({ name }) => name !== "ferrite.import")
    .flatMap((spec) => (spec.kind === "container" ? [...spec.subcommands] : [spec]))
    .filter(({ kind }) => kind === "read" || kind === "write")
    .filter(({ group, name }) => group !== "scripting" && name !== "pfdebug");
}

export function commandRound(commands: readonly RunnableCommand[], random: Prng): LawfulRequest[] {
  const family = familyOf(random.pick(commands));
  const own = commands.filter((command) => familyOf(command) === family);
  const requests: LawfulRequest[] = [];
  let atMs = START_MS;
  for (const key of ["a", "b"]) {
    for (const line of VALUES[family] ?? random.pick(Object.values(VALUES))) {
      const command = commands.find(({ name }) => line.startsWith(`${name.replace("|", " ")} `))!;
      requests.push({ command, words: line.replace("@", key).split(" "), protocol: 2, atMs });
    }
  }
  while (requests.length < REQUESTS) {
    const command = random.pick(random.oneIn(8) ? commands : own);
    atMs += random.below(8);
    const words = describedRequest(command, random);
    requests.push({ command, words, protocol: random.oneIn(2) ? 2 : 3, atMs });
  }
  return requests;
}
