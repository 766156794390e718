/** Properties that every read and write command must have. They need no reference server, which many commands lack. */
import { KeyAccess } from "@ferrite/acl";
import {
  AccessRequestFiller,
  newAccessRequest,
} from "../../packages/node/src/security/authorization/request-filler.ts";
import { commandCatalogue } from "../../packages/node/src/engine/commands/registry/catalogue.ts";
import type { RunnableCommand } from "../../packages/node/src/engine/commands/command.ts";
import { valueDigest } from "../../packages/node/src/server/commands/debug/content-digest.ts";
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { CollectedBytes, finish } from "../../packages/storage/test/keyspace/snapshot-taking.ts";
import { ALL_KEYS, RecordedKeyEvents } from "../compat/recorded-key-events.ts";
import { encodeWords } from "../compat/requests.ts";
import { KEYS } from "./described-requests.ts";
import { sha1 } from "../../packages/node/src/platform/os/sha1.ts";

export interface LawfulRequest {
  readonly command: RunnableCommand;
  readonly words: readonly string[];
  readonly protocol: 2 | 3;
  readonly atMs: number;
}

export class CommandLaws {
  /** Names of the commands that have succeeded at least once. */
  readonly succeeded: Set<string> = new Set();
  readonly node: Evaluator = new Evaluator({ nowMs: () => this.#nowMs });
  /** A second keyspace, which restores a snapshot of `node` and then applies the later writes. */
  readonly #follower = new Evaluator({ nowMs: () => this.#nowMs });
  readonly #heard = new RecordedKeyEvents();
  readonly #filler = new AccessRequestFiller(commandCatalogue(this.node.table));
  #nowMs = 0;
  #broken: string[] = [];

  constructor() {
    this.node.changes.changeListener = this.#heard;
  }

  /**
   * Runs both lists of requests from an empty keyspace and returns the violated properties. A snapshot is in progress during
   * `second`.
   */
  brokenBy(first: readonly LawfulRequest[], second: readonly LawfulRequest[]): string[] {
    const { node } = this;
    const follower = this.#follower;
    this.#broken = [];
    node.clear();
    node.computations.restore(null);
    for (const request of first) this.#check(request);
    follower.computations.restore(node.computations.record());
    const indexes = node.searchIndexes.record();
    const hash = node.keyspace.stateHash();
    const snapshot = node.keyspace.beginSnapshot();
    const replies = second.map((request) => this.#check(request));
    follower.clear();
    follower.searchIndexes.restore(indexes);
    const restoring = follower.keyspace.restore();
    restoring.write(finish(snapshot, new CollectedBytes()));
    restoring.end();
    if (follower.keyspace.stateHash() !== hash)
      this.#broken.push("the snapshot includes later changes");
    for (const [at, request] of second.entries()) {
      if (request.command.kind !== "write") continue;
      if (!this.#run(follower, request).equals(replies[at])) {
        this.#breaks(request, "replies differently after a restore");
      }
    }
    if (follower.keyspace.stateHash() !== node.keyspace.stateHash()) {
      this.#broken.push("the states differ");
    }
    return this.#broken;
  }

  #run(evaluator: Evaluator, { words, protocol, atMs }: LawfulRequest): Buffer {
    this.#nowMs = atMs;
    evaluator.changeNumber = atMs;
    try {
      return evaluator.run(encodeWords(words), protocol);
    } catch (error) {
      throw new Error(`${JSON.stringify(words)} throws`, { cause: error });
    }
  }

  #check(request: LawfulRequest): Buffer {
    const { command, atMs } = request;
    const { keyspace } = this.node;
    const hash = command.kind === "read" ? keyspace.stateHash() : null;
    const before = this.#values(atMs);
    this.#heard.take();
    this.node.askedPrefixes = [];
    const reply = this.#run(this.node, request);
    const { changed: told, events } = this.#heard.take();
    const after = this.#values(atMs);
    const isError = reply.toString("latin1", 0, 1) === "-";
    if (!isError) this.succeeded.add(command.name);
    if (readReply(reply)?.end !== reply.length)
      this.#breaks(request, "does not send exactly one reply");
    if (hash !== null && keyspace.stateHash() !== hash)
      this.#breaks(request, "is a read that changes data");
    if (told.includes(ALL_KEYS)) return reply;
    for (const key of KEYS.filter((_, at) => before[at] !== after[at])) {
      // Even a failing write may delete a hash whose last field has expired.
      if (isError && !events.includes(`hexpired ${key}`))
        this.#breaks(request, "changes a key but returns an error");
      if (!told.includes(key)) this.#breaks(request, "changes a key without a notification");
      if (!this.#writtenKeys(command).includes(key))
        this.#breaks(request, "changes a key without an ACL check");
    }
    return reply;
  }

  #values(nowMs: number): string[] {
    const { keyspace } = this.node;
    return KEYS.map((key) => {
      const ref = keyspace.find(Buffer.from(key), 0, key.length, nowMs);
      return ref === 0
        ? ""
        : `${valueDigest(keyspace, ref, nowMs, sha1)} ${keyspace.expireAtMs(ref)}`;
    });
  }

  /** The keys of the last request that the ACL checks for write access. */
  #writtenKeys(command: RunnableCommand): string[] {
    const asked = newAccessRequest();
    const { argv, askedPrefixes } = this.node;
    this.#filler.fill(command, argv, 0, asked);
    return Array.from({ length: asked.keyCount }, (_, at) => at)
      .filter((at) => (asked.keyAccess[at] & KeyAccess.Write) !== 0)
      .map((at) => argv.buffer.toString("latin1", asked.keyStarts[at], asked.keyEnds[at]))
      .concat(KEYS.filter((key) => askedPrefixes.some((prefix) => key.startsWith(prefix))));
  }

  #breaks({ words }: LawfulRequest, law: string): void {
    this.#broken.push(`${words[0]} ${law}: ${JSON.stringify(words)}`);
  }
}
