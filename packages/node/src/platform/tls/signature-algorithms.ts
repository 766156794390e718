/** The supported and the broken signature algorithms, by object identifier. */

/** The hash's name in `node:crypto`, or null if it is built in (Ed25519, Ed448). RSASSA-PSS is absent, because its parameters are not parsed. */
export const SIGNATURE_HASHES: ReadonlyMap<string, string | null> = new Map([
  ["1.2.840.113549.1.1.11", "sha256"],
  ["1.2.840.113549.1.1.12", "sha384"],
  ["1.2.840.113549.1.1.13", "sha512"],
  ["1.2.840.10045.4.3.2", "sha256"],
  ["1.2.840.10045.4.3.3", "sha384"],
  ["1.2.840.10045.4.3.4", "sha512"],
  ["1.3.101.112", null],
  ["1.3.101.113", null],
]);

/** Collisions of these hashes allow forged certificates (shown for MD5 in 2008 and SHA-1 in 2017). */
export const BROKEN_HASHES: ReadonlyMap<string, string> = new Map([
  ["1.2.840.113549.1.1.2", "MD2"],
  ["1.2.840.113549.1.1.4", "MD5"],
  ["1.2.840.113549.1.1.5", "SHA-1"],
  ["1.2.840.10040.4.3", "SHA-1"],
  ["1.2.840.10045.4.1", "SHA-1"],
  ["1.3.14.3.2.29", "SHA-1"],
]);
