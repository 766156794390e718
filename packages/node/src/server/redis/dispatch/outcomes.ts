/**
 * What has become of a request: the connection goes on with the next one, or this one stays where it is for now. Any number from 0 on:
 * until no more than so many writes and put-aside commands before it are left.
 */
export const TAKEN = -1;
/** It is a read that stays until the leader has confirmed it. */
export const UNCONFIRMED = -2;
/** It is none: a TLS handshake begins here. */
export const TLS_HANDSHAKE = -3;
/** It stays until CLIENT PAUSE is over. */
export const PAUSED = -4;
/** It stays until fewer answers are held. */
export const HELD_UP = -5;
/** It stays until the waiting is over that was begun for it (`holdRequest`). */
export const DEFERRED = -6;
