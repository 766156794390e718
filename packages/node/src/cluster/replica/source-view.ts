import type { ClientView } from "../../security/client/client-view.ts";

/** What a client has declared with REPLCONF before it asks for the data. */
export interface ReplicaHandshake {
  /** It accepts a file that ends with a mark. Otherwise the file's length must come first. */
  readsMark: boolean;
  wantsStream: boolean;
  /** Only Valkey sends its version. */
  valkeyVersion: string | null;
  host: string | null;
  port: number;
}

export interface SyncRequest {
  readonly client: Pick<ClientView, "address" | "push" | "outputBufferBytes" | "close">;
  readonly handshake: ReplicaHandshake;
  /** The arguments of PSYNC, or null for SYNC. `offset` is the number of bytes that the client has. */
  readonly position: { readonly id: string; readonly offset: number } | null;
  /** False once the client has left or lost its permission. */
  readonly isWanted: () => boolean;
  /** Called once, before anything but line feeds is sent: with an error, or with null if the client becomes a replica. */
  answer(errorText: string | null): void;
}

export interface ConnectedReplica {
  readonly host: string;
  readonly port: number;
  readonly state: "wait_bgsave" | "send_bulk" | "online";
  /** The offset that it has acknowledged. */
  readonly offset: number;
  readonly silentMs: number;
}

export interface FeedFacts {
  /** Null while the cluster produces no stream. */
  readonly stream: { readonly id: string; readonly offset: number } | null;
  readonly backlogBytes: number;
  readonly backlogBytesMax: number;
  readonly replicas: readonly ConnectedReplica[];
  /** These three count since the node started. */
  readonly fullSyncs: number;
  readonly partialSyncs: number;
  /** The keys and writes that were left out because Redis has no form for them. */
  readonly skipped: number;
}

/** This node as the source of Redis replicas. */
export interface ReplicaSourceView {
  sync(request: SyncRequest): void;
  acknowledge(client: SyncRequest["client"], offset: number): void;
  facts(): FeedFacts;
}

/** This node as the source of Redis replicas, which app/export implements. */
