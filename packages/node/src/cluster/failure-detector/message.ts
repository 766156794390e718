/**
 * The plaintext of a datagram. All kinds have the same length, so a reply cannot amplify a request and an observer cannot tell them apart:
 *
 *   0      1         7           23
 *   +------+---------+-----------+
 *   | kind |  nonce  |  target   |
 *   |  u8  |  u48    | 16 bytes  |
 *   +------+---------+-----------+
 */
import type { NodeId } from "@ferrite/raft";

/** The index in this list is the byte on the wire, so only append to it. */
const KINDS = ["ping", "pong", "ask", "reached", "unreached", "busy"] as const;
export type ProbeKind = (typeof KINDS)[number];

export interface ProbeMessage {
  /**
   * "pong" replies to "ping". "ask" requests an indirect probe of `target`, and "reached" or "unreached" gives its result.
   * busy: the sender, which is or follows the leader `target`, has been running commands for `nonce` ms.
   */
  readonly kind: ProbeKind;
  /** A reply repeats the nonce of its request. */
  readonly nonce: number;
  /** The member concerned: the receiver of a ping, or the sender of a pong. */
  readonly target: NodeId;
}

export const NONCE_MAX: number = 2 ** 48 - 1;
const NONCE_BYTES = 6;
export const ID_BYTES = 16;
export const MESSAGE_BYTES: number = 1 + NONCE_BYTES + ID_BYTES;

export function encodeMessage({ kind, nonce, target }: ProbeMessage): Buffer {
  const bytes = Buffer.alloc(MESSAGE_BYTES);
  bytes.writeUInt8(KINDS.indexOf(kind), 0);
  bytes.writeUIntLE(nonce, 1, NONCE_BYTES);
  idBytes(target).copy(bytes, 1 + NONCE_BYTES);
  return bytes;
}

/** Null for a kind that this version does not know. */
export function decodeMessage(bytes: Buffer): ProbeMessage | null {
  const kind = KINDS[bytes.readUInt8(0)];
  if (kind === undefined) return null;
  const nonce = bytes.readUIntLE(1, NONCE_BYTES);
  return { kind, nonce, target: idText(bytes.subarray(1 + NONCE_BYTES)) };
}

/** The 16 bytes of a node id. */
export function idBytes(id: NodeId): Buffer {
  return Buffer.from(id.replaceAll("-", ""), "hex");
}

export function idText(bytes: Buffer): NodeId {
  const hex = bytes.toString("hex", 0, ID_BYTES);
  const cuts = [0, 8, 12, 16, 20, 32];
  return cuts
    .slice(1)
    .map((end, part) => hex.slice(cuts[part], end))
    .join("-");
}
