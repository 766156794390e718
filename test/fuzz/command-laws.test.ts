/**
 * Checks the invariants in command-laws.ts (such as "exactly one reply") for every read and write command, with documented and
 * edge-case arguments.
 */
import { expect, test, vi } from "vitest";
import type {
  WriteCommand,
  WriteContext,
} from "../../packages/node/src/engine/commands/command.ts";
import { Prng } from "../compat/prng.ts";
import { CommandLaws } from "./command-laws.ts";
import { commandRound, keyCommands } from "./command-rounds.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";

const ROUNDS = rounds(500);
const BEFORE_SNAPSHOT = 20;

const laws = new CommandLaws();
const commands = keyCommands(laws.node.table);

function brokenIn(random: Prng, among = commands): string[] {
  const requests = commandRound(among, random);
  return laws.brokenBy(requests.slice(0, BEFORE_SNAPSHOT), requests.slice(BEFORE_SNAPSHOT));
}

test("no command violates an invariant on random requests, and over 95% of the commands succeed at least once", () => {
  announceSeed("command laws");
  for (let round = 0; round < ROUNDS; round++) {
    expect(brokenIn(roundRandom(round)), roundName(round)).toEqual([]);
  }
  expect(laws.succeeded.size / commands.length).toBeGreaterThan(0.95);
});

type Run = (context: WriteContext) => void;

const append = laws.node.table.byName("append") as WriteCommand;
const runAppend: Run = append.run.bind(append);

function scribble({ keyspace, nowMs }: WriteContext): void {
  const ref = keyspace.find(Buffer.from("a"), 0, 1, nowMs);
  if (ref !== 0 && keyspace.valueLength(ref) > 0)
    keyspace.valueBuffer(ref)[keyspace.valueStart(ref)]++;
}

const CANARIES: readonly (readonly [law: string, command: string, ...steps: Run[]])[] = [
  ["does not send exactly one reply", "append", runAppend, runAppend],
  [
    "without a notification",
    "append",
    (context) => runAppend({ ...context, changed: () => undefined }),
  ],
  ["changes a key but returns an error", "append", ({ reply }) => reply.error("ERR no"), runAppend],
  ["changes a key without an ACL check", "append", scribble],
  ["is a read that changes data", "get", scribble],
  ["includes later changes", "get", scribble],
  ["replies differently", "append", ({ reply }) => reply.ok()],
  ["the states differ", "append", ({ reply }) => reply.ok()],
];

test.for(CANARIES)(
  "canary: a deliberately broken command is reported with the violation '%s'",
  ([law, name, ...steps]) => {
    vi.spyOn(laws.node.table.byName(name) as WriteCommand, "run").mockImplementation((context) => {
      for (const step of steps) step(context);
    });
    const among = commands.filter((command) => command.name === name || command.name === "set");
    const broken = [1, 2, 3, 4, 5].flatMap((seed) => brokenIn(new Prng(seed), among));
    expect(broken).toContainEqual(expect.stringContaining(law));
  },
);
