/**
 * The latest release runs random calls in scripts that store every result, and is killed. This build replays its log, and must store
 * the same results. REPLAY_SEED=n tries other calls.
 */
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { FERRITE } from "../../../e2e/harness/cluster.ts";
import { LATEST_RELEASE } from "../released-program.ts";
import { ORIGINAL_TEXT, PLANTED_TEXT } from "./planted-program.ts";
import { describeDifferences, FIRST_SEED, ReleasedLog } from "./released-log.ts";
import { SCRIPT_COMMANDS } from "./syntax-requests.ts";
import { RELEASED_LEVEL } from "../../../../packages/node/src/engine/feature-level.ts";

let log: ReleasedLog;

beforeAll(async () => {
  log = await ReleasedLog.write({ commit: LATEST_RELEASE, seed: FIRST_SEED });
});

afterAll(() => log[Symbol.asyncDispose]());

it("replaying the log of the latest release changes no stored result", async () => {
  expect(describeDifferences(await log.replay(FERRITE))).toBe("");
});

it("the comparison catches a planted change of one error text, and prints the command and both replies", async () => {
  const differences = await log.replay(join(import.meta.dirname, "planted-program.ts"));
  const [, request, released, replayed] = describeDifferences(differences).split(/\n+/);
  expect(request).toMatch(/"hincrby" "/i);
  expect(released).toContain(ORIGINAL_TEXT);
  expect(replayed).toContain(PLANTED_TEXT);
});

/** Each needs the reply of another command. The fixed programs call the first two. */
const NEEDS_REPLY = ["bf.loadchunk", "cf.loadchunk"];

it("every command that the release lets scripts call has succeeded in its log", () => {
  const succeeded = new Set<string>();
  for (const [id, result] of log.results) {
    const { kind, words } = log.calls[id];
    if (kind === "redis.acl_check_cmd" || kind === "lua" || /^false, "|"err"=/.test(result))
      continue;
    succeeded.add(words[0].toLowerCase()).add(words.slice(0, 2).join("|").toLowerCase());
  }
  const missing = SCRIPT_COMMANDS.filter(
    ({ name, needsLevel = 0, scriptsNeedLevel = 0 }) =>
      Math.max(needsLevel, scriptsNeedLevel) <= RELEASED_LEVEL &&
      !succeeded.has(name) &&
      !NEEDS_REPLY.includes(name),
  );
  expect(
    missing.map(({ name }) => name),
    "add typical values to syntax-requests.ts",
  ).toEqual([]);
});

it("the log has every kind of refusal", () => {
  const results = [...log.results.values()].join("\n");
  const refusals = [
    "WRONGTYPE",
    "OOM command not allowed",
    "Unknown Redis command",
    "Wrong number of args",
    "not allowed from script",
    "has no permissions to run",
    "No permissions to access a key",
    "No permissions to access a channel",
    "No permissions to access database",
    "bad argument #1",
    "attempt to perform arithmetic",
    "unexpected symbol",
  ];
  expect(refusals.filter((text) => !results.includes(text))).toEqual([]);
});
