/**
 * Membership writes as log records. A record's first argument is its kind, and the second is JSON, which is validated
 * when it is applied. Each writer may make only these writes:
 *
 *   a member, about itself              announce
 *   a member, for a joining node        join
 *   an operator, through any node       change, cancel, priority
 *   the leader itself                   begin, phase, drop, alarm
 *
 * The leader's writes are in entries of BatchKind.Leader, which other nodes cannot forward to it.
 */
import type { NodeId } from "@ferrite/raft";
import { z } from "zod";
import type { ChangeKind, ChangePhase, MemberRecord } from "./member-record.ts";
import {
  addressSchema,
  alarmKindSchema,
  changeKindSchema,
  nameSchema,
  nodeIdSchema,
  phaseSchema,
  prioritySchema,
  reasonSchema,
  recordSchema,
} from "./member-schema.ts";

/** A member's update of its own record. */
export interface AnnounceWrite {
  readonly write: "announce";
  readonly record: MemberRecord;
}

export interface JoinWrite {
  readonly write: "join";
  readonly record: MemberRecord;
  /** The member that received the request admits it without an invitation. */
  readonly anybody: boolean;
}

/** A change that an operator requests. */
export interface AskedChange {
  readonly write: "change";
  readonly kind: ChangeKind;
  readonly name: string;
  /** REPLACE ... BY; null for the same name on a new disk. */
  readonly newcomer: string | null;
  /** ADD ... ADDRESS: the node must join from this address. */
  readonly address: string | null;
  readonly asLearner: boolean;
}

export interface PriorityWrite {
  readonly write: "priority";
  readonly name: string;
  readonly priority: number;
}

export type OperatorMemberWrite = AskedChange | { readonly write: "cancel" } | PriorityWrite;
export type MemberWrite = AnnounceWrite | JoinWrite | OperatorMemberWrite;

/**
 * A change that the leader starts for a join request. With the phase "refused", it records that the node cannot be
 * admitted.
 */
export interface BegunChange {
  readonly write: "begin";
  readonly kind: ChangeKind;
  readonly name: string;
  readonly target: NodeId;
  readonly replaces: NodeId | null;
  readonly phase: ChangePhase;
  readonly reason: string | null;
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
  const parsed = memberWriteSchema.safeParse(parseJson(text));
  return parsed.success ? parsed.data : null;
}

/** Returns null for invalid input. */
export function readLeaderWrite(text: string): LeaderMemberWrite | null {
  const parsed = leaderWriteSchema.safeParse(parseJson(text));
  return parsed.success ? parsed.data : null;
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
