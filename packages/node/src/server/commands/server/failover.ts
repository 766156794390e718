/**
 * FAILOVER with the syntax of Redis, as a Raft leadership transfer. Any node accepts it. FORCE is rejected, because
 * a node that lacks acknowledged writes cannot become leader.
 */
import type { LeadershipOutcome } from "../../../cluster/replica/members/transfer-requests.ts";
import { edge, type LaterContext } from "../edge-command.ts";
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../engine/commands/error-texts.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { parseSmallInteger } from "../../../engine/commands/arguments/integer.ts";
import { answerLater, okOrError } from "../replies.ts";

/** Applies without TIMEOUT, where Redis tries indefinitely. */
const DEFAULT_TIMEOUT_MS = 10_000;
const TIMEOUT_MS_MAX = 3_600_000;

const NOT_IN_PROGRESS = "ERR No failover in progress.";
const NOT_POSITIVE = "ERR FAILOVER timeout must be greater than 0";
const TOO_LONG = `ERR FAILOVER timeout must not be greater than ${TIMEOUT_MS_MAX}`;
const FORCE_NEEDS =
  "ERR FAILOVER with force option requires both a timeout and target HOST and IP.";
const NO_FORCE =
  "ERR FAILOVER FORCE is not supported: a node that lacks acknowledged writes cannot become " +
  "leader. Without FORCE, the target catches up first";
const NOT_A_REPLICA = "ERR FAILOVER target HOST and PORT is not a replica.";

const REFUSALS: Readonly<Record<LeadershipOutcome, string | null>> = {
  accepted: null,
  stays: null,
  underWay: "ERR FAILOVER already in progress.",
  nobody: "ERR FAILOVER requires connected replicas.",
  nothing: NOT_IN_PROGRESS,
  notLeader: "CLUSTERDOWN no leader responded; leadership is unchanged",
  timeout: "CLUSTERDOWN no leader responded; leadership is unchanged",
};

export const failover: EdgeCommand = edge("failover", "server", {
  answersLater: true,
  summary: "Transfers leadership to another node",
  differs:
    "can be sent to any node; `FORCE` is rejected, because a node that lacks acknowledged " +
    "writes cannot become leader",
  since: "6.2.0",
  flags: ["admin", "noscript", "stale"],
  syntax: "[TO <target: host port:integer [FORCE]>] [ABORT] [TIMEOUT milliseconds:integer]",
  run(context) {
    const { argv, reply, server } = context;
    const { leadership } = server.replica;
    if (argv.count === 2 && argv.isWord(1, "ABORT")) {
      const answer = answerLater(context);
      const options = { until: "accepted", timeoutMs: DEFAULT_TIMEOUT_MS } as const;
      leadership.ask({ kind: "cancel" }, options, (outcome) =>
        answer(okOrError(REFUSALS[outcome])),
      );
      return;
    }
    const request = readRequest(context);
    if (typeof request === "string") return reply.error(request);
    const { target, timeoutMs, isForced } = request;
    if (isForced) {
      return reply.error(timeoutMs === 0 || target === null ? FORCE_NEEDS : NO_FORCE);
    }
    const targetId = target === null ? null : memberAt(context, target);
    if (targetId === undefined) return reply.error(NOT_A_REPLICA);
    const answer = answerLater(context);
    leadership.ask(
      { kind: "transfer", target: targetId },
      { until: "accepted", timeoutMs: timeoutMs === 0 ? DEFAULT_TIMEOUT_MS : timeoutMs },
      (outcome) => answer(okOrError(REFUSALS[outcome])),
    );
  },
});

interface FailoverRequest {
  readonly timeoutMs: number;
  readonly target: { readonly host: string; readonly port: number } | null;
  readonly isForced: boolean;
}

/** Returns an error text for invalid arguments. */
function readRequest({ argv }: LaterContext): FailoverRequest | string {
  let timeoutMs = 0;
  let target: FailoverRequest["target"] = null;
  let isForced = false;
  for (let at = 1; at < argv.count; at++) {
    if (argv.isWord(at, "TIMEOUT") && at + 1 < argv.count && timeoutMs === 0) {
      timeoutMs = integerAt(argv, ++at);
      const error = timeoutError(timeoutMs);
      if (error !== null) return error;
    } else if (argv.isWord(at, "TO") && at + 2 < argv.count && target === null) {
      const port = integerAt(argv, at + 2);
      if (Number.isNaN(port)) return NOT_AN_INTEGER;
      target = { host: argv.latin1(at + 1), port };
      at += 2;
    } else if (argv.isWord(at, "FORCE") && !isForced) {
      isForced = true;
    } else {
      return SYNTAX_ERROR;
    }
  }
  return { timeoutMs, target, isForced };
}

function timeoutError(timeoutMs: number): string | null {
  if (Number.isNaN(timeoutMs)) return NOT_AN_INTEGER;
  if (timeoutMs <= 0) return NOT_POSITIVE;
  return timeoutMs > TIMEOUT_MS_MAX ? TOO_LONG : null;
}

function integerAt(argv: LaterContext["argv"], at: number): number {
  return parseSmallInteger(argv.buffer, argv.starts[at], argv.ends[at]);
}

/** The ID of the member that advertises this client address; undefined if there is none or it is the leader. */
function memberAt(
  { server }: LaterContext,
  place: { readonly host: string; readonly port: number },
): string | undefined {
  return server.replica.members().find((member) => {
    const { host, port } = splitAddress(member.clientAddress);
    return host === place.host && port === place.port && !member.isLeader;
  })?.id;
}
