/**
 * Mutated configuration files. The parser returns a configuration or throws a ConfigError that names the invalid lines. It throws
 * nothing else, and finishes in bounded time.
 */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { beforeAll, describe, expect, test } from "vitest";
import { ConfigError, parseConfig, SETTINGS } from "@ferrite/node/config";
import type { ConfigSources, HostFacts } from "@ferrite/node/config";
import type { Prng } from "../compat/prng.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream } from "./mutate.ts";
import { threadMs } from "./thread-time.ts";

const ROUNDS = rounds(10_000);
const PARSE_MS_MAX = 1000;
const PASSWORD = "hunter2";
const FILE = "ferrite.conf";
const HOST: HostFacts = { hostname: "host", workingDirectory: "/srv", isTerminal: false };

const TOKENS = [
  '"',
  "'",
  "\\",
  "\\x4",
  "\n",
  "\r\n",
  " ",
  "#",
  "yes",
  "-1",
  "0",
  "1e9",
  "9223372036854775808",
  "64mb",
  "1kb2",
  "NaN",
  "0x10",
  "port 1\nport 2\n",
  "requirepass hunter2\n",
  "requirepass hunter2 more\n",
  "include other.conf\n",
  "user bob on >pw ~*\n",
  'rename-command flushall ""\n',
  "min-replicas-to-write 2\n",
  '"\\xc3\\xa4"',
  '"\\xff"',
  "port 1 # two\n",
  "dir ~/x\n",
  "peers a=h:1,a=h:2\n",
  "bind * -::1\n",
  "__proto__ x\n",
  "constructor x\n",
  "\uFEFF",
  "\0",
  "é",
];

/** A random selection of settings with their defaults, and of typical redis.conf lines. */
function exampleFile(random: Prng): string {
  const settings = Object.values(SETTINGS).map(({ name, defaultText }) => {
    return `${name} ${random.oneIn(2) ? JSON.stringify(defaultText) : defaultText || '""'}`;
  });
  const redis = ['save ""', "appendonly yes", "databases 1", "daemonize no", "# a comment", ""];
  const lines = [...settings, ...redis].filter(() => !random.oneIn(3));
  return lines.join(random.pick(["\n", "\r\n"]));
}

/** Whether the password occurs only after `requirepass`. Elsewhere the parser cannot recognize it as a secret. */
function isOnlyAfterRequirepass(content: string): boolean {
  const lines = content.split("\n").filter((line) => line.includes(PASSWORD));
  return lines.every((line) => /^\s*"?requirepass"?\s/i.test(line));
}

type Parse = (sources: ConfigSources, host: HostFacts) => unknown;

/** Parses the file and checks the result. `problem` describes what the parser did wrong, or is null. */
function checkFile(parse: Parse, content: string): { problem: string | null; refused: boolean } {
  const startedMs = threadMs();
  let refused = false;
  try {
    parse({ flags: [], environment: {}, file: { path: FILE, content } }, HOST);
  } catch (error) {
    if (!(error instanceof ConfigError)) return { problem: `threw ${String(error)}`, refused };
    refused = true;
    const lines = content.split("\n").length;
    for (const { source, text } of error.problems) {
      const match = /^ferrite\.conf:(\d+)$/.exec(source);
      const line = Number(match?.[1]);
      // The parser may blame a conflict between settings on a default value, which has no line number.
      const hasValidSource = source === "default" || (line >= 1 && line <= lines);
      if (!hasValidSource || text === "")
        return { problem: `a problem without a valid line or text: ${source}`, refused };
    }
    if (error.problems.length === 0) return { problem: "refused without a problem", refused };
    if (error.message.includes(PASSWORD) && isOnlyAfterRequirepass(content)) {
      return { problem: "a password is echoed", refused };
    }
  }
  const tookMs = threadMs() - startedMs;
  return { problem: tookMs > PARSE_MS_MAX ? `it took ${tookMs} ms` : null, refused };
}

describe("A mutated configuration file", () => {
  beforeAll(() => announceSeed("configuration file"));

  test("yields a configuration, or is refused with line numbers", () => {
    let refused = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(round);
      const file = Buffer.from(exampleFile(random), "latin1");
      const content = mutateStream(file, random, TOKENS).toString(
        random.oneIn(2) ? "utf8" : "latin1",
      );
      const verdict = checkFile(parseConfig, content);
      expect(verdict.problem, `${roundName(round)}:\n${content}`).toBeNull();
      if (verdict.refused) refused++;
    }
    expect(refused).toBeGreaterThan(ROUNDS / 4);
    expect(refused).toBeLessThan(ROUNDS);
  });

  test("is parsed in bounded time even if it is very long", () => {
    for (const line of ["port 6379\n", '"\n', "'", '"\\x', "# ", "bind ", "peers a=h:1,"]) {
      const content = line.repeat(100_000);
      expect(checkFile(parseConfig, content).problem, line).toBeNull();
    }
  });

  test("is reported by checkFile when a deliberately faulty parser throws an unexpected error, is slow, gives a wrong line number or reveals a password", () => {
    const refusing =
      (source: string, text: string): Parse =>
      () => {
        throw new ConfigError([{ setting: null, source, text }]);
      };
    const crashing: Parse = () => JSON.parse("{");
    expect(checkFile(crashing, "a").problem).toMatch(/^threw SyntaxError/);
    expect(checkFile(refusing(`${FILE}:9`, "bad"), "a\nb").problem).toMatch(
      /^a problem without a valid line or text/,
    );
    expect(checkFile(refusing("somewhere", "bad"), "a").problem).toMatch(
      /^a problem without a valid line or text/,
    );
    expect(checkFile(refusing(`${FILE}:1`, "no hunter2"), "a").problem).toBe(
      "a password is echoed",
    );
    const slow: Parse = () => {
      const untilMs = threadMs() + PARSE_MS_MAX + 10;
      while (threadMs() < untilMs);
    };
    expect(checkFile(slow, "a").problem).toMatch(/^it took/);
  });

  test("is based on a random selection of settings: every setting is documented, and three selections together cover more than half of the settings", () => {
    const path = fileURLToPath(new URL("../../docs/reference/configuration.md", import.meta.url));
    const documentation = readFileSync(path, "utf8");
    const names = Object.values(SETTINGS).map(({ name }) => name);
    expect(names.filter((name) => !documentation.includes(name))).toEqual([]);
    const file =
      exampleFile(roundRandom(1)) + exampleFile(roundRandom(2)) + exampleFile(roundRandom(3));
    expect(names.filter((name) => file.includes(name)).length).toBeGreaterThan(names.length / 2);
  });
});
