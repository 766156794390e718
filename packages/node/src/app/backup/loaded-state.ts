/**
 * A state machine without a node: filled from a snapshot's bytes, brought on by entries of the log. By the same code as in a
 * node, so that what comes out is what the cluster had at that position.
 */
import type { Configuration, Entry, Index, Term } from "@ferrite/raft";
import { createCommandTable } from "../../engine/commands/all-commands.ts";
import type { Member } from "../../engine/membership/member.ts";
import { accessPorts } from "../startup/boot/access-ports.ts";
import { keyspaceSeed } from "../startup/identity/identity.ts";
import type { ApplyListener } from "../../engine/state-machine/apply-listener.ts";
import { SnapshotReader } from "../../engine/state-machine/snapshot-format.ts";
import { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { sha1 } from "../../platform/os/sha1.ts";

/** An error may quote what a client has written. */
const UNPRINTABLE = /\p{Cc}/gu;

/** Tells the person who restores; the work goes on. */
export type Warn = (text: string) => void;

/** Nobody waits for anything here. Behind a command that throws it goes on as a node does, but has no other state to compare with. */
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

export interface StatePosition {
  readonly index: Index;
  readonly term: Term;
  readonly configuration: Configuration;
}

/** Empty, as the cluster of that id began. */
export function emptyState(
  clusterId: string,
  configuration: Configuration,
  founders: readonly Member[] = [],
): StateMachine {
  const table = createCommandTable();
  return new StateMachine({
    commands: table,
    sha1,
    hashSeed: keyspaceSeed(clusterId),
    configuration,
    members: founders,
    access: accessPorts(table),
  });
}

/** Takes the pieces of a snapshot's body. @throws ReplicaError, KeyspaceError when they are none */
export async function loadState(
  machine: StateMachine,
  at: StatePosition,
  pieces: AsyncIterable<Buffer>,
): Promise<void> {
  const reader = new SnapshotReader(machine.keyspace, (header) =>
    machine.restoreHeader(header, at),
  );
  for await (const piece of pieces) reader.write(piece);
  reader.end();
}

/** Applies what follows on the state; entries that it has already are passed over. */
export function replay(machine: StateMachine, entries: Iterable<Entry>, warn: Warn): void {
  for (const entry of entries) {
    if (entry.index > machine.appliedIndex) machine.apply(entry, replayListener(entry, warn));
  }
}
