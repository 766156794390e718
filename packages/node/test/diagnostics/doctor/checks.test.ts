/** Tests the result of each check of `ferrite doctor`, and the command that the check suggests. */
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hashDigestSync, fastDigest } from "@ferrite/acl";
import { describe, expect, it, onTestFinished } from "vitest";
import { checkNode } from "../../../src/diagnostics/doctor/checkup.ts";
import {
  machineChecks,
  memoryCheck,
  openFilesCheck,
} from "../../../src/diagnostics/doctor/machine-checks.ts";
import { serviceChecks } from "../../../src/diagnostics/doctor/service-checks.ts";
import { settingChecks } from "../../../src/diagnostics/doctor/setting-checks.ts";
import type { CheckResult } from "../../../src/server/commands/checkup-view.ts";
import { DnsServer } from "../../cluster/discovery/dns-server.ts";
import { running, stopped, usersWith } from "./support/checked.ts";

const GIBIBYTE = 1024 ** 3;
const PASSWORD = `#${hashDigestSync(fastDigest(Buffer.from("pw")), { iterations: 1000, salt: Buffer.alloc(16) })}`;

describe("the read consistency checks", () => {
  it("suggest the command that switches a cluster from session to lease reads", () => {
    const live = { defaultConsistency: "session" };
    const result = found(serviceChecks(running({}, live)), "read-consistency");
    expect(result.command).toBe("redis-cli config set default-read-consistency lease");
    for (const node of [running(), running({ "read-consistency": "session" }, live)]) {
      expect(serviceChecks(node).map(({ check }) => check)).not.toContain("read-consistency");
    }
  });

  it("warn about a member whose read lease is suspended, and name that member", () => {
    const result = found(serviceChecks(running({}, { suspendedHolders: ["far"] })), "read-leases");
    expect([result.state, result.symptom]).toEqual(["warning", expect.stringContaining("far")]);
  });
});

it("the doctor names a cluster client that was refused on a standalone port, and the port to open", () => {
  const node = running({}, { misdirectedClient: "10.0.0.7:50000" });
  const result = found(serviceChecks(node), "cluster-clients");
  expect([result.state, result.symptom]).toEqual(["warning", expect.stringContaining("10.0.0.7")]);
  expect(result.command).toContain("cluster-client-port");
  expect(serviceChecks(running()).map(({ check }) => check)).not.toContain("cluster-clients");
});

it("the doctor names the cluster port that a refused cluster client should use", () => {
  const node = running({ "cluster-client-port": "7001" }, { misdirectedClient: "10.0.0.7:50000" });
  expect(found(serviceChecks(node), "cluster-clients").cause).toMatch(/on this node is 7001$/);
});

function found(results: readonly CheckResult[], check: string): CheckResult {
  const result = results.find((each) => each.check === check);
  if (result === undefined) throw new Error(`nothing was said of ${check}`);
  return result;
}

describe("the memory check", () => {
  const container = { bytes: 4 * GIBIBYTE, isOfGroup: true };
  const heap = GIBIBYTE;

  it("reports an error if maxmemory lets the node grow until the kernel kills it", () => {
    expect(memoryCheck(running({ maxmemory: "4gb" }), container, heap)).toMatchObject({
      state: "error",
      command: "redis-cli config set maxmemory 3056mb",
    });
    expect(memoryCheck(running({ maxmemory: "3712mb" }), container, heap).state).toBe("good");
  });

  it("warns of a missing maxmemory in a container, and outside a container only if much memory is used", () => {
    expect(memoryCheck(running(), container, heap).state).toBe("warning");
    const machine = { ...container, isOfGroup: false };
    expect(memoryCheck(running(), machine, heap).state).toBe("good");
    const full = running({}, { usedBytes: 3 * GIBIBYTE });
    expect(memoryCheck(full, machine, heap).state).toBe("warning");
  });

  it("warns that a cache does not evict at the limit that follows from the machine's memory", () => {
    const check = (hasEvictable: boolean): CheckResult => {
      const { config, live } = running({}, { hasEvictable });
      const node = { config: { ...config, fallbackMaxMemoryBytes: 3 * GIBIBYTE }, live };
      return memoryCheck(node, { ...container, isOfGroup: false }, heap);
    };
    expect([check(false).state, check(true).state]).toEqual(["good", "warning"]);
  });

  it("warns if the process already uses nearly all of the container's memory, even though maxmemory is well below that limit", () => {
    const taking = (gibibytes: number) => {
      const live = { usedBytes: 2 * GIBIBYTE, residentBytes: gibibytes * GIBIBYTE };
      return memoryCheck(running({ maxmemory: "2gb" }, live), container, heap);
    };
    expect(taking(3.5).state).toBe("good");
    expect(taking(3.7)).toMatchObject({
      state: "warning",
      symptom: expect.stringContaining("the node uses 3.7 GiB"),
      command: "redis-cli config set maxmemory 1536mb",
    });
  });

  it("warns if the heap may grow beyond the container's memory limit", () => {
    const result = memoryCheck(running({ maxmemory: "1gb" }), container, 8 * GIBIBYTE);
    expect(result).toMatchObject({ state: "warning", cause: expect.stringContaining("8.0 GiB") });
  });
});

