/** A misbehaving member that writes arbitrary bytes to a gossipsub stream. */
import { noise } from "@chainsafe/libp2p-noise";
import { yamux } from "@chainsafe/libp2p-yamux";
import { generateKeyPair } from "@libp2p/crypto/keys";
import type { Connection, Libp2p } from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { keyOf, peerOf } from "../../../../src/cluster/gossip/libp2p/peer-keys.ts";

const PROTOCOL = "/meshsub/1.1.0";

export class HostileMember {
  readonly key: string;
  readonly #node: Libp2p;

  static async open(): Promise<HostileMember> {
    const node = await createLibp2p({
      privateKey: await generateKeyPair("Ed25519"),
      addresses: { listen: ["/ip4/127.0.0.1/tcp/0"] },
      transports: [tcp()],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    });
    return new HostileMember(node);
  }

  private constructor(node: Libp2p) {
    this.#node = node;
    this.key = keyOf(node.peerId) ?? "";
  }

  /** Shared by all peer stores in this process. */
  get peerStorePrototype(): Libp2p["peerStore"] {
    return Object.getPrototypeOf(this.#node.peerStore) as Libp2p["peerStore"];
  }

  async connect(port: number, key: string): Promise<Connection> {
    const peer = peerOf(key).toString();
    return await this.#node.dial(multiaddr(`/ip4/127.0.0.1/tcp/${port}/p2p/${peer}`));
  }

  /** Writes length-prefixed frames until they run out or the peer closes the connection. */
  async write(connection: Connection, frames: Iterable<Uint8Array>): Promise<void> {
    const stream = await connection.newStream(PROTOCOL);
    const written = stream.sink(
      (function* prefixed() {
        for (const frame of frames) yield Buffer.concat([lengthOf(frame), frame]);
      })(),
    );
    const closed = new Promise<void>((resolve) => {
      this.#node.addEventListener("connection:close", ({ detail }) => {
        if (detail === connection) resolve();
      });
    });
    // When the connection closes, a blocked write either hangs or fails.
    await Promise.race([written.catch(() => closed), closed]);
  }

  async close(): Promise<void> {
    await this.#node.stop();
  }
}

/** Encodes the length as a varint. */
function lengthOf(frame: Uint8Array): Uint8Array {
  const bytes: number[] = [];
  let rest = frame.length;
  for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return Uint8Array.from([...bytes, rest]);
}
