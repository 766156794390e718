/**
 * Fire-and-forget background writes that exercise apply: expiry, counters, renames, large values and collections. The
 * final comparison of states checks them.
 */
import { collectionNoise } from "./collection-noise.ts";
import { RELEASED_LEVEL, inDatabase, RespReply, type WriteClient } from "@ferrite/node/simulation";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import { commandBytes } from "./sim-client.ts";
import type { SimNode } from "./sim-node.ts";

class DiscardingClient implements WriteClient {
  readonly #reply: RespReply = new RespReply();

  replyForWrite(): RespReply {
    return this.#reply;
  }

  writeApplied(): void {
    this.#reply.discard();
  }

  writeFailed(): void {
    this.#reply.discard();
  }
}

const PAUSE_MS_MAX = 40;
const TRICKLE_MS_MAX = 600;
const COLLECTIONS_PART = 0.4;

export class Workload {
  readonly #nodes: readonly SimNode[];
  readonly #scheduler: Scheduler;
  readonly #prng: Prng;
  #stopped = false;
  #writes = 0;
  #pauseMsMax = PAUSE_MS_MAX;

  constructor(nodes: readonly SimNode[], scheduler: Scheduler, prng: Prng) {
    this.#nodes = nodes;
    this.#scheduler = scheduler;
    this.#prng = prng;
  }

  start(): void {
    this.#scheduler.after(this.#prng.next() * this.#pauseMsMax, () => {
      if (this.#stopped) return;
      this.#write();
      this.start();
    });
  }

  /** Reduces the write rate. Writes cannot stop, because a log that does not grow is never compacted. */
  trickle(): void {
    this.#pauseMsMax = TRICKLE_MS_MAX;
  }

  /** Restores the initial write rate. */
  flow(): void {
    this.#pauseMsMax = PAUSE_MS_MAX;
  }

  stop(): void {
    this.#stopped = true;
  }

  #write(): void {
    const node = this.#prng.pick(this.#nodes);
    if (!node.isUp || node.isPaused) return;
    const replica = node.replica!;
    const command = commandBytes(...this.#command());
    const bytes = inDatabase(this.#databaseOf(replica.machine.members.level), command);
    replica.submitRecord(bytes, 0, bytes.length, new DiscardingClient(), 0);
  }

  /** Every fourth write goes to another database. */
  #databaseOf(featureLevel: number): number {
    this.#writes++;
    const isElsewhere = this.#writes % 4 === 0 && featureLevel >= RELEASED_LEVEL;
    return isElsewhere ? 1 + (this.#writes % 3) : 0;
  }

  #command(): string[] {
    if (this.#prng.chance(COLLECTIONS_PART)) return collectionNoise(this.#prng);
    const key = `noise${this.#prng.between(0, 20)}`;
    switch (this.#prng.between(0, 7)) {
      case 0:
        return [
          "SET",
          key,
          "x".repeat(this.#prng.between(0, 300)),
          "PX",
          String(this.#prng.between(1, 3000)),
        ];
      case 1:
        return ["INCRBY", `counter${this.#prng.between(0, 5)}`, "3"];
      case 2:
        return ["RENAME", key, `noise${this.#prng.between(0, 20)}`];
      case 3:
        return ["DEL", key, `noise${this.#prng.between(0, 20)}`];
      case 4:
        return ["PEXPIRE", key, String(this.#prng.between(1, 2000))];
      case 5:
        return ["COPY", key, `noise${this.#prng.between(0, 20)}`, "REPLACE"];
      default:
        return ["SETRANGE", key, String(this.#prng.between(0, 200)), "abc"];
    }
  }
}