it("the open files check reports an error if the limit is nearly reached, and a warning if the limit is too low for maxclients", () => {
  const node = running({ maxclients: "100" });
  expect(openFilesCheck(node, { max: 4096, count: 60 }).state).toBe("good");
  expect(openFilesCheck(node, { max: 238, count: 60 }).state).toBe("warning");
  expect(openFilesCheck(node, { max: 4096, count: 4090 }).state).toBe("error");
  expect(openFilesCheck(node, { max: null, count: null }).state).toBe("unknown");
});

it("the doctor reports settings that conflict with each other, and suggests values for conflicting timeouts", () => {
  expect(settingChecks(running())).toMatchObject([{ state: "good" }]);
  const slow = running({ "election-timeout-ms": "5000", "acl-max-staleness-ms": "6000" });
  expect(settingChecks(slow).map(({ command }) => command)).toEqual([
    expect.stringContaining("proposal-timeout-ms 20000"),
    expect.stringContaining("acl-max-staleness-ms 20000"),
  ]);
  const open = { bind: "127.0.0.1 10.0.0.5" };
  expect(settingChecks(running(open)).map(({ symptom }) => symptom)).toEqual([
    "clients reach this node on 10.0.0.5, but it announces 127.0.0.1:6379",
    "the port is open on 10.0.0.5, and clients from other machines are rejected (DENIED)",
  ]);
});

it("the doctor warns about a loopback peer address if the seed addresses are on other machines", () => {
  const files = {
    "peer-tls-cert-file": "/c",
    "peer-tls-key-file": "/k",
    "peer-tls-ca-cert-file": "/a",
  };
  const stateWith = (settings: Record<string, string>): string =>
    settingChecks(stopped({ ...files, ...settings }))[0].state;
  expect(stateWith({ seeds: "10.0.0.1:16379" })).toBe("warning");
  expect(stateWith({ seeds: "10.0.0.1:16379", "node-address": "10.1.0.1" })).toBe("good");
  expect(stateWith({ seeds: "127.0.0.1:16479" })).toBe("good");
});

it("the doctor reports an unresolvable host name, a stalled disk and a clock jump in a single run", async () => {
  const names = await DnsServer.start();
  onTestFinished(() => names.close());
  const settings = {
    dir: tmpdir(),
    seeds: "ferrite.example.org:16379",
    "seeds-dns-servers": names.address,
    "peer-tls-cert-file": "/n.crt",
    "peer-tls-key-file": "/n.key",
    "peer-tls-ca-cert-file": "/ca.crt",
  };
  const disk = { stalledMs: 7200, stalls: 1, damages: 0, missingUpTo: null };
  const results = await checkNode(running(settings, { disk, clockStepMs: -90_000 }), "health");
  expect(found(results, "names")).toMatchObject({
    state: "error",
    symptom: "seeds names ferrite.example.org, which does not resolve",
    command: "getent hosts ferrite.example.org; cat /etc/resolv.conf",
  });
  expect(found(results, "disk-latency")).toMatchObject({
    state: "error",
    symptom: `the disk of ${tmpdir()} does not respond for 7.2 s`,
  });
  expect(found(results, "clock-steps").symptom).toBe(
    "the clock jumped back by 90.0 s since the node started",
  );
});

