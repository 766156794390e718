import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  moment,
  recordFilter,
  mergeByTime,
  readRecord,
  recordText,
} from "../../src/audit/audit-records.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { FakeNodes, hashOf, auditLogLines, type FakeRecord } from "./fake-audit-logs.ts";
import { PLAIN_STYLE } from "../../src/terminal/screen.ts";

const AUDIT_LOGS = {
  n1: [
    { seconds: 0 },
    { seconds: 10, user: "alice" },
    { seconds: 30, user: "eve", action: "auth.refused", outcome: "failure", reason: "no" },
    { seconds: 50, user: "alice", action: "acl.setuser" },
    { seconds: 70, user: "alice" },
  ],
  n2: [
    { seconds: 5 },
    { seconds: 20, user: "bob" },
    { seconds: 60, user: "bob", action: "acl.deluser" },
  ],
} satisfies Record<string, FakeRecord[]>;

async function audit(
  nodes: FakeNodes,
  ...args: readonly string[]
): Promise<{ code: number; world: FakeWorld; records: { ts: string; node: { name: string } }[] }> {
  const world = new FakeWorld();
  const [command = "", ...rest] = args;
  const code = await run(
    ["audit", command, "--port", String(nodes.port("n1")), "--json", ...rest],
    world,
  );
  return { code, world, records: world.printed.map((line) => JSON.parse(line)) };
}

const seconds = (records: readonly { ts: string }[]): number[] =>
  records.map(({ ts }) => (Date.parse(ts) - Date.UTC(2026, 0, 2)) / 1000);

