/**
 * Each member keeps a hash-chained audit log. Its anchor is the chain's latest hash (the head) and sequence number,
 * recorded in the replicated state. An audit log that was rewritten no longer matches its anchor.
 */
import type { Configuration } from "@ferrite/raft";
import { uuidText } from "./batch.ts";
import { encodeInternalWrite, InternalWrite } from "./internal-writes.ts";
import { namedIn } from "../membership/configuration-roles.ts";

export interface Anchor {
  readonly sequence: number;
  readonly head: string;
}

/** The snapshot form of an anchor. */
export type AnchorRecord = readonly [nodeId: string, sequence: number, head: string];

/** A head is a hexadecimal or base64 digest. The limit allows for a longer digest than today's. */
export const ANCHOR_HEAD_LENGTH_MAX = 128;

const HEAD: RegExp = /^[\x21-\x7e]+$/;

/** @throws RangeError if the head is not a byte string */
export function encodeAnchor(anchor: Anchor): Buffer {
  return encodeInternalWrite(InternalWrite.Anchor, [String(anchor.sequence), anchor.head]);
}

export class Anchors {
  /** The random key with which all members hash key names in their audit logs. It exists from feature level 12. */
  nameKey: string | undefined = undefined;
  readonly #anchors: Map<string, Anchor> = new Map();

  /** By node id. */
  get all(): ReadonlyMap<string, Anchor> {
    return this.#anchors;
  }

  /**
   * Stores the anchor of the batch's origin node. `words` come from `encodeAnchor`. Returns an error reply, or null. The sequence never
   * decreases, so a node that restarts its chain continues from the anchored sequence.
   */
  apply(originKey: string, words: readonly string[], configuration: Configuration): string | null {
    const nodeId = uuidText(originKey);
    if (!namedIn(configuration).has(nodeId)) return "ERR only a member may anchor its audit trail";
    const anchor: Anchor = { sequence: Number(words[1]), head: words[2] ?? "" };
    if (words.length !== 3 || !isAnchor(anchor)) return "ERR this is no anchor of an audit trail";
    const before = this.#anchors.get(nodeId);
    if (before !== undefined && anchor.sequence <= before.sequence) {
      if (anchor.sequence === before.sequence && anchor.head === before.head) return null;
      return `ERR the audit trail is anchored at ${before.sequence} already, with another head`;
    }
    this.#anchors.set(nodeId, anchor);
    return null;
  }

  /** Drops the anchors of nodes that are no longer members. */
  keepMembers(configuration: Configuration): void {
    const kept = namedIn(configuration);
    for (const nodeId of this.#anchors.keys()) {
      if (!kept.has(nodeId)) this.#anchors.delete(nodeId);
    }
  }

  forget(nodeId: string): void {
    this.#anchors.delete(nodeId);
  }

  /** Sorted, so that equal anchors give equal bytes. */
  records(): AnchorRecord[] {
    return [...this.#anchors]
      .map(([nodeId, { sequence, head }]): AnchorRecord => [nodeId, sequence, head])
      .sort((left, right) => (left[0] < right[0] ? -1 : 1));
  }

  restore(records: readonly AnchorRecord[]): void {
    this.#anchors.clear();
    for (const [nodeId, sequence, head] of records) this.#anchors.set(nodeId, { sequence, head });
  }
}

export function isAnchor(anchor: Anchor): boolean {
  const { sequence, head } = anchor;
  if (!Number.isSafeInteger(sequence) || sequence < 0) return false;
  return typeof head === "string" && head.length <= ANCHOR_HEAD_LENGTH_MAX && HEAD.test(head);
}
