/**
 * Matches a certificate's names against the patterns of `peer-allowed-san`.
 *
 *   *.ferrite.svc.cluster.local            a DNS name; `*` is one whole label
 *   spiffe://example.org/ferrite/*         a URI; `*` is one whole label of the host or segment of the path
 *   {name}.ferrite.svc.cluster.local       `{name}` is the node's registered name, anywhere in the pattern
 *
 * Names are parsed strictly and compared part by part. A name with an empty or dot segment, an escape, a query, a port
 * or its own wildcard never matches, so that other parsers cannot read a matching name differently.
 */

/** One subject alternative name, as encoded in the certificate. */
export interface AlternativeName {
  readonly kind: "dns" | "uri";
  readonly value: string;
}

const NAME_PLACEHOLDER = "{name}";

/** The only valid forms of a name's parts, including those that `*` matches. */
const LABEL = /^[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?$/;
const SEGMENT = /^[A-Za-z0-9._~!$&'()+,;=:@-]+$/;
const SCHEME = /^[a-z][a-z0-9+.-]*$/;
/** The peer supplies its own name, so a `*` or `/` in it must not become part of a pattern. */
const NODE_NAME = /^[A-Za-z0-9][A-Za-z0-9._-]*$/;

interface Pieces {
  readonly scheme: string | null;
  readonly labels: readonly string[];
  readonly segments: readonly string[];
}

/** Whether `name` is one that `pattern` allows for the node `nodeName`. */
export function matchesSanPattern(
  pattern: string,
  name: AlternativeName,
  nodeName: string,
): boolean {
  if (!NODE_NAME.test(nodeName)) return false;
  const wanted = piecesOf(pattern.replaceAll(NAME_PLACEHOLDER, () => nodeName));
  const isUri = wanted.scheme !== null;
  if (isUri !== (name.kind === "uri")) return false;
  const given = piecesOf(name.value);
  return (
    given.scheme === wanted.scheme &&
    isPlain(given) &&
    wanted.labels.length === given.labels.length &&
    wanted.segments.length === given.segments.length &&
    wanted.labels.every((label, i) => label === "*" || label === given.labels[i]) &&
    wanted.segments.every((segment, i) => segment === "*" || segment === given.segments[i])
  );
}

/** A normalized form, so that names that differ only in the case of scheme or host are equal. */
export function canonicalName(name: AlternativeName): string {
  const { scheme, labels, segments } = piecesOf(name.value);
  const host = labels.join(".");
  return scheme === null
    ? `${name.kind}:${host}`
    : `${name.kind}:${[`${scheme}://${host}`, ...segments].join("/")}`;
}

/**
 * Whether the pattern lacks `{name}`. A matching name then does not identify a node, so the caller must record which
 * node uses it (see member-identity.ts).
 */
export function isAnonymous(pattern: string): boolean {
  return !pattern.includes(NAME_PLACEHOLDER);
}

/** Scheme and host are compared without regard to case, a path is not. */
function piecesOf(text: string): Pieces {
  const at = text.indexOf("://");
  if (at < 0) return { scheme: null, labels: text.toLowerCase().split("."), segments: [] };
  const [authority, ...segments] = text.slice(at + 3).split("/");
  return {
    scheme: text.slice(0, at).toLowerCase(),
    labels: (authority ?? "").toLowerCase().split("."),
    segments,
  };
}

function isPlain({ scheme, labels, segments }: Pieces): boolean {
  return (
    (scheme === null || SCHEME.test(scheme)) &&
    labels.every((label) => LABEL.test(label)) &&
    segments.every((segment) => SEGMENT.test(segment) && segment !== "." && segment !== "..")
  );
}