describe("ferrite audit tail", () => {
  it("shows the newest -n records of each node, merged in order of time", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const { code, records } = await audit(nodes, "tail", "-n", "2");
    expect(code).toBe(0);
    expect(seconds(records)).toEqual([20, 50, 60, 70]);
  });

  it("shows as many records per node as -n asks for, even if that takes several requests", async () => {
    const { records } = await audit(await FakeNodes.start(AUDIT_LOGS), "tail", "-n", "4");
    expect(seconds(records)).toEqual([5, 10, 20, 30, 50, 60, 70]);
  });

  it("prints human-readable lines without --json", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const world = new FakeWorld();
    await run(["audit", "tail", "-n", "3", "--port", String(nodes.port("n1"))], world);
    expect(world.printed).toContain(
      "2026-01-02 00:00:30.000 n1  auth.refused  user=eve from=10.0.0.9:1 command=auth (no)",
    );
  });

  it("reports an unreachable node, shows the other node's records and exits with code 1", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    await nodes.stopOne("n2");
    const { code, world, records } = await audit(nodes, "tail");
    expect(code).toBe(1);
    expect(records).toHaveLength(5);
    expect(world.errors).toMatch(/skipped a node: n2: .*connection refused/);
  });

  it("--follow prints new records from any node until it is interrupted", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const world = new FakeWorld();
    const args = ["audit", "tail", "--follow", "--json", "--port", String(nodes.port("n1"))];
    const exited = run(args, world);
    await expect.poll(() => nodes.following).toBe(2);
    expect(world.printed).toHaveLength(8);
    nodes.extend("n2", [...AUDIT_LOGS.n2, { seconds: 80, user: "carol" }]);
    await expect.poll(() => world.printed.length).toBe(9);
    expect(world.printed.at(-1)).toContain('"user":"carol"');
    await expect.poll(() => nodes.following).toBe(2);
    world.fakeProcess.emit("SIGINT");
    expect(await exited).toBe(0);
  });

  const later = (count: number): FakeRecord[] =>
    Array.from({ length: count }, (_, at) => ({ seconds: 100 + at }));

  it.each([
    ["an empty disk", auditLogLines("n2", later(2), "d"), [1, 2]],
    ["a new log that is already longer", auditLogLines("n2", later(4), "d"), [1, 2, 3, 4]],
    [
      "a new chain after the old one",
      [...auditLogLines("n2", AUDIT_LOGS.n2), ...auditLogLines("n2", later(5), "d").slice(3)],
      [4, 5],
    ],
  ])("--follow misses no record of a node that restarts with %s", async (_, lines, sequences) => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const world = new FakeWorld();
    const args = ["audit", "tail", "--follow", "--json", "--port", String(nodes.port("n1"))];
    const exited = run(args, world);
    await expect.poll(() => nodes.following).toBe(2);
    nodes.restart("n2", lines);
    await expect.poll(() => nodes.following).toBe(2);
    world.fakeProcess.emit("SIGINT");
    expect(await exited).toBe(0);
    expect(world.printed.slice(8).map((line) => readRecord(line)?.sequence)).toEqual(sequences);
    expect(world.errors.includes("n2 has started a new audit log")).toBe(sequences[0] === 1);
    expect(world.errors).not.toContain("were deleted");
  });

  it.each([
    ["joins", "n3", later(2), [1, 2]],
    ["changes its address", "n2", [...AUDIT_LOGS.n2, ...later(2)], [4, 5]],
  ])(
    "--follow prints the records of a member that %s after the command has started",
    async (_, name, records, sequences) => {
      const nodes = await FakeNodes.start(AUDIT_LOGS);
      const world = new FakeWorld();
      const args = ["audit", "tail", "--follow", "--json", "--port", String(nodes.port("n1"))];
      const exited = run(args, world);
      await expect.poll(() => nodes.following).toBe(2);
      await nodes.addOrMove(name, records);
      await expect.poll(() => nodes.following).toBe(nodes.lines.size);
      world.fakeProcess.emit("SIGINT");
      expect(await exited).toBe(0);
      expect(world.printed.slice(8).map((line) => readRecord(line)?.sequence)).toEqual(sequences);
    },
  );

  it("--follow does not reconnect to a removed member", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const world = new FakeWorld();
    const exited = run(["audit", "tail", "--follow", "--port", String(nodes.port("n1"))], world);
    await expect.poll(() => nodes.following).toBe(2);
    const requestCount = (name: string): number =>
      nodes.asked.filter((line) => line.startsWith(name)).length;
    const reconnect = async (): Promise<void> => {
      const before = requestCount("n1 FERRITE.AUDIT FOLLOW");
      nodes.restart("n1", nodes.lines.get("n1") ?? []);
      await expect.poll(() => requestCount("n1 FERRITE.AUDIT FOLLOW")).toBeGreaterThan(before);
    };
    nodes.lines.delete("n2");
    // n1 is restarted twice. On the first reconnect to n1, the CLI learns that n2 was removed. On the second, it closes its
    // connection to n2.
    for (let time = 0; time < 2; time++) await reconnect();
    const last = requestCount("n2");
    await reconnect();
    world.fakeProcess.emit("SIGINT");
    expect(await exited).toBe(0);
    expect(requestCount("n2")).toBe(last);
  });

  it("--follow reports how many records a node deleted before the CLI could read them", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const world = new FakeWorld();
    const exited = run(["audit", "tail", "--follow", "--port", String(nodes.port("n1"))], world);
    await expect.poll(() => nodes.following).toBe(2);
    nodes.restart("n2", auditLogLines("n2", [...AUDIT_LOGS.n2, ...later(4)]).toSpliced(3, 2));
    await expect.poll(() => world.printed.length).toBe(10);
    world.fakeProcess.emit("SIGINT");
    expect(await exited).toBe(0);
    expect(world.errors).toContain("n2: 2 records before 6 were deleted before they could be read");
  });

  it("authenticates to the other nodes with the same password, and reports a wrong password", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    nodes.password = "sesame";
    const world = new FakeWorld();
    world.environment = { REDISCLI_AUTH: "sesame" };
    const port = String(nodes.port("n1"));
    expect(await run(["audit", "tail", "--login", "op", "--port", port], world)).toBe(0);
    expect(nodes.asked).toContain("n2 AUTH op sesame");
    const refused = new FakeWorld();
    refused.environment = { REDISCLI_AUTH: "wrong" };
    expect(await run(["audit", "tail", "--login", "op", "--port", port], refused)).toBe(1);
    expect(refused.errors).toContain("the password of op is wrong");
  });
});

