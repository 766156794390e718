/** One RESP2 connection to a node, over TCP, TLS or a Unix socket. Replies are matched to requests by their order. */
import { connect, isIP, type Socket } from "node:net";
import { formatHostPort } from "@ferrite/node/config";
import type { ReplyReader } from "@ferrite/node/reply-reader";
import { CliError, badArgument } from "../errors.ts";
import {
  encodeCommands,
  RespError,
  respReader,
  type BulkEncoding,
  type RespValue,
  type Word,
} from "./resp-value.ts";
import type { TlsSettings } from "./connection-options.ts";
import { checkServerIdentity, connect as connectTls, type PeerCertificate } from "node:tls";

const UNTRUSTED = "its certificate is not signed by --cacert";

/** Messages for the handshake error codes of Node.js and OpenSSL. */
const TLS_PROBLEMS: Readonly<Record<string, string>> = {
  DEPTH_ZERO_SELF_SIGNED_CERT: "its certificate is self-signed; pass it with --cacert",
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED,
  CERT_SIGNATURE_FAILURE: UNTRUSTED,
  CERT_HAS_EXPIRED: "its certificate has expired",
  CERT_NOT_YET_VALID: "its certificate is not valid yet: check the clocks",
  INVALID_PURPOSE: "its certificate is not a server certificate",
  ERR_SSL_WRONG_VERSION_NUMBER: "the port does not use TLS (connect to tls-port instead)",
  ERR_SSL_PACKET_LENGTH_TOO_LONG: "the port does not use TLS (connect to tls-port instead)",
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED:
    "it requires a client certificate: supply one with --cert and --key",
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: "it does not trust the CA of the client certificate",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED: "the client certificate has expired",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_REVOKED: "the client certificate is revoked",
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN: "it rejects the client certificate",
  ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: "it rejects the client certificate",
  ERR_SSL_SSLV3_ALERT_UNSUPPORTED_CERTIFICATE:
    "the certificate in --cert is not a client certificate",
  ERR_SSL_TLSV1_ALERT_ACCESS_DENIED: "it rejects the client certificate",
  ERR_SSL_TLSV1_ALERT_PROTOCOL_VERSION: "there is no TLS version that both sides support",
  ERR_SSL_SSLV3_ALERT_HANDSHAKE_FAILURE:
    "there is no cipher that both sides support, or it requires a client certificate (--cert, " +
    "--key)",
  ERR_OSSL_PEM_NO_START_LINE: "a TLS file is not in PEM format",
  ERR_OSSL_X509_KEY_VALUES_MISMATCH: "--key is not the key of --cert",
  ERR_OSSL_BAD_DECRYPT: "the passphrase of --key is wrong",
};

export function isTlsProblem(code: string): boolean {
  return Object.hasOwn(TLS_PROBLEMS, code);
}

/**
 * Turns connection and TLS errors into messages that say what to do. `isTls` means that the connection used TLS, and `hasAuthority`
 * that `--cacert` was given.
 */
export function connectionProblem(error: unknown, isTls = false, hasAuthority = true): string {
  const { code = "", message } = error as NodeJS.ErrnoException;
  const tls = TLS_PROBLEMS[code];
  if (tls === UNTRUSTED && !hasAuthority) {
    return "its certificate is not signed by a public CA; pass the cluster's CA with --cacert";
  }
  if (tls !== undefined) return tls;
  switch (code) {
    case "ECONNREFUSED":
    case "ENOENT":
      return "connection refused";
    case "ENOTFOUND":
      return "host not found";
    case "ERR_TLS_CERT_ALTNAME_INVALID":
      return (
        `its certificate does not cover the requested name (${namesOf(error)}); pass a name ` +
        "that it covers with --sni"
      );
    case "ECONNRESET":
      return isTls
        ? "the connection was reset (does the port use TLS, and does the node accept the " +
            "client certificate?)"
        : "the connection was reset (is this a plaintext Redis port? for a TLS port, add --tls)";
    default:
      return message;
  }
}

/** The names that the certificate does cover. */
function namesOf(error: unknown): string {
  const { cert } = error as { readonly cert?: { readonly subjectaltname?: string } };
  const names = cert?.subjectaltname;
  return names === undefined || names === "" ? "it has no names" : `it has ${names}`;
}

export type NodeAddress =
  | {
      readonly host: string;
      readonly port: number;
      /** The member's name, which its certificate may cover instead of the host. */
      readonly memberName?: string | undefined;
      /** The port may be a TLS port, so a plaintext session sends no password or request before it has replied to PING. */
      readonly mayNeedTls?: boolean | undefined;
    }
  | { readonly path: string };

