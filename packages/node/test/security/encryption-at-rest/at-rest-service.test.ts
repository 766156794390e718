import { readFileSync } from "node:fs";
import { describe, expect, it, vi } from "vitest";
import { KEY_WATCH_MS } from "../../../src/security/encryption-at-rest/at-rest-service.ts";
import type { KeySource } from "../../../src/security/encryption-at-rest/key-source.ts";
import { AtRestError } from "../../../src/security/encryption-at-rest/errors.ts";
import { newSource, ServiceWorld } from "./disk-world.ts";

const LONG_MS = 60_000;

function brokenSource(message: string): KeySource {
  const fail = (): Promise<never> => Promise.reject(new AtRestError("VAULT_REFUSED", message));
  return { kind: "vault", place: "Vault", currentKeyId: fail, wrap: fail, unwrap: fail };
}

describe("switching encryption on for a node that has data", () => {
  it("rewrites the plaintext files, and permanently refuses plaintext files once none is left (S40)", async () => {
    const world = await ServiceWorld.create(true);
    world.disk.add("/data/log/1", null);
    world.disk.add("/data/snapshots/1", null);
    world.attach();
    expect(world.service.status()).toMatchObject({
      isRewriting: true,
      plain: { files: 2, bytes: 200 },
      encrypted: { files: 0 },
    });
    expect((await world.stored()).acceptsPlainFiles).toBe(true);
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect(world.disk.calls).toEqual([
      "useKeys 1",
      "roll",
      "renew /data/log/1 /data/snapshots/1",
      "useKeys 1",
    ]);
    expect(world.service.status()).toMatchObject({ isRewriting: false, plain: { files: 0 } });
    expect(world.service.keys().acceptsPlainFiles).toBe(false);
    expect(world.disk.keys?.acceptsPlainFiles).toBe(false);
    expect((await world.stored()).acceptsPlainFiles).toBe(false);
    expect(world.actions).toEqual(["at-rest.created success", "at-rest.settled success"]);
  });

  it("resumes after a crash", async () => {
    const world = await ServiceWorld.create(true);
    world.disk.add("/data/log/1", null);
    await world.restart();
    world.attach();
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect((await world.stored()).acceptsPlainFiles).toBe(false);
    expect(world.actions).toEqual(["at-rest.settled success"]);
  });

  it("reports a failure once, and continues when its cause is resolved", async () => {
    const world = await ServiceWorld.create(true);
    world.attach();
    world.disk.failure = new Error("the disk is gone");
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect(world.service.status()).toMatchObject({
      failure: "the disk is gone",
      isRewriting: true,
    });
    const reported = world.logged.filter((message) =>
      message.includes("could not be re-encrypted"),
    );
    expect(reported).toHaveLength(1);
    world.disk.failure = null;
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect(world.service.status()).toMatchObject({ failure: null, isRewriting: false });
  });
});

describe("a new node key", () => {
  it("is stored before it is used, and the old key is kept until no file needs it (S40)", async () => {
    const world = await ServiceWorld.create();
    world.disk.add("/data/log/1", 1);
    world.attach();
    world.disk.isBusy = true;
    expect(await world.service.rotate(null)).toBeNull();
    expect((await world.stored()).keys.map(({ id }) => id)).toEqual([2, 1]);
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect(world.disk.calls).toEqual(["useKeys 2 1", "roll", "rewrap /data/log/1"]);
    // The old key is kept because the disk is busy: a snapshot that began under that key is still being written.
    expect(world.service.status()).toMatchObject({ nodeKeyIds: [2, 1], isRewriting: true });
    world.disk.isBusy = false;
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect(world.service.status()).toMatchObject({ nodeKeyIds: [2], isRewriting: false });
    expect((await world.stored()).keys.map(({ id }) => id)).toEqual([2]);
    expect(world.disk.calls.at(-1)).toBe("useKeys 2");
    expect(world.actions.slice(1)).toEqual(["at-rest.rotate success", "at-rest.settled success"]);
  });

  it("may be added while the previous rotation is still running", async () => {
    const world = await ServiceWorld.create();
    world.disk.add("/data/log/1", 1);
    world.attach();
    await world.service.rotate(null);
    await world.service.rotate(null);
    await vi.advanceTimersByTimeAsync(LONG_MS);
    expect(world.service.status().nodeKeyIds).toEqual([3]);
    expect(world.disk.files[0].nodeKeyIds).toEqual([3]);
  });

  it("can be created without access to the key-encryption key, so rotation works while Vault is down", async () => {
    const world = await ServiceWorld.create();
    world.attach();
    const { source } = world;
    world.source = brokenSource("down");
    expect(await world.service.rotate(null)).toBeNull();
    await vi.advanceTimersByTimeAsync(LONG_MS);
    world.source = source;
    expect((await world.stored()).keys.map(({ id }) => id)).toEqual([2]);
  });

  it("is refused and audited if too many old keys are still needed", async () => {
    const world = await ServiceWorld.create();
    world.attach();
    world.disk.isBusy = true;
    for (let count = 1; count < 16; count += 1) expect(await world.service.rotate(null)).toBeNull();
    expect(await world.service.rotate(null)).toMatch(/files have to be rewritten first/);
    expect(world.actions.at(-1)).toBe("at-rest.rotate failure");
    expect((await world.stored()).keys).toHaveLength(16);
  });
});

