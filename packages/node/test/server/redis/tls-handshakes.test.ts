import { PassThrough } from "node:stream";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { beforeAll, describe, expect, it, vi } from "vitest";
import type { ClientEndpoints } from "../../../src/security/authentication/client-endpoints.ts";
import {
  TLS_HANDSHAKES_MAX,
  TLS_HANDSHAKES_PER_ADDRESS_MAX,
} from "../../../src/server/redis/limits.ts";
import { TlsHandshakes } from "../../../src/server/redis/tls/tls-handshakes.ts";
import { TlsFixture } from "./support/tls-fixture.ts";

/** The maximum value of tls-handshake-timeout-ms. */
const TIMEOUT_MS_MAX = 600_000;

let fixture: TlsFixture;

beforeAll(async () => {
  fixture = await TlsFixture.create();
});

function ends(host: string, port: number): ClientEndpoints {
  return { address: `${host}:${port}`, localAddress: "10.0.0.1:6380", origin: "remote" };
}

function handshakes(limits: {
  readonly clientsMax: number;
  readonly clientsPerAddressMax: number;
}) {
  const refused: string[] = [];
  const parts = new TlsHandshakes({
    limits: () => ({ ...limits, timeoutMs: 1000 }),
    nowMs: () => 0,
    onSecure: () => undefined,
    onFailed: ({ reason }, { address }) => refused.push(`${reason} ${address}`),
  });
  parts.use(fixture.credentials.current().contextOptions);
  return { parts, refused };
}

/** A connection that never sends anything. */
function silent(): Socket {
  return new PassThrough() as unknown as Socket;
}

describe("TLS handshakes in progress", () => {
  it("are limited in total and per address (S23)", () => {
    const { parts, refused } = handshakes({ clientsMax: 3, clientsPerAddressMax: 2 });
    for (const port of [1, 2, 3]) parts.begin(silent(), ends("192.0.2.1", port));
    expect(refused).toEqual(["tooMany 192.0.2.1:3"]);
    parts.begin(silent(), ends("192.0.2.2", 1));
    parts.begin(silent(), ends("192.0.2.3", 1));
    expect(refused).toEqual(["tooMany 192.0.2.1:3", "tooMany 192.0.2.3:1"]);
    expect(parts.count).toBe(3);
    parts.stop();
    expect(parts.count).toBe(0);
  });

  it("get a Node.js socket timeout no shorter than the maximum of tls-handshake-timeout-ms, so that only the configured timeout applies", async () => {
    const setTimeout = vi.spyOn(TLSSocket.prototype, "setTimeout");
    const { parts } = handshakes({ clientsMax: 1, clientsPerAddressMax: 1 });
    const socket = silent();
    parts.begin(socket, ends("192.0.2.1", 1));
    socket.write(Buffer.of(0x16));
    await expect.poll(() => setTimeout.mock.calls).not.toEqual([]);
    const limitsMs = setTimeout.mock.calls.map(([timeoutMs]) => timeoutMs);
    expect(limitsMs).toHaveLength(1);
    expect(limitsMs[0]).toBeGreaterThanOrEqual(TIMEOUT_MS_MAX);
    parts.stop();
  });

  it("have a lower limit per address than in total", () => {
    expect(TLS_HANDSHAKES_PER_ADDRESS_MAX).toBeLessThan(TLS_HANDSHAKES_MAX);
  });

  it("are refused after the server has stopped", () => {
    const { parts, refused } = handshakes({ clientsMax: 3, clientsPerAddressMax: 2 });
    parts.stop();
    parts.begin(silent(), ends("192.0.2.1", 1));
    expect(refused).toEqual(["tooMany 192.0.2.1:1"]);
  });
});