describe("ferrite audit search", () => {
  it.each<[string[], number[]]>([
    [[], [0, 5, 10, 20, 30, 50, 60, 70]],
    [
      ["--user", "alice"],
      [10, 50, 70],
    ],
    [
      ["--action", "acl.*"],
      [50, 60],
    ],
    [["--action", "auth.refused"], [30]],
    [["--outcome", "failure"], [30]],
    [["--text", "EVE"], [30]],
    [
      ["--client", "10.0.0.9"],
      [0, 5, 10, 20, 30, 50, 60, 70],
    ],
    [["--client", "10.0.0.8"], []],
    [
      ["--since", "2026-01-02T00:00:30Z"],
      [30, 50, 60, 70],
    ],
    [
      ["--since", "2026-01-02T00:00:20Z", "--until", "2026-01-02T00:01:00Z"],
      [20, 30, 50],
    ],
    [["--user", "alice", "--action", "acl.*"], [50]],
  ])("with the arguments %j finds the matching records on all nodes", async (args, found) => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const { code, records } = await audit(nodes, "search", ...args);
    expect(seconds(records)).toEqual(found);
    expect(code).toBe(0);
  });

  it("with --since skips the older records instead of fetching the whole audit log", async () => {
    const records = Array.from({ length: 500 }, (_, at) => ({ seconds: at }));
    const nodes = await FakeNodes.start({ n1: records });
    const { records: found } = await audit(nodes, "search", "--since", "2026-01-02T00:08:15Z");
    expect(seconds(found)).toEqual([495, 496, 497, 498, 499]);
    expect(nodes.asked.length).toBeLessThan(25);
  });

  it("warns when more records match than --limit allows", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const { world, records } = await audit(nodes, "search", "--limit", "3");
    expect(records).toHaveLength(6);
    expect(world.errors).toContain("n1: more records match than --limit allows");
  });

  it.each([
    ["--since", "yesterday"],
    ["--since", "2026-01-02T03:04:05"],
    ["--outcome", "maybe"],
    ["--limit", "0"],
  ])("refuses the invalid option %s %s", async (flag, value) => {
    const world = new FakeWorld();
    expect(await run(["audit", "search", flag, value], world)).toBe(1);
    expect(world.errors).toContain(flag);
  });

  it("accepts a timestamp, a date or a relative time such as 2h as a time bound", () => {
    const at = moment(() => Date.UTC(2026, 0, 2));
    expect(at("2h")).toBe("2026-01-01T22:00:00.000000000Z");
    expect(at("1d")).toBe("2026-01-01T00:00:00.000000000Z");
    expect(at("2026-01-01")).toBe("2026-01-01T00:00:00.000000000Z");
    expect(at("2026-01-01T02:00:00+01:00")).toBe("2026-01-01T01:00:00.000000000Z");
  });
});

describe("Audit records received from a node", () => {
  it("cannot inject terminal control characters or crash the formatter", () => {
    const [line = ""] = auditLogLines("n1", [{ seconds: 0, user: "a\u001b[2J", reason: "x\ny" }]);
    const record = readRecord(line)!;
    // oxlint-disable-next-line no-control-regex -- control characters are what is looked for
    expect(recordText(record, PLAIN_STYLE)).not.toMatch(/[\u0000-\u001f]/);
    for (const odd of ["", "x", "null", "[]", "{}", '{"seq":1.5}', '{"seq":1,"node":null}']) {
      const read = readRecord(odd);
      if (read !== null) expect(recordText(read, PLAIN_STYLE)).toBeDefined();
    }
    expect(recordFilter({ user: "x" })(record)).toBe(false);
  });

  it("keep that node's order when they are merged by time, even if the node's clock was set back", () => {
    const read = (times: number[]): NonNullable<ReturnType<typeof readRecord>>[] =>
      auditLogLines(
        "n",
        times.map((at) => ({ seconds: at })),
      ).map((line) => readRecord(line)!);
    const merged = mergeByTime([read([5, 1, 6]), read([2, 4])]);
    expect(merged.map(({ timestamp }) => timestamp.slice(18, 19))).toEqual([
      "2",
      "4",
      "5",
      "1",
      "6",
    ]);
  });
});

