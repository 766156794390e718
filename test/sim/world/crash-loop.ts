/**
 * Safe mode on a simulated node, and a command that kills the node. Votes go to the virtual disk. Progress is recorded exactly and in
 * memory, because the sampling thread of a real node cannot be simulated.
 */
import { crc32 } from "node:zlib";
import {
  afterFinishing,
  afterRestart,
  BatchReader,
  comparePositions,
  loadVotes,
  NO_PROGRESS,
  SafeMode,
  saveVotes,
  withoutCommand,
  type ApplyProgress,
  type CommandPosition,
  type StateMachine,
} from "@ferrite/node/simulation";
import type { Entry } from "@ferrite/raft";
import { DATA_DIRECTORY } from "./node-home.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";
import type { SimNodeOptions } from "./sim-node-options.ts";

const TICK_MS = 50;
const LATE_WRITE_MS_MAX = 30_000;

export class CrashLoop {
  /** A command that contains this text kills the process, unless the node is immune. */
  poison: string | null = null;
  isImmune = false;
  /** Whether the command that contains the fatal text has killed the current process. */
  hasDied = false;
  heldAt: CommandPosition | null = null;
  safeMode!: SafeMode;
  #progress: ApplyProgress = NO_PROGRESS;

  /** Called when a process starts. */
  open(
    node: SimNode,
    { genesis, network }: SimNodeOptions,
    machine: StateMachine,
    schedule: Pick<Scheduler, "after">,
  ): SafeMode {
    const { id } = node.member;
    const directory = {
      fileSystem: node.disk,
      dataDir: DATA_DIRECTORY,
      clusterId: genesis.clusterId,
    };
    this.hasDied = false;
    this.heldAt = null;
    this.#progress = afterRestart(this.#progress);
    const safeMode: SafeMode = new SafeMode(this.#progress, loadVotes(directory), {
      nodeId: id,
      lateWriteMsMax: LATE_WRITE_MS_MAX,
      monotonicMs: node.clock.runningMs,
      machine: () => node.replica?.machine ?? machine,
      hasFinished: (place) => comparePositions(place, this.#progress.finished) <= 0,
      save: (votes) => {
        saveVotes(directory, votes);
        return true;
      },
      send: (to, message) => void network.transport(id).send(to, message),
      entered: ({ place }, resume) => {
        this.heldAt = place;
        network.attach(id, {
          timeMs: node.clock.wallMs,
          events: {
            onPayload: (from, payload) => {
              if (payload.kind === "skipState") safeMode.receive(from, payload);
            },
            onConnected: () => undefined,
            onDisconnected: () => undefined,
          },
        });
        const tick = (): void => {
          safeMode.tick();
          if (safeMode.isHolding) return schedule.after(TICK_MS, tick);
          this.heldAt = null;
          return resume(null);
        };
        schedule.after(TICK_MS, tick);
      },
    });
    this.safeMode = safeMode;
    return safeMode;
  }

  commandStarts(entry: Entry, command: number): void {
    const running = { index: entry.index, term: entry.term, command };
    this.#progress = { ...this.#progress, running };
    if (this.isImmune || this.#poisonIn(entry) !== command) return;
    this.hasDied = true;
    throw new Error("the poisoned command killed the process");
  }

  commandFinished(): void {
    this.#progress = afterFinishing(this.#progress, this.#progress.running!);
  }

  /** The running command fails because of the node's disk, so it does not count towards safe mode. */
  commandInterrupted(): void {
    this.#progress = { ...this.#progress, running: null };
  }

  /**
   * The checksum by which invariants compare entries. Copies of an entry may differ in the command that kills the node, and in
   * nothing else.
   */
  readonly checksum = (entry: Entry): number => {
    const command = this.#poisonIn(entry);
    return crc32((command === null ? entry : withoutCommand(entry, command)).data, entry.kind);
  };

  #poisonIn({ data }: Entry): number | null {
    if (this.poison === null || data.length === 0) return null;
    const reader = new BatchReader();
    if (!reader.open(data)) return null;
    for (let command = 1; reader.next(); command++) {
      const record = reader.buffer.subarray(reader.recordStart, reader.recordEnd);
      if (record.includes(this.poison)) return command;
    }
    return null;
  }
}
