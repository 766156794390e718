/** Connects a node's cold tier to the real clock, disk and peer links while the node starts. */
import type { ColdStore, FileSystem } from "@ferrite/storage";
import type { Logger } from "pino";
import { noteCorruptSegment, takeCorruptSegment } from "../../../cluster/disk-repair/distrust.ts";
import { ColdTier } from "../../../cluster/replica/tiering/cold-tier.ts";
import { ReplayGate } from "../../../cluster/replica/tiering/replay-gate.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { NodeIdentity } from "../../../engine/membership/member.ts";
import { linkedMembers } from "../../../engine/membership/membership-service.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import type { NodeSafeMode } from "../safe-mode/node-safe-mode.ts";
import type { ClusterLinks } from "./join-cluster.ts";
import { scrubPosition } from "./scrub-position.ts";
import type { ReplicaSignals } from "./replica-signals.ts";

export interface ColdStartOptions {
  readonly config: NodeConfig;
  readonly identity: NodeIdentity;
  readonly fileSystem: FileSystem;
  readonly links: ClusterLinks;
  readonly table: WriteLookup;
  readonly logger: Logger;
  readonly safeMode: NodeSafeMode;
}

export function openColdTier(
  options: ColdStartOptions,
  store: ColdStore,
  signals: ReplicaSignals,
): ColdTier {
  const { config, fileSystem, logger } = options;
  let notedId = 0;
  return new ColdTier({
    nodeId: options.identity.id,
    store,
    transport: options.links.network,
    monotonicMs: () => performance.now(),
    scrubPosition: scrubPosition(config.dataDir, logger),
    events: {
      coldSegment: (...report) => signals.coldSegment(...report),
      coldDirectoryFailed: (err) =>
        logger.error({ err }, "the directory of cold values cannot be listed"),
      failed: (error) => signals.failed(error),
      blockingReadFailed: ({ id }, isLost) => {
        // A command that needs a lost value stops every node, and only safe mode can skip it.
        if (!isLost) options.safeMode.recorder.commandExcused();
        if (id === notedId) return;
        notedId = id;
        try {
          noteCorruptSegment(fileSystem, config.dataDir, id);
        } catch (err) {
          logger.error({ err, segment: id }, "could not note a corrupt segment for the next start");
        }
      },
    },
  });
}

/** `machine` must hold the state of the newest snapshot. */
export function beginColdReplay(
  options: ColdStartOptions,
  cold: ColdTier,
  machine: StateMachine,
): ReplayGate {
  const { config, links } = options;
  const gate = new ReplayGate(cold, machine, {
    commands: options.table,
    maxMemoryBytes: config.maxMemoryBytes,
    monotonicMs: () => performance.now(),
    after: (delayMs, run) => void setTimeout(run, delayMs),
    connect: (onPayload) => {
      links.network.setMembers({ ...linkedMembers(machine.members, false), isBehind: true });
      // Raft is not running, so to the other members this node is still down.
      const events = { onPayload, onConnected: () => undefined, onDisconnected: () => undefined };
      links.activate(events, () => Date.now());
    },
  });
  cold.restored(takeCorruptSegment(options.fileSystem, config.dataDir));
  return gate;
}
