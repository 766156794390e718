/**
 * Decides what becomes of a command whose cold value no member supplies. Its outcome must be the same on all members,
 * so this node first asks them whether their present state includes the entry. The command number 0 stands for that question.
 */
import type { NodeId } from "@ferrite/raft";
import type { CommandPosition } from "./command-position.ts";
import type { SkipMessage, SkipVotes } from "./skip-votes.ts";

/** A command waits this long for its value, because a read error may pass. */
export const LOST_VALUE_WAIT_MS = 3000;
/** After this long, a command that has not been skipped never will be. */
export const LOST_VALUE_WAIT_MS_MAX = 10_000;
/** An older reply is ignored. */
const REPLY_AGE_MS_MAX = 1000;

/**
 *   waiting        a member has not replied, or the members vote on skipping the command
 *   behind         a member's state includes the entry, so this node needs that state
 *   unreplayable   no member's state includes the entry, but a client may have got its reply before a restart
 */
export type LostValueVerdict = "waiting" | "behind" | "unreplayable";

export class LostValues {
  /** The last entry that the log had when this process started. An earlier process may have applied it without a record. */
  recoveredIndex = 0;
  readonly #votes: SkipVotes;
  readonly #nodeId: NodeId;
  readonly #monotonicMs: () => number;
  #index = 0;
  #sinceMs = 0;
  readonly #replies = new Map<NodeId, { readonly isAhead: boolean; readonly atMs: number }>();

  constructor(votes: SkipVotes, nodeId: NodeId, monotonicMs: () => number) {
    this.#votes = votes;
    this.#nodeId = nodeId;
    this.#monotonicMs = monotonicMs;
  }

  receive(from: NodeId, { index, command, state }: SkipMessage): void {
    if (index !== this.#index || command !== 0) return;
    this.#replies.set(from, { isAhead: state === "applied", atMs: this.#monotonicMs() });
  }

  /** Call this each time that the value of the next entry's command was sought in vain. */
  judge(place: CommandPosition, members: readonly NodeId[]): LostValueVerdict {
    const votes = this.#votes;
    const nowMs = this.#monotonicMs();
    if (place.index !== this.#index) {
      this.#index = place.index;
      this.#sinceMs = nowMs;
      this.#replies.clear();
    }
    const state = votes.stateOf(place);
    if (state === "skipped") return "waiting";
    votes.ask({ index: place.index, command: 0 }, members);
    const others = members.filter((id) => id !== this.#nodeId);
    const mayPropose = state === "pending" && place.index > this.recoveredIndex;
    if (!mayPropose && others.length === 0) return "unreplayable";
    if (nowMs - this.#sinceMs < LOST_VALUE_WAIT_MS) return "waiting";
    const replies = others
      .flatMap((id) => this.#replies.get(id) ?? [])
      .filter(({ atMs }) => nowMs - atMs <= REPLY_AGE_MS_MAX);
    if (replies.some(({ isAhead }) => isAhead)) return "behind";
    if (replies.length < others.length) return "waiting";
    if (mayPropose) votes.vote(place, members);
    const isOver =
      votes.stateOf(place) !== "voted" && nowMs - this.#sinceMs >= LOST_VALUE_WAIT_MS_MAX;
    return isOver ? "unreplayable" : "waiting";
  }
}
