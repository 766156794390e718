/** Validates the names in certificates, and distinguishes host names from IP addresses. */
import { isIP } from "node:net";
import { CertificateError } from "./errors.ts";

/** Longest common name X.509 allows (RFC 5280, ub-common-name). */
export const SUBJECT_NAME_LENGTH_MAX = 64;
/** Longest DNS name (RFC 1035). */
export const HOST_NAME_LENGTH_MAX = 253;

const DNS_NAME = /^(?!-)[A-Za-z0-9-]{1,63}(?<!-)(\.(?!-)[A-Za-z0-9-]{1,63}(?<!-))*$/;

/** The characters of a user name that are also safe in a file name. */
const CLIENT_NAME = /^[A-Za-z0-9][A-Za-z0-9._@+-]*$/;
/** A scheme followed by a conservative subset of the characters of RFC 3986. */
const URI = /^[a-z][a-z0-9+.-]*:\/\/[A-Za-z0-9._~:/?#@!$&'()*+;=%-]+$/;
const EMAIL = /^[A-Za-z0-9.!#$%&'*+/=?^_`{|}~-]{1,64}@[^@]+$/;
/** The SPIFFE standard's limit for an id. */
export const URI_LENGTH_MAX = 2048;

/** One entry of the subject alternative name extension. */
export interface AlternativeName {
  readonly type: "dns" | "ip" | "url" | "email";
  readonly value: string;
}

/**
 * Checks a node's name. It becomes a file name and a DNS entry, so it must look like a host name; an
 * address or a wildcard is refused because the name is an identity.
 * @throws CertificateError badArgument
 */
export function checkNodeName(name: string): void {
  checkLength("node", name);
  if (isIP(name) !== 0) {
    throw new CertificateError(
      "badArgument",
      `The node name "${name}" is an address. Give a name, and the address with --host.`,
    );
  }
  if (!DNS_NAME.test(name)) {
    throw new CertificateError(
      "badArgument",
      `The node name "${name}" is invalid: use letters, digits, "-" and ".", as in a host name.`,
    );
  }
}

/**
 * Checks a client's name, which is the name of its user where certificates are mapped by CN.
 * @throws CertificateError badArgument
 */
export function checkClientName(name: string): void {
  checkLength("client", name);
  if (!CLIENT_NAME.test(name)) {
    throw new CertificateError(
      "badArgument",
      `The client name "${name}" is invalid: use letters, digits, "-", "_", ".", "@" and "+".`,
    );
  }
}

function checkLength(use: string, name: string): void {
  if (name.length <= SUBJECT_NAME_LENGTH_MAX) return;
  const length = `has ${name.length} characters; the maximum is ${SUBJECT_NAME_LENGTH_MAX}`;
  throw new CertificateError("badArgument", `The ${use} name "${name}" ${length}.`);
}

/** Whether the name is valid as a DNS entry of a certificate. */
export function isHostName(name: string): boolean {
  return name.length <= HOST_NAME_LENGTH_MAX && DNS_NAME.test(name) && isIP(name) === 0;
}

/** @throws CertificateError badArgument unless it is a URI with a scheme and "//" */
export function uriNameOf(uri: string): AlternativeName {
  if (uri.length > URI_LENGTH_MAX || !URI.test(uri) || !URL.canParse(uri)) {
    throw new CertificateError(
      "badArgument",
      `"${uri}" is not a URI like spiffe://example.org/ferrite/node-1, of at most ${URI_LENGTH_MAX} characters.`,
    );
  }
  return { type: "url", value: uri };
}

/** @throws CertificateError badArgument unless it is an ASCII e-mail address */
export function emailNameOf(email: string): AlternativeName {
  if (!EMAIL.test(email) || !isHostName(email.slice(email.indexOf("@") + 1))) {
    throw new CertificateError("badArgument", `"${email}" is not an e-mail address.`);
  }
  return { type: "email", value: email };
}

/**
 * Converts a host to a subject alternative name.
 * @throws CertificateError badArgument unless it is a DNS name or an IP address
 */
export function alternativeNameOf(host: string): AlternativeName {
  const bare = host.startsWith("[") && host.endsWith("]") ? host.slice(1, -1) : host;
  if (isIP(bare) !== 0) {
    return { type: "ip", value: bare };
  }
  if (bare.length > HOST_NAME_LENGTH_MAX || !DNS_NAME.test(bare)) {
    throw new CertificateError(
      "badArgument",
      `The host "${host}" is neither a DNS name nor an IP address (without port, without wildcard).`,
    );
  }
  return { type: "dns", value: bare };
}
