/** Reads and writes with arguments as they describe them, and at their edges: what holds for all commands holds for each. */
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

test("no command breaks a law, and nearly all get arguments that they take", () => {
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
  ["has no single answer", "append", runAppend, runAppend],
  ["tells nobody", "append", (context) => runAppend({ ...context, changed: () => undefined })],
  ["changes and fails", "append", ({ reply }) => reply.error("ERR no"), runAppend],
  ["changes unchecked", "append", scribble],
  ["is no read", "get", scribble],
  ["is not of its moment", "get", scribble],
  ["answers otherwise", "append", ({ reply }) => reply.ok()],
  ["the states differ", "append", ({ reply }) => reply.ok()],
];

test.for(CANARIES)("canary: %s", ([law, name, ...steps]) => {
  vi.spyOn(laws.node.table.byName(name) as WriteCommand, "run").mockImplementation((context) => {
    for (const step of steps) step(context);
  });
  const among = commands.filter((command) => command.name === name || command.name === "set");
  const broken = [1, 2, 3, 4, 5].flatMap((seed) => brokenIn(new Prng(seed), among));
  expect(broken).toContainEqual(expect.stringContaining(law));
});
