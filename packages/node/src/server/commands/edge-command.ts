/** Declares edge commands, which run on the client's node and may use its connection and server. */
import { builderOf, type Builder } from "../../engine/commands/builders.ts";
import type {
  LaterCommand,
  PromptCommand,
  RunnableCommand,
  ContainerCommand,
} from "../../engine/commands/command.ts";
import type { ClientView, Unblock } from "../../security/client/client-view.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import type { ServerView } from "./server-view.ts";

export type LateAnswer = (answer: (reply: Reply) => void) => void;

/** The context of edge commands, such as PING or CLIENT, which act on the connection or on the client's node. */
export interface EdgeContext {
  readonly argv: Argv;
  readonly reply: Reply;
  readonly client: ClientView;
  readonly server: ServerView;
  /** The running command, for subcommands that share code. */
  readonly command: RunnableCommand;
  /**
   * Reserves this reply's position and lets later commands run meanwhile, as PUBLISH does. Call the returned function
   * once with a callback that writes the reply, and write nothing else. `sizeBytes` is the request's size, if it is
   * retained until then. Not allowed if `answersNow` is set.
   */
  answerLater(sizeBytes?: number): LateAnswer;
  /** The reply is part of an EXEC reply, so it cannot be deferred. */
  readonly answersNow: boolean;
}

/** The context of edge commands that may block their connection. */
export interface LaterContext extends EdgeContext {
  /**
   * Defers the reply, as WAIT does: the connection runs no further command until `resume` is called, and `reply` stays
   * valid until then. If the client disconnects first, `onGone` runs, `resume` does nothing, and the command must not
   * write to `reply`. The arguments are invalid once `run` has returned.
   * With `unblock`, which CLIENT UNBLOCK calls, the client counts as blocked (`ClientView.isBlocked`). Without it, the
   * command must finish by itself, because the server waits for it even after a half-close and during shutdown.
   */
  defer(onGone: () => void, unblock?: Unblock): { resume(): void };
}

export type NodeCommand = PromptCommand<EdgeContext> | LaterCommand<LaterContext>;

export const edge: Builder<NodeCommand> = builderOf("edge");

/** A container that runs `bare` if no subcommand is given. */
export function withSubcommands(
  bare: NodeCommand,
  subcommands: readonly RunnableCommand[],
): ContainerCommand {
  return { ...bare, kind: "container", bare, subcommands };
}
