/** How requests for answers become clients of the node: put together above, where the server is known. */
import type { Visitor } from "../console/console-backend.ts";
import type { InnerStream } from "../console/inner-stream.ts";
import type { ShardsView } from "../../../engine/commands/views/shards-view.ts";
import type { WriteConditions } from "../../../engine/state-machine/conditional-write.ts";
import type { HttpError } from "../http-error.ts";
import type { TokenRights } from "../tokens/token.ts";

/** The kind of the requests between shards. */
export const ANSWERS_CALL = "semantic-cache";

/** Who asks, as the gate has found out. */
export interface Asker {
  /** Of the token; empty when none was shown. */
  readonly name: string;
  readonly rights: TokenRights;
  readonly from: Pick<Visitor, "ends" | "isTls">;
}

export interface SemanticCacheBackend {
  /**
   * Lets in a client that acts as the asker's user, or has the rights of the token's scopes and no others. Null: it is in; else what
   * the asker is told. `conditions`: of its writes, by the names of their keys.
   */
  enter(stream: InnerStream, asker: Asker, conditions: WriteConditions): HttpError | null;
  /** `maxclients`, which those that are let in here count for. */
  clientsMax(): number;
  /** How many changes of keys this node has applied. Null: there is a member that can not judge by them. */
  keyChanges(): number | null;
  /** Whether all members can read an answer whose embedding is packed. */
  mayPack(): boolean;
  /** Whether a user (a byte string) may read this key now. Nobody is told of it. */
  mayRead(user: string, key: string): boolean;
  /** See ReplicaView. */
  isCatchingUp(): boolean;
  /** Whether reads of this node wait for a word of the leader (read-consistency). */
  readonly confirmsReads: boolean;
  /**
   * Resolves when this node has applied what was committed before the call: to null, or to the reason why it cannot know. For a query,
   * the `bounded` level allows its usual lag.
   */
  confirm(isQuery?: boolean): Promise<string | null>;
  /** Whether it is worth asking for that before a miss: there is a leader, and reads are not meant to be local. */
  mayCatchUp(): boolean;
  /** Resolves when the other nodes have applied what this one has, as far as they answer within a second. */
  spread(): Promise<void>;
  /** Both are absent where the cluster cannot be sharded. */
  readonly shards?: ShardsView;
  /** Whether `read-consistency` is `local`, so that shards search without a read index. */
  readonly isLocal?: () => boolean;
}
