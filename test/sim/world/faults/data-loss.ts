/**
 * Faults that lose or corrupt data: wiped and reverted disks, bit flips, misdirected writes and ignored syncs. Raft only preserves
 * data that a majority holds, so one disk is affected at a time, and the next only after the cluster has recovered.
 * A disk that ignored syncs and then lost power has undetectably lost votes and acknowledged entries. No quorum can
 * tolerate that, so the operator replaces it.
 */
import type { SimNode } from "../sim-node.ts";
import { flipBit, misdirectSector } from "./disk-damage.ts";
import type { FaultScene } from "./fault-scene.ts";
import type { ProcessFaults } from "./process-faults.ts";

export interface DataLossOptions {
  /** The current voters, or none while the configuration is unsettled. */
  readonly voters: () => readonly SimNode[];
  /** Whether all nodes are members, caught up and not repairing. */
  readonly isRecovered: () => boolean;
}

const POLL_MS = 200;
const WAIT_MS = 4000;
/** The minimum number of voters for data loss. With fewer, the quorum cannot spare a voter. */
const VOTERS_MIN = 3;
const BACK_WITHIN_MS = [5, 500, 3000];

export class DataLoss {
  readonly #scene: FaultScene;
  readonly #processes: ProcessFaults;
  readonly #options: DataLossOptions;
  /** The node whose data loss is not repaired yet. */
  #affected: SimNode | null = null;
  #isPending = false;

  constructor(scene: FaultScene, processes: ProcessFaults, options: DataLossOptions) {
    this.#scene = scene;
    this.#processes = processes;
    this.#options = options;
  }

  get isOver(): boolean {
    return this.#affected === null;
  }

  /** Whether a fault has started and its crash is still to come. The crash happens even after faults end. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** Injects a fault as soon as the cluster can tolerate it, or gives up after `withinMs`. */
  strike(withinMs: number = WAIT_MS): void {
    if (this.#affected !== null) return;
    const voters = this.#options.voters();
    if (voters.length < VOTERS_MIN || !this.#options.isRecovered()) {
      if (withinMs <= 0) return;
      this.#scene.scheduler.after(POLL_MS, () => {
        if (!this.#scene.isHealed) this.strike(withinMs - POLL_MS);
      });
      return;
    }
    const node = this.#scene.prng.pick(voters);
    this.#affected = node;
    switch (this.#scene.prng.between(0, 5)) {
      case 0:
        this.#wipe(node);
        break;
      case 1:
        this.#lie(node);
        break;
      case 2:
        this.#damage(node, "misdirected write", misdirectSector);
        break;
      case 3:
        this.#revert(node);
        break;
      default:
        this.#damage(node, "bit flip", flipBit);
    }
  }

  /** The node cannot repair its disk, so the operator replaces it. */
  givenUp(node: SimNode): void {
    this.#scene.count("damaged disk that needs an operator");
    this.#replace(node);
  }

  olderCopyFound(node: SimNode): void {
    this.#scene.count("older copy found");
    this.#scene.killed(node);
    // The quarantine renames files, which is not the subject here.
    node.replaceDisk();
    this.#processes.startAgain(node, this.#scene.prng.pick(BACK_WITHIN_MS));
  }

  /** Copies the disk of a running node, and puts the copy back once every other node could know that it is old. */
  #revert(node: SimNode): void {
    const { scheduler, prng, nodes } = this.#scene;
    const { member, disk } = node;
    const copiedIndex = node.replica!.core.lastIndex();
    const copy = node.copyDisk();
    const copiedLife = node.life;
    if (prng.chance(0.5)) this.#processes.crashOfProcess(node);
    const knows = (other: SimNode): boolean => {
      const mark = other.markOf(node);
      return (
        mark !== undefined && (mark.keptIndex > copiedIndex || Number(mark.token) > copiedLife)
      );
    };
    const poll = (): void => {
      if (this.#scene.isHealed || node.member !== member) return this.#pollRecovery();
      if (!nodes.every((other) => other === node || knows(other)))
        return scheduler.after(POLL_MS, poll);
      this.#scene.count("reverted disk");
      node.kill();
      this.#scene.killed(node);
      disk.isFull = false;
      copy.restore();
      this.#processes.startAgain(node, prng.pick(BACK_WITHIN_MS));
      return this.#pollRecovery();
    };
    poll();
  }

  #wipe(node: SimNode): void {
    this.#scene.count("wiped disk");
    if (node.isUp) node.kill();
    this.#scene.killed(node);
    this.#replace(node);
    this.#pollRecovery();
  }

  #replace(node: SimNode): void {
    node.replaceDisk();
    this.#processes.startAgain(node, this.#scene.prng.pick(BACK_WITHIN_MS));
  }

  /** The disk ignores syncs and later loses power. */
  #lie(node: SimNode): void {
    this.#scene.count("lost syncs");
    node.disk.isLying = true;
    this.#isPending = true;
    const { disk } = node;
    this.#scene.until(3000, () => {
      this.#isPending = false;
      if (node.disk === disk && !disk.hasLostSyncedData) {
        // Also kill a node that is still starting, because it may be reading unsynced data.
        node.kill();
        this.#scene.killed(node);
        this.#processes.startAgain(node, this.#scene.prng.pick(BACK_WITHIN_MS));
      }
      this.#pollRecovery();
    });
  }

  #damage(node: SimNode, kind: string, damage: typeof flipBit): void {
    const { log, snapshots } = node.places;
    const places = [log.directory, snapshots.directory, log.voteFile!];
    // Corrupt the disk either while the node runs or after it is down.
    const isFirst = this.#scene.prng.chance(0.5);
    const strike = (): void => {
      const place = damage(node.disk, places, this.#scene.prng);
      if (place === null) return;
      this.#scene.count(`${kind} in ${kindOf(place, node)}`);
      this.#scene.note(`${node.label}: ${place}`);
    };
    if (isFirst) strike();
    this.#isPending = true;
    this.#scene.until(isFirst ? 2000 : 0, () => {
      this.#isPending = false;
      if (node.isUp) {
        if (this.#scene.prng.chance(0.5)) node.kill();
        else node.killProcess();
        this.#scene.killed(node);
      }
      if (!isFirst) strike();
      this.#processes.startAgain(node, this.#scene.prng.pick(BACK_WITHIN_MS));
      this.#pollRecovery();
    });
  }

  /** Polls until the cluster has recovered from the fault. */
  #pollRecovery(): void {
    this.#scene.scheduler.after(POLL_MS, () => {
      if (this.#options.isRecovered() && !this.#affected!.isOlderCopy) this.#affected = null;
      else this.#pollRecovery();
    });
  }
}

function kindOf(place: string, { places }: SimNode): string {
  if (place.endsWith(places.log.voteFile!)) return "hard state";
  return place.includes(`${places.snapshots.directory}/`) ? "snapshot" : "log";
}
