/**
 * Queries the subscriptions of all nodes, for PUBSUB.
 *
 *   request   0 | kind u8 | names: one pattern or none      asks for the subscribed names
 *             1 | kind u8 | names                           asks for the subscriber count of each
 *   reply     names, or one count u32 per name
 *   names     (length u32 | bytes), repeated
 */
import { GLOB_BYTES_MAX } from "@ferrite/acl";
import { NameSet } from "../../engine/commands/registry/name-map.ts";
import type { SubscriptionKind } from "../../engine/commands/views/pubsub-view.ts";
import type { PeerQuestions } from "./peer-questions.ts";
import type { Subscriptions } from "./subscriptions.ts";

const KINDS: readonly SubscriptionKind[] = ["channel", "pattern", "shard"];
const ASKS_NAMES = 0;
const ASKS_COUNTS = 1;
const HEAD_BYTES = 2;
const NUMBER_BYTES = 4;

export class SubscriptionQuery {
  readonly #subscriptions: Subscriptions;
  readonly #questions: PeerQuestions;

  constructor(subscriptions: Subscriptions, questions: PeerQuestions) {
    this.#subscriptions = subscriptions;
    this.#questions = questions;
  }

  names(
    kind: SubscriptionKind,
    pattern: string | null,
    done: (names: readonly string[]) => void,
  ): void {
    const found = new NameSet(this.#subscriptions.names(kind, pattern));
    const head = Buffer.from([ASKS_NAMES, KINDS.indexOf(kind)]);
    this.#questions.ask({
      kind: "subscriptionsAsk",
      bytes: Buffer.concat([head, ...(pattern === null ? [] : writeNames([pattern]))]),
      answered: (bytes) => {
        for (const name of readNames(bytes, 0)) found.add(name);
      },
      over: () => done([...found]),
    });
  }

  counts(
    kind: SubscriptionKind,
    names: readonly string[],
    done: (counts: readonly number[]) => void,
  ): void {
    const counts = names.map((name) => this.#subscriptions.count(kind, name));
    const head = Buffer.from([ASKS_COUNTS, KINDS.indexOf(kind)]);
    this.#questions.ask({
      kind: "subscriptionsAsk",
      bytes: Buffer.concat([head, ...writeNames(names)]),
      answered: (bytes) => {
        const reported = Math.min(names.length, Math.floor(bytes.length / NUMBER_BYTES));
        for (let at = 0; at < reported; at++) counts[at] += bytes.readUInt32LE(at * NUMBER_BYTES);
      },
      over: () => done(counts),
    });
  }

  /** Replies to another node's request; empty if it is invalid. */
  answer(question: Buffer): Buffer {
    const kind = KINDS[question[1]];
    if (question.length < HEAD_BYTES || kind === undefined) return Buffer.alloc(0);
    const names = readNames(question, HEAD_BYTES);
    if (question[0] === ASKS_COUNTS) {
      return Buffer.concat(
        names.map((name) => number(this.#subscriptions.countForPeers(kind, name))),
      );
    }
    // Another version may allow longer patterns than this one.
    const [pattern = null] = names;
    if (pattern !== null && pattern.length > GLOB_BYTES_MAX) return Buffer.alloc(0);
    return Buffer.concat(writeNames(this.#subscriptions.names(kind, pattern)));
  }
}

function writeNames(names: readonly string[]): Buffer[] {
  return names.flatMap((name) => [number(name.length), Buffer.from(name, "latin1")]);
}

function number(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(NUMBER_BYTES);
  bytes.writeUInt32LE(value);
  return bytes;
}

/** Parsing stops at a truncated name. */
function readNames(bytes: Buffer, from: number): readonly string[] {
  const names: string[] = [];
  let at = from;
  while (at + NUMBER_BYTES <= bytes.length) {
    const start = at + NUMBER_BYTES;
    const end = start + bytes.readUInt32LE(at);
    if (end > bytes.length) break;
    names.push(bytes.toString("latin1", start, end));
    at = end;
  }
  return names;
}
