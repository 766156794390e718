/**
 * One TLS connection to another node, from the hello until it closes.
 *
 *   handshake ── open(ends) ──> open ── close / error / refusal ──> ended
 *
 * During the handshake, only small hello and refusal frames are allowed. An open link carries payload in one direction, from the dialer
 * to the acceptor. A protocol violation closes only this link.
 */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import { readTlsIntoStaticBuffer } from "../../../platform/os/tls-static-read.ts";
import { originOfAddress } from "../../../security/authentication/client-origin.ts";
import { PeerError } from "../errors.ts";
import {
  FRAGMENT_BYTES,
  FrameKind,
  GROUP_ID,
  HANDSHAKE_FRAME_BYTES_MAX,
  HEADER_BYTES,
  type LinkEnds,
} from "../codec/frame.ts";
import { adoptEntries } from "../codec/adopt-entries.ts";
import { FrameDecoder, type FrameHeader, type FrameSink } from "../codec/frame-decoder.ts";
import { FrameReader } from "../codec/frame-reader.ts";
import { readHello, writeHello, type Hello } from "../codec/hello.ts";
import { type LinkPayload, readPayload } from "../codec/payload-codec.ts";
import { OutboundQueue, type OutboundServices } from "./outbound-queue.ts";
import type { LinkCertificates } from "../handshake/peer-gate.ts";
import { readRefusal, writeRefusal, type Refusal } from "../codec/refusal.ts";

/** A refused peer gets this long to read why before the connection is torn down. */
const LINGER_MS = 1000;
/** RFC 8446, 7.5. */
const BINDING_LABEL = "EXPORTER-ferrite-link";
const BINDING_BYTES = 32;
/** The largest TLS record, and therefore the size of one read. */
const READ_BUFFER_BYTES = 16 * 1024;

export interface LinkHandlers {
  /** Called for the peer's first hello and for each later one. */
  onHello(link: PeerLink, hello: Hello): void;
  /** The peer has refused this node. The link then closes. */
  onRefusal(link: PeerLink, refusal: Refusal): void;
  /** The peer sent no hello in time. The link then closes. */
  onSilent(link: PeerLink): void;
  /** The peer violated the protocol. It is sent the refusal, and the link closes. */
  onBroken(link: PeerLink, refusal: Refusal): void;
  onPayload(link: PeerLink, payload: LinkPayload, senderTimeMs: number): void;
  /** Called once. `error` is null if the link closed gracefully. */
  onEnded(link: PeerLink, error: Error | null): void;
}

export type LinkServices = OutboundServices & { random(): number };

export class PeerLink extends OutboundQueue implements FrameSink {
  readonly certificates: LinkCertificates;
  readonly remote: string;
  /** Whether the other end has another address than this one, and no loopback address. */
  readonly isFromOtherMachine: boolean;
  /** The TLS exporter value, which only the two ends of this connection know. */
  readonly binding: Buffer;
  /** Fulfilled when the connection is closed. */
  readonly ended: Promise<void>;
  /** The peer's last hello. */
  hello: Hello | null = null;
  /** A newer link has replaced this one, which only delivers its remaining frames. */
  isSuperseded = false;
  /** The peer is asking to join. The link carries hellos but no payload. */
  isAsking = false;
  receivedBytes = 0;
  readonly #socket: TLSSocket;
  readonly #handlers: LinkHandlers;
  readonly #receivesPayload: boolean;
  readonly #decoder: FrameDecoder;
  readonly #reader = new FrameReader();
  /** The latest read into the reused buffer. Null if reads arrive as `data` events with their own buffers. */
  #lent: Buffer | null = null;
  #ends: LinkEnds | null = null;
  #ending = false;
  #ended = false;
  #error: Error | null = null;
  #cancelTimer: () => void;

