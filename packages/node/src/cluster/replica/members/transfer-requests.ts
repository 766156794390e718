/**
 * Routes requests for a leadership transfer or step-down (TransferRequests) from any node to the leader.
 *
 *   requester ─── leadershipAsk ──▶ leader: accepts or rejects ─── leadershipAnswer ──▶ requester
 *                                     │ retries until the timeout                         │ waits until it sees another leader
 *
 * A request is repeated until it gets a reply, because messages may be lost and leaders may change. The leader recognizes a repeated
 * request by its ID.
 */
import type { NodeId } from "@ferrite/raft";
import type { LeadershipResponse, LeadershipOperation, PeerPayload } from "../transport.ts";
import { ReplicaPart } from "../context/context.ts";

/** "timeout": no leader responded in time. "stays": the request was accepted, but the leader has not changed. */
export type LeadershipOutcome = LeadershipResponse | "timeout" | "stays";

const ASK_AGAIN_MS = 500;
/** The pause between two transfer attempts, which lets the writes that the transfer held back proceed. */
const ATTEMPT_PAUSE_MS = 500;
/** The limit on concurrent requests. Operators normally send one at a time. */
export const QUESTIONS_MAX = 64;

type Ask = Extract<PeerPayload, { readonly kind: "leadershipAsk" }>;
type Answer = Extract<PeerPayload, { readonly kind: "leadershipAnswer" }>;

interface Question {
  readonly requestId: number;
  readonly operation: LeadershipOperation;
  readonly until: "accepted" | "moved";
  readonly deadlineMs: number;
  readonly done: (outcome: LeadershipOutcome) => void;
  askedAtMs: number;
  /** The leader that accepted the request, or null. */
  acceptedBy: NodeId | null;
}

/** A transfer that this node has accepted as the leader. */
interface Attempt {
  readonly from: NodeId;
  readonly requestId: number;
  readonly target: NodeId | null;
  readonly deadlineMs: number;
  nextAtMs: number;
}

export class TransferRequests extends ReplicaPart {
  readonly #questions: Map<number, Question> = new Map();
  #nextRequestId = this.replica.firstRequestId;
  #attempt: Attempt | null = null;

  /**
   * Sends a request to the leader, and calls `done` once with its rejection or acceptance. With `until: "moved"`,
   * "accepted" is reported only when another node leads. A transfer is retried until the timeout.
   */
  ask(
    operation: LeadershipOperation,
    options: { readonly until: "accepted" | "moved"; readonly timeoutMs: number },
    done: (outcome: LeadershipOutcome) => void,
  ): void {
    if (this.#questions.size >= QUESTIONS_MAX) return done("timeout");
    const requestId = this.#nextRequestId++;
    const { until, timeoutMs } = options;
    const deadlineMs = this.replica.monotonicMs() + timeoutMs;
    const question = { requestId, operation, until, deadlineMs, done, acceptedBy: null };
    this.#questions.set(requestId, { ...question, askedAtMs: -Infinity });
    this.#look();
  }

  /** Whether this node is transferring leadership. */
  isHandingOver(): boolean {
    const { core } = this.replica;
    if (core.role() !== "leader") return false;
    return this.#attempt !== null || core.status().transferTarget !== null;
  }

  get isIdle(): boolean {
    return this.#questions.size === 0 && this.#attempt === null;
  }

  /** Also called when the leader has changed. */
  tick(): void {
    this.#proceed();
    if (this.#questions.size > 0) this.#look();
  }

  /** Fails all open requests with a timeout. */
  stop(): void {
    for (const question of this.#questions.values()) this.#end(question, "timeout");
  }

  receive(from: NodeId, payload: Ask | Answer): void {
    if (payload.kind === "leadershipAnswer") {
      const question = this.#questions.get(payload.requestId);
      if (question !== undefined) this.#answered(question, from, payload.answer);
      return;
    }
    const { requestId, operation, timeoutMs } = payload;
    const answer = this.#take(from, requestId, operation, timeoutMs);
    this.replica.send(from, { kind: "leadershipAnswer", requestId, answer });
  }

  // ---- As the requester -------------------------------------------------------------------------------------

  #look(): void {
    const { core, nodeId } = this.replica;
    const nowMs = this.replica.monotonicMs();
    const leader = core.leader();
    for (const question of this.#questions.values()) {
      const { acceptedBy } = question;
      if (acceptedBy !== null && leader !== null && leader !== acceptedBy) {
        this.#end(question, "accepted");
      } else if (nowMs >= question.deadlineMs) {
        this.#end(question, acceptedBy === null ? "timeout" : "stays");
      } else if (acceptedBy === null && leader !== null) {
        if (nowMs - question.askedAtMs < ASK_AGAIN_MS) continue;
        question.askedAtMs = nowMs;
        this.#put(question, leader, nodeId);
      }
    }
  }

  #put(question: Question, leader: NodeId, nodeId: NodeId): void {
    const { requestId, operation, deadlineMs } = question;
    const timeoutMs = Math.max(1, Math.floor(deadlineMs - this.replica.monotonicMs()));
    if (leader === nodeId) {
      this.#answered(question, nodeId, this.#take(nodeId, requestId, operation, timeoutMs));
    } else {
      this.replica.send(leader, { kind: "leadershipAsk", requestId, operation, timeoutMs });
    }
  }

  #answered(question: Question, by: NodeId, answer: LeadershipResponse): void {
    // After "notLeader", the request stays open and is sent to the next leader.
    if (answer === "notLeader" || question.acceptedBy !== null) return;
    question.acceptedBy = by;
    if (answer !== "accepted" || question.until === "accepted") this.#end(question, answer);
    else this.#look();
  }

