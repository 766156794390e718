import { describe, expect, it } from "vitest";
import {
  checkAnswers,
  type AnswerInput,
  type AnswerOperation,
  type AnswerOutput,
  type FoundText,
  type KeptAnswer,
} from "./answers.ts";

const RIGHT = [1, 0];
const NEARLY_RIGHT = [10, 1];
const UP = [0, 1];

function answer(text: string, more: Partial<KeptAnswer> = {}): KeptAnswer {
  return { text, place: "shop", question: `${text}?`, embedding: RIGHT, lifeMs: null, ...more };
}

function operation(
  [startMs, endMs]: readonly [number, number],
  input: AnswerInput,
  {
    output,
    ...more
  }: Partial<Omit<AnswerOperation, "output">> & { output?: Partial<AnswerOutput> } = {},
): AnswerOperation {
  return {
    node: "a",
    isLinearizable: false,
    startMs,
    endMs,
    outcome: "ok",
    clock: { startMs, endMs },
    input,
    output: { found: [], ended: [], held: new Set(), ...output },
    ...more,
  };
}

type More = Parameters<typeof operation>[2];

function insert(times: readonly [number, number], kept: KeptAnswer, more?: More): AnswerOperation {
  return operation(times, { kind: "insert", answer: kept }, more);
}

function search(
  times: readonly [number, number],
  found: FoundText | null,
  more: More & { readonly asks?: Partial<Extract<AnswerInput, { kind: "search" }>> } = {},
): AnswerOperation {
  const { asks, ...rest } = more;
  const input = {
    kind: "search",
    places: ["shop"],
    embedding: RIGHT,
    similarityMin: 0.9,
    question: "",
    ...asks,
  } as const;
  const output = { ...rest.output, found: found === null ? [] : [found] };
  return operation(times, input, { ...rest, output });
}

function near(text: string, similarity = 1, place = "shop"): FoundText {
  return { text, place, similarity, isExact: false };
}

function remove(times: readonly [number, number], text: string, more?: More): AnswerOperation {
  return operation(times, { kind: "remove", text }, { output: { ended: [text] }, ...more });
}

function invalidate(
  times: readonly [number, number],
  ended: string[],
  more?: More,
): AnswerOperation {
  const input = {
    kind: "invalidate",
    place: "shop",
    embedding: RIGHT,
    similarityMin: 0.9,
  } as const;
  return operation(times, input, { output: { ended }, ...more });
}

/** Returns the kind of each anomaly that the checker reports. The kind precedes the colon in the message. */
function kindsIn(operations: readonly AnswerOperation[]): string[] {
  return checkAnswers(operations).map((sentence) => /^answers, ([^:]+)/.exec(sentence)![1]);
}

const elsewhere = { node: "b" };
const everywhere = { node: "b", isLinearizable: true };
const unknown = { outcome: "unknown", endMs: Infinity } as const;

