/** A node that cannot listen on an address reports the problem before it does anything else. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parseConfig, type NodeConfig } from "../../../src/config/index.ts";
import { startNode } from "../../../src/app/startup/start-node.ts";
import { checkListening } from "../../../src/app/startup/listen-check.ts";

function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), "ferrite-listen-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function taken(at: { host: string } | { path: string }): Promise<number> {
  const server = createServer();
  const where = "path" in at ? at : { port: 0, ...at };
  await new Promise<void>((resolve) => server.listen(where, resolve));
  onTestFinished(() => void server.close());
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

function config(settings: Record<string, string | number>): NodeConfig {
  const all: [string, string | number][] = [
    ["port", "auto"],
    ["http-port", "auto"],
    ...Object.entries(settings),
  ];
  const flags = all.map(([name, value]) => ({ name, value: String(value), flag: `--${name}` }));
  const host = { hostname: "box", workingDirectory: "/nowhere", isTerminal: false };
  return parseConfig({ flags }, host).config;
}

const IN_USE = "is in use by another program";
const PEER_TLS = {
  "peer-tls-cert-file": "c",
  "peer-tls-key-file": "k",
  "peer-tls-ca-cert-file": "a",
};

describe("Before a node starts", () => {
  it("all ports and sockets in use are reported together, with free ports as suggestions", async () => {
    const [port, httpPort, tlsPort, peerPort] = [
      await taken({ host: "127.0.0.1" }),
      await taken({ host: "127.0.0.1" }),
      await taken({ host: "::1" }),
      await taken({ host: "127.0.0.1" }),
    ];
    const unixsocket = join(temporaryDirectory(), "socket");
    await taken({ path: unixsocket });
    const checked = checkListening(
      config({
        port,
        "http-port": httpPort,
        "tls-port": tlsPort,
        "tls-cert-file": "c",
        "tls-key-file": "k",
        "peer-port": peerPort,
        ...PEER_TLS,
        unixsocket,
      }),
    );
    const obstacle = (setting: string, text: string, freePort: unknown): object => ({
      setting,
      text: expect.stringContaining(text) as string,
      freePort,
    });
    const number: unknown = expect.any(Number);
    await expect(checked).rejects.toMatchObject({
      code: "CANNOT_LISTEN",
      message: expect.stringMatching(/Free: port \d+, tls-port \d+, http-port \d+, peer-port \d+$/),
      obstacles: [
        obstacle("port", `port ${port} ${IN_USE}`, number),
        obstacle("tls-port", `tls-port ${tlsPort} ${IN_USE}`, number),
        obstacle("http-port", `http-port ${httpPort} ${IN_USE}`, number),
        obstacle("peer-port", `peer-port ${peerPort} ${IN_USE}`, number),
        obstacle("unixsocket", "listens there already", null),
      ],
    });
  });

  it("no alternative peer port is suggested if the port in use appears in the peer list", async () => {
    const peerPort = await taken({ host: "127.0.0.1" });
    const peers = `box=127.0.0.1:${peerPort},other=127.0.0.1:1`;
    await expect(checkListening(config({ peers, ...PEER_TLS }))).rejects.toMatchObject({
      obstacles: [{ setting: "peer-port", freePort: null }],
    });
  });

  it("a bind address that the machine does not have is reported with the name of its setting", async () => {
    const checked = checkListening(config({ port: 1025, bind: "192.0.2.1" }));
    await expect(checked).rejects.toThrow(/^bind: this machine has no address 192\.0\.2\.1$/);
  });

  it("neither identity.json nor the lock file is written if the node cannot listen", async () => {
    const dir = join(temporaryDirectory(), "data");
    const port = await taken({ host: "127.0.0.1" });
    await expect(startNode({ config: config({ dir, port }) })).rejects.toMatchObject({
      code: "CANNOT_LISTEN",
    });
    expect(existsSync(join(dir, "identity.json"))).toBe(false);
    expect(existsSync(join(dir, "lock"))).toBe(false);
  });
});
