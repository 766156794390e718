/**
 * How the members agree to skip a command: two-phase commit without a coordinator.
 *
 *   pending ──> voted ──> skipped    every member has voted
 *                 └─────> refused    some member has refused
 *   applied ────────────> refused
 *
 * `voted`, `skipped` and `refused` are durable before they are sent, and a vote is never withdrawn. Therefore messages may be lost,
 * late or repeated, and any member may crash at any time.
 */
import type { Entry, NodeId } from "@ferrite/raft";
import { comparePositions, positionText, type CommandPosition } from "./command-position.ts";
import { withoutCommand } from "./logged-command.ts";

/** Votes are kept for the life of a data directory. Each takes an operator's command. */
export const SKIP_VOTES_MAX = 1000;

export interface SkipVote extends CommandPosition {
  readonly state: "voted" | "skipped" | "refused";
  /** The members just before the entry. A later member cannot get past the entry unless one of these has. */
  readonly members: readonly NodeId[];
}

export type SkipState = SkipVote["state"] | "pending" | "applied";

export interface SkipMessage extends Omit<SkipVote, "state"> {
  readonly kind: "skipState";
  readonly state: SkipState;
  readonly wantsReply: boolean;
}

export interface SkipVotesPorts {
  readonly nodeId: NodeId;
  /** Returns false if the votes could not be made durable. */
  save(votes: readonly SkipVote[], changed: SkipVote): boolean;
  send(to: NodeId, message: SkipMessage): void;
  /** Null while the command's entry is partly applied: it is too late to change the entry, and too early to refuse. */
  progress(place: CommandPosition): "pending" | "applied" | null;
}

export class SkipVotes {
  readonly #ports: SkipVotesPorts;
  #votes: readonly SkipVote[];
  /** The members that are known to have voted, by place. */
  readonly #voters = new Map<string, Set<NodeId>>();

  constructor(votes: readonly SkipVote[], ports: SkipVotesPorts) {
    this.#votes = votes;
    this.#ports = ports;
  }

  get all(): readonly SkipVote[] {
    return this.#votes;
  }

  stateOf(place: CommandPosition): SkipState | null {
    return this.#find(place)?.state ?? this.#ports.progress(place);
  }

  undecidedIn({ index }: Entry): SkipVote | undefined {
    return this.#votes.find((vote) => vote.index === index && vote.state === "voted");
  }

  /** Votes or refuses, unless this node has done so before. */
  vote({ index, command }: CommandPosition, members: readonly NodeId[]): void {
    const state = this.stateOf({ index, command });
    if (state === "applied") this.#store({ index, command, members, state: "refused" });
    if (state === "pending") this.#store({ index, command, members, state: "voted" });
  }

  /** Asks the members for their states. */
  ask(place: CommandPosition, members: readonly NodeId[]): void {
    for (const id of members) if (id !== this.#ports.nodeId) this.#send(id, place, members, true);
  }

  /** Call this regularly: it repeats what may have been lost. */
  pursue(): void {
    for (const vote of this.#votes) {
      if (vote.state !== "voted") continue;
      this.ask(vote, vote.members);
      this.#count(vote, this.#ports.nodeId);
    }
  }

  receive(from: NodeId, message: SkipMessage): void {
    const { state, members } = message;
    if (!members.includes(from) || !members.includes(this.#ports.nodeId)) return;
    if (state === "voted" || state === "skipped") this.vote(message, members);
    const own = this.#find(message);
    if (own?.state === "voted") {
      if (state === "voted") this.#count(own, from);
      if (state === "skipped" || state === "refused") this.#store({ ...own, state });
    }
    if (message.wantsReply) this.#send(from, message, members, false);
  }

  #count(vote: SkipVote, voter: NodeId): void {
    const voters = this.#voters.get(positionText(vote)) ?? new Set([this.#ports.nodeId]);
    this.#voters.set(positionText(vote), voters.add(voter));
    if (vote.members.every((id) => voters.has(id))) this.#store({ ...vote, state: "skipped" });
  }

  #find(place: CommandPosition): SkipVote | undefined {
    return this.#votes.find((vote) => comparePositions(vote, place) === 0);
  }

  #store(vote: SkipVote): void {
    const votes = [...this.#votes.filter((other) => comparePositions(other, vote) !== 0), vote];
    if (votes.length <= SKIP_VOTES_MAX && this.#ports.save(votes, vote)) this.#votes = votes;
  }

  #send(to: NodeId, place: CommandPosition, members: readonly NodeId[], wantsReply: boolean): void {
    const { index, command } = place;
    const state = this.stateOf(place);
    if (state === null) return;
    this.#ports.send(to, { kind: "skipState", index, command, members, state, wantsReply });
  }
}

/** The entry as it is applied, replicated and archived. The copy in this node's log does not change. */
export function withoutSkipped(entry: Entry, votes: readonly SkipVote[]): Entry {
  let result = entry;
  for (const { index, command, state } of votes) {
    if (index === entry.index && state === "skipped") result = withoutCommand(result, command);
  }
  return result;
}
