/**
 * The link between `ferrite dev` and its nodes: messages over Node's IPC channel. When the channel breaks the parent is
 * gone, however it ended, and the node stops by itself: no orphans.
 */
import type { NodeHandle, StartErrorCode } from "@ferrite/node";
import type { ProcessPort } from "../world.ts";
import { shardBalanceOf, type ShardBalance } from "./shard-balance.ts";

const REMOVED: StartErrorCode = "REMOVED";

export interface NodeStatus {
  readonly nodeId: string;
  readonly role: string;
  readonly term: number;
  readonly leaderId: string | null;
  /** Null when clients are served: a person types the first command the moment the cluster is announced. */
  readonly notReady: string | null;
  readonly balance: ShardBalance | null;
}

export type FromNode =
  /** The node works at its own start, such as reading its data; said again and again while it does. */
  | { readonly kind: "starting" }
  | { readonly kind: "started" }
  /** It ends, as it is no member any more. */
  | { readonly kind: "removed" }
  | { readonly kind: "status"; readonly status: NodeStatus }
  /** A log line of level warn or above, as JSON. */
  | { readonly kind: "warning"; readonly line: string };

export type ToNode = { readonly kind: "askStatus" } | { readonly kind: "stop" };

/** Answers the parent until the returned function is called. `onStop` runs when it asks for a stop or is gone. */
export function superviseNode(node: NodeHandle, port: ProcessPort, onStop: () => void): () => void {
  const onMessage = (message: unknown): void => {
    const { kind } = (message ?? {}) as { readonly kind?: unknown };
    if (kind === "stop") onStop();
    else if (kind === "askStatus") tellParent(port, { kind: "status", status: statusOf(node) });
  };
  port.on("message", onMessage);
  tellParent(port, { kind: "started" });
  return () => {
    port.off("message", onMessage);
    port.disconnect?.();
  };
}

/** Sends to the parent. A parent that is gone can not be told; that it is gone is what `disconnect` reports. */
export function tellParent(port: ProcessPort, message: FromNode): void {
  port.send?.(message, undefined, undefined, () => undefined);
}

/** `error` has ended the node, or its start. */
export function tellIfRemoved(port: ProcessPort, error: unknown): void {
  const isRemoved = error instanceof Error && "code" in error && error.code === REMOVED;
  if (isRemoved) tellParent(port, { kind: "removed" });
}

function statusOf(node: NodeHandle): NodeStatus {
  const { replica } = node;
  return {
    nodeId: node.nodeId,
    role: replica.role(),
    term: replica.term(),
    leaderId: replica.leaderId(),
    notReady: node.notReady() ?? replica.writeRefusal(),
    balance: shardBalanceOf(node),
  };
}
