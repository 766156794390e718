/** Subject and issuer as text, for display only. distinguished-name.ts compares names. */
import type { X509Certificate } from "node:crypto";

/** Despite its types, Node.js returns undefined for an empty name, as in SPIFFE certificates. */
interface Named {
  readonly subject: string | undefined;
  readonly issuer: string | undefined;
}

/** Lines of `type=value`, or "" for an empty name, which any client can present. */
export function subjectOf(certificate: X509Certificate): string {
  return (certificate as Named).subject ?? "";
}

export function issuerOf(certificate: X509Certificate): string {
  return (certificate as Named).issuer ?? "";
}
