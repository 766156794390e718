/** Invalidation tracking for client-side caching (CLIENT TRACKING). Keys and prefixes are byte strings. */
import type { TrackingMode } from "./client-tracking.ts";
import type { ClientView } from "./client-view.ts";

export interface TrackingView {
  /** Starts tracking, or changes the mode and adds prefixes. */
  begin(client: ClientView, mode: TrackingMode, prefixes: readonly string[]): void;
  end(client: ClientView): void;
  readonly clientCount: number;
  readonly keyCount: number;
  /** The number of tracked pairs of key and client. */
  readonly itemCount: number;
  readonly prefixCount: number;
}
