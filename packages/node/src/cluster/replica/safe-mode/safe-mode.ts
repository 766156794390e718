/**
 * Safe mode: a node that has crashed repeatedly while applying one command (the "suspect") stops its replay before that
 * command, until the members vote to skip it or it is retried.
 */
import type { Entry, NodeId } from "@ferrite/raft";
import type { RecoveredLog } from "@ferrite/storage";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { ApplyProgress } from "./apply-progress.ts";
import { comparePositions, positionText, type CommandPosition } from "./command-position.ts";
import { describeCommand, type LogRest } from "./logged-command.ts";
import { LostValues, type LostValueVerdict } from "./lost-values.ts";
import {
  SKIP_VOTES_MAX,
  SkipVotes,
  withoutSkipped,
  type SkipMessage,
  type SkipState,
  type SkipVote,
  type SkipVotesPorts,
} from "./skip-votes.ts";

const SAFE_MODE_DEATHS = 2;
const ASK_INTERVAL_MS = 200;
/** A member that has not replied for this long counts as unreachable. */
export const REPLY_AGE_MS_MAX = 2000;
/** A command that cannot be skipped is retried after this long, so that probes and operators can see its name first. */
export const AUTOMATIC_RETRY_MS = 10_000;

export interface SafeModePorts extends Omit<SkipVotesPorts, "progress"> {
  /** How long a node that applies nothing can still bring client writes into the log. */
  readonly lateWriteMsMax: number;
  monotonicMs(): number;
  machine(): StateMachine;
  /** Whether this process or an earlier one has finished the command. */
  hasFinished(place: CommandPosition): boolean;
  /** The node has entered safe mode. Call `tick` until `isHolding` is false, and then `resume`. */
  entered(command: LogRest, resume: (error: Error | null) => void): void;
}

interface Hold {
  readonly command: LogRest;
  readonly sinceMs: number;
  readonly members: readonly NodeId[];
  readonly replies: Map<NodeId, { readonly state: SkipState; readonly atMs: number }>;
}

export class SafeMode {
  readonly votes: SkipVotes;
  readonly #ports: SafeModePorts;
  readonly #lostValues: LostValues;
  #suspect: ApplyProgress["suspect"];
  #hold: Hold | null = null;
  #askedAtMs = -Infinity;

