/**
 * Sends records to a syslog server over one TCP or TLS connection, opened on demand. Syslog has no acknowledgements, so the only sign
 * of delivery is that the connection stays open. A server that refuses this node's certificate closes it (see SYSLOG_SETTLES_MS).
 */
import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import type { SealedRecord } from "../chain.ts";
import { AuditError } from "../errors.ts";
import { SYSLOG_REFUSES_WITHIN_MS, SYSLOG_SETTLES_MS } from "../limits.ts";
import type { Receiver, Settling } from "./sink.ts";
import { syslogFrame } from "./syslog-message.ts";
import { readSyslogTls, type SyslogTlsFiles } from "./syslog-tls.ts";

export interface SyslogOptions extends SyslogTlsFiles {
  /** tcp://host:port or tls://host:port */
  readonly url: string;
  readonly processId: number;
  readonly timeoutMs: number;
  /** Default: the process' own. */
  readonly monotonicNowMs?: () => number;
}

/** How often the TLS files are checked for changes. */
export const FILES_LOOK_INTERVAL_MS = 10_000;

/** RFC 6587 names no port for TCP; 601 is registered. 6514 is that of RFC 5425. */
const PORTS: Readonly<Record<string, number>> = { "tcp:": 601, "tls:": 6514 };

export class SyslogSink implements Receiver {
  readonly name = "syslog";
  readonly #options: SyslogOptions;
  readonly #url: URL;
  readonly #nowMs: () => number;
  readonly settling: Settling = {
    settlesMs: SYSLOG_SETTLES_MS,
    onLost: (listener) => {
      this.#onLost = listener;
    },
  };
  #onLost: (error: Error) => void = () => undefined;
  #socket: Socket | null = null;
  #connectedAtMs = 0;
  /** The digest of the TLS files that the connection uses. */
  #digest = "";
  #lookedAtMs = 0;

  /** @throws AuditError badSink */
  constructor(options: SyslogOptions) {
    this.#options = options;
    const url = URL.parse(options.url);
    if (url === null || !(url.protocol in PORTS) || url.hostname === "") {
      throw new AuditError("badSink", "audit-syslog is tcp://host:port or tls://host:port");
    }
    this.#url = url;
    this.#nowMs = options.monotonicNowMs ?? (() => performance.now());
  }

  async deliver(batch: readonly SealedRecord[]): Promise<number> {
    const frames = Buffer.concat(
      batch.map((record) => syslogFrame(record, this.#options.processId)),
    );
    if (await this.#isRenewed()) await this.close();
    this.#socket ??= await this.#connect();
    await this.#write(this.#socket, frames);
    return 0;
  }

  /** A server that closes its side in response has read all earlier data. */
  close(): Promise<void> {
    const socket = this.#socket;
    this.#socket = null;
    if (socket === null || socket.destroyed) return Promise.resolve();
    const livedMs = this.#nowMs() - this.#connectedAtMs;
    const waitMs = this.#url.protocol === "tls:" ? SYSLOG_REFUSES_WITHIN_MS - livedMs : 0;
    return new Promise((resolve, reject) => {
      let hasEnded = false;
      const end = (): void => {
        hasEnded = true;
        const text = "the syslog server does not close the connection";
        socket.setTimeout(this.#options.timeoutMs, () =>
          socket.destroy(new AuditError("delivery", text)),
        );
        socket.end();
      };
      const timer = setTimeout(end, Math.max(waitMs, 0));
      socket.once("error", reject);
      socket.once("close", () => {
        clearTimeout(timer);
        if (hasEnded) resolve();
        else reject(closedByServer());
      });
    });
  }

  /**
   * A connection can last for months, so it is reopened between deliveries if the TLS files change. Invalid files leave it open.
   */
  async #isRenewed(): Promise<boolean> {
    const isDue = this.#nowMs() - this.#lookedAtMs >= FILES_LOOK_INTERVAL_MS;
    if (this.#socket === null || !isDue || this.#url.protocol !== "tls:") return false;
    this.#lookedAtMs = this.#nowMs();
    const now = await readSyslogTls(this.#options).catch(() => null);
    return now !== null && now.digest !== this.#digest;
  }

  async #connect(): Promise<Socket> {
    const { hostname, protocol } = this.#url;
    const host = hostname.replace(/^\[|\]$/g, "");
    const port = this.#url.port === "" ? PORTS[protocol] : Number(this.#url.port);
    if (protocol === "tcp:") return await this.#ready(connectTcp({ host, port }), "connect");
    const { context, digest } = await readSyslogTls(this.#options);
    this.#digest = digest;
    this.#lookedAtMs = this.#nowMs();
    const socket = connectTls({
      host,
      port,
      servername: /^[\d.]+$|:/.test(host) ? "" : host,
      rejectUnauthorized: true,
      secureContext: context,
    });
    return await this.#ready(socket, "secureConnect");
  }

  #ready(socket: Socket, event: "connect" | "secureConnect"): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const fail = (error: Error): void => {
        clearTimeout(timer);
        socket.destroy();
        reject(error);
      };
      const timer = setTimeout(
        () => fail(new AuditError("delivery", "the syslog server does not respond")),
        this.#options.timeoutMs,
      );
      socket.once("error", fail);
      socket.once(event, () => {
        clearTimeout(timer);
        socket.off("error", fail);
        this.#connectedAtMs = this.#nowMs();
        this.#watch(socket);
        resolve(socket);
      });
    });
  }

  /** An idle connection that ends is no failure yet: the next delivery makes a new one. */
  #watch(socket: Socket): void {
    const forget = (error: Error): void => {
      if (this.#socket !== socket) return;
      this.#socket = null;
      this.#onLost(error);
    };
    socket.on("error", forget);
    socket.on("close", () => forget(closedByServer()));
    socket.on("end", () => socket.destroy());
    // Discard anything that the server sends, so that it cannot fill memory.
    socket.resume();
    socket.unref();
    socket.setKeepAlive(true, 30_000);
  }

  #write(socket: Socket, frames: Buffer): Promise<void> {
    return new Promise((resolve, reject) => {
      const settle = (error: Error | null | undefined): void => {
        clearTimeout(timer);
        socket.off("close", onClose);
        if (error === null || error === undefined) return resolve();
        socket.destroy();
        return reject(error);
      };
      const onClose = (): void => settle(closedByServer());
      const timer = setTimeout(
        () => settle(new AuditError("delivery", "the syslog server accepts no data")),
        this.#options.timeoutMs,
      );
      socket.once("close", onClose);
      socket.write(frames, settle);
    });
  }
}

function closedByServer(): AuditError {
  return new AuditError("delivery", "the syslog server closed the connection");
}
