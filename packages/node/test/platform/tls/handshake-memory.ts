/**
 * Measures the memory that handshakes leak in a server. The clients, whose chains include an intermediate CA, run in a
 * separate process. This file is also the program of both processes.
 */
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createSecureContext, createServer } from "node:tls";
import { X509Certificate } from "node:crypto";
import { fileURLToPath } from "node:url";
import { checkPresented } from "../../../src/platform/tls/presented-chain.ts";
import { extension, makeAuthority, makeNode } from "./certificate-maker.ts";
import { octets } from "./der-maker.ts";

export interface HandshakeLoad {
  /** The number of handshakes before the first measurement, during which memory use reaches its steady state. */
  readonly warmUp: number;
  readonly count: number;
  /** Approximate size of the intermediate certificate, at most 100 KiB. A larger one makes a leak show sooner. */
  readonly certificateBytes: number;
}

interface Target {
  readonly port: number;
  readonly cert: string;
  readonly key: string;
}

const AT_ONCE = 8;
/** Collects garbage often, because uncollected certificates would permanently grow the process. */
const COLLECTED_EVERY = 50;

/** Resident bytes that `count` handshakes have added to the server. */
export async function memoryOfHandshakes(load: HandshakeLoad): Promise<number> {
  const server = start("server", load);
  try {
    const target = (await reported(server)) as Target;
    const clients = start("clients", target);
    try {
      return (await reported(server)) as number;
    } finally {
      clients.kill();
    }
  } finally {
    server.kill();
  }
}

function start(side: "server" | "clients", options: HandshakeLoad | Target): ChildProcess {
  return fork(fileURLToPath(import.meta.url), [side, JSON.stringify(options)], {
    execArgv: [...process.execArgv, "--expose-gc"],
  });
}

async function reported(server: ChildProcess): Promise<unknown> {
  const failed = once(server, "exit").then(() => {
    throw new Error("the server has ended: it did not see the certificates that it was shown");
  });
  const [message] = (await Promise.race([once(server, "message"), failed])) as unknown[];
  return message;
}

function serve({ warmUp, count, certificateBytes }: HandshakeLoad): void {
  const root = makeAuthority("Root");
  const filling = extension("1.2.3.4", octets(Buffer.alloc(certificateBytes)));
  const middle = makeAuthority("Middle", { issuer: root, extensions: [filling] });
  const [own, client] = [makeNode("server", root), makeNode("client", middle)];
  let [done, beforeBytes] = [0, 0];
  const server = createServer(
    { cert: own.pem, key: own.keyPem, ca: root.pem, requestCert: true },
    (socket) => {
      socket.on("error", () => undefined);
      const { chain } = checkPresented(socket, () => null);
      if (!chain[1]?.raw.equals(new X509Certificate(middle.pem).raw)) process.exit(1);
      socket.destroy();
      done++;
      if (done % COLLECTED_EVERY === 0) globalThis.gc?.();
      if (done === warmUp) beforeBytes = residentBytes();
      if (done === warmUp + count) process.send?.(residentBytes() - beforeBytes);
    },
  );
  server.listen(0, "127.0.0.1", () => {
    const { port } = server.address() as AddressInfo;
    process.send?.({ port, cert: client.pem + middle.pem, key: client.keyPem });
  });
}

/** Memory is measured after a garbage collection. */
function residentBytes(): number {
  globalThis.gc?.();
  return process.memoryUsage().rss;
}

/** Connects repeatedly until the process is killed. */
function dial({ port, cert, key }: Target): void {
  const secureContext = createSecureContext({ cert, key });
  const next = (): void => {
    connect({ port, host: "127.0.0.1", secureContext, rejectUnauthorized: false })
      .on("error", () => undefined)
      .on("close", next)
      .resume();
  };
  for (let index = 0; index < AT_ONCE; index++) next();
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [, , side, options = ""] = process.argv;
  if (side === "server") serve(JSON.parse(options) as HandshakeLoad);
  else dial(JSON.parse(options) as Target);
  // Exits when the parent process exits.
  process.on("disconnect", () => process.exit());
}
