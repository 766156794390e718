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
import { z } from "zod";
import {
  CHANGE_PHASES,
  CHANGE_KINDS,
  isNodeId,
  type MemberRecord,
  type MemberChange,
} from "./member.ts";
import * as limits from "./limits.ts";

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

/** A member's record with internal bookkeeping. */
export type MemberEntry = Readonly<z.infer<typeof seatSchema>>;
const seatSchema = z.object({
  record: recordSchema,
  /** The priority that the member's settings last announced. An operator's PRIORITY holds until this changes. */
  announcedPriority: prioritySchema,
  /** The ID of the change that added it; 0 for initial members. Of two nodes with one name, the higher is newer. */
  since: count,
  /** The node joined with a change that was abandoned. */
  isLeaving: z.boolean(),
});

/** A node that asks to join. */
export type Joiner = Readonly<z.infer<typeof joinerSchema>>;
const joinerSchema = z.object({
  record: recordSchema,
  /** The member that received the request admits it without an invitation. */
  anybody: z.boolean(),
  sinceMs: z.number(),
});

const alarmSchema = z.object({
  kind: alarmKindSchema,
  nodeId: nodeIdSchema,
  text: reasonSchema,
  sinceMs: z.number(),
});

/** The membership as stored in a snapshot. */
export type MembersSnapshot = Readonly<z.infer<typeof snapshotSchema>>;
export const snapshotSchema = z.object({
  seats: z.array(seatSchema).max(2 * limits.MEMBERS_MAX),
  joiners: z.array(joinerSchema).max(limits.JOINERS_MAX),
  /** Oldest first. */
  removed: z.array(z.tuple([nodeIdSchema, nameSchema])).max(limits.REMOVED_MEMBERS_MAX),
  change: changeSchema.nullable(),
  lastChangeId: count,
  level: levelSchema,
  /** The release that raised the level, and so certainly supports it. */
  levelVersion: versionSchema,
  alarms: z.array(alarmSchema).max(limits.ALARMS_MAX),
});

type Write<Name> = Extract<MemberWrite | LeaderMemberWrite, { write: Name }>;
/** A member's update of its own record. */
export type AnnounceWrite = Write<"announce">;
export type JoinWrite = Write<"join">;
/** A change that an operator requests. */
export type AskedChange = Write<"change">;
export type OperatorMemberWrite = Write<"change" | "cancel" | "priority">;
/** A change that the leader starts for a join request. With the phase "refused", it records that the node cannot be admitted. */
export type BegunChange = Write<"begin">;
export type PhaseStep = Write<"phase">;
export type AlarmWrite = Write<"alarm">;

export type MemberWrite = Readonly<z.infer<typeof memberWriteSchema>>;
const memberWriteSchema = z.discriminatedUnion("write", [
  z.object({ write: z.literal("announce"), record: recordSchema }),
  z.object({ write: z.literal("join"), record: recordSchema, anybody: z.boolean() }),
  z.object({
    write: z.literal("change"),
    kind: changeKindSchema,
    name: nameSchema,
    /** REPLACE ... BY; null for the same name on a new disk. */
    newcomer: nameSchema.nullable(),
    address: addressSchema.nullable(),
    asLearner: z.boolean(),
  }),
  z.object({ write: z.literal("cancel") }),
  z.object({ write: z.literal("priority"), name: nameSchema, priority: prioritySchema }),
]);

/** Writes that only the leader makes. `drop` forgets a join request, or a node of an abandoned change. */
export type LeaderMemberWrite = Readonly<z.infer<typeof leaderWriteSchema>>;
const leaderWriteSchema = z.discriminatedUnion("write", [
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
    /** Null keeps the current target. */
    target: nodeIdSchema.nullable(),
    reason: reasonSchema.nullable(),
  }),
  z.object({ write: z.literal("drop"), id: nodeIdSchema }),
  z.object({
    write: z.literal("alarm"),
    kind: alarmKindSchema,
    nodeId: nodeIdSchema,
    /** Null clears the alarm. */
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
