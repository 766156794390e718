/** How a console session becomes a RESP client. The wiring layer implements it. */
import type { ClientView } from "../../../engine/commands/views/client-view.ts";
import type { ClientEndpoints } from "../../../security/authentication/client-endpoints.ts";
import type { InProcessStream } from "./inner-stream.ts";

export interface Visitor {
  /** The addresses of the browser's connection. */
  readonly ends: ClientEndpoints;
  readonly isTls: boolean;
  /** Whether the session may act as a passwordless default user, where a client from that address could. */
  readonly mayBeDefault: boolean;
}

export interface ConsoleBackend {
  /** Admits the client by the usual rules. On refusal, writes the reason to the stream, closes it and returns null. */
  enter(stream: InProcessStream, visitor: Visitor): ClientView | null;
  /** Logs in a client whose token acts as `user`. Returns an error text or null. */
  logIn(client: ClientView, user: string): string | null;
}
