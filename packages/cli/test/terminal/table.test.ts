import { describe, expect, it } from "vitest";
import { chooseStyle, PLAIN_STYLE } from "../../src/terminal/screen.ts";
import { renderTable, type Column } from "../../src/terminal/table.ts";

type Row = readonly [string, string, string];
const COLUMNS: readonly Column<Row>[] = [
  { title: "NAME", cell: (row) => row[0] },
  { title: "N", align: "right", cell: (row) => row[1] },
  { title: "STATE", cell: (row) => row[2], paint: (text) => `\u001b[31m${text}\u001b[39m` },
];

describe("tables", () => {
  it("make each column as wide as its widest cell, ignoring colour codes", () => {
    const lines = renderTable(
      COLUMNS,
      [
        ["a", "1", "ok"],
        ["longer", "1000", "bad"],
      ],
      PLAIN_STYLE,
    );
    const red = (text: string): string => `\u001b[31m${text}\u001b[39m`;
    expect(lines).toEqual([
      "NAME       N  STATE",
      `a          1  ${red("ok")}`,
      `longer  1000  ${red("bad")}`,
    ]);
  });

  it("show only the headings if there are no rows", () => {
    expect(renderTable(COLUMNS, [], PLAIN_STYLE)).toEqual(["NAME  N  STATE"]);
  });

  it("replace control characters in cells", () => {
    const [, line] = renderTable(COLUMNS.slice(0, 2), [["a\u001b[2Jb\n", "1", ""]], PLAIN_STYLE);
    expect(line).toBe("a?[2Jb?  1");
  });
});

describe("a table on a narrow terminal", () => {
  const columns = ["A", "B", "C"].map((title, at) => ({
    title,
    cell: () => title.repeat(10),
    isExtra: at > 0,
  }));

  it.each([
    [Infinity, "A           B           C"],
    [34, "A           B           C"],
    [33, "A           B"],
    [21, "A"],
    [5, "A"],
  ])(
    "that is %s characters wide drops the optional columns that do not fit, starting from the right",
    (width, head) => {
      const lines = renderTable(columns, [0], { ...PLAIN_STYLE, columns: width });
      expect(lines[0]).toBe(head);
    },
  );
});

describe("colours", () => {
  it.each<[Record<string, string>, boolean, boolean]>([
    [{}, true, true],
    [{}, false, false],
    [{ NO_COLOR: "1" }, true, false],
    [{ NO_COLOR: "" }, true, true],
    [{ TERM: "dumb" }, true, false],
  ])(
    "given the environment %j and isTerminal %s, are enabled: %s",
    (environment, isTerminal, coloured) => {
      expect(chooseStyle(environment, isTerminal).bold("x") !== "x").toBe(coloured);
    },
  );
});
