/** Wires the state comparison to a replica. */
import type { NodeId, RaftCoreApi } from "@ferrite/raft";
import { ReplicaError } from "../../engine/state-machine/errors.ts";
import type { ReplicaLimits, ReplicaPorts } from "./options.ts";
import type { WriteClient } from "../../engine/state-machine/write-client.ts";
import { StateChecks } from "./checks/state-checks.ts";
import type { StateVoters } from "./checks/state-verdict.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { ServiceState } from "./context/service-state.ts";
import type { ReplicatedMembers } from "./members/replicated-members.ts";

export interface CheckedReplica {
  readonly nodeId: NodeId;
  /** The current state machine. */
  readonly machine: StateMachine;
  readonly core: RaftCoreApi;
  readonly service: ServiceState;
  readonly members: ReplicatedMembers;
}

export function newStateChecks(
  replica: CheckedReplica,
  around: {
    readonly ports: ReplicaPorts;
    submit(bytes: Buffer, userId: number, client: WriteClient): string | null;
    /** Stops the replica with this error. */
    fail(error: Error): void;
  },
  limits: ReplicaLimits,
): StateChecks {
  const { ports } = around;
  return new StateChecks(
    {
      nodeId: replica.nodeId,
      monotonicMs: () => ports.clock.monotonicMs(),
      random: () => ports.random(),
      machine: () => replica.machine,
      leads: () => replica.core.role() === "leader",
      isCaughtUp: () => replica.service.isCaughtUp,
      members: () => votersOf(replica),
      submit: (bytes, userId, client) => around.submit(bytes, userId, client),
      alarm: (alarm) => replica.members.alarm(alarm),
      judged: (verdict) => ports.events.statesCompared?.(verdict),
      // Deferred, because the replica must not stop in the middle of apply.
      diverged: (text) => ports.defer(() => around.fail(new ReplicaError("STATE_DIVERGED", text))),
    },
    limits.stateCheckIntervalMs,
  );
}

/** Uses the applied configuration, so that every node counts the same voters. */
function votersOf({ machine }: CheckedReplica): StateVoters {
  const { voters, votersOutgoing, learners, learnersNext } = machine.configuration;
  return { voters, others: [...votersOutgoing, ...learners, ...learnersNext] };
}
