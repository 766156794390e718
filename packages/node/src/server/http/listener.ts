/** The HTTP listener: limits, TLS, and a shutdown that does not wait for slow clients. */
import type { IncomingMessage, RequestListener, Server } from "node:http";
import type { Server as HttpsServer } from "node:https";
import type { Socket } from "node:net";
import type { SecureContextOptions } from "node:tls";
import { fastify, type FastifyInstance, type FastifyReply } from "fastify";
import type { HostPort } from "../../config/host-port.ts";
import { ConnectionSlots, endsOf, type ConnectionSlotsOptions } from "./connection-slots.ts";
import { HTTP_LIMITS } from "./limits.ts";
import { LOG_WORKER_REPLY_MS_MAX } from "./liveness.ts";
import { throttleRequests } from "./request-throttle.ts";
import { HandshakeThrottle } from "../../security/authentication/handshake-throttle.ts";

/** Sends plain text, with headers that prevent caching and content sniffing. */
export function sendText(reply: FastifyReply, status: number, text: string): FastifyReply {
  return reply
    .code(status)
    .header("content-type", "text/plain; charset=utf-8")
    .header("cache-control", "no-store")
    .header("x-content-type-options", "nosniff")
    .send(text);
}

/** The certificate for `http-tls`, and notification of its changes. */
export interface HttpTls {
  /** The current options for new connections. */
  readonly context: () => SecureContextOptions;
  /** Calls back after `context` has changed, until the returned function is called. */
  readonly onChange: (listener: () => void) => () => void;
  readonly handshakeTimeoutMs: number;
}

export interface ListenOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** Null or absent for plain HTTP. */
  readonly tls?: HttpTls | null;
  /** Default: the minimum limit, with refusals not counted. */
  readonly places?: ConnectionSlotsOptions;
  /** Reports requests that failed because of a bug. The URL and headers are not logged, as they may hold secrets. */
  readonly onError?: (error: Error) => void;
}

export interface HttpServerHandle {
  /** The bound address. */
  readonly address: HostPort;
  /** Stops listening and closes open connections. */
  close(): Promise<void>;
}

const MINIMUM_SLOTS: ConnectionSlotsOptions = {
  countMax: () => HTTP_LIMITS.connectionsMin,
  isLeaving: () => false,
  onRefusal: () => undefined,
};

/** Creates a server. Add its routes before calling `listen`. */
export function createListener(
  tls: HttpTls | null,
  requestTimeoutMs: number = HTTP_LIMITS.requestTimeoutMs,
): FastifyInstance {
  const shared = {
    logger: false,
    bodyLimit: HTTP_LIMITS.bodyBytesMax,
    requestTimeout: requestTimeoutMs,
    connectionTimeout: requestTimeoutMs + LOG_WORKER_REPLY_MS_MAX,
    keepAliveTimeout: HTTP_LIMITS.keepAliveTimeoutMs,
    forceCloseConnections: "idle",
    schemaController: NO_COMPILERS,
    // Fastify's default response to an invalid URL would echo the request.
    frameworkErrors: refuseUrl,
  } as const;
  const http = {
    // Set both: Node applies the shorter to the headers and the longer, by default 60 s, to the whole request.
    requestTimeout: requestTimeoutMs,
    headersTimeout: requestTimeoutMs,
    maxHeaderSize: HTTP_LIMITS.headerBytesMax,
    connectionsCheckingInterval: HTTP_LIMITS.requestCheckIntervalMs,
  };
  if (tls === null) return fastify({ ...shared, http });
  const { handshakeTimeoutMs: handshakeTimeout } = tls;
  const secure = fastify({ ...shared, https: { ...tls.context(), ...http, handshakeTimeout } });
  throttleHandshakes(secure.server, handshakeTimeout);
  return secure;
}

