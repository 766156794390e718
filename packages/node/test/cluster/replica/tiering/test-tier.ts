/** The real code for values on disk (the cold tier), with a fake disk and network that the test controls. */
import type { ColdSegment, ColdStore, SegmentRange } from "@ferrite/storage";
import { ColdTier, type ColdTierPorts } from "../../../../src/cluster/replica/tiering/cold-tier.ts";
import { Tiering } from "../../../../src/cluster/replica/tiering/tiering.ts";
import type { PeerPayload } from "../../../../src/cluster/replica/transport.ts";
import type { StateMachine } from "../../../../src/engine/state-machine/state-machine.ts";
import { TABLE } from "../../../engine/state-machine/cold-machine.ts";

export class ManualStore implements ColdStore {
  readonly location = { directory: "", clusterId: "", groupId: 0, encryption: null };
  readonly files: Map<number, { segment: ColdSegment; bytes: Buffer }> = new Map();
  /** The reads and writes that wait for `finish`. */
  readonly pending: (() => void)[] = [];
  readCount = 0;
  writeError: Error | null = null;
  readonly sizeBytes = 0;

  /** Completes the pending operations, and those that they start. */
  finish(): void {
    while (this.pending.length > 0) this.pending.shift()!();
  }

  list(): ColdSegment[] {
    return Array.from(this.files.values(), ({ segment }) => segment);
  }

  has({ id }: ColdSegment): boolean {
    return this.files.has(id);
  }

  write(segment: ColdSegment, bytes: Buffer, done: (error: Error | null) => void): void {
    this.pending.push(() => {
      if (this.writeError === null) this.writeSync(segment, bytes);
      done(this.writeError);
    });
  }

  read(range: SegmentRange, done: (error: Error | null, bytes: Buffer) => void): void {
    this.readCount++;
    this.pending.push(() => {
      if (this.has(range.segment)) done(null, this.readSync(range));
      else done(new Error("no such file"), Buffer.alloc(0));
    });
  }

  remove({ id }: ColdSegment, done: (error: Error | null) => void): void {
    this.files.delete(id);
    done(null);
  }

  readSync({ segment, offsetBytes, lengthBytes }: SegmentRange): Buffer {
    return this.files.get(segment.id)!.bytes.subarray(offsetBytes, offsetBytes + lengthBytes);
  }

  writeSync(segment: ColdSegment, bytes: Buffer): void {
    this.files.set(segment.id, { segment, bytes });
  }

  dropVanished(done: Parameters<ColdStore["dropVanished"]>[0]): void {
    done(null, []);
  }

  close(): void {}
}

export class TestTier {
  readonly store: ManualStore = new ManualStore();
  readonly tier: ColdTier;
  readonly tiering: Tiering;
  readonly sent: PeerPayload[] = [];
  readonly proposals = { begunBatches: 0, endedBatches: 0 };
  nowMs = 0;
  readIndex: number = Infinity;
  transferCount = 0;
  /** With a memory limit of 16 MiB, the cache and the pinned values may each take 1 MiB. */
  maxMemoryBytes: number = 16 * 1024 * 1024;

  constructor(machine: () => StateMachine, scrubPosition?: ColdTierPorts["scrubPosition"]) {
    const monotonicMs = (): number => this.nowMs;
    this.tier = new ColdTier({
      nodeId: "a",
      store: this.store,
      transport: { send: (_to, payload) => this.sent.push(payload) > 0, connected: () => true },
      monotonicMs,
      ...(scrubPosition && { scrubPosition }),
      events: {
        failed: (error) => {
          throw error;
        },
      },
    });
    this.tier.owner = {
      machine,
      maxMemoryBytes: () => this.maxMemoryBytes,
      leader: () => null,
      wake: () => undefined,
      spaceChanged: () => undefined,
    };
    this.tiering = new Tiering(this.tier, {
      core: {
        role: () => "leader",
        term: () => 1,
        transferLeadership: () => ++this.transferCount > 0,
      },
      commands: TABLE,
      leasedReadIndex: () => this.readIndex,
      proposals: this.proposals,
      machine,
      monotonicMs,
      plan: () => undefined,
      segmentBytes: () => 4096,
      append: () => {
        throw new Error("these tests do not compact");
      },
    });
  }

  /** Moves the values of the keys to files, one segment each. */
  moveToDisk(...keys: readonly string[]): void {
    const { keyspace } = this.tier.owner.machine();
    for (const key of keys) {
      keyspace.cold.spill(keyspace.find(Buffer.from(key), 0, key.length, 0), 1);
    }
    this.store.finish();
  }

  pass(milliseconds: number): void {
    this.nowMs += milliseconds;
    this.tiering.tick(this.nowMs);
  }
}
