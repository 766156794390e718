import { z } from "zod";
import type { LeadershipOutcome } from "../../../engine/commands/views/leadership-control.ts";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

/** For how long the leader tries, and the client waits. */
const TIMEOUT_MS = 10_000;

const REFUSALS: Readonly<Record<Exclude<LeadershipOutcome, "accepted">, [number, string]>> = {
  notLeader: [503, "no leader answered; leadership stays where it is"],
  timeout: [503, "no leader answered; leadership stays where it is"],
  nobody: [409, "no voter can take over: none, or not this one, is in contact with the leader"],
  underWay: [409, "leadership is being handed over already"],
  nothing: [409, "nobody hands leadership over"],
  stays: [409, "the other node did not take over in time; the leader is the same as before"],
};

export const transferLeadershipRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/transfer-leadership",
  summary: "Hand leadership to another member",
  description:
    "Answered when it leads. Writes are held meanwhile, not failed. Any node can be asked.",
  scopes: ["admin"],
  command: "ferrite.leader|transfer",
  body: z
    .strictObject({
      target: z
        .string()
        .optional()
        .describe("Name of a member. Default: the voter that is furthest."),
    })
    .default({}),
  answer: z.object({
    status: z.literal("ok"),
    leader_id: z.string().nullable(),
    leader_name: z.string().nullable(),
  }),
  refusals: {
    404: "No member has this name.",
    409: "The leader refuses, or is the same as before.",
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
