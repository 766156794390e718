/** How a client is told of keys that it may have in a cache of its own (CLIENT TRACKING). */
export interface TrackingMode {
  /** Told of every key with one of the prefixes, read or not. */
  readonly isBroadcast: boolean;
  /** Only reads behind CLIENT CACHING YES count. */
  readonly isOptIn: boolean;
  /** All but those behind CLIENT CACHING NO do. */
  readonly isOptOut: boolean;
  /** Not told of what it changes itself. */
  readonly isNoLoop: boolean;
  /** Id of the client that is told in its place; 0: itself. */
  readonly redirectsTo: number;
}

export interface ClientTracking extends TrackingMode {
  /** Sorted; none without `isBroadcast`. */
  readonly prefixes: readonly string[];
  /** CLIENT CACHING was said; holds for the next command. */
  isCachingGiven: boolean;
  /** The client that it redirects to is gone. */
  isRedirectBroken: boolean;
}