describe("ferrite audit verify", () => {
  function auditLogDirectory(name: string, lines: readonly string[]): string {
    const root = mkdtempSync(join(tmpdir(), "ferrite-verify-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const directory = join(root, name);
    mkdirSync(directory);
    const file = join(directory, "audit-0000000000000001.jsonl");
    writeFileSync(file, lines.map((line) => `${line}\n`).join(""));
    return directory;
  }

  async function verify(...args: readonly string[]): Promise<{ code: number; world: FakeWorld }> {
    const world = new FakeWorld();
    return { code: await run(["audit", "verify", ...args], world), world };
  }

  it("accepts an intact audit log offline (S51)", async () => {
    const lines = auditLogLines("n1", AUDIT_LOGS.n1);
    const { code, world } = await verify(auditLogDirectory("audit", lines));
    expect([code, world.output]).toEqual([
      0,
      "ok id-n1: 5 records (1 to 5) in 1 files, no anchor given",
    ]);
  });

  it("reports the file, line and sequence number of the first tampered record, and what is wrong with it (S51)", async () => {
    const lines = auditLogLines("n1", AUDIT_LOGS.n1);
    const directory = auditLogDirectory("audit", lines.with(2, lines[2].replace("eve", "adm")));
    const { code, world } = await verify(directory);
    expect([code, world.output]).toEqual([
      1,
      `BROKEN ${directory}/audit-0000000000000001.jsonl:3: record 3: the record was changed: it ` +
        "does not match its hash",
    ]);
  });

  it("detects a truncated audit log by comparing it with --anchor, the sequence number and hash of a known record (S51)", async () => {
    const lines = auditLogLines("n1", AUDIT_LOGS.n1);
    const anchor = `5:${hashOf(lines[4])}`;
    expect((await verify(auditLogDirectory("a", lines), "--anchor", anchor)).code).toBe(0);
    const cut = await verify(
      auditLogDirectory("b", lines.slice(0, 3)),
      "--anchor",
      anchor,
      "--json",
    );
    expect(cut.code).toBe(1);
    expect(JSON.parse(cut.world.output)).toMatchObject([{ problem: { kind: "cut", sequence: 3 } }]);
  });

  it("with --node checks each audit log against its anchor, the record hash that its node committed to the cluster (S51)", async () => {
    const nodes = await FakeNodes.start(AUDIT_LOGS);
    const one = auditLogDirectory("one", nodes.lines.get("n1")!);
    const two = auditLogDirectory("two", nodes.lines.get("n2")!);
    const node = ["--node", `127.0.0.1:${nodes.port("n2")}`];
    const good = await verify(one, two, ...node);
    expect([good.code, good.world.printed]).toEqual([
      0,
      [
        "ok id-n1: 5 records (1 to 5) in 1 files, anchor 5 matches",
        "ok id-n2: 3 records (1 to 3) in 1 files, anchor 3 matches",
      ],
    ]);
    const forged = auditLogDirectory(
      "forged",
      auditLogLines("n2", AUDIT_LOGS.n2.with(1, { seconds: 20, user: "eve" })),
    );
    const bad = await verify(forged, ...node);
    expect(bad.code).toBe(1);
    expect(bad.world.output).toContain("the audit log was rewritten");
    const unknownNode = await verify(
      auditLogDirectory("x", auditLogLines("n9", AUDIT_LOGS.n2)),
      ...node,
    );
    expect([unknownNode.code, unknownNode.world.errors]).toEqual([
      1,
      expect.stringContaining("has recorded no anchor for node id-n9"),
    ]);
  });

  it.each<[string[], string]>([
    [["/nowhere/at/all"], "there is no such file or directory"],
    [["x", "--anchor", "5:abc"], "64 hex digits"],
    [["x", "--node", "nohost"], "host:port"],
    [[], "missing required argument"],
  ])("refuses the arguments %j and gives the reason", async (args, message) => {
    const { code, world } = await verify(...args);
    expect(code).toBe(1);
    expect(world.errors).toContain(message);
  });

  it("refuses --anchor with more than one audit log", async () => {
    const lines = auditLogLines("n1", AUDIT_LOGS.n1);
    const anchor = `5:${hashOf(lines[4])}`;
    const both = [auditLogDirectory("a", lines), auditLogDirectory("b", lines)];
    expect((await verify(...both, "--anchor", anchor)).world.errors).toContain(
      "applies to one audit log",
    );
  });
});
