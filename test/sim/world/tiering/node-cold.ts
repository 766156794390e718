/**
 * The cold tier (the on-disk store of values) of a simulated node, wired as packages/node/src/app/startup/boot/open-replica.ts
 * does.
 */
import {
  ColdTier,
  distrustState,
  noteCorruptSegment,
  ReplayGate,
  ReplicaError,
  takeCorruptSegment,
  type PeerPayload,
  type StateMachine,
} from "@ferrite/node/simulation";
import {
  ColdFiles,
  ScheduledFileSystem,
  type ColdSegment,
  type ColdValues,
} from "@ferrite/storage";
import { DATA_DIRECTORY } from "../node-home.ts";
import { isDiskFault } from "../node-life.ts";
import type { Scheduler } from "../scheduler.ts";
import type { SimNodeOptions } from "../sim-node-options.ts";
import type { SimNode } from "../sim-node.ts";
import type { DiskOperation } from "../virtual-disk.ts";
import type { ColdWatch } from "./cold-watch.ts";
import { COLD_DIRECTORY } from "./segment-paths.ts";

export interface NodeTiering {
  readonly watch: ColdWatch;
  /** The mean duration of one operation on a segment's file. */
  stepMs: number;
}

type Schedule = Pick<Scheduler, "after">;

const SLOWNESS_MAX = 20;
const HUNG_POLL_MS = 50;

export class NodeCold {
  /** `store`, `tier` and `values` belong to the newest process. */
  store!: ColdFiles;
  tier!: ColdTier;
  /** The tier as the state machines see it, with a check of every segment and read. */
  values!: ColdValues;
  /** Called before each operation of the node on its disk. The operation fails if this throws. */
  onOperation: (operation: DiskOperation, path: string) => void = () => {};
  /** The segments whose files a fault has corrupted or deleted. */
  readonly damagedIds: Set<number> = new Set();
  hadReadError = false;
  /** The newest process has stopped because of a cold value. */
  hasStopped = false;
  readonly #node: SimNode;
  readonly #options: SimNodeOptions;
  #isPeeking = false;

  constructor(node: SimNode, options: SimNodeOptions) {
    this.#node = node;
    this.#options = options;
  }

