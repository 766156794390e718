/**
 * A value that one command writes in bulk must be stored exactly like a value that grew element by element. Earlier releases built
 * it element by element, and replaying their Raft logs must give the same state.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { KeyspaceClient } from "./keyspace-client.ts";
import { SPILLS_ALL } from "./spill-all.ts";

const client = new KeyspaceClient();
const { evaluator } = client;
const text = fc.oneof(
  { weight: 12, arbitrary: fc.nat(200).map(String) },
  { weight: 1, arbitrary: fc.constantFrom(64, 65, 244, 248, 950).map((n) => "x".repeat(n)) },
);

/**
 * Runs the requests on an empty keyspace. Returns the state hash and the number of bytes written, for which a script would be
 * charged.
 */
function outcomeOf(requests: readonly (readonly string[])[]): unknown {
  evaluator.clear();
  const { keyspace } = evaluator;
  const { writtenBytes } = keyspace.sizes;
  for (const words of requests) client.send(words);
  keyspace.checkInvariants();
  return [keyspace.stateHash(), keyspace.sizes.writtenBytes - writtenBytes];
}

it.skipIf(SPILLS_ALL)(
  "HSET with many fields stores exactly the same hash as setting the fields one at a time",
  async () => {
    const pairs = fc.array(fc.tuple(text, text), { minLength: 1, maxLength: 40, size: "max" });
    await fc.assert(
      fc.property(pairs, ([first, ...rest]) => {
        expect(outcomeOf([["HSET", "h", ...first, ...rest.flat()]])).toEqual(
          outcomeOf([["HSETNX", "h", ...first], ...rest.map((pair) => ["HSET", "h", ...pair])]),
        );
      }),
    );
  },
);

const members = fc.array(
  fc.oneof(
    { weight: 60, arbitrary: fc.nat(20_000).map((number) => `m${number}`) },
    { weight: 1, arbitrary: text },
  ),
  { minLength: 1, maxLength: 150, size: "max" },
);

it.skipIf(SPILLS_ALL).each(["SADD", "ZADD"])(
  "%s with many members stores exactly the same value as adding the members one at a time",
  async (name) => {
    await fc.assert(
      fc.property(members, (names) => {
        const parts = names.map((member, at) =>
          name === "SADD" ? [member] : [`${at % 7}`, member],
        );
        expect(outcomeOf([[name, "k", ...parts.flat()]])).toEqual(
          outcomeOf(parts.map((part) => [name, "k", ...part])),
        );
      }),
      { numRuns: 40 },
    );
  },
);
