/** Limits of the HTTP server. */
export const HTTP_LIMITS = {
  /** The default for routes that set no limit. */
  bodyBytesMax: 1024,
  /** For semantic cache routes: an embedding has thousands of numbers of up to 20 digits. */
  cacheBodyBytesMax: 2_097_152,
  /** Maximum arrays, objects and fields in a body larger than `uncountedBodyBytesMax`. */
  bodyStructuresMax: 50_000,
  uncountedBodyBytesMax: 131_072,
  headerBytesMax: 8192,
  /** The connection limit of a probe-only port, and the minimum for other ports even if file descriptors are scarce. */
  connectionsMin: 256,
  /** Connections allowed beyond the limit, so that health probes get through; see connection-slots.ts. */
  spareConnectionsMax: 64,
  /** Requests per event loop tick; see request-throttle.ts. */
  requestsPerTickMax: 32,
  /** The most lines passed to the HTTP parser at once. Longer input counts as several requests. */
  pieceLinesMax: 64,
  /** A long request counts once more for each this many bytes received. */
  bytesPerRequestCounted: 65_536,
  /** Unanswered requests per connection, beyond which reading pauses. */
  pipelinedRequestsMax: 16,
  /** The pause between two metric collections; see `SharedScrape`. */
  scrapePauseMs: 50,
  /**
   * A collection yields after each slice, but only for `scrapeYieldingMsMax`, because an overloaded node's metrics
   * matter most.
   */
  scrapeSliceMs: 0.5,
  scrapeYieldingMsMax: 250,
  /** From the first byte of a request to its last. */
  requestTimeoutMs: 10_000,
  /** How often request timeouts are checked. Node's default is 30 s. */
  requestCheckIntervalMs: 500,
  keepAliveTimeoutMs: 10_000,
  /** Per token, or for all local clients without one. Probes and metrics do not count. */
  requestsPerSecondMax: 50,
  /** Wrong tokens remembered, with LRU eviction. */
  wrongTokensMax: 1024,
  /** Namespaces with similarity statistics, 3 KB each, with LRU eviction. */
  queriedNamespacesMax: 1024,
  /** Namespaces that a threshold report lists, and namespaces whose entries it compares. */
  reportedNamespacesMax: 100,
  comparedNamespacesMax: 20,
  /** On shutdown, open requests get this long before their connections are closed. */
  closeTimeoutMs: 2000,
} as const;
