import type { PeerPayload } from "@ferrite/node/simulation";
import { Violation } from "./observer.ts";

/** A refused batch is resent after 20 ms. This many refusals count as a permanent refusal. */
const REFUSALS_MAX = 150;

/** A temporary refusal ends: the leader eventually accepts the batch, or leadership changes. */
export class RefusalsEnd {
  readonly #counts: Map<string, number> = new Map();

  delivered(payload: PeerPayload, from: string, to: string): void {
    if (payload.kind !== "forwardRefused") return;
    if (payload.reason !== "busy" && payload.reason !== "gap") return;
    const batch = `${from} ${to} ${payload.incarnation}.${payload.sequence}`;
    const count = (this.#counts.get(batch) ?? 0) + 1;
    this.#counts.set(batch, count);
    if (count > REFUSALS_MAX) {
      throw new Violation(
        "refusals end",
        `batch ${batch} was refused ${count} times, last as "${payload.reason}"`,
      );
    }
  }
}
