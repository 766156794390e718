import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
  chmodSync,
  chownSync,
  statSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fastDigest, hashDigestSync } from "@ferrite/acl";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import type { UsersOutcome } from "../../../src/security/access-state.ts";
import type { UsersProposal } from "../../../src/engine/state-machine/internal-writes.ts";
import type { AuditEvent } from "../../../src/security/audit/audit-trail.ts";
import type { SealingKeys } from "../../../src/security/authorization/file-sealing.ts";
import { newKeyring, storageKeys } from "../../../src/security/encryption-at-rest/keyring.ts";
import {
  isRequestName,
  newRequestPath,
  REPLY_TIMEOUT_MS,
  replyPathOf,
  REQUEST_LIFETIME_MS,
} from "../../../src/security/authorization/operator-requests.ts";
import { recoverUser } from "../../../src/security/user-recovery/recovery-client.ts";
import {
  encodeRequest,
  RECOVERY_CHANNEL,
  type RecoveryReply,
  type RecoveryRequest,
} from "../../../src/security/user-recovery/recovery-files.ts";
import { RecoveryService } from "../../../src/security/user-recovery/recovery-service.ts";
import { until } from "../../server/redis/support/until.ts";

const DIGEST = fastDigest(Buffer.from("password"));
const HASH = hashDigestSync(DIGEST, { salt: Buffer.alloc(16), iterations: 1 });
const IS_ROOT = process.geteuid?.() === 0;
const OTHER_USER = 54_321;

