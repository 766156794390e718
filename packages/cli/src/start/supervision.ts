/**
 * The IPC messages between `ferrite dev` and its nodes. A broken channel means that the parent is gone, and the node
 * then stops, so that no orphans remain.
 */
import type { NodeHandle, StartErrorCode } from "@ferrite/node";
import type { ProcessPort } from "../world.ts";
import { shardBalanceOf } from "./shard-balance.ts";

const REMOVED: StartErrorCode = "REMOVED";

export type NodeStatus = ReturnType<typeof statusOf>;

export type FromNode =
  /** Sent repeatedly while the node makes progress with its startup, such as loading data. */
  | { readonly kind: "starting" }
  | { readonly kind: "started" }
  /** The node is exiting because it was removed from the cluster. */
  | { readonly kind: "removed" }
  | { readonly kind: "status"; readonly status: NodeStatus }
  /** A log line of level warn or above, as JSON. */
  | { readonly kind: "warning"; readonly line: string };

export type ToNode = { readonly kind: "askStatus" } | { readonly kind: "stop" };

/** Replies to the parent until the returned function is called. `onStop` runs when the parent requests a stop. */
export function superviseNode(node: NodeHandle, port: ProcessPort, onStop: () => void): () => void {
  const onMessage = (message: unknown): void => {
    const { kind } = (message ?? {}) as { readonly kind?: unknown };
    if (kind === "stop") onStop();
    else if (kind === "askStatus") sendToParent(port, { kind: "status", status: statusOf(node) });
  };
  port.on("message", onMessage);
  sendToParent(port, { kind: "started" });
  return () => {
    port.off("message", onMessage);
    port.disconnect?.();
  };
}

/** Ignores send errors, because the `disconnect` event reports a parent that is gone. */
export function sendToParent(port: ProcessPort, message: FromNode): void {
  port.send?.(message, undefined, undefined, () => undefined);
}

/** Notifies the parent if `error`, which ended the node or its start, means that it was removed. */
export function notifyIfRemoved(port: ProcessPort, error: unknown): void {
  const isRemoved = error instanceof Error && "code" in error && error.code === REMOVED;
  if (isRemoved) sendToParent(port, { kind: "removed" });
}

function statusOf(node: NodeHandle) {
  const { replica } = node;
  const role: string = replica.role();
  return {
    nodeId: node.nodeId,
    role,
    term: replica.term(),
    leaderId: replica.leaderId(),
    /**
     * Null only if both reads and writes work, because a user types the first command as soon as the cluster is
     * announced.
     */
    notReady: node.notReady() ?? replica.writeRefusal(),
    balance: shardBalanceOf(node),
  };
}
