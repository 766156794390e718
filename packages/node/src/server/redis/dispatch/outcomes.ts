/**
 * The outcomes of dispatching a request. `TAKEN` lets the connection continue with the next one. A number n >= 0 makes the request wait
 * until at most n earlier writes and deferred commands remain.
 */
export const TAKEN = -1;
/** The read waits for the leader's confirmation. */
export const UNCONFIRMED = -2;
/** The bytes are the start of a TLS handshake, not a request. */
export const TLS_HANDSHAKE = -3;
/** The request waits for the end of CLIENT PAUSE. */
export const PAUSED = -4;
/** The request waits until fewer replies are outstanding that complete later, such as those to PUBLISH. */
export const HELD_UP = -5;
/** The request waits until the callback from `holdRequest` is called. */
export const DEFERRED = -6;
