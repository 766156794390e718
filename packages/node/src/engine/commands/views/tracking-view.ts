/** Clients that cache what they read, and are told when it changes (CLIENT TRACKING). Keys and prefixes are byte strings. */
import type { TrackingMode } from "./client-tracking.ts";
import type { ClientView } from "./client-view.ts";

export interface TrackingView {
  /** Begins, or goes on in another way and with further prefixes. */
  begin(client: ClientView, mode: TrackingMode, prefixes: readonly string[]): void;
  end(client: ClientView): void;
  readonly clientCount: number;
  readonly keyCount: number;
  /** Pairs of a key and a client. */
  readonly itemCount: number;
  readonly prefixCount: number;
}
