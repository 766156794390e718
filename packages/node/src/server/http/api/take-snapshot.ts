/** Snapshots over HTTP: /admin/snapshot, and /admin/compact as ferrocache has it. */
import { z } from "zod";
import type { TakenSnapshot } from "../../../cluster/replica/snapshots/asked-snapshots.ts";
import { HttpError } from "../http-error.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute } from "./route.ts";

/** Gigabytes take minutes. */
const ANSWER_TIMEOUT_MS = 3_600_000;

const DESCRIPTION =
  "Answered when it is durable; what was written before the request is in it, and the log up to it is gone from the disk. " +
  "When nothing was written since the last one, that is the answer. Only on the node that is asked.";

export const snapshotRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/snapshot",
  summary: "Write a snapshot of all data",
  description: DESCRIPTION,
  scopes: ["admin"],
  command: "bgsave",
  answer: z.object({
    status: z.literal("ok"),
    index: z.int().describe("Position of the log whose state it holds."),
    term: z.int(),
    size_bytes: z.int(),
    keys: z.int(),
  }),
  refusals: { 500: "It could not be written." },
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
  summary: "Replace the log by a snapshot",
  description: DESCRIPTION,
  scopes: ["admin"],
  command: "bgrewriteaof",
  answer: z.object({
    status: z.literal("ok"),
    entries_snapshotted: z.int().describe("Keys in the snapshot."),
    wal_sequence: z.int().describe("Position up to which the log was replaced."),
  }),
  refusals: { 500: "It could not be written." },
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