  /** Called when a process starts. Throws disk errors. */
  open(schedule: Schedule, failed: (error: Error) => void): void {
    const node = this.#node;
    const { network, tiering } = this.#options;
    const watch = tiering?.watch;
    this.hasStopped = false;
    const transport = network.transport(node.member.id);
    node.disk.onOperation = (operation, path) => {
      if (this.#isPeeking) return;
      this.onOperation(operation, path);
      watch?.operated(operation, path);
    };
    const files = new ScheduledFileSystem(node.disk, (run) => this.#step(schedule, run));
    this.store = ColdFiles.open(node.disk, { ...this.#place(), files });
    let notedId = 0;
    const tier = new ColdTier({
      nodeId: node.member.id,
      store: this.store,
      transport: {
        // A starting node has no links until it attaches to the network.
        connected: (peer) => transport.connected(node.member.id) && transport.connected(peer),
        send: (to, payload) => {
          if (payload.kind === "segmentRead") watch?.fetches(node, payload);
          return transport.send(to, payload);
        },
      },
      monotonicMs: node.clock.runningMs,
      events: {
        coldSegment: (event, segment) => watch?.reported(node, event, segment),
        coldDirectoryFailed: failed,
        failed,
        blockingReadFailed: ({ id }, isLost) => {
          if (!isLost) node.crashLoop.commandInterrupted();
          if (id === notedId) return;
          notedId = id;
          unlessDiskFails(() => noteCorruptSegment(node.disk, DATA_DIRECTORY, id));
        },
      },
    });
    // A node keeps a peer's corrupt copy if it gets no other, so that peer's fault then explains its failed reads.
    const addImperfect = tier.files.addImperfect.bind(tier.files);
    tier.files.addImperfect = (segment, bytes) => {
      if (watch?.isHit(segment) === true) this.damagedIds.add(segment.id);
      addImperfect(segment, bytes);
    };
    this.tier = tier;
    this.values = watch?.observe(node, tier, () => this.#isPeeking) ?? tier;
  }

  /** `machine` must hold the state of the newest snapshot. */
  beginReplay(machine: StateMachine, schedule: Schedule): ReplayGate {
    const node = this.#node;
    const { network, table, limits, tiering } = this.#options;
    const gate = new ReplayGate(this.tier, machine, {
      commands: table,
      maxMemoryBytes: limits.maxMemoryBytes ?? 0,
      after: (delayMs, run) => schedule.after(delayMs, run),
      connect: (receive) => {
        tiering?.watch.count("replay waits for a segment");
        const { life } = node;
        const onPayload = (from: string, payload: PeerPayload): void => {
          if (life === node.life) receive(from, payload);
        };
        network.attach(node.member.id, {
          timeMs: node.clock.wallMs,
          events: { onPayload, onConnected: () => undefined, onDisconnected: () => undefined },
        });
      },
    });
    tiering?.watch.restored(node, this.tier.segments());
    this.tier.restored(takeCorruptSegment(node.disk, DATA_DIRECTORY));
    return gate;
  }

  /** Runs a read by the simulator itself. No fault affects it, and the node does not notice it. */
  peek<Result>(read: () => Result): Result {
    this.#isPeeking = true;
    try {
      return read();
    } finally {
      this.#isPeeking = false;
    }
  }

  /** The contents of a segment's file, or null if it is missing or cannot be decoded. */
  fileOf(segment: ColdSegment): Buffer | null {
    // Opening a store syncs its directory, so this one is given a directory that seems empty.
    const { disk } = this.#node;
    const unlisted = { open: disk.open.bind(disk), exists: () => true, list: () => [] };
    const store = ColdFiles.open(unlisted as unknown as typeof disk, this.#place());
    try {
      return this.peek(() =>
        store.readSync({ segment, offsetBytes: 0, lengthBytes: segment.sizeBytes }),
      );
    } catch (error) {
      if ((error as { code?: string }).code === undefined) throw error;
      return null;
    }
  }

  /** Whether an injected fault explains that the node stops with this error. */
  explains(error: Error): boolean {
    if (!(error instanceof ReplicaError)) return false;
    const isOfSegment = error.code === "OWN_DISK" || error.code === "STATE_INCOMPLETE";
    return isOfSegment && (this.hadReadError || this.damagedIds.size > 0);
  }

  /** Leaves the marker that makes the next process fetch the whole state, if the error calls for that. */
  stopsAfter(error: Error): void {
    if (!this.explains(error)) return;
    this.hasStopped = true;
    const { code, message } = error as ReplicaError;
    this.#options.tiering?.watch.count(`node stops with ${code}`);
    if (code === "STATE_INCOMPLETE")
      unlessDiskFails(() => distrustState(this.#node.disk, DATA_DIRECTORY, message));
  }

  #place(): Parameters<typeof ColdFiles.open>[1] {
    const { atRest, places } = this.#node;
    const encryption = this.#options.canary.inTheClear ? null : atRest.keys();
    const { clusterId, groupId } = places.snapshots;
    const { randomBytes } = atRest;
    return { clusterId, groupId, directory: COLD_DIRECTORY, encryption, randomBytes };
  }

  /** Operations take different times, so that they overtake each other as in a thread pool. */
  #step(schedule: Schedule, run: () => void): void {
    const { slowness } = this.#node.disk;
    if (slowness === Infinity) return schedule.after(HUNG_POLL_MS, () => this.#step(schedule, run));
    const { prng, tiering } = this.#options;
    const meanMs = (tiering?.stepMs ?? 0) * Math.min(slowness, SLOWNESS_MAX);
    schedule.after(meanMs * (0.5 + prng.next()), run);
  }
}

/** Ignores a disk fault, because the next process writes the marker again when it gets the same error. */
function unlessDiskFails(write: () => void): void {
  try {
    write();
  } catch (error) {
    if (!isDiskFault(error)) throw error;
  }
}
