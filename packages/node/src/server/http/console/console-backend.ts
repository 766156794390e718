/** How a session becomes a client of the node: put together above, where the server is known. */
import type { ClientView } from "../../../engine/commands/views/client-view.ts";
import type { ClientEnds } from "../../../security/authentication/client-ends.ts";
import type { InnerStream } from "./inner-stream.ts";

export interface Visitor {
  /** Of the browser's connection. */
  readonly ends: ClientEnds;
  readonly isTls: boolean;
  /** Whether it may act as the default user while that needs no password, if a client from there may. */
  readonly mayBeDefault: boolean;
}

export interface ConsoleBackend {
  /** Lets it in by the rules for all clients. Null: the reason was written to the stream, which is closed. */
  enter(stream: InnerStream, visitor: Visitor): ClientView | null;
  /** It has shown a token that stands for `user`. An error text, or null. */
  logIn(client: ClientView, user: string): string | null;
}
