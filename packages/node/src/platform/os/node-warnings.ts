/** Suppresses Node's one-time ExperimentalWarning, which is not JSON and which operators cannot act on. */
export function withoutWarnings<Result>(run: () => Result): Result {
  const emitWarning: unknown = Reflect.get(process, "emitWarning");
  Reflect.set(process, "emitWarning", () => undefined);
  try {
    return run();
  } finally {
    Reflect.set(process, "emitWarning", emitWarning);
  }
}
