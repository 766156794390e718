/**
 * The frames of a link between two shards, on a TLS connection whose certificates were verified.
 *
 *   frame:    length of the message u32 (big endian) | message, a MessagePack array
 *
 *   hello     [0, name, cluster token proof, join token proof or null]   first the dialer, then the acceptor
 *   refusal   [1, text]                                                  instead of the acceptor's hello
 *   request   [2, id, kind, shard ID, cluster ID, addressee, body]       from the dialer
 *   result    [3, id, body]                                              from the acceptor
 *   failure   [4, id, error text, whether the request was handled]       from the acceptor
 *   alive     [5, whether the acceptor has a newer certificate]          in both directions
 */
import type { TLSSocket } from "node:tls";
import { Packr } from "msgpackr/pack";
import { LENGTH_FIELD_BYTES } from "../../transport/codec/frame.ts";
import type { PeerRefusal } from "../../transport/connection-refusal.ts";
import { PeerError } from "../../transport/errors.ts";
import { isJoinProof, joinProof } from "../../transport/handshake/join-proof.ts";
import type { LinkCertificates } from "../../transport/handshake/peer-gate.ts";
import type { LinkContext } from "../../transport/peers/link-owner.ts";
import { remoteOf } from "../../transport/link/link.ts";

export const Message = {
  Hello: 0,
  Refusal: 1,
  Request: 2,
  Result: 3,
  Failure: 4,
  Alive: 5,
} as const;

/** The largest frame before the other side has proved that it has the cluster token. */
export const HELLO_BYTES_MAX = 2048;
/** How long a refused node has to read the reason. */
const LINGER_MS = 1000;
const BINDING_LABEL = "EXPORTER-ferrite-shard-link";
const BINDING_BYTES = 32;

const packr = new Packr({ useRecords: false, mapsAsObjects: true, structuredClone: false });

export interface SocketEvents {
  /** @throws PeerError for a message that breaks the protocol. */
  onMessage(message: readonly unknown[]): void;
  /** Bytes have arrived, which may be only a part of a frame. */
  onBytes(): void;
  /** Called once. */
  onClosed(reason: string): void;
}

type Side = PeerRefusal["side"];

export function encodeMessage(message: readonly unknown[]): Buffer {
  return packr.pack(message);
}

export function unexpectedMessage(): PeerError {
  return new PeerError("frameMalformed", "A message from another shard is malformed.");
}

export class ShardSocket {
  readonly certificates: LinkCertificates;
  /** The name that was dialed or claimed; null before the hello of an accepted link. */
  name: string | null = null;
  isAuthenticated = false;
  readonly #socket: TLSSocket;
  readonly #side: Side;
  readonly #remote: string;
  readonly #context: LinkContext;
  readonly #events: SocketEvents;
  readonly #binding: Buffer;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  /** The length of the message that is being read; null while its length field is incomplete. */
  #messageBytes: number | null = null;
  #isClosed = false;
  readonly #cancelHelloTimer: () => void;