/** @throws Error synchronously if OpenSSL rejects the certificate, key or passphrase */
function openSocket(address: NodeAddress, tls: TlsSettings | null): Socket {
  if ("path" in address) return connect({ path: address.path });
  const { host, port, memberName } = address;
  if (tls === null) return connect({ host, port });
  const names = tls.serverName === null ? [host, memberName] : [tls.serverName];
  const accepted = names.filter((name) => name !== undefined && name !== "") as string[];
  const asked = accepted.find((name) => isIP(name) === 0);
  return connectTls({
    ...tls.context,
    host,
    port,
    minVersion: "TLSv1.2",
    rejectUnauthorized: tls.verify,
    servername: asked,
    checkServerIdentity: (_host, certificate) => anyNameCovered(accepted, certificate),
  });
}

/** Returns the first name's error if the certificate covers none of the names. */
function anyNameCovered(names: readonly string[], certificate: PeerCertificate): Error | undefined {
  const errors = names.map((name) => checkServerIdentity(name, certificate));
  return errors.includes(undefined) ? undefined : errors[0];
}

/** The largest possible list of users takes 8 MiB. */
const REPLY_BYTES_MAX: number = 64 * 1024 * 1024;

export interface SessionOptions {
  readonly tls: TlsSettings | null;
  readonly timeoutMs: number;
  /** The limit for all replies of one `ask` together. Default 64 MiB. */
  readonly answerBytesMax?: number;
  /** The encoding of strings in replies. Default utf8. */
  readonly encoding?: BulkEncoding;
}

interface Exchange {
  readonly count: number;
  readonly replies: RespValue[];
  resolve(replies: readonly RespValue[]): void;
  reject(error: Error): void;
}

/** The cause of an "unreachable" error if the node accepted the connection but did not reply. */
export class ReplyTimeout extends Error {}

/** The cause of an "unreachable" error if the other side closed the connection. */
export class ConnectionClosed extends Error {}

/** The cause of an "unreachable" error if a member is running, but its announced port does not serve this plaintext session. */
export class NeedsTls extends Error {}

/** Sends requests to a node, independently of the underlying connection. */
export abstract class Requester {
  /** The node's address, for messages. */
  abstract readonly where: string;
  /** How often requests were resent. Some of them may have run twice. */
  repeats = 0;

  /** Returns the replies to all requests, including error replies. @throws CliError "unreachable" */
  abstract ask(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]>;

  /** Sends one request. @throws CliError "unreachable", or "refused" with the text of an error reply */
  async askOne(...request: readonly Word[]): Promise<RespValue> {
    const [reply = null] = await this.ask([request]);
    if (reply instanceof RespError) throw refused(reply);
    return reply;
  }

  /** Sends one request with a string reply. @throws CliError like `askOne`, and "unreachable" for another reply type */
  async askText(...request: readonly Word[]): Promise<string> {
    const reply = await this.askOne(...request);
    if (typeof reply === "string") return reply;
    const [name] = request;
    const what = `the reply to ${typeof name === "string" ? name : "it"} is not a string`;
    throw new CliError("unreachable", `${this.where}: ${what}`);
  }
}

export class NodeSession extends Requester {
  readonly where: string;
  readonly #socket: Socket;
  readonly #timeoutMs: number;
  readonly #answerBytesMax: number;
  readonly #reader: ReplyReader;
  readonly #isTls: boolean;
  readonly #hasAuthority: boolean;
  /** Requests wait for this, so that they are never sent to an unverified server. */
  readonly #ready: Promise<void>;
  /** Replies that arrived without a request. They count as the replies to the next requests; a Ferrite node sends none. */
  readonly #unclaimed: RespValue[] = [];
  /** Byte counts: all received, received before the latest chunk, and belonging to claimed replies. */
  readonly #bytes = { received: 0, beforePiece: 0, claimed: 0 };
  /** The requests that wait for replies, oldest first. */
  #exchanges: Exchange[] = [];
  #ended: Error | null = null;
  /** After a reply, a closed connection no longer suggests a TLS problem. */
  #hasAnswered = false;
  #isConnected = false;
  /** See `mayNeedTls`. It resolves when the PING has a reply or the session has ended. */
  readonly #probe: Promise<unknown> | null;

