/**
 * Maps a certificate to a user name. The certificate's DER must contain exactly one name of the configured kind.
 * An ambiguous certificate is refused, with no fallback to another name or to the default user.
 */
import type { CertificateNames } from "../../platform/tls/certificate-names.ts";
import type { CertificateUserField } from "../../config/table/tls-settings.ts";
import type { CertificateUserRule } from "../../config/kinds/tls-kinds.ts";

/* Validates SPIFFE IDs, `spiffe://trust-domain/path` (SPIFFE-ID specification, 2). Node.js does not check certificate URIs. */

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

export type NamedUser =
  | { readonly ok: true; readonly user: string }
  /** `reason` appears in the server log and the audit log. */
  | { readonly ok: false; readonly reason: string };

/** Names may not contain control characters, which could truncate a name or make it look like two. */
// oxlint-disable-next-line no-control-regex -- those are meant
const CONTROL = /[\u0000-\u001f\u007f]/;
const URI = /^[A-Za-z][A-Za-z0-9+.-]*:[!-~]+$/;

const NAMES_OF_FIELD = {
  CN: "commonNames",
  "SAN-URI": "uris",
  "SAN-DNS": "dnsNames",
  "SAN-EMAIL": "emails",
} as const;

/** Returns the user name as a byte string, after applying the mapping `rules`. */
export function namedUser(
  names: CertificateNames,
  field: Exclude<CertificateUserField, "off">,
  rules: readonly CertificateUserRule[],
): NamedUser {
  const found = names[NAMES_OF_FIELD[field]];
  if (found.length !== 1) {
    const count = found.length === 0 ? "no" : String(found.length);
    return refused(`the certificate has ${count} names of kind ${field}, and has to have one`);
  }
  const [name] = found;
  if (name === "" || CONTROL.test(name))
    return refused(`its ${field} is empty or holds control characters`);
  if (field === "SAN-URI" && (!URI.test(name) || isBrokenSpiffeId(name))) {
    return refused("its SAN-URI is not a URI, or not a SPIFFE id as it should be");
  }
  const rule = rules.find((each) =>
    each.isPrefix ? name.startsWith(each.name) : name === each.name,
  );
  return { ok: true, user: Buffer.from(rule?.user ?? name, "utf8").toString("latin1") };
}

function refused(reason: string): NamedUser {
  return { ok: false, reason };
}
