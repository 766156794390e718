import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { NodeFileSystem } from "@ferrite/storage";
import { StartError } from "../../../src/app/startup/errors.ts";
import {
  INCARNATIONS_PER_START,
  loadIdentity,
  renewIdentity,
  reserveStart,
} from "../../../src/app/startup/identity/identity.ts";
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
  it("gives the next start a higher number than one that was reserved for client IDs", () => {
    const { identity } = load();
    reserveStart(new NodeFileSystem(), directory, 5);
    expect(load()).toMatchObject({ identity, incarnation: 6 * INCARNATIONS_PER_START });
  });

  it("O05: is created at the first start, and its run counter (incarnation) rises with every start", () => {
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
    "is not recreated while %s exists, because that would give the old data a new node ID",
    (path) => {
      put(path, "{}");
      const before = filesOf();
      const refusal = refusalOf(load);
      expect(refusal.code).toBe("MISSING_FILE");
      expect(refusal.message).toContain(`${directory}/identity.json is missing`);
      expect(filesOf()).toEqual(before);
    },
  );

  it("makes the start fail without writing any file if it records that a Raft log exists but the log is missing", () => {
    load().logBegun();
    const before = filesOf();
    const refusal = refusalOf(load);
    expect(refusal.code).toBe("MISSING_FILE");
    expect(refusal.message).toContain(`no log in ${directory}/log`);
    expect(filesOf()).toEqual(before);
    put(SEGMENT);
    expect(load().isNew).toBe(false);
  });

  it("gets a new node ID and a higher run counter (incarnation) when the identity is renewed, and keeps the old ID as a former ID (O07)", () => {
    const first = load();
    first.logBegun();
    const renewed = renewIdentity(new NodeFileSystem(), directory);
    expect(renewed.identity.name).toBe("node1");
    expect(renewed.identity.id).not.toBe(first.identity.id);
    expect(renewed.formerIds).toEqual([first.identity.id]);
    expect(renewed.incarnation).toBeGreaterThan(first.incarnation);
    // The node may start without a Raft log under its new ID. Once the node has begun a log under that ID, a missing log is an
    // error.
    const again = load();
    expect(again.identity).toEqual(renewed.identity);
    expect(again.formerIds).toEqual([first.identity.id]);
    again.logBegun();
    expect(refusalOf(load).code).toBe("MISSING_FILE");
    put(SEGMENT);
    expect(load().identity).toEqual(renewed.identity);
  });

  it("keeps only the 64 most recent former node IDs", () => {
    load();
    const ids: string[] = [];
    for (let round = 0; round < 70; round++) {
      ids.push(load().identity.id);
      renewIdentity(new NodeFileSystem(), directory);
    }
    expect(load().formerIds).toEqual(ids.slice(-64));
  });

  it("cannot be given a new node ID if the file is missing", () => {
    expect(refusalOf(() => renewIdentity(new NodeFileSystem(), directory)).code).toBe(
      "MISSING_FILE",
    );
    expect(readdirSync(directory)).toEqual([]);
  });

  it("allows a restart if the node crashed before it created its first Raft log", () => {
    const first = load();
    expect(load().identity).toEqual(first.identity);
  });

  it("is accepted in format 1, which does not say whether a Raft log exists, and is then updated so that a missing log is detected", () => {
    put("identity.json", JSON.stringify({ format: 1, id: ID, name: "node1", incarnation: 3 }));
    put(SEGMENT);
    expect(load().identity.id).toBe(ID);
    rmSync(join(directory, SEGMENT));
    expect(refusalOf(load).code).toBe("MISSING_FILE");
  });

  it("is accepted with a BOM and CRLF line endings, but is refused with a specific error if it contains a null byte", () => {
    const first = load();
    const text = readFileSync(join(directory, "identity.json"), "utf8");
    put("identity.json", `\ufeff${text.replaceAll("\n", "\r\n")}`);
    expect(load().identity).toEqual(first.identity);
    put("identity.json", `${text.slice(0, 10)}\0`);
    expect(refusalOf(load).message).toMatch(/identity\.json cannot be read: it holds a null byte/);
  });

  it("is created as for a new node if the log and snapshot directories contain only unrelated files", () => {
    put("log/notes.txt");
    put("snapshots/snapshot-00000000000000000007-00000000000000000001.1.tmp");
    expect(load().isNew).toBe(true);
  });
});

const ID = "0f8fad5b-d9cb-469f-a165-70867728950e";