let directory: string;
let proposals: UsersProposal[];
let events: AuditEvent[];
let warnings: string[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-user-recovery-"));
  [proposals, events, warnings] = [[], [], []];
});
afterEach(() => {
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

interface NodeState {
  readonly atRest?: SealingKeys;
  readonly credentialsRefusal?: string;
  readonly auditRefusal?: string;
  readonly outcome?: UsersOutcome;
}

function service(node: NodeState = {}): RecoveryService {
  return new RecoveryService({
    dataDirectory: directory,
    atRest: node.atRest ?? null,
    state: {
      credentialsRefusal: () => node.credentialsRefusal ?? null,
      propose(proposal, _actor, done) {
        proposals.push(proposal);
        done(node.outcome ?? { ok: true, index: 7, count: 1, change: null });
      },
    },
    audit: { record: (event) => events.push(event), refusal: () => node.auditRefusal ?? null },
    logger: { warn: (_fields, message) => warnings.push(message) },
  });
}

/** These keys accept plaintext files, like the keys of a node that is still encrypting its data directory. */
function newKeys(): SealingKeys {
  const keyring = newKeyring({ nodeId: "node", clusterId: "cluster" }, true);
  return { clusterId: "cluster", keys: () => storageKeys(keyring) };
}

function writeRequest(
  changes: Partial<RecoveryRequest> = {},
  keys: SealingKeys | null = null,
): string {
  const path = newRequestPath(directory, RECOVERY_CHANNEL);
  const request = { name: "admin", passwordHash: HASH, createdAtMs: Date.now(), ...changes };
  writeFileSync(path, encodeRequest(path, request, keys), { mode: 0o600 });
  return path;
}

/** Returns the reason for which the request was refused. Also checks that the refusal was audited and that nothing was proposed. */
async function refusalOf(path: string, node: NodeState = {}): Promise<string> {
  await service(node).poll();
  expect(proposals).toEqual([]);
  expect(events.splice(0)).toMatchObject([{ action: "acl.recover", outcome: "failure" }]);
  const reply = readFileSync(replyPathOf(path), "utf8");
  expect(JSON.parse(reply)).toMatchObject({ outcome: "refused" });
  return reply;
}

describe("a node that finds a user recovery request in its data directory", () => {
  it("executes the request once", async () => {
    const atRest = newKeys();
    writeRequest({}, atRest);
    await Promise.all([service({ atRest }).poll(), service({ atRest }).poll()]);
    const rules = ["reset", "on", `#${HASH}`, "~*", "&*", "+@all"];
    expect(proposals).toEqual([{ kind: "set", name: "admin", rules }]);
    expect(events).toMatchObject([{ action: "acl.recover", outcome: "success", index: 7 }]);
  });

  it("refuses a request file that other users can write", async () => {
    const path = writeRequest();
    chmodSync(path, 0o660);
    expect(await refusalOf(path)).toContain("others may write it");
  });

  it("refuses a request file that another user owns", async () => {
    const path = writeRequest();
    if (IS_ROOT) chownSync(path, OTHER_USER, OTHER_USER);
    else vi.spyOn(process, "geteuid").mockReturnValue(OTHER_USER);
    expect(await refusalOf(path)).toContain("it belongs to user");
  });

  it("requires the request to be encrypted with the node's keys if the node uses encryption at rest", async () => {
    const node = { atRest: newKeys() };
    expect(await refusalOf(writeRequest(), node)).toContain("is not encrypted");
    expect(await refusalOf(writeRequest({}, newKeys()), node)).toContain("key");
  });

  it.each([-1.1, 10])(
    "refuses a request whose creation time differs from now by %d times the lifetime of a request",
    async (lifetimes) => {
      const createdAtMs = Date.now() + Math.round(lifetimes * REQUEST_LIFETIME_MS);
      expect(await refusalOf(writeRequest({ createdAtMs }))).toContain("within the last 15000 ms");
    },
  );

  it.each([
    [{ name: "a".repeat(RECOVERY_CHANNEL.bytesMax) }, /8192|8 KiB/],
    [{ passwordHash: DIGEST.toString("hex") }, /password hash/],
    [{ createdAtMs: Number.NaN }, /format/],
  ])("refuses invalid content (%#)", async (changes, reason) => {
    expect(await refusalOf(writeRequest(changes))).toMatch(reason);
  });

  it("refuses the request while the node is not ready or its audit log cannot be written", async () => {
    expect(await refusalOf(writeRequest(), { credentialsRefusal: "LOADING" })).toContain("LOADING");
    expect(await refusalOf(writeRequest(), { auditRefusal: "MISCONF" })).toContain("MISCONF");
  });

  it.each([
    ["CLUSTERDOWN no quorum", "refused"],
    ["UNKNOWNOUTCOME timed out", "unknown"],
  ])("reports the proposal error %s as the outcome %s", async (reason, outcome) => {
    const path = writeRequest();
    await service({ outcome: { ok: false, errorText: reason } }).poll();
    expect(JSON.parse(readFileSync(replyPathOf(path), "utf8"))).toEqual({ outcome, reason });
  });

  it("warns once about a request file that it cannot remove, and serves the other requests", async () => {
    mkdirSync(join(directory, `user-recovery.${"0".repeat(36)}.request`));
    writeRequest();
    const node = service();
    await node.poll();
    await node.poll();
    expect(proposals).toHaveLength(1);
    expect(warnings.filter((text) => text.includes("failed"))).toHaveLength(1);
  });
});

function recover(): Promise<RecoveryReply> {
  const flags = Object.entries({ dir: directory, "password-hash-iterations": "1000" }).map(
    ([name, value]) => ({ name, value, flag: `--${name}` }),
  );
  const { config } = parseConfig(
    { flags },
    { hostname: "alone", workingDirectory: directory, isTerminal: false },
  );
  return recoverUser(config, { name: "admin", password: "plaintext" }, (text) =>
    warnings.push(text),
  );
}

async function pendingRequest(): Promise<string> {
  await until(() => readdirSync(directory).some((name) => isRequestName(name, RECOVERY_CHANNEL)));
  return join(
    directory,
    readdirSync(directory).find((name) => isRequestName(name, RECOVERY_CHANNEL))!,
  );
}

function advanceClockAtEachReading(stepMs: number): void {
  let nowMs = performance.now();
  vi.spyOn(performance, "now").mockImplementation(() => (nowMs += stepMs));
}

describe("the command that makes a recovery request", () => {
  beforeEach(() => writeFileSync(join(directory, "identity.json"), ""));

  it("needs a node's data directory", async () => {
    rmSync(join(directory, "identity.json"));
    await expect(recover()).rejects.toThrow("is not the data directory of a node");
  });

  it("refuses to run as an operating system user other than the node's user or root", async () => {
    vi.spyOn(process, "geteuid").mockReturnValue(OTHER_USER);
    await expect(recover()).rejects.toThrow("as the user that runs the node, or as root");
  });

  it("writes a request file that only the node's user can read, and removes the file if no node claims the request", async () => {
    if (IS_ROOT) chownSync(join(directory, "identity.json"), OTHER_USER, OTHER_USER);
    const { uid } = statSync(join(directory, "identity.json"));
    const reply = recover();
    const path = await pendingRequest();
    expect(statSync(path)).toMatchObject({ uid, mode: 0o100600 });
    expect(readFileSync(path, "utf8")).not.toContain("plaintext");
    advanceClockAtEachReading(REQUEST_LIFETIME_MS);
    expect(await reply).toEqual({
      outcome: "refused",
      reason: expect.stringContaining("must be running"),
    });
    expect(readdirSync(directory)).toEqual(["identity.json"]);
  });

  it("reports an unknown outcome if the node claims the request and never replies", async () => {
    const reply = recover();
    rmSync(await pendingRequest());
    advanceClockAtEachReading(REPLY_TIMEOUT_MS);
    expect(await reply).toEqual({
      outcome: "unknown",
      reason: expect.stringContaining("within 60 s"),
    });
  });
});
