/** The simulated clients' operations in the checkers' format, plus the consistency level of each read. */
import type { Operation } from "../../checkers/history.ts";
import type { CounterInput, CounterOutput } from "../../checkers/counter.ts";
import type {
  AppendInput,
  AppendOutput,
  RegisterInput,
  RegisterOutput,
} from "../../checkers/models.ts";
import type { SetInput, SetOutput } from "../../checkers/set.ts";

/** `local` returns some past state, `session` keeps the session guarantees, and the other two are linearizable. */
export type ReadMode = "local" | "session" | "linearizable" | "lease";

export interface ReadPromise {
  /** A session's first successful read counts as `linearizable`. */
  mode: ReadMode;
  /** Set if a leader served the session read, which then sees every write that was acknowledged before this time. */
  leaderElectedAtMs?: number;
}

type Open<Input, Output> = {
  -readonly [Field in keyof Operation<Input, Output>]: Operation<Input, Output>[Field];
};

/** An operation whose end time, outcome and output are filled in when they are known. */
export interface RecordedOperation<Input, Output> extends Open<Input, Output>, ReadPromise {
  /** The client did not wait for the reply, or the command was refused until all members are upgraded. */
  isAbandoned: boolean;
}

export type ListOperation = RecordedOperation<AppendInput, AppendOutput>;
export type RegisterOperation = RecordedOperation<RegisterInput, RegisterOutput>;
export type SetOperation = RecordedOperation<SetInput, SetOutput>;
export type CounterOperation = RecordedOperation<CounterInput, CounterOutput>;

/** All operations, in the order in which they were sent. */
export class ClientRecord {
  readonly lists: ListOperation[] = [];
  readonly registers: RegisterOperation[] = [];
  readonly counters: CounterOperation[] = [];
  readonly sets: SetOperation[] = [];
  /** Number of linearizability searches that reached their limit without a verdict. */
  undecided = 0;

  get reads(): number {
    return this.#inputs().filter(({ kind }) => kind === "read" || kind === "get").length;
  }

  get writes(): number {
    return this.#inputs().length - this.reads;
  }

  #inputs(): { readonly kind: string }[] {
    return [...this.lists, ...this.registers, ...this.counters, ...this.sets].map(
      ({ input }) => input,
    );
  }
}

export function isStrong(mode: ReadMode): boolean {
  return mode === "linearizable" || mode === "lease";
}