describe("a new key-encryption key", () => {
  it("re-encrypts only the keyring, and no data file is touched (S40)", async () => {
    const world = await ServiceWorld.create();
    world.disk.add("/data/log/1", 1);
    world.attach();
    const before = world.service.status().keyEncryptionKeyId;
    world.source = newSource();
    expect(await world.service.rewrap(null)).toBeNull();
    expect(world.service.status()).toMatchObject({ rewraps: 1, isRewriting: false });
    expect(world.service.status().keyEncryptionKeyId).not.toBe(before);
    expect((await world.stored()).keys.map(({ id }) => id)).toEqual([1]);
    expect(world.disk.calls).toEqual([]);
    expect(world.events.at(-1)).toMatchObject({ action: "at-rest.rewrap", before: before! });
  });

  it("changes nothing and raises an alert if switching to it fails", async () => {
    const world = await ServiceWorld.create();
    world.attach();
    const bytes = readFileSync(world.path);
    world.source = brokenSource("Vault refuses");
    expect(await world.service.rewrap(null)).toBe("Vault refuses");
    expect(readFileSync(world.path)).toEqual(bytes);
    expect(world.service.status()).toMatchObject({ rewraps: 0, rewrapFailures: 1 });
    expect(world.events.at(-1)).toMatchObject({
      action: "at-rest.rewrap",
      outcome: "failure",
      severity: "alert",
      reason: "Vault refuses",
    });
  });
});

describe("the key-encryption key of a running node", () => {
  it("is checked periodically, and the node switches to a new key if it finds one (S40)", async () => {
    const world = await ServiceWorld.create();
    world.attach();
    world.source = newSource();
    await vi.advanceTimersByTimeAsync(KEY_WATCH_MS);
    expect(world.service.status()).toMatchObject({ rewraps: 1, keyFailure: null });
    expect(world.service.status().keyEncryptionKeyId).toBe(await world.source.currentKeyId());
    await vi.advanceTimersByTimeAsync(KEY_WATCH_MS);
    expect(world.service.status().rewraps).toBe(1);
  });

  it("causes one log message when it goes missing, and another when it is back", async () => {
    const world = await ServiceWorld.create();
    world.attach();
    const { source } = world;
    world.source = brokenSource("it does not exist");
    await vi.advanceTimersByTimeAsync(3 * KEY_WATCH_MS);
    expect(world.service.status().keyFailure).toBe("it does not exist");
    expect(world.logged.filter((message) => /could not restart/.test(message))).toHaveLength(1);
    world.source = source;
    await vi.advanceTimersByTimeAsync(KEY_WATCH_MS);
    expect(world.service.status()).toMatchObject({ keyFailure: null, rewraps: 0 });
    expect(world.logged.at(-1)).toMatch(/can be used again/);
  });

  it("can be checked on demand, and a new key is then used at once", async () => {
    const world = await ServiceWorld.create();
    world.attach();
    world.source = newSource();
    await world.service.lookAtKey();
    expect(world.service.status().rewraps).toBe(1);
  });
});
