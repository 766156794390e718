/**
 * Limits on voting. A node votes only if some configuration in some log has listed it as a voter (O07). A node whose
 * log was corrupted never votes for a candidate that is behind its former log (R58), because that vote could lose an
 * entry that the node had acknowledged.
 */
import {
  decodeConfiguration,
  EntryKind,
  type Entry,
  type LogPosition,
  type Message,
} from "@ferrite/raft";
import { Violation, type Invariant, type NodeFacts } from "./observer.ts";

export class VotesInBounds implements Invariant {
  readonly #everVoter: Set<string>;
  /** The last log position in each vote request, by voter, candidate and term. */
  readonly #asked: Map<string, LogPosition> = new Map();

  constructor(founders: readonly string[]) {
    this.#everVoter = new Set(founders);
  }

  logWritten(_node: NodeFacts, _log: unknown, entries: readonly Entry[]): void {
    for (const { kind, data } of entries) {
      if (kind !== EntryKind.Configuration) continue;
      const { voters, votersOutgoing } = decodeConfiguration(data);
      for (const id of [...voters, ...votersOutgoing]) this.#everVoter.add(id);
    }
  }

  delivered(from: string, to: string, message: Message): void {
    if (message.kind !== "voteRequest") return;
    const { lastIndex: index, lastTerm: term } = message;
    this.#asked.set(`${to} ${from} ${message.term}`, { index, term });
  }

  /** `floor` is the end of the voter's log before corruption, or null if the log is intact. */
  sent(from: string, to: string, message: Message, floor: LogPosition | null): void {
    if (message.kind !== "voteResponse" || !message.granted) return;
    if (!this.#everVoter.has(from)) {
      throw new Violation(
        "votes in bounds",
        `${from} votes in term ${message.term} but was never a voter`,
      );
    }
    const candidate = this.#asked.get(`${from} ${to} ${message.term}`);
    if (floor === null || candidate === undefined || !isBefore(candidate, floor)) return;
    throw new Violation(
      "votes in bounds",
      `${from} votes for a log up to ${candidate.index}.${candidate.term}, but its own log once reached ${floor.index}.${floor.term}`,
    );
  }
}

function isBefore(left: LogPosition, right: LogPosition): boolean {
  return left.term < right.term || (left.term === right.term && left.index < right.index);
}