  /**
   * Starts to connect. The first `ask` throws any connection error.
   * @throws CliError badArgument for an unusable client certificate or key
   */
  constructor(address: NodeAddress, options: SessionOptions) {
    super();
    const { tls } = options;
    this.where = "path" in address ? address.path : formatHostPort(address);
    this.#timeoutMs = options.timeoutMs;
    this.#answerBytesMax = options.answerBytesMax ?? REPLY_BYTES_MAX;
    this.#reader = respReader(options.encoding ?? "utf8", (value, end) =>
      this.#takeReply(value, end),
    );
    this.#isTls = tls !== null;
    this.#hasAuthority = tls?.context.ca !== undefined;
    try {
      this.#socket = openSocket(address, tls);
    } catch (error) {
      // If OpenSSL rejects the local files, that is a bad argument and not an unreachable node.
      throw badArgument(connectionProblem(error), { cause: error });
    }
    // "secureConnect" follows the verification of the server.
    const ready = tls === null || "path" in address ? "connect" : "secureConnect";
    this.#ready = new Promise((resolve) => this.#socket.once(ready, resolve));
    this.#socket.on("data", this.#take);
    this.#socket.once("error", (error: NodeJS.ErrnoException) => {
      const isCut = this.#hasAnswered && error.code === "ECONNRESET";
      this.#end(isCut ? new Error("the connection was reset", { cause: error }) : error);
    });
    this.#socket.once("close", () => {
      const hint = this.#isTls
        ? " (does the node accept the client certificate? check its log)"
        : " (if the port uses TLS, add --tls)";
      this.#end(
        new ConnectionClosed(
          `the connection was closed without a reply${this.#hasAnswered ? "" : hint}`,
        ),
      );
    });
    this.#socket.once("connect", () => (this.#isConnected = true));
    const isProbed = tls === null && "host" in address && address.mayNeedTls === true;
    // If the PING fails, every request fails with the same error.
    this.#probe = isProbed ? Promise.allSettled([this.#send([["PING"]])]) : null;
  }

  /**
   * Pipelines the requests and resolves with their replies, including error replies. Calls may overlap and complete in
   * order.
   * @throws CliError "unreachable" if any reply does not arrive in time
   */
  async ask(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    // No reply would ever arrive.
    if (requests.length === 0) return [];
    const timeoutMs = this.#timeoutMs;
    const timer = setTimeout(() => {
      const text = `no reply within ${timeoutMs} ms`;
      this.#end(this.#socket.connecting ? new Error(text) : new ReplyTimeout(text));
    }, timeoutMs);
    try {
      if (this.#probe !== null) await this.#probe;
      return await this.#send(requests);
    } catch (error) {
      const problem = connectionProblem(error, this.#isTls, this.#hasAuthority);
      throw new CliError("unreachable", `${this.where}: ${problem}`, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * Releases the raw socket, for traffic other than requests and replies. No request may be pending or follow. `close`
   * still closes it.
   */
  handOver(): Socket {
    this.#socket.off("data", this.#take);
    this.#socket.pause();
    return this.#socket;
  }

  close(): void {
    this.#socket.destroy();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #send(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== null) return reject(this.#ended);
      this.#exchanges.push({ count: requests.length, replies: [], resolve, reject });
      void this.#ready.then(() => this.#socket.write(encodeCommands(requests)));
      return undefined;
    });
  }

  readonly #take = (bytes: Buffer): void => {
    const count = this.#bytes;
    count.beforePiece = count.received;
    count.received += bytes.length;
    if (count.received - count.claimed > this.#answerBytesMax) {
      this.#end(new Error("the reply is too large"));
      return;
    }
    try {
      for (const value of this.#unclaimed.splice(0)) this.#takeReply(value, 0);
      this.#reader.feed(bytes);
    } catch (error) {
      this.#end(error as Error);
    }
  };

  #takeReply(value: RespValue, end: number): void {
    const exchange = this.#exchanges[0];
    if (exchange === undefined) {
      this.#unclaimed.push(value);
      return;
    }
    this.#bytes.claimed = this.#bytes.beforePiece + end;
    this.#hasAnswered = true;
    if (exchange.replies.push(value) < exchange.count) return;
    this.#exchanges.shift();
    exchange.resolve(exchange.replies);
  }

  #end(error: Error): void {
    const isRejected = this.#probe !== null && this.#isConnected && !this.#hasAnswered;
    this.#ended ??=
      isRejected && !(error instanceof ReplyTimeout)
        ? new NeedsTls(
            "its announced port needs TLS; run the command with --cacert and a node's tls-port",
          )
        : error;
    for (const exchange of this.#exchanges.splice(0)) exchange.reject(this.#ended);
    this.#socket.destroy();
  }
}

/** Converts an error reply, without the generic `ERR` prefix. */
export function refused(reply: RespError): CliError {
  return new CliError("refused", reply.text.replace(/^ERR /, ""));
}

export function unsupportedReply({ where }: Requester): CliError {
  return new CliError(
    "unreachable",
    `${where}: the reply has a format that this version does not support`,
  );
}
