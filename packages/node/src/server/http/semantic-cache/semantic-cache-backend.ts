/** How semantic cache requests become RESP clients. The wiring layer implements it. */
import type { PoolBackend, PoolCaller } from "../console/console-backend.ts";
import type { ShardsView } from "../../../cluster/shards/shards-view.ts";

/** The path of ferrocache's /stats on the main HTTP port, where /stats has other contents. */
export const FERROCACHE_STATS_PATH = "/answers/stats";

/** The kind of the requests between shards. */
export const SEMANTIC_CACHE_CALL = "semantic-cache";

export type CacheCaller = PoolCaller;

export interface SemanticCacheBackend extends PoolBackend {
  /** The number of key changes that this node has applied. */
  keyChanges(): number;
  /** Whether a user (a byte string) may now read this key. No denial is recorded. */
  mayRead(user: string, key: string): boolean;
  /** See ReplicaView. */
  isCatchingUp(): boolean;
  /** Whether `read-consistency` requires reads to be confirmed with the leader. */
  readonly confirmsReads: boolean;
  /**
   * Resolves when this node has applied what was committed before the call: to null, or to the reason why it cannot know. For a query,
   * the `bounded` level allows its usual lag.
   */
  confirm(isQuery?: boolean): Promise<string | null>;
  /** Whether to call `confirm` before reporting a miss: there is a leader, and reads are not `local`. */
  mayCatchUp(): boolean;
  /** Resolves when the other nodes have applied what this one has, or after a second. */
  spread(): Promise<void>;
  /** Both are absent where the cluster cannot be sharded. */
  readonly shards?: ShardsView;
  /** Whether `read-consistency` is `local`, so that shards search without a read index. */
  readonly isLocal?: () => boolean;
}