it.each([
  [7_200_000, "the cluster's time is 7200.0 s ahead of this node's clock"],
  [-10_001, "the cluster's time is 10.0 s behind this node's clock"],
  [10_000, undefined],
])(
  "the doctor reports the cluster's time only if it is more than 10 s off the node's clock (offset: %i ms)",
  (clockOffsetMs, symptom) => {
    const results = machineChecks(running({}, { clockOffsetMs }));
    expect(results.find(({ check }) => check === "cluster-time")?.symptom).toBe(symptom);
  },
);

it("the doctor reports an error if the semantic cache cannot search, and otherwise does not mention the cache", () => {
  expect(serviceChecks(running()).filter(({ check }) => check === "answers")).toEqual([]);
  const results = serviceChecks(running({}, { answersRefusal: "the thread was lost 3 times" }));
  expect(found(results, "answers")).toMatchObject({
    state: "error",
    symptom: expect.stringContaining("the thread was lost 3 times"),
  });
});

it("checks that need a running node have the state `unknown`, never `good`, if the node is stopped", async () => {
  const results = await checkNode(
    stopped({ dir: join(tmpdir(), "not", "there", "yet") }),
    "health",
  );
  expect(found(results, "disk-latency").state).toBe("good");
  for (const check of ["clock-steps", "open-files", "audit-trail"]) {
    expect(found(results, check).state).toBe("unknown");
  }
});

describe("the doctor's security checklist for production", () => {
  it("reports an error for each kind of unprotected access", async () => {
    const node = running(
      {
        bind: "0.0.0.0",
        "protected-mode": "no",
        audit: "no",
        "http-bind": "0.0.0.0",
        "auth-token": "t".repeat(32),
      },
      { users: usersWith({ guest: "on nopass ~* +@read" }) },
    );
    const results = await checkNode(node, "security");
    const errors = results.filter(({ state }) => state === "error").map(({ check }) => check);
    expect(errors).toEqual(
      expect.arrayContaining(["users-default", "users-open", "client-tls", "http", "audit"]),
    );
    expect(JSON.stringify(results)).not.toContain("tttt");
  });

  it("warns that the web console accepts passwords over plain HTTP, even if no auth-token is set, unless TLS is required", async () => {
    const node = stopped({ "http-bind": "0.0.0.0" });
    expect(found(await checkNode(node, "security"), "http").state).toBe("warning");
    const strict = { ...node, config: { ...node.config, requireTls: true } };
    expect(found(await checkNode(strict, "security"), "http").state).toBe("good");
  });

  it("shell-quotes a user name in the suggested command", async () => {
    const users = usersWith({ "o'neil;$(id)": "on nopass" });
    const results = await checkNode(running({}, { users }), "security");
    expect(results.find(({ check }) => check === "users-open")?.command).toBe(
      String.raw`ferrite user passwd 'o'\''neil;$(id)' --generate`,
    );
  });

  it.each([
    ["%R~*", "manual"],
    ["%W~*", "manual"],
    ["~shop:* (~** +get)", "manual"],
    ["%R~shop:*", "good"],
  ])("rates an application user with the key rules %s as `%s`", async (keys, state) => {
    const users = usersWith({});
    const rules = keys.split(/ (?=\()/);
    expect(users.setUser("app", ["on", PASSWORD, "+@read", ...rules], 0).ok).toBe(true);
    const results = await checkNode(running({}, { users }), "security");
    expect(results.find(({ check }) => check === "users-applications")?.state).toBe(state);
  });

  it("warns only about encryption at rest (and running as root) on an otherwise hardened node, and lists the checks to be done by hand", async () => {
    const users = usersWith({
      default: "off",
      admin: `on ${PASSWORD} ~* &* +@all`,
      rescue: `on ${PASSWORD} ~* &* +@all`,
      shop: `on ${PASSWORD} ~shop:* +@read`,
    });
    const settings = { "acl-new-commands": "deny", "audit-stdout": "yes", dir: "/srv/ferrite" };
    const results = await checkNode(running(settings, { users }), "security");
    const open = results.filter(({ state }) => state === "warning" || state === "error");
    // The tests may run as root, in which case the doctor also reports the process's user.
    const expected = process.getuid?.() === 0 ? ["at-rest", "process-user"] : ["at-rest"];
    expect(open.map(({ check }) => check)).toEqual(expected);
    expect(results.filter(({ state }) => state === "manual").map(({ check }) => check)).toEqual([
      "users-applications",
      "firewall",
      "secrets",
      "backups",
      "drills",
      "alarms",
    ]);
    expect(JSON.stringify(results)).not.toContain("pbkdf2");
  });
});
