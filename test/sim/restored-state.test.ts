/**
 * A node restored from a snapshot must equal one that replayed the log, for every data type. Both run the same
 * generated requests with the same randomness, and must give the same replies and state hash.
 */
import { Keyspace } from "@ferrite/storage";
import { describe, expect, it } from "vitest";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { CommandGenerator, type Profile } from "../compat/command-generator.ts";
import { Prng } from "../compat/prng.ts";
import { encodeWords } from "../compat/requests.ts";

const NOW_MS = 1_800_000_000_000;
const SEEDS = 6;
const REQUESTS = 200;

const FAMILIES: readonly Profile[] = [
  "mixed",
  "bitmaps",
  "hyperloglogs",
  "hashes",
  "field-expiry",
  "lists",
  "sets",
  "sortedSets",
  "streams",
  "geo",
  "sort",
  "types",
];

/**
 * A minimal node that consists of a command evaluator and its keyspace. The random generator is reseeded for each request, as a
 * real node does for each log entry.
 */
class Node {
  readonly evaluator: Evaluator;
  #random = new Prng(0);

  constructor() {
    this.evaluator = new Evaluator({
      nowMs: () => NOW_MS,
      random: () => this.#random.below(1 << 30) / (1 << 30),
    });
  }

  run(words: readonly string[], number: number): string {
    this.#random = new Prng(number);
    this.evaluator.keyspace.makeRoom();
    return this.evaluator.run(encodeWords(words)).toString("latin1");
  }
}

function restored(from: Keyspace): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 0x5eed });
  const restore = keyspace.restore();
  const snapshot = from.beginSnapshot();
  for (let isDone = false; !isDone;) {
    let length = 0;
    const out = {
      append: (buffer: Uint8Array, start: number, end: number) => {
        restore.write(buffer.subarray(start, end));
        length += end - start;
      },
      get length() {
        return length;
      },
    };
    isDone = snapshot.step(out, { slots: 100, bytes: 4096 });
  }
  restore.end();
  return keyspace;
}

describe("A node that is restored from a snapshot", () => {
  it.each(FAMILIES)(
    "has the same replies and state as a node that ran every request, for the command family %s",
    (profile) => {
      for (let seed = 1; seed <= SEEDS; seed++) {
        const generator = new CommandGenerator(new Prng(seed), profile);
        const replayed = new Node();
        const other = new Node();
        for (let number = 0; number < REQUESTS; number++) {
          const words = generator.next();
          // Replace the second node's data with a snapshot of the first node's data every 50 requests.
          if (number % 50 === 10) {
            other.evaluator.keyspace = restored(replayed.evaluator.keyspace);
          }
          const answer = replayed.run(words, number);
          if (number < 10) continue;
          expect({ words, answer: other.run(words, number) }).toEqual({ words, answer });
        }
        const { keyspace } = other.evaluator;
        keyspace.checkInvariants();
        expect(keyspace.stateHash()).toBe(replayed.evaluator.keyspace.stateHash());
      }
    },
  );
});
