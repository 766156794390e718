import { renameSync, truncateSync, unlinkSync, writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { authenticationAccepted, dangerousCommand } from "../../../src/security/audit/events.ts";
import { REPEAT_KEYS_MAX } from "../../../src/security/audit/limits.ts";
import { RepeatLimiter } from "../../../src/security/audit/repeat-limiter.ts";
import {
  auditFiles,
  FaultyFileSystem,
  note,
  recordsOnDisk,
  refusedLogin,
  startWorld,
  until,
  written,
  type ReadRecord,
} from "./audit-trail-world.ts";

const MEBIBYTE = 1024 * 1024;

function expectUnbroken(records: readonly ReadRecord[]): void {
  expect(records.map(({ seq }) => seq)).toEqual(records.map((_, at) => at + 1));
  for (const [at, record] of records.slice(1).entries()) expect(record.prev).toBe(records[at].hash);
}

/** Advances the clock until all records are written. */
async function recover(world: Awaited<ReturnType<typeof startWorld>>): Promise<void> {
  await until(() => {
    world.clock.advance(100);
    return world.trail.status().sinks[0].queuedRecords === 0;
  }, "recovering");
}

describe("The audit log on a full or slow disk", () => {
  it("keeps records in memory, writes them once there is space again, and leaves no partial line (S52)", async () => {
    const fileSystem = new FaultyFileSystem();
    const world = await startWorld({ fileSystem });
    const { trail, dataDirectory } = world;
    await written(trail);
    fileSystem.writeError = "ENOSPC";
    trail.record(note("one"));
    trail.record(note("two"));
    await until(() => trail.status().sinks[0].failure !== null, "the failure");
    expect(trail.status().sinks[0]).toMatchObject({ failure: "ENOSPC: no room" });
    expect(trail.refusal()).toBeNull();
    fileSystem.writeError = null;
    await recover(world);
    trail.record(note("three"));
    await trail.close();
    const records = recordsOnDisk(dataDirectory);
    expectUnbroken(records);
    expect(records.map(({ action }) => action)).toEqual([
      "audit.chain.started",
      "test.note",
      "test.note",
      "audit.file.failed",
      "audit.file.recovered",
      "test.note",
    ]);
  });

  it("with audit-on-failure drop discards records that overflow the queue, and reports their number in a later record (S52)", async () => {
    const fileSystem = new FaultyFileSystem();
    const world = await startWorld({ fileSystem, settings: { auditQueueBytesMax: 20_000 } });
    const { trail, dataDirectory } = world;
    await written(trail);
    fileSystem.writeError = "ENOSPC";
    for (let at = 0; at < 100; at++) trail.record(note(String(at)));
    const { dropped } = trail.status();
    expect(dropped).toBeGreaterThan(50);
    await until(() => trail.status().sinks[0].failure !== null, "the failure");
    fileSystem.writeError = null;
    await recover(world);
    world.clock.advance(1000);
    await written(trail);
    await trail.close();
    const records = recordsOnDisk(dataDirectory);
    expectUnbroken(records);
    const notes = records.filter(({ action }) => action === "test.note").length;
    const reported = records.filter(({ action }) => action === "audit.dropped");
    const counted = reported.reduce((sum, record) => sum + (record["count"] as number), 0);
    expect(counted).toBe(trail.status().dropped);
    expect(counted).toBeGreaterThanOrEqual(100 - notes);
  });

  it("with audit-on-failure block refuses audited commands until records can be written again (S52)", async () => {
    const fileSystem = new FaultyFileSystem();
    const world = await startWorld({ fileSystem, settings: { auditOnFailure: "block" } });
    const { trail } = world;
    await written(trail);
    expect(trail.refusal()).toBeNull();
    fileSystem.writeError = "ENOSPC";
    trail.record(note("x"));
    await until(() => trail.refusal() !== null, "the refusal");
    expect(trail.refusal()).toMatch(
      /^AUDITFAIL the audit log cannot be written \(ENOSPC: no room\)/,
    );
    expect(trail.status().refusal).toBe(trail.refusal());
    trail.applySettings({ auditKeys: "hash", auditOnFailure: "drop" });
    expect(trail.refusal()).toBeNull();
    trail.applySettings({ auditKeys: "hash", auditOnFailure: "block" });
    fileSystem.writeError = null;
    await recover(world);
    expect(trail.refusal()).toBeNull();
    await trail.close();
  });

  it("with audit-on-failure block refuses commands once the queue is half full, and keeps the other half for events that cannot be refused", async () => {
    const fileSystem = new FaultyFileSystem();
    const settings = { auditOnFailure: "block", auditQueueBytesMax: MEBIBYTE } as const;
    const { trail } = await startWorld({ fileSystem, settings });
    await written(trail);
    const gate = Promise.withResolvers<void>();
    fileSystem.gate = gate.promise;
    while (trail.refusal() === null) trail.record(note("x".repeat(500)));
    expect(trail.refusal()).toContain("the disk is too slow");
    const { queuedBytes } = trail.status().sinks[0];
    expect(queuedBytes).toBeLessThan(MEBIBYTE / 2 + 4096);
    trail.record(note("still taken"));
    expect(trail.status()).toMatchObject({ dropped: 0 });
    gate.resolve();
    await written(trail);
    expect(trail.refusal()).toBeNull();
    await trail.close();
  });

  it("stops waiting on close after a timeout, and warns that records were not written", async () => {
    const fileSystem = new FaultyFileSystem();
    const { trail, clock, warnings } = await startWorld({ fileSystem });
    await written(trail);
    const gate = Promise.withResolvers<void>();
    fileSystem.gate = gate.promise;
    trail.record(note("stuck"));
    const closed = trail.close();
    clock.advance(10_000);
    await closed;
    expect(warnings).toContain("audit records could not be written");
    gate.resolve();
  });
});

describe("Syncing the audit log (audit-fsync)", () => {
  it("in interval mode happens periodically, and only if there are new records", async () => {
    const fileSystem = new FaultyFileSystem();
    const { trail, clock } = await startWorld({ fileSystem });
    await written(trail);
    const before = fileSystem.syncs;
    trail.record(note("x"));
    await written(trail);
    for (let at = 0; at < 40; at++) {
      clock.advance(250);
      await new Promise((resolve) => setImmediate(resolve));
    }
    await until(() => fileSystem.syncs > before, "the sync");
    expect(fileSystem.syncs).toBeLessThanOrEqual(before + 2);
    await trail.close();
  });

  it("does not pile up further syncs while the disk hangs", async () => {
    const fileSystem = new FaultyFileSystem();
    const { trail, clock } = await startWorld({ fileSystem });
    await written(trail);
    const gate = Promise.withResolvers<void>();
    fileSystem.syncGate = gate.promise;
    trail.record(note("x"));
    await written(trail);
    const before = fileSystem.syncs;
    for (let at = 0; at < 400; at++) clock.advance(250);
    await until(() => fileSystem.syncs === before + 1, "the sync");
    gate.resolve();
    await trail.close();
    expect(fileSystem.syncs).toBe(before + 1);
  });

  it("in always mode happens after every write", async () => {
    const fileSystem = new FaultyFileSystem();
    const { trail } = await startWorld({ fileSystem, settings: { auditFsync: "always" } });
    for (let at = 0; at < 3; at++) {
      trail.record(note("x"));
      await written(trail);
    }
    await until(() => fileSystem.syncs >= 3, "the syncs");
    await trail.close();
  });

  it("continues in a new file after a sync has failed", async () => {
    const fileSystem = new FaultyFileSystem();
    const world = await startWorld({ fileSystem, settings: { auditFsync: "always" } });
    const { trail, dataDirectory } = world;
    await written(trail);
    fileSystem.syncError = "EIO";
    trail.record(note("unsure"));
    await until(() => trail.status().sinks[0].failure !== null, "the failure");
    fileSystem.syncError = null;
    trail.record(note("sure"));
    await recover(world);
    await trail.close();
    expect(auditFiles(dataDirectory)).toHaveLength(2);
    const records = recordsOnDisk(dataDirectory);
    expectUnbroken(records);
    expect(records.map(({ action }) => action)).toContain("audit.file.failed");
  });
});

describe("Tampering with the audit files of a running node", () => {
  it.each<[string, (path: string) => void]>([
    ["removed", (path) => unlinkSync(path)],
    ["moved away", (path) => renameSync(path, `${path}.old`)],
    ["truncated", (path) => truncateSync(path, 10)],
    [
      "replaced",
      (path) => {
        unlinkSync(path);
        writeFileSync(path, "something else entirely, and long enough ".repeat(100));
      },
    ],
  ])(
    "is noticed within about a second, and is recorded in a new file, if a file is %s",
    async (_how, tamper) => {
      const { trail, clock, dataDirectory, warnings } = await startWorld();
      trail.record(note("x"));
      await written(trail);
      tamper(auditFiles(dataDirectory)[0]);
      for (let at = 0; at < 5; at++) {
        clock.advance(250);
        await new Promise((resolve) => setImmediate(resolve));
      }
      await until(() => trail.status().head.sequence >= 3, "noticing");
      await written(trail);
      await trail.close();
      expect(warnings).toContain("an audit file was changed from outside");
      const last = auditFiles(dataDirectory).at(-1)!;
      expect(last).toContain("audit-0000000000000003.jsonl");
      expect(recordsOnDiskOf(dataDirectory, last)[0]).toMatchObject({
        action: "audit.file.tampered",
        severity: "alert",
        seq: 3,
      });
    },
  );
});

function recordsOnDiskOf(dataDirectory: string, path: string): ReadRecord[] {
  for (const file of auditFiles(dataDirectory)) if (file !== path) unlinkSync(file);
  return recordsOnDisk(dataDirectory);
}

describe("Repeated failed logins (S52, S26)", () => {
  it("from one address are summarized in one record once they exceed the limit", async () => {
    const { trail, clock, dataDirectory } = await startWorld({ settings: { auditRepeatLimit: 3 } });
    for (let at = 0; at < 50; at++)
      trail.record(refusedLogin(`10.0.0.9:${1000 + at}`, `user${at}`));
    trail.record(refusedLogin("10.0.0.10:1", "bob"));
    expect(trail.status()).toMatchObject({ repeated: 47, dropped: 0 });
    clock.advance(10_250);
    await written(trail);
    await trail.close();
    const records = recordsOnDisk(dataDirectory).filter(({ action }) => action === "auth.refused");
    expect(records).toHaveLength(5);
    expect(records[3]).toMatchObject({ user: "bob", count: 1 });
    expect(records[4]).toMatchObject({
      count: 47,
      user: "user49",
      reason: "repeated 47 times within 10 seconds: wrong password",
    });
  });

  it("are recorded individually again in a new time window, and do not suppress successful logins", async () => {
    const { trail, clock } = await startWorld({ settings: { auditRepeatLimit: 1 } });
    const before = trail.status().records;
    trail.record(refusedLogin("10.0.0.9:1"));
    clock.advance(10_000);
    trail.record(refusedLogin("10.0.0.9:2"));
    trail.record(authenticationAccepted(refusedLogin("10.0.0.9:3").client!, "ada", "password"));
    expect(trail.status().records - before).toBe(3);
    await trail.close();
  });

  it("are all recorded individually if the limit is 0", async () => {
    const { trail } = await startWorld({ settings: { auditRepeatLimit: 0 } });
    for (let at = 0; at < 100; at++) trail.record(refusedLogin("10.0.0.9:1"));
    expect(trail.status()).toMatchObject({ repeated: 0, records: 101 });
    await trail.close();
  });

  it("have their pending summary written when the node stops", async () => {
    const { trail, dataDirectory } = await startWorld({ settings: { auditRepeatLimit: 1 } });
    for (let at = 0; at < 5; at++) trail.record(refusedLogin("10.0.0.9:1"));
    await trail.close();
    expect(recordsOnDisk(dataDirectory).at(-1)).toMatchObject({ count: 4 });
  });

  it("from many addresses use bounded memory, and are all counted", () => {
    let counted = 0;
    const limiter = new RepeatLimiter(1, (_event, count) => {
      counted += count;
    });
    let admitted = 0;
    const total = REPEAT_KEYS_MAX * 3;
    for (let at = 0; at < total; at++) {
      const address = `10.${at >> 16}.${(at >> 8) & 255}.${at & 255}:1`;
      for (let again = 0; again < 2; again++) {
        if (limiter.admit(refusedLogin(address), 0)) admitted++;
      }
    }
    limiter.expire(Number.POSITIVE_INFINITY);
    expect(admitted).toBe(total);
    expect(counted).toBe(total);
  });
});

describe("Repeated logins", () => {
  const client = refusedLogin("10.0.0.9:1").client!;

  it("of a client that connects for each request do not displace other records", async () => {
    const settings = { auditFileBytes: 256 * 1024, auditKeepFiles: 2 };
    const { trail, dataDirectory } = await startWorld({ settings });
    trail.record(dangerousCommand(client, { command: "flushall" }));
    for (let id = 0; id < 5000; id++) {
      const connection = { ...client, id, address: `10.0.0.9:${id}`, name: `request-${id}` };
      trail.record(authenticationAccepted(connection, "shop", "password"));
    }
    await trail.close();
    const records = recordsOnDisk(dataDirectory);
    expect(records.filter((record) => record["command"] === "flushall")).toHaveLength(1);
    const logins = records.filter(({ action }) => action === "auth.accepted");
    expect(logins.map(({ count }) => count)).toEqual([...Array<number>(10).fill(1), 4990]);
  });

  it("are counted separately for each user, address, method, certificate and token", async () => {
    const { trail, dataDirectory } = await startWorld({ settings: { auditRepeatLimit: 1 } });
    const logins = [
      authenticationAccepted(client, "shop", "password"),
      authenticationAccepted(client, "admin", "password"),
      authenticationAccepted({ ...client, address: "10.0.0.8:1" }, "shop", "password"),
      authenticationAccepted({ ...client, certificateFingerprint: "aa" }, "shop", "certificate"),
      authenticationAccepted({ ...client, certificateFingerprint: "bb" }, "shop", "certificate"),
      authenticationAccepted({ ...client, name: "one" }, "shop", "token"),
      authenticationAccepted({ ...client, name: "two" }, "shop", "token"),
    ];
    for (let round = 0; round < 4; round++) for (const login of logins) trail.record(login);
    await trail.close();
    const expected = (count: number) =>
      logins.map(({ user, method, client: from }) => ({
        user,
        method,
        client: { addr: from!.address, cert: from!.certificateFingerprint },
        count,
      }));
    const records = recordsOnDisk(dataDirectory).filter(({ action }) => action === "auth.accepted");
    expect(records).toMatchObject([...expected(1), ...expected(3)]);
  });
});

describe("Repeated dangerous commands", () => {
  const { client } = refusedLogin("10.0.0.9:1");

  /** Audits one call of `command` for each caller, and returns the user, database and count of each resulting record. */
  async function recorded(command: string, callers: readonly object[]): Promise<unknown[]> {
    const { trail, dataDirectory } = await startWorld({ settings: { auditRepeatLimit: 1 } });
    for (const caller of callers) {
      trail.record(dangerousCommand({ ...client!, user: "ada", ...caller }, { command }));
    }
    await trail.close();
    return recordsOnDisk(dataDirectory)
      .filter((record) => record["command"] === command)
      .map(({ user, db, count }) => [user, db, count]);
  }

  it.each(["restore", "sort", "sort_ro", "keys"])(
    "are summarized for each user and database if the command is %s",
    async (command) => {
      const connections = Array.from({ length: 5000 }, (_, at) => ({ address: `10.0.0.9:${at}` }));
      expect(await recorded(command, [...connections, { user: "bob" }, { database: 3 }])).toEqual([
        ["ada", 0, 1],
        ["bob", 0, 1],
        ["ada", 3, 1],
        ["ada", 0, 4999],
      ]);
    },
  );

  it.each(["flushall", "client|kill"])(
    "are all recorded individually if the command is %s",
    async (command) => {
      expect(await recorded(command, [{}, {}, {}])).toHaveLength(3);
    },
  );
});
