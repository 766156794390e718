/** The arguments, proposals and replies of the FERRITE.MEMBER subcommands. */
import type { OperatorMemberWrite } from "../../../../engine/membership/member-writes.ts";
import type { LaterContext, LateAnswer } from "../../edge-command.ts";
import { staysBlocked } from "../../../../security/client/client-view.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../../engine/commands/error-texts.ts";
import { parseSmallInteger } from "../../../../engine/commands/arguments/integer.ts";
import { answerLater, replyValue, type ReplyValue } from "../../replies.ts";
import type { MemberChange } from "../../../../engine/membership/member.ts";
import type { MemberStatus } from "../../../../cluster/replica/members/replicated-members.ts";

export function memberFacts(member: MemberStatus): ReplyValue {
  return {
    name: member.name,
    id: member.id,
    role: member.role,
    leader: member.isLeader,
    connected: member.isConnected,
    match_index: member.matchIndex,
    peer_address: member.peerAddress,
    client_address: member.clientAddress,
    tls_address: member.tlsAddress,
    priority: member.priority,
    version: member.version,
    feature_level: member.featureLevel,
  };
}

/** Describes the current or last change, or null if there was none. Times are in Unix ms. */
export function changeFacts(change: MemberChange | null): ReplyValue {
  if (change === null) return null;
  return {
    id: change.id,
    kind: change.kind,
    name: change.name,
    newcomer: change.newcomer,
    target_id: change.target,
    replaced_id: change.replaces,
    learner: change.asLearner,
    address: change.address,
    phase: change.phase,
    reason: change.reason,
    started_ms: change.startedMs,
  };
}

/** How long to wait for the leader to accept or reject a change. After that, the reply shows its current phase. */
const ACCEPT_WITHIN_MS = 10_000;
const WAIT_MAX_MS = 86_400_000;

const NAME: RegExp = /^[\x21-\x7e]{1,253}$/;
export const NOT_A_NAME = "ERR the name must be 1 to 253 printable characters";
export const USER_GONE = "NOPERM your user was deleted; nothing was changed";

/** Whether the text is valid as a node's name in a certificate. */
export function isName(text: string): boolean {
  return NAME.test(text);
}

/** Returns the member's name, or null after an error reply. */
export function readName({ argv, reply }: LaterContext, at: number): string | null {
  const name = argv.latin1(at);
  if (isName(name)) return name;
  reply.error(NOT_A_NAME);
  return null;
}

/** Returns the option values by name, with "" for flags, or null after an error reply. Each option may appear once. */
export function readOptions(
  { argv, reply }: LaterContext,
  known: Readonly<Record<string, "flag" | "value">>,
  startAt = 3,
): ReadonlyMap<string, string> | null {
  const found = new Map<string, string>();
  for (let at = startAt; at < argv.count; at++) {
    const name = Object.keys(known).find((option) => argv.isWord(at, option));
    const takesValue = name !== undefined && known[name] === "value";
    if (name === undefined || found.has(name) || (takesValue && at + 1 >= argv.count)) {
      reply.error(SYNTAX_ERROR);
      return null;
    }
    if (takesValue) at++;
    found.set(name, takesValue ? argv.latin1(at) : "");
  }
  return found;
}

/** Returns the WAIT option in ms, 0 if it is absent, or null after an error reply. */
export function readWait(
  { reply }: LaterContext,
  options: ReadonlyMap<string, string>,
): number | null {
  const text = Buffer.from(options.get("WAIT") ?? "0", "latin1");
  const waitMs = parseSmallInteger(text, 0, text.length);
  if (waitMs >= 0 && waitMs <= WAIT_MAX_MS) return waitMs;
  reply.error(NOT_AN_INTEGER);
  return null;
}

/**
 * Requests a change and replies with its state once it is accepted, or with `waitMs` once it has finished or timed out.
 * A rejected change is an error.
 */
export function requestMemberChange(
  context: LaterContext,
  write: OperatorMemberWrite,
  waitMs: number,
): void {
  const { membership } = context.server.replica;
  propose(context, { write, blocks: waitMs > 0 }, (answer, changeId) => {
    const until = waitMs > 0 ? "over" : "accepted";
    const timeoutMs = waitMs > 0 ? waitMs : ACCEPT_WITHIN_MS;
    membership.follow({ changeId, until, timeoutMs }, (change) => {
      answer((reply) => {
        const isRefused = change?.phase === "refused";
        if (isRefused) reply.error(`REFUSED ${change.reason ?? "the leader gave no reason"}`);
        else replyValue(reply, changeFacts(change));
      });
    });
  });
}

/** Runs REMOVE, PROMOTE or DEMOTE: `name [WAIT ms]`. */
export function runMemberChange(
  context: LaterContext,
  kind: "remove" | "promote" | "demote",
): void {
  const name = readName(context, 2);
  if (name === null) return;
  const options = readOptions(context, { WAIT: "value" });
  if (options === null) return;
  const waitMs = readWait(context, options);
  if (waitMs === null) return;
  requestMemberChange(
    context,
    { write: "change", kind, name, newcomer: null, address: null, asLearner: false },
    waitMs,
  );
}

/**
 * Proposes a write and calls `then` once this node has applied it, or replies with the error. `blocks` means that
 * `then` waits for a time that the client chose.
 */
export function propose(
  context: LaterContext,
  { write, blocks }: { readonly write: OperatorMemberWrite; readonly blocks: boolean },
  then: (answer: LateAnswer, changeId: number) => void,
): void {
  const { server, client, reply } = context;
  const blocked = server.audit.refusal();
  if (blocked !== null) return reply.error(blocked);
  const user = client.user === null ? undefined : server.access.users().get(client.user);
  if (user === undefined) return reply.error(USER_GONE);
  const answer = answerLater(context, blocks ? staysBlocked : undefined);
  server.replica.membership.propose(write, user.id, (outcome) => {
    if (outcome.ok) then(answer, outcome.changeId);
    else answer((later) => later.error(outcome.errorText));
  });
}
