import type { Replica } from "../../../cluster/replica/replica.ts";
import type { ProbeService } from "../../../cluster/failure-detector/probe-service.ts";
import type { JoinedNode, RunningReplica } from "../boot/open-replica.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { LiveReplicaView } from "./live-replica-view.ts";
/** A node whose replica is open. The wiring in this folder connects further components to it. */
export interface RunningNode extends JoinedNode {
  readonly running: RunningReplica;
  readonly replica: Replica;
  /** Null if the failure detector is off. */
  readonly probes: ProbeService | null;
  readonly view: LiveReplicaView;
  readonly audit: AuditService;
}
