/** Sends a reply that had to wait for password hashing, disk I/O or a commit. */
import type { Reply } from "../../../engine/resp/reply.ts";
import type { LaterContext } from "../edge-command.ts";
import type { Unblock } from "../../../security/client/client-view.ts";

export type Answer = (write: (reply: Reply) => void) => void;

/**
 * Blocks the connection until the returned function is called with a callback that writes the reply. That call does
 * nothing if the client has disconnected. The request's arguments are invalid by then, so copy them first. For
 * `unblock`, see `LaterContext.defer`.
 */
export function answerLater(context: LaterContext, unblock?: Unblock): Answer {
  const { reply } = context;
  const state = { gone: false };
  const waiting = context.defer(() => {
    state.gone = true;
  }, unblock);
  return (write) => {
    if (state.gone) return;
    write(reply);
    waiting.resume();
  };
}
