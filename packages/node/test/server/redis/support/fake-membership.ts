/** A fake membership control. A test sets its state and inspects its calls. */
import { FEATURE_LEVEL_MAX } from "../../../../src/engine/feature-level.ts";
import type { MemberAlarm, MemberChange } from "../../../../src/engine/membership/member.ts";
import type {
  ReplicatedMembers,
  MemberOutcome,
  MemberStatus,
} from "../../../../src/cluster/replica/members/replicated-members.ts";
import type { MemberWrite } from "../../../../src/engine/membership/member-writes.ts";

export class FakeMembership {
  members: MemberStatus[] = [];
  lastChange: MemberChange | null = null;
  alarmList: MemberAlarm[] = [];
  level = FEATURE_LEVEL_MAX;
  goal: number | null = null;
  /** The proposals so far, with their users. */
  asked: { readonly write: MemberWrite; readonly actorId: number | null }[] = [];
  /** The outcome of every proposal. */
  outcome: MemberOutcome = { ok: true, changeId: 1 };
  follows: {
    readonly request: Parameters<ReplicatedMembers["follow"]>[0];
    readonly done: (change: MemberChange | null) => void;
  }[] = [];

  all(): readonly MemberStatus[] {
    return this.members;
  }
  founders(): readonly MemberStatus[] {
    return this.members;
  }
  change(): MemberChange | null {
    return this.lastChange;
  }
  featureLevel(): number {
    return this.level;
  }
  alarms(): readonly MemberAlarm[] {
    return this.alarmList;
  }
  goalIndex(): number | null {
    return this.goal;
  }
  propose(
    write: MemberWrite,
    actorId: number | null,
    done: (outcome: MemberOutcome) => void,
  ): void {
    this.asked.push({ write, actorId });
    setImmediate(() => done(this.outcome));
  }
  follow(
    request: Parameters<ReplicatedMembers["follow"]>[0],
    done: (change: MemberChange | null) => void,
  ): () => void {
    this.follows.push({ request, done });
    return () => undefined;
  }
}