describe("the semantic cache checker", () => {
  it("accepts a valid history of inserts, searches, deletions, invalidations and expiry", () => {
    const operations = [
      insert([0, 1], answer("x")),
      insert([0, 1], answer("up", { embedding: UP })),
      search([2, 3], near("x")),
      search([2, 3], null, elsewhere),
      remove([4, 5], "x"),
      search([4.5, 6], near("x")),
      search([6, 7], near("x"), elsewhere),
      search([6, 7], null, everywhere),
      insert([8, 9], answer("y")),
      invalidate([10, 11], ["y"]),
      search([12, 13], null),
      insert([14, 15], answer("z", { lifeMs: 10 })),
      search([16, 17], near("z"), { output: { held: new Set(["z"]) } }),
      search([20, 26], null),
    ];
    expect(checkAnswers(operations)).toEqual([]);
  });

  it.each([
    ["on the node that deleted it", remove([2, 3], "x"), {}],
    ["on another node, with a linearizable search", remove([2, 3], "x"), everywhere],
    ["after an invalidation that listed it", invalidate([2, 3], ["x"]), {}],
    ["after a matching invalidation that did not list it", invalidate([2, 3], []), everywhere],
  ])("rejects a search that finds a removed entry: %s", (_where, end, more) => {
    expect(kindsIn([insert([0, 1], answer("x")), end, search([4, 5], near("x"), more)])).toContain(
      "gone",
    );
  });

  it("rejects a search that finds an expired entry", () => {
    const kept = insert([0, 1], answer("x", { lifeMs: 10 }));
    expect(kindsIn([kept, search([12, 13], near("x"))])).toEqual(["gone"]);
  });

  it.each([
    ["a search by vector", search([2, 3], null), ["missed"]],
    [
      "a search by question",
      search([2, 3], null, { asks: { embedding: UP, question: "x?" } }),
      ["missed"],
    ],
    ["a linearizable search on another node", search([2, 3], null, everywhere), ["missed"]],
    ["a lookup by ID", operation([2, 3], { kind: "look up", text: "x" }), ["missed"]],
    ["a deletion on another node", remove([2, 3], "x", { ...elsewhere, output: {} }), ["missed"]],
    ["an invalidation on another node", invalidate([2, 3], [], elsewhere), ["missed"]],
    ["a search on another node, which may lag", search([2, 3], null, elsewhere), []],
  ])(
    "reports a cache miss as an anomaly only if the operation was guaranteed to see the entry: %s",
    (_how, asked, kinds) => {
      expect(kindsIn([insert([0, 1], answer("x")), asked])).toEqual(kinds);
    },
  );

  it("reports a cache miss of an entry with a TTL as an anomaly only if the node still stores the entry", () => {
    const kept = insert([0, 1], answer("x", { lifeMs: 10 }));
    const held = { output: { held: new Set(["x"]) } };
    expect(kindsIn([kept, search([2, 3], null, held)])).toEqual(["missed"]);
    expect(kindsIn([kept, search([2, 3], null)])).toEqual([]);
  });

  it.each([
    ["a more distant entry", { embedding: NEARLY_RIGHT }, near("far", 10 / Math.sqrt(101)), {}],
    ["an entry for another question", {}, near("far"), { question: "x?" }],
    [
      "an entry from a later namespace",
      { place: "all" },
      near("far", 1, "all"),
      { places: ["shop", "all"] },
    ],
  ])("rejects a search that returns %s instead of the best match", (_which, more, found, asks) => {
    const both = [insert([0, 1], answer("x")), insert([0, 1], answer("far", more))];
    expect(kindsIn([...both, search([2, 3], found, { asks })])).toEqual(["hidden"]);
    expect(kindsIn([...both, remove([2, 4], "x"), search([2, 3], found, { asks })])).toEqual([]);
  });

  it.each([
    ["a wrong similarity", near("x", 0.95), {}],
    ["a similarity below the threshold", near("x", 0), { embedding: UP }],
    ["a namespace that was not requested", near("x"), { places: ["all"] }],
    [
      "a different question marked as an exact match",
      { ...near("x"), isExact: true },
      { question: "y?" },
    ],
  ])("rejects a hit with %s", (_what, found, asks) => {
    expect(kindsIn([insert([0, 1], answer("x")), search([2, 3], found, { asks })])).toEqual([
      "untrue",
    ]);
  });

  it("rejects a hit on an entry whose insert is missing, failed or started later", () => {
    const found = search([2, 3], near("x"));
    expect(kindsIn([found])).toEqual(["phantom"]);
    expect(kindsIn([insert([0, 1], answer("x"), { outcome: "fail" }), found])).toEqual(["phantom"]);
    expect(kindsIn([insert([4, 5], answer("x")), found])).toEqual(["phantom"]);
    expect(kindsIn([insert([0, 1], answer("x"), unknown), found])).toEqual([]);
  });

  it.each([
    ["deletion", remove([2, 3], "x", unknown)],
    ["invalidation", invalidate([2, 3], [], unknown)],
  ])("accepts both a hit and a miss after a %s with an unknown outcome", (_what, end) => {
    const kept = insert([0, 1], answer("x"));
    expect(kindsIn([kept, end, search([5, 6], null)])).toEqual([]);
    expect(kindsIn([kept, end, search([5, 6], near("x"))])).toEqual([]);
    expect(kindsIn([kept, end, search([5, 6], near("x")), search([7, 8], null)])).toEqual([]);
  });

  it("requires an entry to remain if its deletion was refused", () => {
    const refused = remove([2, 3], "x", { outcome: "fail" });
    expect(kindsIn([insert([0, 1], answer("x")), refused, search([5, 6], null)])).toEqual([
      "missed",
    ]);
  });
});
