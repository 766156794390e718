/** With a wrong or missing key, a node refuses to start with a clear message, and changes nothing on disk (S40). */
import { copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { filesBelow } from "../../e2e/harness/files-below.ts";
import {
  changesOf,
  encrypted,
  failedStart,
  fill,
  namesIn,
  newKeyText,
  prepareCluster,
  rewritten,
  type AtRestCluster,
} from "./at-rest-cluster.ts";

const COUNTED = ["disk-history.json", "identity.json"];

let fixture: AtRestCluster;
let dataDir: string;

beforeAll(async () => {
  fixture = await prepareCluster(1);
  await fixture.start();
  await fill(fixture.cluster, 0, { prefix: "key", text: "value", count: 1500 });
  dataDir = fixture.cluster.nodes[0].dataDir;
  await fixture.stop();
});

afterAll(() => fixture.cluster.close());

/**
 * Expects a start to fail, and returns its output. Only the files in `counted` may change. This exception is needed because the
 * node records its start in identity.json and disk-history.json before it reads its Raft log.
 */
async function refusal(
  more: Readonly<Record<string, string>>,
  counted: readonly string[] = [],
): Promise<string> {
  const before = filesBelow(dataDir);
  const { code, output } = await failedStart(fixture, 0, more);
  expect(code, output).not.toBe(0);
  expect(changesOf(before, filesBelow(dataDir))).toEqual(counted);
  return output;
}

describe("an encrypted data directory", () => {
  it("does not open with another key-encryption key (S40)", async () => {
    const other = join(fixture.cluster.directory, "other-kek");
    writeFileSync(other, newKeyText(), { mode: 0o600 });
    expect(await refusal(encrypted(other))).toMatch(
      /at-rest\.json cannot be opened: the keyring was wrapped with key [0-9a-f]{16}, and at-rest-key-file .*other-kek holds [0-9a-f]{16}/,
    );
  });

  it("does not open without a key-encryption key (S40)", async () => {
    const missing = join(fixture.cluster.directory, "no-kek");
    expect(await refusal(encrypted(missing))).toMatch(
      /at-rest-key-file .*no-kek cannot be read: it does not exist/,
    );
    expect(await refusal({ "at-rest-encryption": "yes" })).toMatch(/needs a key-encryption key/);
  });

  it("does not open with encryption turned off (S40)", async () => {
    expect(await refusal({})).toMatch(/at-rest\.json is there.*at-rest-encryption is no/);
  });

  it("does not open without its keyring, whether encryption is on or off (S40)", async () => {
    const keyring = join(dataDir, "at-rest.json");
    renameSync(keyring, `${keyring}.away`);
    try {
      expect(await refusal(encrypted(fixture.keyFile))).toMatch(
        /at-rest\.json is missing, but .*\.log is encrypted/,
      );
      expect(await refusal({})).toMatch(/is encrypted, but at-rest-encryption is no/);
    } finally {
      renameSync(`${keyring}.away`, keyring);
    }
  });

  it("does not open when a byte of the keyring was changed (S40)", async () => {
    const keyring = join(dataDir, "at-rest.json");
    const original = readFileSync(keyring, "utf8");
    try {
      writeFileSync(
        keyring,
        original.replace(/"sealed": "(.)/, (text) => `${text.slice(0, -1)}~`),
      );
      expect(await refusal(encrypted(fixture.keyFile))).toMatch(/at-rest\.json cannot be used/);
      writeFileSync(keyring, original.replace(/("clusterId": ")./, "$1-"));
      expect(await refusal(encrypted(fixture.keyFile))).toMatch(/at-rest\.json/);
    } finally {
      writeFileSync(keyring, original);
    }
  });

  it("does not open if an older log segment has replaced a newer one (S40)", async () => {
    const log = join(dataDir, "log");
    const [first, second] = namesIn(fixture.cluster, 0, "log");
    expect(second).toBeDefined();
    const kept = join(fixture.cluster.directory, "kept");
    copyFileSync(join(log, second), kept);
    try {
      copyFileSync(join(log, first), join(log, second));
      expect(await refusal(encrypted(fixture.keyFile), COUNTED)).toMatch(new RegExp(second));
    } finally {
      copyFileSync(kept, join(log, second));
    }
    await fixture.start();
    expect(await fixture.cluster.call(0, "DBSIZE")).toBe(1500);
    await fixture.stop();
  });

  it("does not open with a plaintext file once all files are encrypted, even if that file is a former log segment of the same node (S40)", async () => {
    const once = await prepareCluster(1);
    try {
      await once.start({});
      await fill(once.cluster, 0, { prefix: "key", text: "value", count: 100 });
      await once.stop();
      const [name] = namesIn(once.cluster, 0, "log");
      const path = join(once.cluster.nodes[0].dataDir, "log", name);
      const plain = readFileSync(path);
      await once.start();
      await rewritten(once.cluster, 0);
      await once.stop();
      expect(namesIn(once.cluster, 0, "log")).not.toContain(name);
      writeFileSync(path, plain);
      const { code, output } = await failedStart(once, 0, encrypted(once.keyFile));
      expect(code).not.toBe(0);
      expect(output).toMatch(/not encrypted, and this node takes encrypted files only/);
      rmSync(path);
      await once.start();
      expect(await once.cluster.call(0, "DBSIZE")).toBe(100);
    } finally {
      await once.cluster.close();
    }
  });
});

describe("a new node", () => {
  it("creates no file if its key-encryption key is unusable", async () => {
    const fresh = await prepareCluster(1);
    try {
      const missing = encrypted(join(fresh.cluster.directory, "no-kek"));
      const { code } = await failedStart(fresh, 0, missing);
      expect(code).not.toBe(0);
      expect([...filesBelow(fresh.cluster.nodes[0].dataDir).keys()]).toEqual([]);
    } finally {
      await fresh.cluster.close();
    }
  });

  it("refuses the keyring of another node", async () => {
    const fresh = await prepareCluster(1);
    try {
      await fresh.start(encrypted(fixture.keyFile));
      await fresh.stop();
      const theirs = fresh.cluster.nodes[0].dataDir;
      copyFileSync(join(dataDir, "at-rest.json"), join(theirs, "at-rest.json"));
      const { output } = await failedStart(fresh, 0, encrypted(fixture.keyFile));
      expect(output).toMatch(/at-rest\.json belongs to node .*: it was copied here/);
      rmSync(theirs, { recursive: true });
    } finally {
      await fresh.cluster.close();
    }
  });
});
