import { expect, it, vi } from "vitest";
import { encodeWords } from "../../../../../test/compat/requests.ts";
import { Evaluator } from "./evaluator.ts";

it("a cross-database command that throws leaves the original database selected", () => {
  const evaluator = new Evaluator({ nowMs: () => 1 });
  const { keyspace } = evaluator;
  keyspace.database = 1;
  evaluator.run(encodeWords(["SET", "k", "v"]));
  for (const [method, ...words] of [
    ["copyTo", "COPY", "k", "k", "DB", "2"],
    ["moveTo", "MOVE", "k", "2"],
  ] as const) {
    const broken = vi.spyOn(keyspace, method).mockImplementationOnce(() => {
      throw new TypeError("broken");
    });
    expect(() => evaluator.run(encodeWords(words))).toThrow("broken");
    expect([broken.mock.calls.length, keyspace.database]).toEqual([1, 1]);
  }
});
