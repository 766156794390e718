/**
 * Membership writes as log records. A record's first argument is its kind, and the second is JSON, which is validated
 * when it is applied. Each writer may make only these writes:
 *
 *   a member, about itself              announce
 *   a member, for a joining node        join
 *   an operator, through any node       change, cancel, priority
 *   the leader itself                   begin, phase, drop, alarm
 *
 * The leader's writes are in entries of BatchKind.Leader, which other nodes cannot forward to it. The membership in a
 * snapshot is validated with the same schemas of fields.
 */
import type { NodeId } from "@ferrite/raft";
import { z } from "zod";
import {
  CHANGE_PHASES,
  CHANGE_KINDS,
  isNodeId,
  type ChangePhase,
  type MemberRecord,
  type MemberAlarm,
  type MemberChange,
} from "./member.ts";
import * as limits from "./limits.ts";

/** A member's record with internal bookkeeping. */
export interface MemberEntry {
  readonly record: MemberRecord;
  /** The priority that the member's settings last announced. An operator's PRIORITY holds until this changes. */
  readonly announcedPriority: number;
  /** The ID of the change that added it; 0 for initial members. Of two nodes with one name, the higher is newer. */
  readonly since: number;
  /** The node joined with a change that was abandoned. */
  readonly isLeaving: boolean;
}

/** A node that asks to join. */
export interface Joiner {
  readonly record: MemberRecord;
  /** The member that received the request admits it without an invitation. */
  readonly anybody: boolean;
  readonly sinceMs: number;
}

/** The membership as stored in a snapshot. */
export interface MembersSnapshot {
  readonly seats: readonly MemberEntry[];
  readonly joiners: readonly Joiner[];
  /** Oldest first. */
  readonly removed: readonly (readonly [id: string, name: string])[];
  readonly change: MemberChange | null;
  readonly lastChangeId: number;
  readonly level: number;
  /** The release that raised the level, and so certainly supports it. */
  readonly levelVersion: string;
  readonly alarms: readonly MemberAlarm[];
}

const count = z.int().min(0);
const printable = (lengthMax: number): z.ZodString =>
  z
    .string()
    .min(1)
    .max(lengthMax)
    .regex(/^[\x21-\x7e]+$/, "not printable");

const nodeIdSchema = z.string().refine(isNodeId, "not a node id");
export const nameSchema: z.ZodType<string> = printable(limits.NAME_LENGTH_MAX);
export const addressSchema: z.ZodType<string> = printable(limits.ADDRESS_LENGTH_MAX);
const prioritySchema = z.int().min(0).max(limits.PRIORITY_MAX);
const versionSchema = z.string().max(limits.VERSION_LENGTH_MAX);
const levelSchema = z.int().min(0).max(1_000_000);
const reasonSchema = z.string().max(limits.REASON_LENGTH_MAX);
const alarmKindSchema = printable(limits.ALARM_KIND_LENGTH_MAX);

const recordSchema: z.ZodType<MemberRecord> = z.object({
  id: nodeIdSchema,
  name: nameSchema,
  peerAddress: z.string().max(limits.ADDRESS_LENGTH_MAX),
  clientAddress: z.string().max(limits.ADDRESS_LENGTH_MAX),
  tlsAddress: z.string().max(limits.ADDRESS_LENGTH_MAX).nullable(),
  priority: prioritySchema,
  featureLevel: levelSchema,
  version: versionSchema,
});

const changeKindSchema = z.enum(CHANGE_KINDS);

const phaseSchema = z.enum(CHANGE_PHASES);

const changeSchema: z.ZodType<MemberChange> = z.object({
  id: count,
  kind: changeKindSchema,
  name: nameSchema,
  target: nodeIdSchema.nullable(),
  replaces: nodeIdSchema.nullable(),
  asLearner: z.boolean(),
  newcomer: nameSchema.nullable(),
  address: addressSchema.nullable(),
  phase: phaseSchema,
  reason: reasonSchema.nullable(),
  startedMs: z.number(),
});

const seatSchema = z.object({
  record: recordSchema,
  announcedPriority: prioritySchema,
  since: count,
  isLeaving: z.boolean(),
});
const joinerSchema = z.object({ record: recordSchema, anybody: z.boolean(), sinceMs: z.number() });
const alarmSchema = z.object({
  kind: alarmKindSchema,
  nodeId: nodeIdSchema,
  text: reasonSchema,
  sinceMs: z.number(),
});

