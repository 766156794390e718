/**
 * A standalone state machine that loads a snapshot and replays log entries. It runs the same code as a node, so the
 * result is the cluster's state at that position.
 */
import type { SnapshotMeta, Configuration, Entry } from "@ferrite/raft";
import type { ColdSegment, ColdValues, RestoreOptions } from "@ferrite/storage";
import { createCommandTable } from "../../server/commands/all-commands.ts";
import type { Member } from "../../engine/membership/member.ts";
import { accessPorts } from "../startup/boot/access-ports.ts";
import { keyspaceSeed } from "../startup/identity/identity.ts";
import type { ApplyListener } from "../../engine/state-machine/apply-listener.ts";
import { readRecords } from "../export/state-head.ts";
import { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { sha1 } from "../../platform/os/sha1.ts";
import { OverBudget } from "../../engine/commands/views/budget-view.ts";
import { FEATURE_LEVEL_MAX } from "../../engine/feature-level.ts";
import { Decoder, LOG_LIMITS } from "../../engine/resp/decoder.ts";
import { RespReply } from "../../engine/resp/encoder.ts";
import { encodeHeader } from "../../engine/state-machine/snapshot-format.ts";
import {
  SLICE_BYTES,
  SLICE_SLOTS,
  SliceBytes,
} from "../../cluster/replica/snapshots/snapshot-taker.ts";
import { ApplyContext } from "../../engine/state-machine/apply-context.ts";

/** An error message may quote client data. */
const UNPRINTABLE = /\p{Cc}/gu;

/** Reports a problem to the operator without stopping the restore. */
export type Warn = (text: string) => void;

/**
 * Continues after a command that throws, as a node does, but warns because there is no other replica to compare the
 * result with.
 */
export function replayListener({ index }: Entry, warn: Warn): ApplyListener {
  return {
    batch: () => null,
    commandThrew: (name, error) =>
      warn(
        `${name} at index ${index} threw an exception and may be partly applied ` +
          `(${String(error).replaceAll(UNPRINTABLE, "?")}): this is a defect, please report it`,
      ),
    expired: () => undefined,
    usersChanged: () => undefined,
    membersChanged: () => undefined,
  };
}

/** The initial state of the cluster with this ID. */
export function emptyState(
  clusterId: string,
  configuration: Configuration,
  founders: readonly Member[] = [],
  coldValues?: ColdValues,
): StateMachine {
  const table = createCommandTable();
  return new StateMachine({
    commands: table,
    sha1,
    hashSeed: keyspaceSeed(clusterId),
    configuration,
    members: founders,
    access: accessPorts(table),
    coldValues,
  });
}

/** The state of a group before its first entry. */
export function foundedState(
  clusterId: string,
  founders: readonly Member[],
  coldValues: ColdValues,
): StateMachine {
  const configuration = { ...NO_MEMBERS, voters: founders.map(({ id }) => id) };
  return emptyState(clusterId, configuration, founders, coldValues);
}

/** A snapshot of the state, which must not change while it is read. */
export async function* snapshotOf(machine: StateMachine): AsyncGenerator<Buffer> {
  const walk = machine.keyspace.beginSnapshot();
  yield encodeHeader(machine.header());
  const slice = new SliceBytes(2 * SLICE_BYTES);
  for (let isDone = false; !isDone;) {
    isDone = walk.step(slice, { slots: SLICE_SLOTS, bytes: SLICE_BYTES });
    if (isDone || slice.length >= SLICE_BYTES) yield slice.take();
  }
}

/** The segments that a snapshot of this state would name. */
export function sealedSegments({ keyspace }: StateMachine): readonly ColdSegment[] {
  return Array.from(keyspace.cold.segments.sealed.values(), ({ segment }) => segment);
}

/** Loads a snapshot's body. @throws ReplicaError, KeyspaceError */
export function loadState(
  machine: StateMachine,
  at: Omit<SnapshotMeta, "sizeBytes">,
  pieces: AsyncIterable<Buffer>,
  options: RestoreOptions = {},
): Promise<void> {
  const records = machine.keyspace.restore(options);
  return readRecords(pieces, records, (header) => machine.restoreHeader(header, at));
}

/** Skips the entries that are already applied. */
export function replay(machine: StateMachine, entries: Iterable<Entry>, warn: Warn): void {
  for (const entry of entries) {
    if (entry.index > machine.appliedIndex) machine.apply(entry, replayListener(entry, warn));
  }
}

// A private state in memory, on which a tool finds out whether a cluster would accept a write.

const NO_MEMBERS = { voters: [], votersOutgoing: [], learners: [], learnersNext: [] };

/** It has the default settings and the newest feature level. */
export class ScratchState {
  readonly #table = createCommandTable();
  readonly #decoder = new Decoder(LOG_LIMITS);
  readonly #reply = new RespReply();
  readonly #machine = emptyState("scratch", NO_MEMBERS);
  readonly #context: ApplyContext;

  constructor() {
    const { members, keyspace } = this.#machine;
    members.restore({ ...members.record(), level: FEATURE_LEVEL_MAX });
    this.#context = new ApplyContext(keyspace, this.#reply, this.#machine);
  }

  /** Runs one encoded write. Returns the text of its error, or null if it succeeds. */
  write(request: Buffer, nowMs: number): string | null {
    const context = this.#context;
    const { argv } = context;
    this.#decoder.decode(request, 0, request.length, argv);
    const command = this.#table.lookup(argv);
    if (command === null) return this.#table.refusal(argv);
    if (command.kind !== "write") return `ERR ${command.name} is not a write`;
    context.nowMs = nowMs;
    this.#machine.keyspace.makeRoom();
    try {
      this.#machine.budget.admit(command.cost, argv, nowMs);
      command.run(context);
    } catch (error) {
      if (!(error instanceof OverBudget)) throw error;
      this.#reply.error(error.replyText);
    }
    const reply = this.#reply.takePending().toString("latin1");
    return reply.startsWith("-") ? reply.slice(1).trimEnd() : null;
  }
}
