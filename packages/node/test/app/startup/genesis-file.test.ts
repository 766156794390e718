import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { loadGenesis, persistGenesis } from "../../../src/app/startup/identity/genesis-file.ts";

const IDENTITY = { id: "0b0e7f3e-6c3b-4b52-9a44-2f6f6f0b8a11", name: "node1" };
const GENESIS = {
  clusterId: "55a6af33-1e33-4510-8198-964bc1232fa4",
  members: [{ ...IDENTITY, peerAddress: "127.0.0.1:1", clientAddress: "127.0.0.1:2" }],
};

const JOINED = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
const RENEWED = "9b2c3e1a-1f7d-4c55-8a8e-5d5f0c1b2a3d";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-genesis-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function load(): ReturnType<typeof loadGenesis> {
  return loadGenesis(new NodeFileSystem(), directory, { ...IDENTITY, formerIds: [] });
}

function loadAs(id: string, formerIds: readonly string[] = []): ReturnType<typeof loadGenesis> {
  return loadGenesis(new NodeFileSystem(), directory, { id, name: "node4", formerIds });
}

describe("genesis.json, which records the cluster's ID and founding members,", () => {
  it("is absent before the cluster is formed, and is read back afterwards", () => {
    expect(load()).toBeNull();
    persistGenesis(new NodeFileSystem(), directory, GENESIS, IDENTITY);
    expect(load()).toEqual(GENESIS);
  });

  it("records which node owns the file, even if that node joined later and is not a founding member (O07)", () => {
    persistGenesis(new NodeFileSystem(), directory, GENESIS, { id: JOINED, name: "node4" });
    expect(loadAs(JOINED)).toEqual(GENESIS);
    // Loading the file as another node fails, even if that node is a founding member, because the file must have been copied.
    expect(load).toThrow(/is not the file of this node .* copied from another node/);
    expect(() => loadAs(RENEWED)).toThrow(/copied from another node/);
    expect(loadAs(RENEWED, [JOINED])).toEqual(GENESIS);
  });

  it("is accepted in format 1, which does not record an owner, only by a founding member", () => {
    writeFileSync(join(directory, "genesis.json"), JSON.stringify({ format: 1, ...GENESIS }));
    expect(load()).toEqual(GENESIS);
    expect(() => loadAs(JOINED)).toThrow(/copied from another node/);
  });

  it.each([
    "log/00000000000000000001.log",
    "snapshots/snapshot-00000000000000000007-00000000000000000001",
  ])("is required if %s exists, so that no new cluster is formed over old data (O06)", (part) => {
    const path = join(directory, part);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, "");
    expect(load).toThrow(`${directory}/genesis.json is missing`);
    expect(existsSync(join(directory, "genesis.json"))).toBe(false);
  });
});
