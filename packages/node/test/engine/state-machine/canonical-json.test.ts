import { describe, expect, it } from "vitest";
import { canonicalJson } from "../../../src/engine/state-machine/snapshot-format.ts";

describe("canonical JSON", () => {
  it("is the same for equal objects, whatever their key order (R32)", () => {
    const change = { id: 1, kind: "add", about: { name: "n4", target: null } };
    const other = { about: { target: null, name: "n4" }, kind: "add", id: 1 };
    expect(canonicalJson([change])).toBe(canonicalJson([other]));
    expect(JSON.parse(canonicalJson(change))).toEqual(change);
  });

  it("keeps the order of lists, and differs for different values", () => {
    expect(canonicalJson([1, 2])).not.toBe(canonicalJson([2, 1]));
    expect(canonicalJson({ a: 1 })).not.toBe(canonicalJson({ a: 2 }));
    expect(canonicalJson({ a: null })).not.toBe(canonicalJson({}));
  });
});
