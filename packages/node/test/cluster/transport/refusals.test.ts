import { describe, expect, it } from "vitest";
import { refusalOfTlsError } from "../../../src/cluster/transport/connection-refusal.ts";
import type { PeerRefusal } from "../../../src/cluster/transport/connection-refusal.ts";
import { LogLimiter } from "../../../src/platform/logging/log-limiter.ts";
import type { PeerPorts } from "../../../src/cluster/transport/ports.ts";
import { RefusalHandler } from "../../../src/cluster/transport/peers/refusal-handler.ts";
import { peerRefused } from "../../../src/cluster/transport/audit-events.ts";
import type { AuditEvent } from "../../../src/security/audit/audit-trail.ts";
import { BufferedPeerRejections } from "../../../src/app/startup/wiring/node-audit.ts";

const tlsError = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code });

describe("a TLS handshake that failed", () => {
  it.each([
    ["ERR_TLS_HANDSHAKE_TIMEOUT", "handshakeTimeout"],
    ["ERR_SSL_HTTP_REQUEST", "notTls"],
    ["ERR_SSL_WRONG_VERSION_NUMBER", "notTls"],
    ["ERR_SSL_PACKET_LENGTH_TOO_LONG", "notTls"],
    ["ERR_SSL_UNSUPPORTED_PROTOCOL", "tlsVersion"],
    ["ERR_SSL_NO_SHARED_CIPHER", "tlsVersion"],
    ["ERR_SSL_DECODE_ERROR", "malformed"],
  ])("with %s counts as a refusal with the reason %s", (code, reason) => {
    expect(refusalOfTlsError(tlsError(code))?.reason).toBe(reason);
  });

  it("because the peer disconnected or rejected it does not count as a refusal by this node", () => {
    for (const code of ["ECONNRESET", "EPIPE", "ERR_SSL_TLSV1_ALERT_UNKNOWN_CA"]) {
      expect(refusalOfTlsError(tlsError(code))).toBeNull();
    }
    expect(refusalOfTlsError(new Error("no code"))).toBeNull();
  });
});

describe("refusals of peers", () => {
  function setUp(): {
    reported: PeerRefusal[];
    logged: string[];
    handler: RefusalHandler;
    pass(ms: number): void;
  } {
    let nowMs = 0;
    const reported: PeerRefusal[] = [];
    const logged: string[] = [];
    const log =
      (level: string) =>
      (fields: Record<string, unknown>): void => {
        logged.push(`${level} ${String(fields["reason"])}`);
      };
    const ports: PeerPorts = {
      logger: { debug: log("debug"), info: log("info"), warn: log("warn"), error: log("error") },
      clock: { nowMs: () => nowMs, after: () => () => undefined },
      random: () => 0,
      onRefused: (refusal) => reported.push(refusal),
    };
    const pass = (ms: number): void => {
      nowMs += ms;
    };
    return { reported, logged, handler: new RefusalHandler(ports, 1000), pass };
  }
  const from = (remote: string) =>
    ({ side: "accepted", remote, peer: null, certificate: null }) as const;

  it("are all counted, but each combination of host and reason is logged only once per interval (S31)", () => {
    const test = setUp();
    for (let port = 1; port <= 50; port++) {
      test.handler.notify({ reason: "missing", text: "none" }, from(`10.0.0.1:${port}`));
    }
    test.handler.notify({ reason: "expired", text: "over" }, from("10.0.0.1:60"));
    test.handler.notify({ reason: "missing", text: "none" }, from("10.0.0.2:1"));
    expect(test.handler.counts.missing).toBe(51);
    expect(test.reported.map(({ reason, remote }) => `${reason} ${remote}`)).toEqual([
      "missing 10.0.0.1:1",
      "expired 10.0.0.1:60",
      "missing 10.0.0.2:1",
    ]);
    test.pass(1000);
    test.handler.notify({ reason: "missing", text: "none" }, from("10.0.0.1:99"));
    expect(test.reported.at(-1)?.suppressed).toBe(49);
    expect(test.logged).toHaveLength(4);
  });

  it("caused by this node's own certificate are logged as errors", () => {
    const test = setUp();
    test.handler.notify({ reason: "ownExpired", text: "over" }, from("10.0.0.1:1"));
    expect(test.logged).toEqual(["error ownExpired"]);
  });

  it("are remembered for a bounded number of hosts", () => {
    const limiter = new LogLimiter(1000);
    limiter.pass("first", 0);
    for (let i = 0; i < 1024; i++) limiter.pass(`key ${i}`, 0);
    // The first host was evicted, so its refusal is logged again.
    expect(limiter.pass("first", 1)).toEqual({ suppressed: 0 });
    expect(limiter.pass("key 1023", 1)).toBeNull();
  });
});

describe("refusals of peers in the audit log", () => {
  const refusal = (port: number, suppressed = 0): PeerRefusal => ({
    reason: "untrusted",
    text: "It does not chain to a trusted CA.",
    side: "accepted",
    remote: `10.0.0.1:${port}`,
    peer: null,
    certificate: { subject: "CN=x", serial: "0A", fingerprint: "AB".repeat(32) },
    suppressed,
  });

  it("name reason, address and certificate (S31)", () => {
    expect(peerRefused({ ...refusal(7, 3), peer: "node-2", side: "dialed" })).toMatchObject({
      category: "connection",
      action: "peer.refused.untrusted",
      outcome: "failure",
      reason: "Dialed: It does not chain to a trusted CA. 3 similar events were not recorded.",
      client: {
        address: "10.0.0.1:7",
        name: "node-2",
        certificateFingerprint: "AB".repeat(32),
        certificateSerial: "0A",
        certificateSubject: "CN=x",
      },
    });
  });

  it("are buffered until the audit log is open, keeping the newest 256 and counting the rest", () => {
    const held = new BufferedPeerRejections();
    for (let port = 1; port <= 300; port++) held.take(refusal(port));
    const records: AuditEvent[] = [];
    held.attach({ record: (event) => records.push(event) });
    expect(records).toHaveLength(256);
    expect(records[0].client?.address).toBe("10.0.0.1:45");
    expect(records[0].reason).toContain("44 similar events were not recorded");
    held.take(refusal(301));
    expect(records.at(-1)?.client?.address).toBe("10.0.0.1:301");
  });
});
