/** Options that only Valkey has. The expected replies are those of valkey-server 9.1. */
import { beforeEach, expect, it } from "vitest";
import { LEVEL_0_3 } from "../../../src/engine/feature-level.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

let node: KeyspaceClient;
beforeEach(() => {
  node = new KeyspaceClient({ nowMs: () => 1_000_000 });
});

const text = (request: string): string => JSON.stringify(node.ask(request));

it("HSETEX sets fields with XX only if the key exists, and with NX only if the key does not exist", () => {
  expect(node.ask("HSETEX h XX EX 600 FIELDS 1 a 1")).toBe(0);
  expect(node.ask("EXISTS h")).toBe(0);
  expect(node.ask("HSETEX h NX FIELDS 1 a 1")).toBe(1);
  expect(node.ask("HSETEX h NX FIELDS 1 b 1")).toBe(0);
  expect(node.ask("HSETEX h XX FNX FIELDS 1 a 2")).toBe(0);
  expect(node.ask("HSETEX h XX FNX FIELDS 1 b 2")).toBe(1);
  expect(node.ask("HGETALL h")).toEqual(["a", "1", "b", "2"]);
  expect(text("HSETEX h NX XX FIELDS 1 a 1")).toContain("ERR syntax error");
});

it("GEOSEARCH BYPOLYGON finds the members inside a polygon, even a concave one, and measures distances from the polygon's centre", () => {
  node.ask("GEOADD g 1 1 corner 2.5 2.5 notch 9 9 outside");
  expect(node.ask("GEOSEARCH g BYPOLYGON 3 0 0 0 3 3 0 WITHDIST")).toEqual([["corner", "45.5731"]]);
  expect(node.ask("GEOSEARCHSTORE to g BYPOLYGON 6 0 0 0 3 2 3 2 2 3 2 3 0")).toBe(1);
  expect(node.ask("ZRANGE to 0 -1")).toEqual(["corner"]);
  expect(text("GEOSEARCH g BYPOLYGON 3 0 0 1 1 1")).toContain("must have at least 3 vertices");
  expect(text("GEOSEARCH g BYPOLYGON 3 0 0 1 1 1 100")).toContain(
    "invalid longitude,latitude pair",
  );
  expect(text("GEOSEARCH g BYPOLYGON 3 0 0 0 3 3 0 BYRADIUS 1 m")).toContain("ERR syntax error");
});

it("BYPOLYGON refuses a polygon that exceeds the work limit before its vertices are parsed", () => {
  const { settings } = node.evaluator;
  settings.current = { ...settings.current, workMsMax: 10 };
  // The last vertex is invalid, so the work-limit error proves that the work was charged before the vertices were parsed.
  expect(text(`GEOSEARCHSTORE to g BYPOLYGON 2001 ${"1 2 ".repeat(2000)}x x`)).toContain(
    "request-work-limit",
  );
  expect(node.ask(`GEOSEARCHSTORE to g BYPOLYGON 100${" 1 2".repeat(100)}`)).toBe(0);
});

it.each([
  "HSETEX h NX FIELDS 1 a 1",
  "GEOSEARCHSTORE h g BYPOLYGON 3 0 0 0 3 3 0",
  "ZUNIONSTORE h 1 g AGGREGATE COUNT",
])(
  "%s is refused and stores nothing while the cluster is at the feature level of release 0.3.0",
  (request) => {
    node.evaluator.featureLevel = LEVEL_0_3;
    node.ask("GEOADD g 1 1 corner");
    expect(text(request)).toContain("ERR");
    expect(node.ask("EXISTS h")).toBe(0);
  },
);

it.each([
  ["ARSET a 0 x", "unknown command 'ARSET': Ferrite has no arrays"],
  ["ts.add t * 1", "unknown command 'ts.add': Ferrite has no time series"],
  ["CLUSTER SLOT-STATS ORDERBY key-count", "unknown subcommand 'SLOT-STATS': "],
  ["CLIENT KILL name worker", "CLIENT KILL NAME is not supported"],
  ["CLIENT LIST NOT-DB 0", "CLIENT LIST NOT-DB is not supported"],
  ["SHUTDOWN SAFE", "SHUTDOWN SAFE is not supported"],
  ["BGSAVE CANCEL", "BGSAVE CANCEL is not supported"],
])(
  "%s is refused with an error that names the unsupported command or option",
  (request, reason) => {
    expect(text(request)).toContain(reason);
  },
);