/** After a slow command, timers run before sockets are read. A request that has arrived meanwhile must not time out. */
function readBeforeTimeout(server: Server): void {
  const latest = new WeakMap<object, IncomingMessage>();
  server.on("request", (request) => latest.set(request.socket, request));
  const [refuse] = server.listeners("clientError") as ((error: Error, socket: object) => void)[];
  server.off("clientError", refuse);
  server.on("clientError", (error: NodeJS.ErrnoException, socket) => {
    if (error.code !== "ERR_HTTP_REQUEST_TIMEOUT") return refuse(error, socket);
    const before = latest.get(socket);
    setImmediate(() => {
      const request = latest.get(socket);
      if (request === before || request?.complete !== true) refuse(error, socket);
    });
  });
}

function refuseUrl(_error: unknown, _request: unknown, reply: FastifyReply): void {
  void reply.code(400).type("application/json").send('{"error":"the path is not a URL"}');
}

/** Rejects with Node's error (EADDRINUSE, EACCES) if it cannot listen. */
export async function listen(
  server: FastifyInstance,
  options: ListenOptions,
): Promise<HttpServerHandle> {
  addErrorHandling(server, options.onError);
  limitRequests(server.server, new ConnectionSlots(options.places ?? MINIMUM_SLOTS));
  readBeforeTimeout(server.server);
  await server.listen({ host: options.host, port: options.port });
  // Certificate changes apply to new connections.
  const { tls } = options;
  const endFollowing = tls?.onChange(() =>
    (server.server as HttpsServer).setSecureContext(tls.context()),
  );
  const bound = server.server.address();
  if (bound === null || typeof bound === "string")
    throw new Error("the HTTP server has no TCP address");
  return {
    address: { host: bound.address, port: bound.port },
    async close() {
      endFollowing?.();
      const cut = setTimeout(() => server.server.closeAllConnections(), HTTP_LIMITS.closeTimeoutMs);
      try {
        await server.close();
      } finally {
        clearTimeout(cut);
      }
    },
  };
}

function limitRequests(server: Server, places: ConnectionSlots): void {
  server.on("connection", (socket: Socket) => places.arrived(socket));
  const [respond] = server.listeners("request") as RequestListener[];
  server.off("request", respond);
  throttleRequests(server);
  server.on("request", (request, response) => {
    if (places.lets(request, response)) respond(request, response);
  });
}

function addErrorHandling(server: FastifyInstance, onError?: (error: Error) => void): void {
  server.setNotFoundHandler((_request, reply) => sendText(reply, 404, "not found\n"));
  server.setErrorHandler<Error & { statusCode?: number }>((error, _request, reply) => {
    const status = error.statusCode ?? 500;
    if (status < 500) return sendText(reply, status, "bad request\n");
    onError?.(error);
    return sendText(reply, 500, "internal error\n");
  });
}

/**
 * Queues TLS handshakes, with a timeout that starts at the TCP connection. Call before adding other connection
 * listeners.
 */
function throttleHandshakes(server: HttpsServer, timeoutMs: number): void {
  const throttle = new HandshakeThrottle();
  const deadlines = new Map<string, NodeJS.Timeout>();
  const [shakeHands] = server.listeners("connection") as ((socket: Socket) => void)[];
  server.off("connection", shakeHands);
  server.on("connection", (socket: Socket) => {
    const ends = endsOf(socket);
    const deadline = setTimeout(() => socket.destroy(), timeoutMs).unref();
    deadlines.set(ends, deadline);
    socket.once("close", () => {
      clearTimeout(deadline);
      if (deadlines.get(ends) === deadline) deadlines.delete(ends);
    });
    throttle.admit(socket, () => shakeHands.call(server, socket));
  });
  server.on("secureConnection", (socket) => clearTimeout(deadlines.get(endsOf(socket))));
}

/**
 * Keeps Fastify from loading its schema compilers, which would dominate the time from opening the log to leading.
 * Probes have no schemas, and the other routes use Zod.
 */
export const NO_COMPILERS = {
  compilersFactory: { buildValidator: refuseSchema, buildSerializer: refuseSchema },
};

function refuseSchema(): never {
  throw new Error("schemas of this server are not Fastify's");
}
