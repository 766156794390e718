/**
 * Sequences of steps that wait, written like async functions. Promises would leave the order of events to the runtime, and the simulator
 * must decide it.
 */
type Step = (resume: (value: unknown) => void) => void;
export type Task<Result = void> = Generator<Step, Result>;

/** `yield* wait(...)` is `await` for a function that calls back once. */
export function* wait<Value>(start: (done: (value: Value) => void) => void): Task<Value> {
  return (yield start) as Value;
}

/** Every step begins through `defer`, so that no task runs inside apply or inside its caller. */
export function runTask<Result>(
  task: Task<Result>,
  defer: (run: () => void) => void,
  done: (result: Result) => void,
): void {
  const resume = (value: unknown): void =>
    defer(() => {
      const next = task.next(value);
      if (next.done === true) done(next.value);
      else next.value(resume);
    });
  resume(undefined);
}
