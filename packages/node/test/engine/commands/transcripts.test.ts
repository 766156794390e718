import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { Evaluator } from "./evaluator.ts";
import { comparableReply, escapeBytes, parseTranscript } from "./transcript.ts";

const folder = fileURLToPath(new URL("transcripts/", import.meta.url));
/**
 * A fixed time that lies after every timestamp that the transcripts treat as past, and before every timestamp that they treat as
 * future.
 */
const NOW_MS = 1_800_000_000_000;

const files = readdirSync(folder).filter((name) => name.endsWith(".txt"));

test("The files with recorded Redis transcripts are found", () => {
  expect(files.length).toBeGreaterThan(3);
});

describe.each(files)("Ferrite gives the replies that were recorded from Redis in %s", (file) => {
  const { cases } = parseTranscript(readFileSync(`${folder}${file}`, "latin1"));

  test.each(cases)("$name", ({ exchanges }) => {
    for (const protocol of [2, 3] as const) {
      const evaluator = new Evaluator({ nowMs: () => NOW_MS });
      const expected: string[] = [];
      const actual: string[] = [];
      for (const exchange of exchanges) {
        const { command, request, resp2, resp3 } = exchange;
        const recorded = protocol === 2 ? resp2 : resp3;
        const comparable = comparableReply(exchange, evaluator.run(request, protocol));
        expected.push(
          `${command} => ${recorded === null ? "not recorded" : escapeBytes(recorded)}`,
        );
        actual.push(`${command} => ${escapeBytes(comparable)}`);
      }
      expect(actual).toEqual(expected);
    }
  });
});
