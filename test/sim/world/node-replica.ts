/** Assembles the replica of one simulated process on virtual ports. */
import {
  ContinuousClock,
  DEFAULT_REPLICA_LIMITS,
  FEATURE_LEVEL_MAX,
  Replica,
  replayOlderLog,
  restoreSnapshot,
  SegmentUnavailable,
  Ticker,
  type ReplicaLimits,
} from "@ferrite/node/simulation";
import { FileLogCursor, ScheduledFileSystem, StorageError } from "@ferrite/storage";
import { settlingEarly } from "./canary.ts";
import { openDisk, type OpenedDisk } from "./disk-opening.ts";
import type { MachineClock } from "./life-clock.ts";
import { isDiskFault, type ObservedMachine } from "./node-life.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";
import type { SimNodeOptions } from "./sim-node-options.ts";
import type { VirtualLogWriter } from "./virtual-log-writer.ts";

const ROUND_AFTER_MS = 0.01;

export interface ReplicaLife {
  readonly node: SimNode;
  readonly options: SimNodeOptions;
  readonly opened: OpenedDisk;
  readonly writer: VirtualLogWriter;
  readonly machine: ObservedMachine;
  readonly incarnation: number;
  readonly clock: MachineClock;
  /** Schedules work in this process only. */
  readonly schedule: Pick<Scheduler, "after">;
  readonly ticker: Ticker;
  readonly newMachine: () => ObservedMachine;
  readonly failed: (error: Error) => void;
  /** Returns undefined until the server exists. */
  readonly server: () => { flush(): void; readonly flushRound: { isBehind: boolean } } | undefined;
}

/** The number of writes that a replica applies per round. It is small, so that most entries take several rounds. */
const RECORDS_PER_ROUND = 3;

export function replicaLimits(options: SimNodeOptions): ReplicaLimits {
  return {
    ...DEFAULT_REPLICA_LIMITS,
    ...options.limits,
    applyRecordsPerRound: RECORDS_PER_ROUND,
  };
}

/** Creates a ticker that runs on the machine's drifting clock. */
export function newTicker(
  tickMs: number,
  clock: MachineClock,
  schedule: Pick<Scheduler, "after">,
): Ticker {
  return new Ticker({
    tickMs,
    runningMs: clock.runningMs,
    after: (delayMs, run) => {
      let isOff = false;
      schedule.after(clock.truly(delayMs), () => isOff || run());
      return () => void (isOff = true);
    },
  });
}

export function openNodeDisk(
  node: SimNode,
  options: SimNodeOptions,
  schedule: Pick<Scheduler, "after">,
): OpenedDisk {
  const { genesis, diskSpeed, prng, events } = options;
  const { log, snapshots, notePath } = node.places;
  const heldBytes = replicaLimits(options).logCacheBytesMax;
  const common = { encryption: node.atRest.open(), randomBytes: node.atRest.randomBytes };
  return openDisk({
    disk: node.disk,
    hasPeers: genesis.members.some(({ id }) => id !== node.member.id),
    repaired: (what) => events.repaired?.(node, what),
    places: {
      log: { ...log, ...common, heldBytes, randomSalt: () => prng.nextUint32() },
      snapshots: {
        ...snapshots,
        ...common,
        schedule: (run: () => void) =>
          schedule.after(diskSpeed.stepMs * Math.min(node.disk.slowness, 10), run),
      },
      notePath,
    },
  });
}

type StartingLife = Pick<ReplicaLife, "node" | "options" | "opened" | "machine" | "schedule">;

function logCursorOf({
  node,
  options,
  schedule,
}: StartingLife): ConstructorParameters<typeof Replica>[1]["logCursor"] {
  const step = (run: () => void): void => schedule.after(options.diskSpeed.stepMs, run);
  const fileSystem = new ScheduledFileSystem(node.disk, step);
  const files = { ...node.places.log, fileSystem, keys: () => node.atRest.keys() };
  return (index, termAt) => {
    options.events.readsLog?.(node.isUp ? "for a follower" : "at a start");
    return new FileLogCursor(
      files,
      index,
      node.findsStoredEntries || !node.isUp ? termAt : () => null,
    );
  };
}

