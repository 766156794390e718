import { describe, expect, it } from "vitest";

import { parseSyntax } from "../../../src/engine/commands/syntax.ts";

describe("parseSyntax", () => {
  it("assigns key specifications to key arguments in order, unless an argument names its specification with #", () => {
    const indexes = parseSyntax("key source:key key2:key#0 key:string").map((a) => a.keySpecIndex);
    expect(indexes).toEqual([0, 1, 0, undefined]);
  });

  it("makes a keyword the token of the argument that follows it, unless the keyword stands alone in brackets", () => {
    expect(parseSyntax("COUNT count:integer <NX> addr(ip:port)")).toEqual([
      { name: "count", type: "integer", token: "COUNT" },
      { name: "nx", type: "pure-token", token: "NX" },
      { name: "addr", type: "string", displayText: "ip:port" },
    ]);
  });

  it("reads nested choices and blocks with their flags and versions", () => {
    expect(parseSyntax("[by: CH(change)!7.0.0 | <point: x y>...]@6.2.0")).toEqual([
      {
        name: "by",
        type: "oneof",
        flags: ["optional"],
        since: "6.2.0",
        arguments: [
          { name: "change", type: "pure-token", token: "CH", deprecatedSince: "7.0.0" },
          {
            name: "point",
            type: "block",
            flags: ["multiple"],
            arguments: [
              { name: "x", type: "string" },
              { name: "y", type: "string" },
            ],
          },
        ],
      },
    ]);
  });

  it("marks a keyword as repeated (multiple_token) only if it is inside the brackets that repeat", () => {
    const [once, each] = parseSyntax("ID id... [<GET pattern>...]");
    expect(once.flags).toEqual(["multiple"]);
    expect(each.flags).toEqual(["optional", "multiple", "multiple_token"]);
  });

  it.each(["[a", "a]", "[a b]", "<x: a | b c>", "<x: a b | c>", "[]", "..."])(
    "rejects the malformed syntax %s",
    (syntax) => expect(() => parseSyntax(syntax)).toThrow(/is malformed/),
  );
});
