/** Logging in for AUTH and HELLO, whose answers may come later. */
import type { LaterContext } from "../command.ts";

/** An error text, or null. */
export type LoginOutcome = string | null | Promise<string | null>;

/** Calls `done` at once when the outcome is known, else later, with the connection waiting; not when the client has left. */
export function awaitLogin(
  context: LaterContext,
  outcome: LoginOutcome,
  done: (errorText: string | null) => void,
): void {
  if (!(outcome instanceof Promise)) {
    done(outcome);
    return;
  }
  const state = { gone: false };
  const waiting = context.defer(() => {
    state.gone = true;
  });
  const finish = (errorText: string | null): void => {
    if (state.gone) return;
    done(errorText);
    waiting.resume();
  };
  void outcome.then(finish);
}