/** Restores the snapshot and replays the log, as packages/node/src/app/startup/boot/open-replica.ts does. */
export function loadState(life: StartingLife, done: (error: Error | null) => void): void {
  const { opened, machine, schedule } = life;
  const { left } = opened.recovered;
  const ports = {
    safeMode: life.node.crashLoop.safeMode,
    tail: opened.recovered.entries,
    logCursor: logCursorOf(life),
    defer: (run: () => void) => schedule.after(0, run),
    commandThrew: (name: string, cause: unknown) =>
      done(new Error(`command ${name} threw`, { cause })),
  };
  const replay = (error: Error | null): void => {
    if (error !== null) return done(error);
    const gate = life.node.cold.beginReplay(machine, schedule);
    if (left === undefined) done(null);
    else replayOlderLog(left, machine, { ...ports, gate }, done);
  };
  if (opened.snapshot === null) replay(null);
  else restoreSnapshot(opened.snapshots, opened.snapshot, machine, replay);
}

export function newReplica(life: ReplicaLife): Replica {
  const { node, options, opened, clock, schedule, ticker } = life;
  const { id } = node.member;
  const random = options.prng.fork();
  return new Replica(
    {
      nodeId: id,
      genesis: options.genesis,
      incarnation: life.incarnation,
      limits: replicaLimits(options),
      recovered: {
        ...opened.recovered,
        snapshot: opened.snapshots.latest(),
        machine: life.machine,
        olderEntries: opened.recovered.left,
        formerLogEnd: opened.floor,
      },
      newMachine: life.newMachine,
    },
    {
      clock: new ContinuousClock(clock, () => undefined),
      random: () => random.next(),
      defer: (run) => schedule.after(options.roundAfterMs ?? ROUND_AFTER_MS, () => ticker.run(run)),
      after: (delayMs, run) => schedule.after(delayMs, run),
      log: life.writer,
      logCursor: logCursorOf(life),
      snapshots: opened.snapshots,
      cold: node.cold.tier,
      transport: transport(life),
      featureLevelOf: (peer) => levelOf(options, id, peer),
      commands: options.table,
      events: events(life),
      safeMode: node.crashLoop.safeMode,
    },
  );
}

function levelOf({ links, network }: SimNodeOptions, from: string, to: string): number | null {
  if (links !== undefined) return links.levelOf(from, to);
  return network.isLinked(from, to) ? FEATURE_LEVEL_MAX : null;
}

function transport({
  node,
  options,
  schedule,
}: ReplicaLife): ConstructorParameters<typeof Replica>[1]["transport"] {
  const { id } = node.member;
  const own = options.network.transport(id);
  if (!options.canary.settleEarly) return own;
  return settlingEarly(own, (from, payload) =>
    schedule.after(0, () => node.replica?.onPayload(from, payload, 0)),
  );
}

function events(life: ReplicaLife): ConstructorParameters<typeof Replica>[1]["events"] {
  const { node, options, failed } = life;
  const trace = (line: string): void => options.events.trace(`${node.label} ${line}`);
  // As in production, the node survives these storage errors, and a transfer whose segments it cannot fetch.
  const reported = (error: Error): void => {
    const isSurvived = error instanceof StorageError || error instanceof SegmentUnavailable;
    if (isDiskFault(error) || isSurvived) options.events.diskFailed(node, error);
    else failed(error);
  };
  return {
    roleChanged: ({ role, term, leader }) => {
      trace(`${role} ${term} ${leader ?? "-"}`);
      if (role === "leader") options.events.becameLeader(node);
    },
    commandThrew: (name, error) => failed(new Error(`command ${name} threw`, { cause: error })),
    keysExpired: () => {},
    keysEvicted: () => options.events.evicted?.(),
    leaseSuspended: () => options.events.leaseSuspended?.(),
    snapshotTaken: ({ index }) => trace(`took snapshot ${index}`),
    snapshotInstalled: ({ index }) => trace(`installed snapshot ${index}`),
    snapshotFailed: reported,
    logUnreadable: reported,
    diskStalled: (stalled) => trace(`disk ${stalled ? "hangs" : "answers again"}`),
    diskSpace: (lacks) => trace(`disk ${lacks === null ? "has room" : "full"}`),
    failed,
    roundDone: () => life.server()?.flush(),
    isSendingBehind: () => life.server()?.flushRound.isBehind === true,
  };
}
