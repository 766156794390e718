import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { NodeFileSystem } from "@ferrite/storage";
import { StartError } from "../../../src/app/startup/errors.ts";
import { loadIdentity, renewIdentity } from "../../../src/app/startup/identity/identity.ts";
import type { LoadedIdentity } from "../../../src/app/startup/identity/identity.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-identity-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function load(): LoadedIdentity {
  return loadIdentity(new NodeFileSystem(), { dataDirectory: directory, nodeName: "node1" });
}

function put(path: string, text = ""): void {
  mkdirSync(join(directory, path, ".."), { recursive: true });
  writeFileSync(join(directory, path), text);
}

function refusalOf(run: () => unknown): StartError {
  try {
    run();
  } catch (error) {
    if (error instanceof StartError) return error;
    throw error;
  }
  throw new Error("nothing was refused");
}

function filesOf(): Map<string, string> {
  const paths = readdirSync(directory, { recursive: true, encoding: "utf8" });
  const files = paths.filter((path) => path.includes("."));
  return new Map(files.map((path) => [path, readFileSync(join(directory, path), "utf8")]));
}

const SEGMENT = "log/00000000000000000001.log";
const SNAPSHOT = "snapshots/snapshot-00000000000000000007-00000000000000000001";

describe("identity.json", () => {
  it("O05: is created once, and its incarnation rises with every start", () => {
    const first = load();
    expect(first.isNew).toBe(true);
    first.logBegun();
    put(SEGMENT);
    const second = load();
    expect(second.isNew).toBe(false);
    expect(second.identity).toEqual(first.identity);
    expect(second.incarnation).toBeGreaterThan(first.incarnation);
  });

  it.each(["genesis.json", SEGMENT, SNAPSHOT])(
    "is not recreated while %s exists, which would give old data a new identity",
    (path) => {
      put(path, "{}");
      const before = filesOf();
      const refusal = refusalOf(load);
      expect(refusal.code).toBe("MISSING_FILE");
      expect(refusal.message).toContain(`${directory}/identity.json is missing`);
      expect(filesOf()).toEqual(before);
    },
  );

  it("prevents a start, with nothing written, if it records a log that is missing", () => {
    load().logBegun();
    const before = filesOf();
    const refusal = refusalOf(load);
    expect(refusal.code).toBe("MISSING_FILE");
    expect(refusal.message).toContain(`no log in ${directory}/log`);
    expect(filesOf()).toEqual(before);
    put(SEGMENT);
    expect(load().isNew).toBe(false);
  });

  it("gets a new node ID and a higher incarnation when the disk is untrusted, and remembers the old ID (O07)", () => {
    const first = load();
    first.logBegun();
    const renewed = renewIdentity(new NodeFileSystem(), directory);
    expect(renewed.identity.name).toBe("node1");
    expect(renewed.identity.id).not.toBe(first.identity.id);
    expect(renewed.formerIds).toEqual([first.identity.id]);
    expect(renewed.incarnation).toBeGreaterThan(first.incarnation);
    // The new ID has no log yet, so it starts without one. Once it has begun a log, the log is required.
    const again = load();
    expect(again.identity).toEqual(renewed.identity);
    expect(again.formerIds).toEqual([first.identity.id]);
    again.logBegun();
    expect(refusalOf(load).code).toBe("MISSING_FILE");
    put(SEGMENT);
    expect(load().identity).toEqual(renewed.identity);
  });

  it("keeps only the 64 most recent former IDs", () => {
    load();
    const ids: string[] = [];
    for (let round = 0; round < 70; round++) {
      ids.push(load().identity.id);
      renewIdentity(new NodeFileSystem(), directory);
    }
    expect(load().formerIds).toEqual(ids.slice(-64));
  });

  it("cannot be renewed if it is missing", () => {
    expect(refusalOf(() => renewIdentity(new NodeFileSystem(), directory)).code).toBe(
      "MISSING_FILE",
    );
    expect(readdirSync(directory)).toEqual([]);
  });

  it("allows a start after a crash before the first log was created", () => {
    const first = load();
    expect(load().identity).toEqual(first.identity);
  });

  it("is accepted in the older format, which does not say whether a log exists, and records the log from then on", () => {
    put("identity.json", JSON.stringify({ format: 1, id: ID, name: "node1", incarnation: 3 }));
    put(SEGMENT);
    expect(load().identity.id).toBe(ID);
    rmSync(join(directory, SEGMENT));
    expect(refusalOf(load).code).toBe("MISSING_FILE");
  });

  it("is accepted with a BOM and CRLF line endings, and a null byte is reported as such", () => {
    const first = load();
    const text = readFileSync(join(directory, "identity.json"), "utf8");
    put("identity.json", `\ufeff${text.replaceAll("\n", "\r\n")}`);
    expect(load().identity).toEqual(first.identity);
    put("identity.json", `${text.slice(0, 10)}\0`);
    expect(refusalOf(load).message).toMatch(/identity\.json cannot be read: it holds a null byte/);
  });

  it("ignores unrelated files in the log and snapshot directories", () => {
    put("log/notes.txt");
    put("snapshots/snapshot-00000000000000000007-00000000000000000001.1.tmp");
    expect(load().isNew).toBe(true);
  });
});

const ID = "0f8fad5b-d9cb-469f-a165-70867728950e";