  constructor({ suspect }: ApplyProgress, votes: readonly SkipVote[], ports: SafeModePorts) {
    this.#ports = ports;
    this.#suspect = suspect !== null && suspect.deaths >= SAFE_MODE_DEATHS ? suspect : null;
    this.votes = new SkipVotes(votes, { ...ports, progress: (place) => this.#progress(place) });
    this.#lostValues = new LostValues(this.votes, ports.nodeId, () => ports.monotonicMs());
  }

  get isHolding(): boolean {
    return this.#hold !== null;
  }

  /** Extends the part of the log that is replayed before Raft starts, so that it includes the suspect. That entry is known to be committed. */
  planReplay(recovered: RecoveredLog): RecoveredLog {
    const { entries, left } = recovered;
    this.#lostValues.recoveredIndex = (entries.at(-1) ?? left?.ends.at(-1))?.index ?? 0;
    const count = entries.findIndex((entry) => this.#suspectIn(entry) !== undefined) + 1;
    if (count === 0) return recovered;
    const early = entries.slice(0, count);
    const ends = [...(left?.ends ?? []), ...early]
      .filter(({ term }, at, all) => all[at + 1]?.term !== term)
      .map(({ index, term }) => ({ index, term }));
    const sizeBytes = early.reduce((sum, { data }) => sum + data.length, left?.sizeBytes ?? 0);
    return { ...recovered, left: { ends, sizeBytes }, entries: entries.slice(count) };
  }

  /** Replay calls this before each entry. Returns true if it must wait for `resume`. `tail` is the newest part of the log. */
  holds(entry: Entry, tail: readonly Entry[], resume: (error: Error | null) => void): boolean {
    const place = this.votes.undecidedIn(entry) ?? this.#suspectIn(entry);
    if (place === undefined) return false;
    const command = describeCommand(entry, place.command, tail, this.#ports.machine());
    this.#hold = {
      command,
      sinceMs: this.#ports.monotonicMs(),
      members: this.#members(),
      replies: new Map(),
    };
    this.#ports.entered(command, resume);
    return true;
  }

  /** The entry without its skipped commands, or null while a vote on it is undecided. */
  admit(entry: Entry): Entry | null {
    const { votes } = this;
    if (votes.all.length === 0) return entry;
    return votes.undecidedIn(entry) === undefined ? withoutSkipped(entry, votes.all) : null;
  }

  /** Like `admit`, for entries that leave this node. The result ends before the first undecided entry. */
  admitAll(entries: readonly Entry[]): readonly Entry[] {
    if (this.votes.all.length === 0) return entries;
    const admitted: Entry[] = [];
    for (const entry of entries) {
      const next = this.admit(entry);
      if (next === null) break;
      admitted.push(next);
    }
    return admitted;
  }

  /** The next entry's command needs a cold value that no member has supplied. This may start a vote on skipping it. */
  lacksValue(place: CommandPosition): LostValueVerdict {
    return this.#lostValues.judge(place, this.#members());
  }

  receive(from: NodeId, message: SkipMessage): void {
    this.#lostValues.receive(from, message);
    const hold = this.#hold;
    if (hold !== null && comparePositions(message, hold.command.place) === 0) {
      hold.replies.set(from, { state: message.state, atMs: this.#ports.monotonicMs() });
    }
    this.votes.receive(from, message);
  }

  tick(): void {
    if (this.#hold === null && this.votes.all.length === 0) return;
    const nowMs = this.#ports.monotonicMs();
    if (nowMs - this.#askedAtMs < ASK_INTERVAL_MS) return;
    this.#askedAtMs = nowMs;
    this.votes.pursue();
    const hold = this.#hold;
    if (hold === null) return;
    const state = this.votes.stateOf(hold.command.place);
    if (state === "voted") return;
    const isRetryDue =
      nowMs - hold.sinceMs >= AUTOMATIC_RETRY_MS && this.#appliedBy(hold).length > 0;
    if (state === "skipped" || isRetryDue) this.#release(hold);
    else this.votes.ask(hold.command.place, hold.members);
  }

  /** Carries out an operator's request. Returns why it is refused, or null. A skip is then put to the vote. */
  request(action: "skip" | "retry", place: CommandPosition): string | null {
    const hold = this.#hold;
    if (hold === null) return "this node is not in safe mode";
    if (comparePositions(place, hold.command.place) !== 0) {
      return `this node is stopped at ${positionText(hold.command.place)}, not at ${positionText(place)}`;
    }
    const state = this.votes.stateOf(place);
    if (state === "voted" || state === "skipped") {
      return action === "skip" ? null : "this node has already voted to skip the command";
    }
    if (action === "skip") return this.#proposeSkip(hold);
    this.#release(hold);
    return null;
  }

  /** The checks spare the members a vote that would fail or stay undecided. Safety rests on the vote itself. */
  #proposeSkip(hold: Hold): string | null {
    const { place } = hold.command;
    const applied = this.#appliedBy(hold);
    if (applied.length > 0) {
      const evidence = this.#hasLateWrites(hold)
        ? "clients continued to write long after the command, so a member has applied it"
        : `the command was already applied by ${this.#names(applied)}`;
      return `${evidence}; skipping it could lose an acknowledged write`;
    }
    const oldestMs = this.#ports.monotonicMs() - REPLY_AGE_MS_MAX;
    const silent = hold.members.filter(
      (id) => id !== this.#ports.nodeId && (hold.replies.get(id)?.atMs ?? -Infinity) < oldestMs,
    );
    if (silent.length > 0) {
      return (
        `no reply from ${this.#names(silent)}, which may have applied the command; every member ` +
        "must run this version and respond, so restart any that are down or hang"
      );
    }
    this.votes.vote(place, hold.members);
    if (this.votes.stateOf(place) === "voted") return null;
    return `the vote could not be stored: the disk failed, or it holds the maximum of ${SKIP_VOTES_MAX} votes`;
  }

  #members(): readonly NodeId[] {
    const { members, configuration } = this.#ports.machine();
    const { voters, votersOutgoing, learners } = configuration;
    const recorded = members.all().map(({ record }) => record.id);
    return [...new Set([...recorded, ...voters, ...votersOutgoing, ...learners])];
  }

  #appliedBy({ command, members, replies }: Hold): readonly NodeId[] {
    return members.filter((id) => {
      const isSelf = id === this.#ports.nodeId;
      const state = isSelf ? this.votes.stateOf(command.place) : replies.get(id)?.state;
      return state === "applied" || state === "refused";
    });
  }

  #progress(place: CommandPosition): ReturnType<SkipVotesPorts["progress"]> {
    const { appliedIndex, isWithinEntry, awaited } = this.#ports.machine();
    // This asks about the present state, whatever an earlier process has applied. See lost-values.ts.
    if (place.command === 0) return appliedIndex >= place.index ? "applied" : "pending";
    if (appliedIndex >= place.index || this.#ports.hasFinished(place)) return "applied";
    const hold = this.#hold;
    if (hold?.command.place.index === place.index && this.#hasLateWrites(hold)) return "applied";
    // A command that awaits a value was rolled back, and every vote is considered before it runs again.
    if (awaited?.command === place.command && awaited.isUndone) return "pending";
    return isWithinEntry && appliedIndex + 1 === place.index ? null : "pending";
  }

  /** Earlier releases kept no progress record, so their log is the only evidence that a member got past the command. */
  #hasLateWrites({ command }: Hold): boolean {
    return command.lastTimeMs - command.timeMs > this.#ports.lateWriteMsMax;
  }

  #suspectIn({ index, term }: Entry): CommandPosition | undefined {
    const suspect = this.#suspect;
    if (suspect === null || suspect.index !== index || suspect.term !== term) return undefined;
    return this.votes.stateOf(suspect) === "skipped" ? undefined : suspect;
  }

  #release({ command }: Hold): void {
    const suspect = this.#suspect;
    if (suspect !== null && comparePositions(suspect, command.place) === 0) this.#suspect = null;
    this.#hold = null;
  }

  #names(ids: readonly NodeId[]): string {
    const { members } = this.#ports.machine();
    return ids.map((id) => members.get(id)?.record.name ?? id).join(", ");
  }
}
