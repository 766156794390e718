import { z } from "zod";
import type { LeadershipOutcome } from "../../../engine/commands/views/leadership-control.ts";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

/** For how long the leader tries, and the client waits. */
const TIMEOUT_MS = 10_000;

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
      const wish = { kind: "transfer", target: target?.id ?? null } as const;
      const outcome = await new Promise<LeadershipOutcome>((resolve) => {
        replica.leadership.ask(wish, { until: "moved", timeoutMs: TIMEOUT_MS }, resolve);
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
