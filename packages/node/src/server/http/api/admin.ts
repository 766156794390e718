/**
 * The admin routes for snapshots, draining, certificate reloads and leadership transfer. /admin/compact is for clients
 * of ferrocache, a semantic cache server whose API Ferrite also serves.
 */
import { z } from "zod";
import type { TakenSnapshot } from "../../../cluster/replica/snapshots/saves.ts";
import { HttpError } from "../http-error.ts";
import type { HttpNode } from "./http-node.ts";
import { route, type HttpRoute } from "./route.ts";
import type { LeadershipOutcome } from "../../../cluster/replica/members/transfer-requests.ts";

const SNAPSHOT = {
  method: "POST",
  description:
    "Returns once the snapshot is durable. It includes every write made before the request, and " +
    "the log up to that point is deleted from disk. If nothing was written since the last " +
    "snapshot, that snapshot is returned. Affects only this node.",
  scopes: ["admin"],
  refusals: { 500: "The snapshot could not be written." },
  // A snapshot of several gigabytes takes minutes.
  responseTimeoutMs: 3_600_000,
} as const;

export const snapshotRoute: HttpRoute = route({
  ...SNAPSHOT,
  path: "/admin/snapshot",
  summary: "Write a snapshot of all data",
  command: "bgsave",
  answer: z.object({
    status: z.literal("ok"),
    index: z.int().describe("Log index of the state in the snapshot."),
    term: z.int(),
    size_bytes: z.int(),
    keys: z.int(),
  }),
  run: async ({ node }) => {
    const { meta, keys } = await takeSnapshot(node, (reason) => reason);
    const { index, term, sizeBytes } = meta;
    return { status: "ok", index, term, size_bytes: sizeBytes, keys } as const;
  },
});

export const compactRoute: HttpRoute = route({
  ...SNAPSHOT,
  path: "/admin/compact",
  summary: "Compact the log into a snapshot",
  command: "bgrewriteaof",
  answer: z.object({
    status: z.literal("ok"),
    entries_snapshotted: z.int().describe("Keys in the snapshot."),
    wal_sequence: z.int().describe("Log index up to which the log was compacted."),
  }),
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

export const drainRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/drain",
  summary: "Drain a node, or return it to service",
  description:
    "When this returns, /readyz reports that the node is not ready and another node is the " +
    "leader. Connected clients are still served. Use it to remove the node from a load balancer " +
    "before stopping it. A restart clears the state.",
  scopes: ["admin"],
  command: "shutdown",
  body: z
    .strictObject({
      enabled: z.boolean().optional().describe("false returns the node to service. Default: true."),
    })
    .default({}),
  answer: z.object({
    status: z.literal("ok"),
    draining: z.boolean(),
    leader_id: z.string().nullable(),
  }),
  refusals: { 409: "The node is shutting down and cannot return to service." },
  run: async ({ node, body }) => {
    if (body.enabled === false) {
      if (!node.drain.end()) throw new HttpError(409, "the node is being stopped");
    } else {
      await node.drain.begin();
    }
    const { isDraining: draining } = node.drain;
    return { status: "ok", draining, leader_id: node.server.replica.leaderId() } as const;
  },
});

export const reloadCertificatesRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/reload-certificates",
  summary: "Reload certificates, keys and tokens",
  description:
    "Equivalent to SIGHUP. The node also reloads changed files automatically; this request " +
    "waits for the reload and reports whether the files are valid.",
  scopes: ["admin"],
  command: "config|set",
  answer: z.object({
    status: z.literal("ok"),
    certificates: z.array(
      z.object({
        use: z.enum(["clients", "peers", "syslog"]),
        changed: z.boolean(),
        subject: z.string(),
        serial: z.string(),
        valid_until_ms: z.int().describe("Expiry as Unix time in milliseconds."),
      }),
    ),
  }),
  refusals: { 409: "The files are invalid; the previous ones remain in use." },
  run: async ({ node }) => {
    const reloaded = await node.reloadFiles();
    if (reloaded.refusals.length > 0) throw new HttpError(409, reloaded.refusals.join("; "));
    const certificates = reloaded.certificates.map(({ health, hasChanged }) => ({
      use: health.use,
      changed: hasChanged,
      subject: health.subject,
      serial: health.serial,
      valid_until_ms: health.validUntilMs,
    }));
    return { status: "ok", certificates } as const;
  },
});

/** How long the leader tries and the client waits. */
const TRANSFER_TIMEOUT_MS = 10_000;

const REFUSALS: Readonly<Record<Exclude<LeadershipOutcome, "accepted">, [number, string]>> = {
  notLeader: [503, "no leader responded; leadership is unchanged"],
  timeout: [503, "no leader responded; leadership is unchanged"],
  nobody: [409, "no voter can take over: no eligible target is connected to the leader"],
  underWay: [409, "a leadership transfer is already in progress"],
  nothing: [409, "no leadership transfer is in progress"],
  stays: [409, "the other node did not take over in time; the leader is unchanged"],
};

export const transferLeadershipRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/transfer-leadership",
  summary: "Transfer leadership to another member",
  description:
    "Returns once the target is the leader. Writes are delayed during the transfer but do not " +
    "fail. Any node accepts the request.",
  scopes: ["admin"],
  command: "ferrite.leader|transfer",
  body: z
    .strictObject({
      target: z
        .string()
        .optional()
        .describe("Name of the target member. Default: the most up-to-date voter."),
    })
    .default({}),
  answer: z.object({
    status: z.literal("ok"),
    leader_id: z.string().nullable(),
    leader_name: z.string().nullable(),
  }),
  refusals: {
    404: "No member has this name.",
    409: "The leader rejected the transfer, or it did not complete.",
  },
  run: async ({ node, body }) => {
    const { replica } = node.server;
    const target = replica.members().find(({ name }) => name === body.target);
    if (body.target !== undefined && target === undefined) {
      throw new HttpError(404, "no member has this name");
    }
    if (target?.isLeader !== true) {
      const operation = { kind: "transfer", target: target?.id ?? null } as const;
      const outcome = await new Promise<LeadershipOutcome>((resolve) => {
        const waiting = { until: "moved", timeoutMs: TRANSFER_TIMEOUT_MS } as const;
        replica.leadership.ask(operation, waiting, resolve);
      });
      if (outcome !== "accepted") throw new HttpError(...REFUSALS[outcome]);
    }
    const leader = replica.members().find(({ isLeader }) => isLeader);
    return {
      status: "ok",
      leader_id: leader?.id ?? null,
      leader_name: leader?.name ?? null,
    } as const;
  },
});
