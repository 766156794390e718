/** What requests may cost. */
export const HTTP_LIMITS = {
  /** Of routes that do not say otherwise. */
  bodyBytesMax: 1024,
  /** Of routes for answers of language models: an embedding has thousands of numbers, each up to 20 digits. */
  answerBodyBytesMax: 2_097_152,
  /** Lists, objects and fields of a body that has more bytes than these. */
  bodyStructuresMax: 50_000,
  uncountedBodyBytesMax: 131_072,
  headerBytesMax: 8192,
  /** Of a port that only answers probes, and of any other however few open files there are. */
  connectionsMin: 256,
  /** Beyond those that have a place, see connection-places.ts. */
  spareConnectionsMax: 64,
  /** See request-pace.ts. */
  requestsPerTurnMax: 32,
  /** What has more counts as several of them. */
  pieceLinesMax: 64,
  /** And so does a long one, once more for each so many bytes that it has had. */
  bytesPerRequestCounted: 65_536,
  /** Of one connection, without an answer yet: further ones are read when there is. */
  pipelinedRequestsMax: 16,
  /** Between two gatherings of metrics, see shared-scrape.ts. */
  scrapeRestMs: 50,
  /** After so long a gathering lets clients have their turn, until it is so old: an overloaded node's metrics are needed most. */
  scrapeSliceMs: 0.5,
  scrapeYieldingMsMax: 250,
  /** From the first byte of a request to its last. */
  requestTimeoutMs: 10_000,
  /** How often it is looked at which requests take longer. Node.js would do it every 30 s. */
  requestCheckIntervalMs: 500,
  keepAliveTimeoutMs: 10_000,
  /** Of one token, or of this machine without one. Probes and metrics do not count. */
  requestsPerSecondMax: 50,
  /** Tokens of which it is remembered that they were wrong. The one that was shown longest ago is forgotten for one more. */
  wrongTokensMax: 1024,
  /** Places of answers for which it is kept how near questions came, 3 KB each. The one that was asked longest ago is forgotten for one more. */
  askedPlacesMax: 1024,
  /** Of those a report shows so many, and it compares answers of so many places. */
  shownAskedPlacesMax: 100,
  comparedPlacesMax: 20,
  /** On stop, open requests get this long before their connections are cut. */
  closeTimeoutMs: 2000,
} as const;
