/** Returns the 20 bytes of a SHA-1 digest. It names scripts and compares the contents of keys, and protects nothing. */
export type Sha1 = (bytes: Uint8Array) => Buffer;
