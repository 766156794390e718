/** Links between the nodes of different shards, in virtual time. Requests and replies pass through MessagePack, as on real links. */
import {
  UNREACHABLE,
  type CallOutcome,
  type RequestHandler,
  type ShardLinks,
  type ShardRequest,
} from "@ferrite/node/simulation";
import { decodeMessagePack, encodeMessagePack } from "@ferrite/storage";
import type { Prng } from "../world/prng.ts";
import type { Scheduler } from "../world/scheduler.ts";

/** One process of a node. */
export interface LinkEnd {
  readonly name: string;
  isAlive(): boolean;
  /** Schedules work in that process. The work is delayed during a pause and dropped after an exit. */
  readonly schedule: Pick<Scheduler, "after">;
}

export class VirtualShardLinks {
  latencyMs = { low: 0.1, high: 2 };
  hasJoinToken = true;
  isCut: (from: string, to: string) => boolean = () => false;
  /** May change a request, and returns by how much it is delayed. */
  tamper: (request: ShardRequest) => number = () => 0;
  readonly #prng: Prng;
  readonly #listeners = new Map<string, { end: LinkEnd; handler: RequestHandler }>();

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  linksOf(end: LinkEnd): ShardLinks {
    return {
      listen: (handler) => void this.#listeners.set(end.name, { end, handler }),
      send: ({ name }, request, timeoutMs, done) => {
        let isDone = false;
        const finish = (afterMs: number, outcome: CallOutcome): void =>
          end.schedule.after(afterMs, () => {
            if (!isDone) done(outcome);
            isDone = true;
          });
        finish(timeoutMs, {
          ok: false,
          errorText: `${UNREACHABLE} ${name}: no reply in time`,
          isSent: true,
        });
        if (this.isCut(end.name, name)) return;
        const listener = this.#listeners.get(name);
        if (listener?.end.isAlive() !== true) {
          finish(this.#latency(), {
            ok: false,
            errorText: `${UNREACHABLE} ${name}: connection refused`,
            isSent: false,
          });
          return;
        }
        const received = copy(request);
        listener.end.schedule.after(this.#latency() + this.tamper(received), () =>
          listener.handler(
            received,
            { name: end.name, hasJoinToken: this.hasJoinToken },
            (outcome) => {
              if (!this.isCut(name, end.name)) finish(this.#latency(), copy(outcome));
            },
          ),
        );
      },
    };
  }

  #latency(): number {
    const { low, high } = this.latencyMs;
    return low + this.#prng.next() * (high - low);
  }
}

function copy<Value>(value: Value): Value {
  return decodeMessagePack(Buffer.from(encodeMessagePack(value))) as Value;
}
