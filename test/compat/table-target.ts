/** Our command table in this process, with the clock of this machine: no server, no network. */
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import type { Session, Target } from "./target.ts";
import { REDIS_7_0 } from "../../packages/node/src/engine/resp/redis-versions.ts";
import { FEATURE_LEVEL_MAX } from "../../packages/node/src/engine/feature-level.ts";

export class TableTarget implements Target {
  readonly name = "Ferrite's command table";
  readonly #redisVersion: number;
  readonly #featureLevel: number;

  constructor(redisVersion: number = REDIS_7_0, featureLevel: number = FEATURE_LEVEL_MAX) {
    this.#redisVersion = redisVersion;
    this.#featureLevel = featureLevel;
  }

  async open(protocol: 2 | 3): Promise<Session> {
    const evaluator = new Evaluator({ nowMs: () => Date.now(), random: Math.random });
    evaluator.reply.announcedVersion = () => this.#redisVersion;
    evaluator.featureLevel = this.#featureLevel;
    return {
      async exchange(requests) {
        const replies = requests.map((request) => evaluator.run(request, protocol));
        // What is broken may show in no reply, and in the next snapshot.
        evaluator.keyspace.checkInvariants();
        return replies;
      },
      clear: async () => evaluator.clear(),
      close: async () => {},
    };
  }
}
