import { expect, it } from "vitest";
import {
  BASELINE_FILE,
  FIGURES_FILE,
  NODE_RELEASE,
  readFigures,
  rises,
} from "../bench/cost/figures.ts";
import { checkReplies } from "../bench/cost/replies.ts";
import { ROWS, selectRows } from "../bench/cost/rows.ts";
import { renderTable } from "../bench/cost/table.ts";

const RECORDED = { requests: "a", leader: 1000, follower: 500, redis: 400, allocatedBytes: 1000 };
const MANY = 1_000_000;

it("the cost check accepts a lower cost, and a rise of 3%", () => {
  expect(rises(RECORDED, { ...RECORDED, leader: 1030, allocatedBytes: 50 }, MANY)).toEqual([]);
});

it("the cost check ignores one more slab of buffers among the counted requests", () => {
  expect(rises(RECORDED, { ...RECORDED, allocatedBytes: 1094 }, 1024)).toEqual([]);
  expect(rises(RECORDED, { ...RECORDED, allocatedBytes: 1095 }, 1024)).toHaveLength(1);
});

it("the cost check reports each cost that has risen by more than 3%, and a row without figures for its requests", () => {
  const risen = { ...RECORDED, leader: 1031, follower: 516, allocatedBytes: 1031 };
  expect(rises(RECORDED, risen, MANY)).toEqual([
    "leader rose from 1000 to 1031",
    "follower rose from 500 to 516",
    "allocatedBytes rose from 1000 to 1031",
  ]);
  expect(rises(undefined, RECORDED, MANY)).toEqual(["no figures are recorded"]);
  expect(rises(RECORDED, { ...RECORDED, requests: "b" }, MANY)).toEqual([
    "the figures are for other requests",
  ]);
});

it("every row has recorded figures and a baseline for the same requests, from the pinned Node.js", () => {
  const [figures, baseline] = [FIGURES_FILE, BASELINE_FILE].map(readFigures);
  expect([figures.node, baseline.node]).toEqual([NODE_RELEASE, NODE_RELEASE]);
  expect(Object.keys(figures.rows)).toEqual(ROWS.map(({ name }) => name));
  const requestsOf = ({ rows }: typeof figures) =>
    Object.entries(rows).map(([name, cost]) => [name, cost?.requests]);
  expect(requestsOf(baseline)).toEqual(requestsOf(figures));
});

it("rows are selected by name, or else by pattern", () => {
  const names = (...selectors: string[]) => selectRows(selectors).map(({ name }) => name);
  expect(names("get", "lua-sort/10")).toEqual(["get", "lua-sort/10"]);
  expect(names("^hget/")).toEqual(["hget/20", "hget/100000"]);
  expect(() => names("get", "missing")).toThrow("no row matches missing");
});

function check(ours: string, theirs: string, pattern?: RegExp): void {
  checkReplies({ setup: [] }, [Buffer.from(ours)], [Buffer.from(theirs)], pattern);
}

it.each([
  ["an error", ":1\r\n-ERR no\r\n", ":1\r\n-ERR no\r\n", "error reply ERR no"],
  ["an error in a transaction", "*1\r\n-OOM\r\n", "*1\r\n+OK\r\n", "error reply OOM"],
  ["nil", "$-1\r\n", "$-1\r\n", "nil reply"],
  ["another reply than Redis", ":0\r\n", ":1\r\n", "reply 0 instead of 1"],
])("a row fails if it gets %s", (_what, ours, theirs, message) => {
  expect(() => check(ours, theirs)).toThrow(message);
});

it("a reply may have another order than that of Redis, or match the row's pattern instead", () => {
  expect(() => check("*2\r\n:1\r\n:2\r\n", "*2\r\n:2\r\n:1\r\n")).not.toThrow();
  expect(() => check("+1-0\r\n", "+2-0\r\n", /^\d-\d$/)).not.toThrow();
  expect(() => check("+OK\r\n", "+OK\r\n", /^\d-\d$/)).toThrow("reply OK instead of");
});

it("the table begins with the worst ratio, and its mean covers only the command workloads", () => {
  const leaders = { bullmq: 800, "get/20": 400, "set/20": 1600 };
  const results = Object.entries(leaders).map(([name, leader]) => ({
    row: selectRows([name])[0],
    cost: { ...RECORDED, leader, redis: name === "bullmq" ? 320 : 400 },
    requestCount: MANY,
    recorded: RECORDED,
    baseline: { ...RECORDED, leader: 1600 },
    functions: new Map(),
  }));
  const lines = renderTable(results, 0).replaceAll(/ +/g, " ").split("\n");
  expect(lines.slice(-4)).toEqual([
    "set/20 1,600 500 400 4.00 160.0% 100.0% 1,000",
    "bullmq 800 500 320 2.50 80.0% 50.0% 1,000",
    "get/20 400 500 400 1.00 40.0% 25.0% 1,000",
    "geometric mean of 2 command workloads 2.00 80.0% 50.0%",
  ]);
});
