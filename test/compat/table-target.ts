/** Runs Ferrite's command table in this process on the machine's clock, without a server or a network. */
import { Evaluator } from "../../packages/node/test/engine/commands/evaluator.ts";
import type { Session, Target } from "./target.ts";

export class TableTarget implements Target {
  readonly name = "Ferrite's command table";

  async open(protocol: 2 | 3): Promise<Session> {
    const evaluator = new Evaluator({ nowMs: () => Date.now(), random: Math.random });
    return {
      async exchange(requests) {
        const replies = requests.map((request) => evaluator.run(request, protocol));
        // Check the keyspace's invariants, because corruption may not show in any reply, but only in the next snapshot.
        evaluator.keyspace.checkInvariants();
        return replies;
      },
      clear: async () => evaluator.clear(),
      close: async () => {},
    };
  }
}