  constructor(
    socket: TLSSocket,
    link: { readonly side: Side; readonly certificates: LinkCertificates },
    context: LinkContext,
    events: SocketEvents,
  ) {
    this.#socket = socket;
    this.#side = link.side;
    this.certificates = link.certificates;
    this.#remote = remoteOf(socket);
    this.#context = context;
    this.#events = events;
    this.#binding = socket.exportKeyingMaterial(BINDING_BYTES, BINDING_LABEL, Buffer.alloc(0));
    const { clock, limits } = context.services;
    this.#cancelHelloTimer = clock.after(limits.handshakeTimeoutMs, () => {
      this.refuse({ reason: "handshakeTimeout", text: "The other node sent no hello in time." });
    });
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#received(chunk));
    socket.on("drain", () => socket.resume());
    socket.on("error", (error) => this.close(error.message));
    socket.on("close", () => this.close("the connection was closed"));
  }

  get queuedBytes(): number {
    return this.#socket.writableLength;
  }

  /** Whether this node has a newer certificate than the one that it presented on this link. */
  get isOutdated(): boolean {
    return this.certificates.ownFingerprint !== this.#context.gate.ownFingerprint;
  }

  write(message: Buffer): void {
    if (this.#isClosed) return;
    const socket = this.#socket;
    if (socket.writableCorked === 0) {
      socket.cork();
      process.nextTick(() => socket.uncork());
    }
    const length = Buffer.allocUnsafe(LENGTH_FIELD_BYTES);
    length.writeUInt32BE(message.length);
    socket.write(length);
    socket.write(message);
  }

  /** Reads nothing more until the other side has read what is queued. */
  pauseUntilDrained(): void {
    if (this.#socket.writableNeedDrain) this.#socket.pause();
  }

  sayHello(joinToken: string): void {
    const { selfName } = this.#context;
    const sender = `${this.#side} ${selfName}`;
    const tokenProof = joinProof(this.#clusterKey(), this.#binding, sender);
    const joining = joinToken === "" ? null : joinProof(joinToken, this.#binding, sender);
    this.write(encodeMessage([Message.Hello, selfName, tokenProof, joining]));
  }

  /** Checks the certificate and the cluster token of the node `name`, and refuses the link if either is wrong. */
  authenticate(name: string, tokenProof: string): boolean {
    const { gate, selfName } = this.#context;
    this.name = name;
    const refusal = gate.identityRefusal(this.certificates.peer, name);
    if (refusal !== null) {
      this.refuse(refusal);
    } else if (!this.isProof(tokenProof, this.#clusterKey())) {
      const text = `The cluster tokens of "${selfName}" and "${name}" differ: set the same cluster-token on all shards.`;
      this.refuse({ reason: "wrongToken", text });
    } else if (name === selfName && this.certificates.peerFingerprint !== gate.ownFingerprint) {
      const text = `Two nodes are named "${name}": node names must be unique across shards.`;
      this.refuse({ reason: "sameNode", text });
    } else {
      gate.bind(this.certificates.peer, name);
      this.#cancelHelloTimer();
      this.isAuthenticated = true;
    }
    return this.isAuthenticated;
  }

  /** Whether the other side computed `proof` from `token`. The side is part of it, so a proof cannot be reflected. */
  isProof(proof: string | null, token: string): boolean {
    const sender = `${this.#side === "dialed" ? "accepted" : "dialed"} ${this.name}`;
    return isJoinProof(proof, token, this.#binding, sender);
  }

  /** Counts, logs and audits the refusal, and closes the link. An acceptor sends the reason first. */
  refuse(refusal: Pick<PeerRefusal, "reason" | "text">): void {
    if (this.#isClosed) return;
    const { refusals, services } = this.#context;
    const who = { side: this.#side, remote: this.#remote, peer: this.name };
    refusals.notify(refusal, { ...who, certificate: this.certificates.peer });
    if (this.#side === "dialed" || this.isAuthenticated) {
      this.close(refusal.text);
      return;
    }
    this.write(encodeMessage([Message.Refusal, refusal.text.slice(0, HELLO_BYTES_MAX / 4)]));
    this.#socket.end();
    services.clock.after(LINGER_MS, () => this.#socket.destroy());
    this.#finish(refusal.text);
  }

  close(reason: string): void {
    this.#socket.destroy();
    this.#finish(reason);
  }

  #finish(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#chunks = [];
    this.#cancelHelloTimer();
    this.#events.onClosed(reason);
  }

  /** An empty cluster token is a token too, unlike an empty join token. */
  #clusterKey(): string {
    return `cluster:${this.#context.clusterToken}`;
  }

  #received(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    this.#events.onBytes();
    try {
      for (let message = this.#next(); message !== null; message = this.#next()) {
        this.#events.onMessage(message);
      }
    } catch (error) {
      if (!(error instanceof PeerError)) throw error;
      this.#context.services.counters.protocolErrors++;
      this.refuse({ reason: "badFrame", text: error.message });
    }
  }

  /** @throws PeerError frameTooLarge, frameMalformed */
  #next(): readonly unknown[] | null {
    if (this.#isClosed) return null;
    if (this.#messageBytes === null) {
      if (this.#bufferedBytes < LENGTH_FIELD_BYTES) return null;
      this.#messageBytes = this.#take(LENGTH_FIELD_BYTES).readUInt32BE();
      const { frameBytesMax } = this.#context.services.limits;
      const bytesMax = this.isAuthenticated ? frameBytesMax : HELLO_BYTES_MAX;
      if (this.#messageBytes > bytesMax) {
        const text = `A frame of ${this.#messageBytes} bytes exceeds the limit of ${bytesMax}.`;
        throw new PeerError("frameTooLarge", text);
      }
    }
    if (this.#bufferedBytes < this.#messageBytes) return null;
    const bytes = this.#take(this.#messageBytes);
    this.#messageBytes = null;
    let message: unknown;
    try {
      message = packr.unpack(bytes);
    } catch {
      // The library's error may quote the frame, which holds client data.
      throw unexpectedMessage();
    }
    if (!Array.isArray(message)) throw unexpectedMessage();
    return message;
  }

  #take(length: number): Buffer {
    const all = this.#chunks.length === 1 ? this.#chunks[0] : Buffer.concat(this.#chunks);
    this.#chunks = all.length > length ? [all.subarray(length)] : [];
    this.#bufferedBytes -= length;
    return all.subarray(0, length);
  }
}
