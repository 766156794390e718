/** Requests that were refused, by reason, since the start. */
export interface HttpRefusals {
  /** Made by a web page of another origin. */
  foreignPage: number;
  /** Without a token, or with one that is none. */
  token: number;
  /** After too many wrong tokens. */
  throttled: number;
  /** The token may not do that. */
  rights: number;
  /** More than a token may ask in a second. */
  rate: number;
  /** This node can not know now what a user may do. */
  unavailable: number;
  /** The port has as many connections as it may. */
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
