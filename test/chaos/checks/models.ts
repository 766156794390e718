/** The sequential models against which a run's keys are checked. */
import type { Model } from "../../checkers/linearizability.ts";
import type { Call } from "../clients/operation.ts";

/** A reply's value; null if the key was missing. */
export interface Reply {
  readonly value: string | number | null;
}

/** Wraps the value, because a null state means an impossible step to the checker. */
interface Value {
  readonly value: string | null;
}

/** SET, GETSET and GET. */
export const REGISTER: Model<Value, Call, Reply> = {
  initial: { value: null },
  step: (state, call, reply) => {
    if (call.kind === "write") return { value: call.value };
    // Both a read and a swap return the previous value.
    if (reply !== null && reply.value !== state.value) return null;
    return call.kind === "swap" ? { value: call.value } : state;
  },
  describe: ({ value }) => (value === null ? "-" : `=${value}`),
};

/** INCR and GET. */
export const COUNTER: Model<number, Call, Reply> = {
  initial: 0,
  step: (count, call, reply) => {
    if (call.kind === "increment") {
      const isAnswer = reply === null || reply.value === count + 1;
      return isAnswer ? count + 1 : null;
    }
    return reply === null || Number(reply.value ?? 0) === count ? count : null;
  },
  describe: String,
};
