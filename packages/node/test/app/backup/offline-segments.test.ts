import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Keyspace } from "@ferrite/storage";
import { expect, it, onTestFinished } from "vitest";
import { OfflineSegments } from "../../../src/app/backup/offline-segments.ts";

const VALUE = "secret".repeat(100);

/** Builds a keyspace with two keys whose values have been moved to disk, each into a separate temporary segment file. */
function prepared() {
  const parent = mkdtempSync(join(tmpdir(), "ferrite-offline-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const segments = new OfflineSegments(parent);
  const keyspace = new Keyspace({ hashSeed: 0, coldValues: segments });
  const refs = ["a", "b"].map((name) => {
    const buffer = Buffer.from(name + VALUE);
    const value = { buffer, start: 1, end: buffer.length };
    keyspace.setString({ buffer, start: 0, end: 1 }, value, { expireAtMs: 0, nowMs: 0 });
    return keyspace.cold.spill(keyspace.find(buffer, 0, 1, 0), VALUE.length);
  });
  const directory = segments.directory!;
  const files = (): Buffer[] =>
    readdirSync(directory).map((name) => readFileSync(join(directory, name)));
  return { parent, segments, keyspace, refs, files };
}

it("OfflineSegments encrypts its temporary segment files, and deletes a file once no key uses that file", async () => {
  const { parent, segments, keyspace, refs, files } = prepared();
  expect(files().map((bytes) => bytes.includes("secret"))).toEqual([false, false]);
  keyspace.remove(Buffer.from("a"), 0, 1, 0);
  await segments.discardUnused(keyspace);
  expect(files()).toHaveLength(1);
  expect(String(segments.read(keyspace.cold.placeOf(refs[1])!))).toBe(VALUE);
  segments.close();
  expect(readdirSync(parent)).toEqual([]);
});

it("OfflineSegments throws instead of returning a value that fails its checksum", () => {
  const { segments, keyspace, refs } = prepared();
  const place = keyspace.cold.placeOf(refs[0])!;
  expect(() => segments.read({ ...place, checksum: place.checksum + 1 })).toThrow(
    expect.objectContaining({ code: "COLD_UNREADABLE" }),
  );
  segments.close();
});
