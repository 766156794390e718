import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, describe, expect, test } from "vitest";
import { SlowLoop } from "../../platform/os/counted-loops.ts";
import { RandomVectors } from "../../engine/vectors/random-vectors.ts";
import { namesIn, SearchedSets } from "./searched-sets.ts";

let sets: SearchedSets;

afterEach(() => sets.index.close());

/** Adds elements on a circle, with `e0` at (1, 0). */
function fill(count: number, attribute: (position: number) => string = () => ""): void {
  for (let position = 0; position < count; position++) {
    const angle = (2 * Math.PI * position) / count;
    const numbers = [Math.cos(angle), Math.sin(angle)].map(String);
    sets.run(
      "VADD",
      "set",
      "VALUES",
      "2",
      ...numbers,
      `e${position}`,
      "NOQUANT",
      "SETATTR",
      attribute(position),
    );
  }
}

function nearestToRight(...options: readonly string[]): Promise<string> {
  return sets.search("VSIM", "set", "VALUES", "2", "1", "0.001", ...options);
}

const toRight = ["e0", "e1", "e399"];

describe("A search of a large vector set", () => {
  test("runs in the worker thread, and sees earlier writes", async () => {
    sets = new SearchedSets();
    fill(400);
    expect(namesIn(await nearestToRight("COUNT", "3"))).toEqual(toRight);
    expect(sets.vectors.searches).toBe(1);
    expect(sets.index.setCount).toBe(1);
    sets.run("VADD", "set", "VALUES", "2", "1", "0.001", "new", "NOQUANT");
    sets.run("VREM", "set", "e1");
    expect(namesIn(await nearestToRight("COUNT", "3"))).toEqual(["new", "e0", "e399"]);
    expect(sets.vectors.searches).toBe(2);
  });

  test("finds the remaining elements if the nearest are removed during the search", async () => {
    sets = new SearchedSets();
    fill(400);
    await nearestToRight();
    sets.vectors.isHeld = true;
    const search = nearestToRight("COUNT", "5", "EF", "20");
    // Removes more of the nearest elements than the worker will return, so that none of its results still exists.
    for (let position = 0; position < 100; position++) {
      sets.run("VREM", "set", `e${position}`);
      sets.run("VREM", "set", `e${399 - position}`);
    }
    sets.vectors.isHeld = false;
    sets.vectors.answer();
    expect(namesIn(await search)).toEqual(["e100", "e101", "e299", "e102", "e298"]);
  });

  test("finds all elements that match a filter, however few they are", async () => {
    sets = new SearchedSets();
    fill(400, (position) => `{"isRare":${position % 150 === 149}}`);
    await nearestToRight();
    const found = await nearestToRight("COUNT", "3", "EF", "10", "FILTER", ".isRare");
    expect(namesIn(found)).toEqual(["e299", "e149"]);
  });

  test("scans every element if the TRUTH option is given or the query is a zero vector", async () => {
    sets = new SearchedSets();
    fill(400);
    expect(namesIn(await nearestToRight("COUNT", "3", "TRUTH"))).toEqual(toRight);
    await sets.search("VSIM", "set", "VALUES", "2", "0", "0");
    expect(sets.vectors.searches).toBe(0);
    expect(sets.index.setCount).toBe(0);
  });

  test("runs synchronously if the set is small or the client cannot wait", async () => {
    sets = new SearchedSets({ costAtOnceMax: 2 ** 20 });
    fill(400);
    expect(sets.index.offer(() => void sets.run("VSIM", "set", "ELE", "e0"))).toBe(null);
    await sets.index.close();
    sets = new SearchedSets();
    fill(400);
    expect(namesIn(sets.run("VSIM", "set", "ELE", "e0", "COUNT", "3"))).toEqual(toRight);
  });

  test("restarts if its key is replaced or deleted during the search", async () => {
    sets = new SearchedSets();
    fill(400);
    const first = nearestToRight();
    sets.run("DEL", "set");
    expect(await first).toBe("*0\r\n");
    fill(400);
    const second = nearestToRight();
    sets.run("DEL", "set");
    sets.run("VADD", "set", "VALUES", "2", "0", "1", "other");
    expect(namesIn(await second)).toEqual(["other"]);
    const third = nearestToRight();
    sets.run("SET", "set", "text");
    expect(await third).toMatch(/^-WRONGTYPE/);
  });
});

describe("The vector set index", () => {
  test("sends new elements to the worker thread without waiting for another search", async () => {
    sets = new SearchedSets();
    fill(40);
    await nearestToRight();
    const before = sets.vectors.spaces.usedBytes;
    fill(4000);
    await expect.poll(() => sets.vectors.spaces.usedBytes).toBeGreaterThan(before);
    expect(sets.vectors.searches).toBe(1);
  });

  test("listens for key changes only while at least one set is indexed", async () => {
    sets = new SearchedSets({ missingMsMax: 0 });
    for (const remove of [() => sets.run("DEL", "set"), () => sets.replaceState()]) {
      fill(40);
      expect(sets.keyEvents.listens).toBe(false);
      await nearestToRight();
      expect(sets.keyEvents.listens).toBe(true);
      remove();
      await expect.poll(() => sets.index.setCount).toBe(0);
      expect(sets.keyEvents.listens).toBe(false);
    }
  });
});

