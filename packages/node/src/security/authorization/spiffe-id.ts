/** Validates SPIFFE IDs, `spiffe://trust-domain/path` (SPIFFE-ID specification, 2). Node.js does not check certificate URIs. */

/** The specification's limit for the whole ID. */
const ID_BYTES_MAX = 2048;
const TRUST_DOMAIN = /^[a-z0-9._-]{1,255}$/;
const SEGMENT = /^[A-Za-z0-9._-]+$/;
const SCHEME = "spiffe://";

/**
 * Whether `uri` has the SPIFFE scheme but is invalid. Ports, user info, queries, escapes, dot segments and empty segments are
 * forbidden, because two spellings of one ID could map to different users.
 */
export function isBrokenSpiffeId(uri: string): boolean {
  if (!/^spiffe:/i.test(uri)) return false;
  if (!uri.startsWith(SCHEME) || uri.length > ID_BYTES_MAX) return true;
  const [trustDomain, ...segments] = uri.slice(SCHEME.length).split("/");
  if (!TRUST_DOMAIN.test(trustDomain)) return true;
  return segments.some((each) => !SEGMENT.test(each) || each === "." || each === "..");
}