  #end(question: Question, outcome: LeadershipOutcome): void {
    if (this.#questions.delete(question.requestId)) question.done(outcome);
  }

  // ---- As the leader ----------------------------------------------------------------------------------------

  #take(
    from: NodeId,
    requestId: number,
    operation: LeadershipOperation,
    timeoutMs: number,
  ): LeadershipResponse {
    const { core } = this.replica;
    const attempt = this.#attempt;
    if (attempt?.from === from && attempt.requestId === requestId) return "accepted";
    if (core.role() !== "leader") return "notLeader";
    if (operation.kind === "cancel") return this.#cancel();
    if (operation.kind === "transfer") {
      if (this.isHandingOver()) return "underWay";
      if (!core.transferLeadership(operation.target ?? undefined)) return "nobody";
      const nowMs = this.replica.monotonicMs();
      const { target } = operation;
      this.#attempt = { from, requestId, target, deadlineMs: nowMs + timeoutMs, nextAtMs: nowMs };
    } else {
      this.#attempt = null;
      core.stepDown();
    }
    this.replica.plan();
    return "accepted";
  }

  #cancel(): LeadershipResponse {
    const wasUnderWay = this.#attempt !== null;
    this.#attempt = null;
    const wasBegun = this.replica.core.cancelTransfer();
    this.replica.plan();
    return wasUnderWay || wasBegun ? "accepted" : "nothing";
  }

  /** The core aborts a transfer after an election timeout, so this restarts it until the deadline. */
  #proceed(): void {
    const attempt = this.#attempt;
    if (attempt === null) return;
    const { core } = this.replica;
    if (core.role() !== "leader") {
      this.#attempt = null;
      return;
    }
    const nowMs = this.replica.monotonicMs();
    if (core.status().transferTarget !== null) {
      attempt.nextAtMs = nowMs + ATTEMPT_PAUSE_MS;
    } else if (nowMs >= attempt.deadlineMs) {
      this.#attempt = null;
    } else if (nowMs >= attempt.nextAtMs) {
      attempt.nextAtMs = nowMs + ATTEMPT_PAUSE_MS;
      core.transferLeadership(attempt.target ?? undefined);
      this.replica.plan();
    }
  }
}