describe("A limit of the vector set index", () => {
  test("`sliceMs`: a linear scan yields to the event loop after each time slice, and then resumes", async () => {
    const loop = new SlowLoop();
    sets = new SearchedSets({ sliceMs: 2 }, loop);
    fill(400);
    const searches = [nearestToRight("TRUTH", "COUNT", "3"), nearestToRight("TRUTH")];
    expect(namesIn(await searches[0])).toEqual(toRight);
    expect(await searches[1]).toContain("e399");
    // One search scans about 30 elements per event loop tick.
    expect(loop.turns).toBeGreaterThan(20);
  });

  test("`sliceMs`: a scan sees changes that are made between two time slices", async () => {
    sets = new SearchedSets({ sliceMs: 2 }, new SlowLoop());
    fill(400);
    const search = nearestToRight("TRUTH", "COUNT", "3");
    // Each removal moves the set's last element into the freed position, which the scan may have passed already.
    for (let position = 1; position < 390; position++) sets.run("VREM", "set", `e${position}`);
    expect(namesIn(await search)).toEqual(["e0", "e399", "e398"]);
  });

  test("`setsMax`: sets beyond the limit are scanned linearly instead of being indexed", async () => {
    sets = new SearchedSets({ setsMax: 0 });
    fill(400);
    expect(namesIn(await nearestToRight("COUNT", "3"))).toEqual(toRight);
    expect(sets.vectors.searches).toBe(0);
  });

  test("`missingMsMax`, `idleMsMax`: the index releases the vectors of a set that was deleted or is no longer searched", async () => {
    const loop = new SlowLoop();
    const limits = { missingMsMax: 10_000, idleMsMax: 100_000 };
    sets = new SearchedSets(limits, loop);
    fill(400);
    await nearestToRight();
    sets.run("RENAME", "set", "other");
    loop.pass(5000);
    await sets.search("VSIM", "other", "ELE", "e0");
    expect(sets.vectors.spaces.usedBytes).toBeGreaterThan(0);
    loop.pass(50_000);
    expect(sets.index.setCount).toBe(1);
    sets.run("DEL", "other");
    await nextTurn();
    loop.pass(200);
    expect(sets.index.setCount).toBe(1);
    loop.pass(10_100);
    expect(sets.index.setCount).toBe(0);
    fill(400);
    await nearestToRight();
    expect(sets.index.setCount).toBe(1);
    loop.pass(100_200);
    expect(sets.index.setCount).toBe(0);
    await expect.poll(() => sets.vectors.spaces.usedBytes).toBe(0);
  });

  test("`sentBytesMax`: elements that were not sent to the worker yet are scanned in the main thread", async () => {
    sets = new SearchedSets({ sentBytesMax: 1 });
    fill(400);
    await nearestToRight();
    sets.vectors.isHeld = true;
    for (let position = 0; position < 50; position++) {
      sets.run("VADD", "set", "VALUES", "2", "1", `0.00${position}`, `late${position}`, "NOQUANT");
    }
    const search = nearestToRight("COUNT", "1");
    sets.vectors.isHeld = false;
    sets.vectors.answer();
    expect(namesIn(await search)).toEqual(["late1"]);
  });
});

test.each<[string, (drawn: number) => number]>([
  ["of any size", (drawn) => drawn ** 5],
  ["that are mostly 0", (drawn) => (drawn > 6 ? 1 : 0)],
])(
  "In a binary-quantized set, the worker returns the same scores as a linear scan, for vectors with components %s",
  async (_what, shape) => {
    const vectors = new RandomVectors(64, 1, 1);
    const values = (): string[] => [
      "VALUES",
      "64",
      ...Array.from(vectors.next(10), (drawn) => `${shape(drawn)}`),
    ];
    const scoresIn = (reply: string): string[] => namesIn(reply).filter((word) => /^\d/.test(word));
    sets = new SearchedSets();
    for (let position = 0; position < 400; position++)
      sets.run("VADD", "set", ...values(), `e${position}`, "BIN");
    for (let round = 0; round < 5; round++) {
      const words = ["VSIM", "set", ...values(), "WITHSCORES"];
      const truth = scoresIn(await sets.search(...words, "TRUTH"));
      expect(truth).toHaveLength(10);
      expect(scoresIn(await sets.search(...words))).toEqual(truth);
    }
    expect(sets.vectors.searches).toBe(5);
  },
);

test.each(["Q8", "NOQUANT"])(
  "A search finds the nearest element among nearly identical ones (%s)",
  async (form) => {
    const vectors = new RandomVectors(64, 1, 1);
    const values = (): string[] => ["VALUES", "64", ...Array.from(vectors.next(0.02), String)];
    sets = new SearchedSets();
    for (let position = 0; position < 400; position++)
      sets.run("VADD", "set", ...values(), `e${position}`, form);
    for (let round = 0; round < 5; round++) {
      const words = ["VSIM", "set", ...values(), "WITHSCORES"];
      expect(await sets.search(...words)).toBe(await sets.search(...words, "TRUTH"));
    }
    expect(sets.vectors.searches).toBe(5);
  },
);
