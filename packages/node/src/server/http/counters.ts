/** Requests refused since the start, by reason. */
export class HttpRefusals {
  /** Cross-origin requests. */
  foreignPage = 0;
  /** A missing or unknown token. */
  token = 0;
  /** After too many wrong tokens. */
  throttled = 0;
  /** Insufficient permissions. */
  rights = 0;
  /** Over the rate limit. */
  rate = 0;
  /** The node cannot currently determine the user's permissions. */
  unavailable = 0;
  /** Over the connection limit. */
  connections = 0;
}