/** Validates the membership in a snapshot. */
export const snapshotSchema: z.ZodType<MembersSnapshot> = z.object({
  seats: z.array(seatSchema).max(2 * limits.MEMBERS_MAX),
  joiners: z.array(joinerSchema).max(limits.JOINERS_MAX),
  removed: z.array(z.tuple([nodeIdSchema, nameSchema])).max(limits.REMOVED_MEMBERS_MAX),
  change: changeSchema.nullable(),
  lastChangeId: count,
  level: levelSchema,
  levelVersion: versionSchema,
  alarms: z.array(alarmSchema).max(limits.ALARMS_MAX),
});

/** A member's update of its own record. */
export interface AnnounceWrite {
  readonly write: "announce";
  readonly record: MemberRecord;
}

export interface JoinWrite extends Omit<Joiner, "sinceMs"> {
  readonly write: "join";
}

/** A change that an operator requests. */
export interface AskedChange extends Pick<MemberChange, "kind" | "name" | "address" | "asLearner"> {
  readonly write: "change";
  /** REPLACE ... BY; null for the same name on a new disk. */
  readonly newcomer: string | null;
}

export type OperatorMemberWrite =
  | AskedChange
  | { readonly write: "cancel" }
  | { readonly write: "priority"; readonly name: string; readonly priority: number };
export type MemberWrite = AnnounceWrite | JoinWrite | OperatorMemberWrite;

/**
 * A change that the leader starts for a join request. With the phase "refused", it records that the node cannot be
 * admitted.
 */
export interface BegunChange extends Pick<
  MemberChange,
  "kind" | "name" | "replaces" | "phase" | "reason"
> {
  readonly write: "begin";
  readonly target: NodeId;
}

export interface PhaseStep {
  readonly write: "phase";
  readonly changeId: number;
  readonly from: ChangePhase;
  readonly to: ChangePhase;
  /** Null keeps the current target. */
  readonly target: NodeId | null;
  readonly reason: string | null;
}

export interface AlarmWrite {
  readonly write: "alarm";
  readonly kind: string;
  readonly nodeId: NodeId;
  /** Null clears the alarm. */
  readonly text: string | null;
}

/** Writes that only the leader makes. `drop` forgets a join request, or a node of an abandoned change. */
export type LeaderMemberWrite =
  | BegunChange
  | PhaseStep
  | { readonly write: "drop"; readonly id: NodeId }
  | AlarmWrite;

const memberWriteSchema: z.ZodType<MemberWrite> = z.discriminatedUnion("write", [
  z.object({ write: z.literal("announce"), record: recordSchema }),
  z.object({ write: z.literal("join"), record: recordSchema, anybody: z.boolean() }),
  z.object({
    write: z.literal("change"),
    kind: changeKindSchema,
    name: nameSchema,
    newcomer: nameSchema.nullable(),
    address: addressSchema.nullable(),
    asLearner: z.boolean(),
  }),
  z.object({ write: z.literal("cancel") }),
  z.object({ write: z.literal("priority"), name: nameSchema, priority: prioritySchema }),
]);

const leaderWriteSchema: z.ZodType<LeaderMemberWrite> = z.discriminatedUnion("write", [
  z.object({
    write: z.literal("begin"),
    kind: changeKindSchema,
    name: nameSchema,
    target: nodeIdSchema,
    replaces: nodeIdSchema.nullable(),
    phase: phaseSchema,
    reason: reasonSchema.nullable(),
  }),
  z.object({
    write: z.literal("phase"),
    changeId: z.int().min(1),
    from: phaseSchema,
    to: phaseSchema,
    target: nodeIdSchema.nullable(),
    reason: reasonSchema.nullable(),
  }),
  z.object({ write: z.literal("drop"), id: nodeIdSchema }),
  z.object({
    write: z.literal("alarm"),
    kind: alarmKindSchema,
    nodeId: nodeIdSchema,
    text: reasonSchema.nullable(),
  }),
]);

/** ASCII-only JSON, because the arguments of a log record are byte strings. */
export function memberWriteText(write: MemberWrite | LeaderMemberWrite): string {
  return JSON.stringify(write).replaceAll(
    /[\u007f-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** Returns null for invalid input. */
export function readMemberWrite(text: string): MemberWrite | null {
  return memberWriteSchema.safeParse(parseJson(text)).data ?? null;
}

/** Returns null for invalid input. */
export function readLeaderWrite(text: string): LeaderMemberWrite | null {
  return leaderWriteSchema.safeParse(parseJson(text)).data ?? null;
}

/** The command for which the operator needs permission. */
export function commandOf(write: OperatorMemberWrite): string {
  return `ferrite.member|${write.write === "change" ? write.kind : write.write}`;
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}
