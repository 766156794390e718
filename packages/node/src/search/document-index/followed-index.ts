/** One index that follows the keyspace: it is built by a walk through all keys, and updated for each key that changes. */
import type { KeyspaceApi, OrderedMaps } from "@ferrite/storage";
import { byteString } from "../../engine/resp/byte-strings.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { ColdKeys } from "../../engine/commands/views/cold-keys.ts";
import { KeyFollower } from "../follower/key-follower.ts";
import { DocumentReader } from "../commands/document-reader.ts";
import type { VectorPorts } from "./field-vectors.ts";
import type { IndexFacts } from "../../engine/commands/views/document-search-view.ts";
import type { IndexAccess } from "./index-access.ts";
import { IndexContents } from "./index-contents.ts";
import type { DocumentIndexLimits } from "./limits.ts";
import type { PrefixRouter } from "./prefix-router.ts";
import { comparePrefix } from "../../engine/search/terms.ts";

/**
 * Reading at time 0 includes expired keys and fields. The index keeps them until they are deleted, because only
 * deletion causes a key event.
 */
const BEFORE_ALL_TIME_MS = 0;
const KEYS_PER_STEP = 16;

export interface FollowedIndexPorts {
  readonly router: PrefixRouter;
  readonly cold?: ColdKeys | undefined;
  readonly loop: EventLoop;
  readonly limits: DocumentIndexLimits;
  readonly vectors: VectorPorts;
  readonly host: OrderedMaps;
  readonly state: { readonly keyspace: KeyspaceApi; mayBlock(): void };
  /** Called after each slice of work. */
  paused(): void;
}

export class FollowedIndex {
  readonly reader: DocumentReader;
  readonly follower: KeyFollower;
  contents: IndexContents;
  /** Whether the index is new, and not being built again after a start, a snapshot or FT.ALTER. */
  isFirstBuild = false;
  readonly #ports: FollowedIndexPorts;
  #walkedKeys = 0;

  constructor(definition: IndexDefinition, ports: FollowedIndexPorts) {
    const { router, limits, state } = ports;
    this.#ports = ports;
    this.reader = new DocumentReader(definition, limits);
    this.contents = new IndexContents(definition, ports.vectors, ports.host);
    this.follower = new KeyFollower({
      ...ports,
      ...limits,
      keyEvents: router.eventsOf(definition.prefixes),
      nameOf: (buffer, start, end, _event, database) =>
        database === 0 ? byteString(buffer, start, end) : null,
      follows: (database) => database === 0,
      walk: (cursor, visit) => this.#walk(cursor, visit),
      closedError: () => new Error("the index was dropped"),
      look: (key) => {
        state.mayBlock();
        this.contents.update(key, this.reader.read(state.keyspace, key, BEFORE_ALL_TIME_MS));
      },
      forget: () => {
        this.contents.close();
        this.contents = new IndexContents(definition, ports.vectors, ports.host);
        this.#walkedKeys = 0;
        this.isFirstBuild = false;
      },
    });
  }

  /** From 0 to 1. */
  get builtShare(): number {
    if (!this.follower.isWalking) return 1;
    return Math.min(this.#walkedKeys / (this.#ports.state.keyspace.sizeOf(0) || 1), 0.99);
  }

  facts(access: IndexAccess): IndexFacts {
    const { contents, builtShare } = this;
    let failureCount = contents.failed.size;
    let { lastFailure } = contents;
    if (access.mayRead !== null) {
      failureCount = 0;
      lastFailure = null;
      access.forEachReadable(
        contents.failed,
        ({ buffer, keyStart, keyEnd, valueStart, valueEnd }) => {
          failureCount++;
          lastFailure = {
            key: byteString(buffer, keyStart, keyEnd),
            reason: byteString(buffer, valueStart, valueEnd),
          };
        },
      );
    }
    const { documentCount } = access.documentsOf(contents);
    const { postingCount, usedBytes } = access.isRestricted
      ? { postingCount: 0, usedBytes: 0 }
      : contents;
    return { documentCount, postingCount, failureCount, lastFailure, builtShare, usedBytes };
  }

  close(): void {
    this.follower.close();
    this.contents.close();
  }

  #walk(cursor: bigint, visit: (key: string) => void): bigint {
    const keyspace = this.#ports.state.keyspace;
    return keyspace.scan(cursor, KEYS_PER_STEP, BEFORE_ALL_TIME_MS, (ref) => {
      this.#walkedKeys++;
      const start = keyspace.keyStart(ref);
      const end = start + keyspace.keyLength(ref);
      const buffer = keyspace.keyBuffer(ref);
      const covers = (prefix: string): boolean => comparePrefix(prefix, buffer, start, end) === 0;
      if (this.contents.definition.prefixes.some(covers)) visit(byteString(buffer, start, end));
    });
  }
}