  /** Takes over a socket whose TLS handshake is done and whose certificate chain was verified. */
  constructor(
    socket: TLSSocket,
    options: { readonly certificates: LinkCertificates; readonly receivesPayload: boolean },
    services: LinkServices,
    handlers: LinkHandlers,
  ) {
    super(socket, services);
    this.#socket = socket;
    this.certificates = options.certificates;
    this.remote = remoteOf(socket);
    this.isFromOtherMachine =
      socket.remoteAddress !== socket.localAddress &&
      originOfAddress(socket.remoteAddress) === "remote";
    this.binding = socket.exportKeyingMaterial(BINDING_BYTES, BINDING_LABEL, Buffer.alloc(0));
    this.#receivesPayload = options.receivesPayload;

    this.#handlers = handlers;
    this.#decoder = new FrameDecoder(HANDSHAKE_FRAME_BYTES_MAX, this, services.pool);

    this.#cancelTimer = services.clock.after(services.limits.handshakeTimeoutMs, () => {
      services.counters.handshakesFailed++;
      handlers.onSilent(this);
      this.destroy(new Error("the peer did not say hello in time"));
    });
    socket.setNoDelay(true);
    socket.setKeepAlive(true, services.limits.keepAliveIdleMs);
    this.#read(socket);
    socket.on("error", (error) => {
      this.#error ??= error;
    });
    this.ended = new Promise((resolve) => {
      socket.on("close", () => {
        this.#finish();
        resolve();
      });
    });
  }

  /** Reads into one reused buffer, because a buffer per TLS record would be most of a follower's garbage. */
  #read(socket: TLSSocket): void {
    const buffer = Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
    if (socket.readableLength === 0) {
      readTlsIntoStaticBuffer(socket, buffer, (length) => {
        this.#lent = buffer.subarray(0, length);
        this.#received(this.#lent);
      });
    }
    // The listener starts the flow in both modes.
    socket.on("data", (chunk: Buffer) => this.#received(chunk));
  }

  /** Whether this node dialed or accepted the connection. */
  get side(): "dialed" | "accepted" {
    return this.#receivesPayload ? "accepted" : "dialed";
  }

  get isOpen(): boolean {
    return this.#ends !== null && !this.#ending;
  }

  /** Whether the link is closing, and accepts no more frames. */
  get isEnding(): boolean {
    return this.#ending;
  }

  /** Whether the peer's hello was ever accepted, even if the link has since closed. */
  get wasOpen(): boolean {
    return this.#ends !== null;
  }

  /** Allows payload, once the peer is authenticated. */
  open(ends: LinkEnds): void {
    this.#ends = ends;
    this.#cancelTimer();
    const { frameBytesMax } = this.services.limits;
    this.#decoder.frameBytesMax = Math.min(frameBytesMax, FRAGMENT_BYTES);
    if (this.#receivesPayload) {
      this.#decoder.allowFragments(frameBytesMax);
    }
  }

  sayHello(hello: Hello): void {
    if (!this.#ending) {
      this.sendFrame((writer, timeMs) => {
        writeHello(writer, hello, timeMs);
      });
      this.flush();
    }
  }

  /** Sends the refusal and closes the link. Queued ordered frames and further input are discarded. */
  refuse(refusal: Refusal): void {
    if (this.#ending) {
      return;
    }
    this.services.counters.refusalsSent[refusal.reason]++;
    this.dropOrdered();
    this.sendFrame((writer, timeMs) => {
      writeRefusal(writer, refusal, timeMs);
    });
    this.end(new PeerError("outOfOrder", `refused (${refusal.reason}): ${refusal.text}`));
  }

  /**
   * Queues a frame; `flush` sends it. False when the link is not open, or its queue does not take it (OutboundQueue).
   * @throws PeerError notEncodable for what the format cannot express.
   */
  override send(payload: LinkPayload): boolean {
    if (!this.isOpen) {
      this.services.counters.droppedNoLink++;
      return false;
    }
    return super.send(payload);
  }

  /**
   * Replaces `before` without reordering. Frames other than urgent ones, such as heartbeats, wait until the peer has
   * read all of the old link and closed it.
   */
  succeed(before: PeerLink): void {
    this.hold();
    before.isSuperseded = true;
    before.end(null, this.services.limits.stallTimeoutMs);
    void before.ended.then(() => {
      this.release();
    });
  }

  /** Closes the link if the peer has stopped reading queued data, as a paused process or a dead machine does. */
  endIfStalled(nowMs: number): void {
    const { counters, limits } = this.services;
    if (this.isStalled(nowMs)) {
      counters.linksStalled++;
      this.destroy(new Error(`the peer read nothing for ${limits.stallTimeoutMs} ms`));
    }
  }

  /** Sends the queued frames and closes gracefully. The socket is destroyed after `lingerMs`. */
  end(reason: Error | null, lingerMs: number = LINGER_MS): void {
    if (this.#ended) {
      return;
    }
    const isFirst = !this.#ending;
    this.#cancelTimer();
    this.#cancelTimer = this.services.clock.after(lingerMs, () => {
      this.#socket.destroy();
    });
    if (isFirst) {
      this.#ending = true;
      this.#error ??= reason;
      this.#decoder.stop();
      this.drain(() => {
        this.#socket.end();
      });
    }
  }

  /** Closes at once. */
  destroy(reason: Error): void {
    this.#ending = true;
    this.#error ??= reason;
    this.#decoder.stop();
    this.close();
    this.#socket.destroy();
  }

  /** From the decoder; see FrameSink. */
  onFragment(): void {
    this.services.counters.fragmentsReceived++;
  }

  /** From the decoder; see FrameSink. */
  onFrame(header: FrameHeader, buffer: Buffer, start: number, end: number): void {
    this.services.counters.framesReceived++;
    if (header.group !== GROUP_ID) {
      throw new PeerError("wrongGroup", `A frame is for group ${header.group}.`);
    }
    const reader = this.#reader;
    reader.open(buffer, start, end, buffer === this.#lent);
    if (header.kind === FrameKind.Hello || header.kind === FrameKind.Refusal) {
      this.#onHandshakeFrame(header.kind, end - start);
      return;
    }
    const ends = this.#ends;
    if (ends === null || !this.#receivesPayload) {
      throw new PeerError(
        "outOfOrder",
        `A frame of kind ${header.kind} came ${ends === null ? "before the hello" : "against the direction"}.`,
      );
    }
    const payload = adoptEntries(readPayload(header.kind, reader, ends), this.services.pool);
    this.#handlers.onPayload(this, payload, header.senderTimeMs);
  }

  #onHandshakeFrame(kind: number, bodyBytes: number): void {
    if (HEADER_BYTES + bodyBytes > HANDSHAKE_FRAME_BYTES_MAX) {
      throw new PeerError("frameTooLarge", `A handshake frame of ${bodyBytes} bytes is too large.`);
    }
    if (kind === FrameKind.Refusal) {
      const refusal = readRefusal(this.#reader);
      this.services.counters.refusalsReceived[refusal.reason]++;
      this.#handlers.onRefusal(this, refusal);
      this.end(
        new PeerError("outOfOrder", `refused by the peer (${refusal.reason}): ${refusal.text}`),
      );
      return;
    }
    const hello = readHello(this.#reader);
    const before = this.hello;
    if (before !== null && (before.nodeId !== hello.nodeId || before.name !== hello.name)) {
      throw new PeerError(
        "outOfOrder",
        `"${before.name}" turned into "${hello.name}" on an open link.`,
      );
    }
    this.hello = hello;
    this.#handlers.onHello(this, hello);
  }

  #received(chunk: Buffer): void {
    this.services.counters.bytesReceived += chunk.length;
    this.receivedBytes += chunk.length;
    if (this.#ending) {
      return;
    }
    try {
      this.#decoder.push(chunk);
    } catch (error) {
      if (!(error instanceof PeerError)) {
        throw error;
      }
      this.services.counters.protocolErrors++;
      this.#error ??= error;
      const reason = error.code === "protocolVersion" ? "protocolVersion" : "badFrame";
      const refusal = { reason, text: error.message } as const;
      this.#handlers.onBroken(this, refusal);
      this.refuse(refusal);
    }
  }

  #finish(): void {
    if (this.#ended) {
      return;
    }
    this.#ended = true;
    this.#ending = true;
    this.#cancelTimer();
    this.#decoder.stop();
    this.close();
    this.#handlers.onEnded(this, this.#error);
  }
}

export function remoteOf(socket: Socket): string {
  return `${socket.remoteAddress ?? "?"}:${socket.remotePort ?? "?"}`;
}
