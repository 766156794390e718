/** Requests refused since the start, by reason. */
export interface HttpRefusals {
  /** Cross-origin requests. */
  foreignPage: number;
  /** A missing or unknown token. */
  token: number;
  /** After too many wrong tokens. */
  throttled: number;
  /** Insufficient permissions. */
  rights: number;
  /** Over the rate limit. */
  rate: number;
  /** The node cannot currently determine the user's permissions. */
  unavailable: number;
  /** Over the connection limit. */
  connections: number;
}

export function noRefusals(): HttpRefusals {
  return {
    foreignPage: 0,
    token: 0,
    throttled: 0,
    rights: 0,
    rate: 0,
    unavailable: 0,
    connections: 0,
  };
}
