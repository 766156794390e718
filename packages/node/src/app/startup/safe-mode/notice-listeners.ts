/** The client ports of a node in safe mode. They parse nothing and reply with one error, which `ferrite doctor` shows. */
import type { Socket } from "node:net";
import { createSecureContext, TLSSocket } from "node:tls";
import type { Logger } from "pino";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { LiveCredentials } from "../../../platform/tls/live-credentials.ts";
import { Listener, type ListenOptions } from "../../../server/redis/listeners/listener.ts";
import { Listeners } from "../../../server/redis/listeners/listeners.ts";
import { serverContextOptions } from "../../../server/redis/tls/tls-context.ts";

export const NOTICE_CONNECTIONS_MAX = 64;
const NOTICE_CONNECTION_MS_MAX = 2000;

/** Returns a function that closes the ports. `isLocal` is true for a client on this machine. */
export async function listenWithNotice(
  {
    config,
    credentials,
    logger,
  }: {
    readonly config: NodeConfig;
    readonly credentials: LiveCredentials | null;
    readonly logger: Logger;
  },
  notice: (isLocal: boolean) => string,
): Promise<() => Promise<void>> {
  const sockets = new Set<Socket>();
  const accept = (raw: Socket, tls: LiveCredentials | null): void => {
    if (sockets.size >= NOTICE_CONNECTIONS_MAX) return void raw.destroy();
    // A Unix socket has neither address.
    const reply = `-LOADING ${notice(raw.remoteAddress === raw.localAddress)}\r\n`;
    const secureContext = tls && createSecureContext(serverContextOptions(config, tls.current()));
    const socket =
      secureContext === null ? raw : new TLSSocket(raw, { isServer: true, secureContext });
    const timer = setTimeout(() => socket.destroy(), NOTICE_CONNECTION_MS_MAX);
    sockets.add(socket);
    socket.on("error", (err) => logger.debug({ err }, "a client connection failed in safe mode"));
    socket.on("data", () => socket.write(reply) || socket.destroy());
    socket.on("end", () => socket.end());
    socket.on("close", () => {
      clearTimeout(timer);
      sockets.delete(socket);
    });
    socket.resume();
  };
  let secure: Listener | null = null;
  const tls = {
    start(options: ListenOptions): ReturnType<Listener["start"]> {
      secure = new Listener(options, logger, (socket) => accept(socket, credentials));
      return secure.start();
    },
    stop: async (): Promise<void> => await secure?.stop(),
  };
  const listeners = new Listeners({
    logger,
    tls: credentials === null ? null : tls,
    accept: (socket) => accept(socket, null),
  });
  // A closed Sentinel port makes clients ask another node.
  await listeners.open({ ...config, sentinelPort: null, sentinelTlsPort: null });
  return async () => {
    await listeners.close();
    for (const socket of sockets) socket.destroy();
  };
}
