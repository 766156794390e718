/** A client's invalidation settings for client-side caching (CLIENT TRACKING). */
export interface TrackingMode {
  /** BCAST: the client receives invalidations for every key with one of its prefixes, read or not. */
  readonly isBroadcast: boolean;
  /** OPTIN: only reads after CLIENT CACHING YES are tracked. */
  readonly isOptIn: boolean;
  /** OPTOUT: all reads are tracked, except after CLIENT CACHING NO. */
  readonly isOptOut: boolean;
  /** NOLOOP: the client receives no invalidations for its own writes. */
  readonly isNoLoop: boolean;
  /** The ID of the client that receives the invalidations instead, or 0. */
  readonly redirectsTo: number;
}

export interface ClientTracking extends TrackingMode {
  /** Sorted, and empty without `isBroadcast`. */
  readonly prefixes: readonly string[];
  /** Set by CLIENT CACHING, for the next command only. */
  isCachingGiven: boolean;
  /** The redirect's target has disconnected. */
  isRedirectBroken: boolean;
}
