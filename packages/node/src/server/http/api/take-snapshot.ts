/** Snapshots over HTTP: /admin/snapshot, and /admin/compact as ferrocache has it. */
import { z } from "zod";
import type { TakenSnapshot } from "../../../cluster/replica/snapshots/asked-snapshots.ts";
import { HttpError } from "../http-error.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute } from "./route.ts";

/** Gigabytes take minutes. */
const ANSWER_TIMEOUT_MS = 3_600_000;

const DESCRIPTION =
  "Returns once the snapshot is durable. It includes every write made before the request, and " +
  "the log up to that point is deleted from disk. If nothing was written since the last " +
  "snapshot, that snapshot is returned. Affects only this node.";

export const snapshotRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/snapshot",
  summary: "Write a snapshot of all data",
  description: DESCRIPTION,
  scopes: ["admin"],
  command: "bgsave",
  answer: z.object({
    status: z.literal("ok"),
    index: z.int().describe("Log index of the state in the snapshot."),
    term: z.int(),
    size_bytes: z.int(),
    keys: z.int(),
  }),
  refusals: { 500: "The snapshot could not be written." },
  answerTimeoutMs: ANSWER_TIMEOUT_MS,
  run: async ({ node }) => {
    const { meta, keys } = await takeSnapshot(node, (reason) => reason);
    const { index, term, sizeBytes } = meta;
    return { status: "ok", index, term, size_bytes: sizeBytes, keys } as const;
  },
});

export const compactRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/compact",
  summary: "Compact the log into a snapshot",
  description: DESCRIPTION,
  scopes: ["admin"],
  command: "bgrewriteaof",
  answer: z.object({
    status: z.literal("ok"),
    entries_snapshotted: z.int().describe("Keys in the snapshot."),
    wal_sequence: z.int().describe("Log index up to which the log was compacted."),
  }),
  refusals: { 500: "The snapshot could not be written." },
  answerTimeoutMs: ANSWER_TIMEOUT_MS,
  run: async ({ node }) => {
    const { meta, keys } = await takeSnapshot(node, () => "compaction failed");
    return { status: "ok", entries_snapshotted: keys, wal_sequence: meta.index } as const;
  },
});

function takeSnapshot(
  node: HttpNode,
  describe: (reason: string) => string,
): Promise<TakenSnapshot> {
  return new Promise((resolve, reject) => {
    node.takeSnapshot((answer) => {
      if (answer.ok) resolve(answer.snapshot);
      else reject(new HttpError(500, describe(answer.errorText)));
    });
  });
}
