/**
 * A simulated node's disk and the identity that is tied to it. A new disk gives a new node id under the same name
 * (O05).
 */
import type { Genesis, Member, StoredHistory } from "@ferrite/node/simulation";
import { quarantineAll, type RepairPaths } from "@ferrite/storage";
import { NodeAtRest } from "./at-rest/node-at-rest.ts";
import type { Canary } from "./canary.ts";
import { isDamage, isDiskFault } from "./node-life.ts";
import type { Prng } from "./prng.ts";
import { VirtualDisk } from "./virtual-disk.ts";

export interface NodeHomeOptions {
  readonly member: Member;
  readonly genesis: Genesis;
  readonly prng: Prng;
  /** A separate generator for encryption at rest. */
  readonly atRestPrng: Prng;
  readonly canary: Canary;
  /** Generates the node id for a replaced disk. */
  readonly newId?: () => string;
}

export interface DiskCopy {
  readonly restore: (isOlder?: boolean) => void;
}

export const DATA_DIRECTORY = "data";
const SEGMENT_BYTES = 32 * 1024;

export class NodeHome {
  readonly #options: NodeHomeOptions;
  member: Member;
  /** The node's name, with a suffix that is unique to its disk. */
  label: string;
  disk: VirtualDisk;
  atRest: NodeAtRest;
  /** It stands for a file on the disk. */
  history: StoredHistory | null = null;
  /** The disk was reverted, and the node has not taken a new ID yet. */
  isOlderCopy = false;
  #disks = 1;

  constructor(options: NodeHomeOptions) {
    this.#options = options;
    this.member = options.member;
    this.label = options.member.name;
    this.disk = new VirtualDisk(options.prng.fork());
    this.atRest = this.#newAtRest();
  }

  /** The paths on the disk, and the cluster and group that own them. */
  get places(): RepairPaths {
    const owner = { clusterId: this.#options.genesis.clusterId, groupId: 0 };
    return {
      log: {
        ...owner,
        directory: `${DATA_DIRECTORY}/log`,
        segmentBytes: SEGMENT_BYTES,
        voteFile: `${DATA_DIRECTORY}/votes`,
      },
      snapshots: { ...owner, directory: `${DATA_DIRECTORY}/snapshots` },
      notePath: `${DATA_DIRECTORY}/repair`,
    };
  }

  /** Installs an empty disk. */
  replaceDisk(): void {
    this.disk = new VirtualDisk(this.#options.prng.fork());
    this.#moveIn();
  }

  /** Copies the disk. The result puts that copy in place, and may be called once while the node is down. */
  copyDisk(): DiskCopy {
    const [disk, { history, isOlderCopy }] = [this.disk.copy(), this];
    const restore = (isOlder = true): void => {
      this.disk.revertTo(disk);
      this.history = history;
      this.isOlderCopy = isOlder || isOlderCopy;
      // The invariants treat it as another node, whose term and log may be lower.
      this.label = `${this.member.name}.${++this.#disks}`;
    };
    return { restore };
  }

  /** O07: a node that has lost its vote quarantines all its files and continues under a new id. */
  renew(): void {
    quarantineAll(this.disk, this.places, [`${DATA_DIRECTORY}/keyring`]);
    this.#moveIn();
  }

  #moveIn(): void {
    const { newId } = this.#options;
    if (newId === undefined) throw new Error(`${this.label} cannot get a new id`);
    this.member = { ...this.member, id: newId() };
    this.history = null;
    this.isOlderCopy = false;
    this.#disks++;
    this.label = `${this.member.name}.${this.#disks}`;
    this.atRest = this.#newAtRest();
  }

  #newAtRest(): NodeAtRest {
    const { canary, atRestPrng: prng } = this.#options;
    const nodeId = this.member.id;
    const { disk } = this;
    return new NodeAtRest({
      nodeId,
      disk,
      directory: DATA_DIRECTORY,
      prng,
      canary,
      // Re-encryption can encounter injected corruption. Corruption that was not injected is a bug.
      isDiskFault: (error) => isDiskFault(error) || (disk.wasDamaged && isDamage(error)),
    });
  }
}
