/**
 * Checks a CA's name constraints (RFC 5280, 4.2.1.10) by the same rules as OpenSSL. OpenSSL checks them only in a full
 * handshake, and does not report the offending name.
 *
 *   NameConstraints  SEQUENCE { [0] permitted?, [1] excluded? }, each a SEQUENCE of subtrees
 *   subtree          SEQUENCE { base GeneralName, [0] minimum?, [1] maximum? }
 */
import { DerReader, elementsOf, TAG, type DerElement } from "./der.ts";
import { comparableName } from "./distinguished-name.ts";

const PERMITTED = 0xa0;
const EXCLUDED = 0xa1;
const KIND = { email: 0x81, dns: 0x82, directory: 0xa4, uri: 0x86, ip: 0x87 } as const;

/** The DER encodings of 2.5.4.3 and 1.2.840.113549.1.9.1. */
const COMMON_NAME = "550403";
const EMAIL_ADDRESS = "2a864886f70d010901";
/** A common name counts as a DNS name if it looks like one. */
const DNS_LIKE_NAME = /^(?:[a-z0-9](?:[a-z0-9_-]*[a-z0-9])?\.)+[a-z0-9](?:[a-z0-9_-]*[a-z0-9])?$/i;
const HOST_IN_URI = /^[^:]*:\/\/([^/:]+)/;

interface GeneralName {
  /** The ASN.1 tag. */
  readonly kind: number;
  readonly content: Buffer;
}

interface Subtree extends GeneralName {
  /** The subtree has a minimum or maximum, which RFC 5280 forbids. */
  readonly isBounded: boolean;
}

export interface NameConstraints {
  readonly permitted: readonly Subtree[];
  readonly excluded: readonly Subtree[];
}

/** @throws DerError */
export function parseNameConstraints(extension: Buffer): NameConstraints {
  const outer = new DerReader(extension);
  const reader = new DerReader(outer.next(TAG.sequence).content);
  outer.end();
  const permitted = subtreesOf(reader.optional(PERMITTED));
  const excluded = subtreesOf(reader.optional(EXCLUDED));
  reader.end();
  return { permitted, excluded };
}

function subtreesOf(list: DerElement | null): readonly Subtree[] {
  if (list === null) return [];
  return elementsOf(list.content).map(({ content }) => {
    const reader = new DerReader(content);
    const { tag: kind, content: base } = reader.next();
    return { kind, content: base, isBounded: !reader.isDone };
  });
}

export interface NamedCertificate {
  /** DER */
  readonly subject: Buffer;
  /** The subjectAltName extension in DER, or null. */
  readonly alternativeNames: Buffer | null;
}

/** The first name that violates the constraints, formatted for display, or null. @throws DerError */
export function forbiddenName(
  { permitted, excluded }: NameConstraints,
  certificate: NamedCertificate,
  isLeaf: boolean,
): string | null {
  for (const name of namesOf(certificate, isLeaf)) {
    const ofKind = ({ kind }: Subtree): boolean => kind === name.kind;
    const allowed = permitted.filter(ofKind);
    const isAllowed = allowed.length === 0 || allowed.some((tree) => isWithin(name, tree, false));
    if (!isAllowed || excluded.filter(ofKind).some((tree) => isWithin(name, tree, true))) {
      return shownName(name);
    }
  }
  return null;
}

/** Includes the subject, its email addresses, and a leaf's common name if it has no DNS name. */
function namesOf({ subject, alternativeNames }: NamedCertificate, isLeaf: boolean): GeneralName[] {
  const names: GeneralName[] = [];
  if (alternativeNames !== null) {
    const reader = new DerReader(alternativeNames);
    for (const { tag: kind, content } of elementsOf(reader.next(TAG.sequence).content)) {
      names.push({ kind, content });
    }
  }
  const parts = elementsOf(new DerReader(subject).next(TAG.sequence).content);
  if (parts.length === 0) return names;
  const hasMachine = names.some(({ kind }) => kind === KIND.dns);
  for (const attribute of parts.flatMap(({ content }) => elementsOf(content))) {
    const reader = new DerReader(attribute.content);
    const type = reader.next(TAG.objectIdentifier).content.toString("hex");
    const { content } = reader.next();
    if (type === EMAIL_ADDRESS) names.push({ kind: KIND.email, content });
    const isMachine = type === COMMON_NAME && DNS_LIKE_NAME.test(content.toString("latin1"));
    if (isLeaf && isMachine && !hasMachine) names.push({ kind: KIND.dns, content });
  }
  names.push({ kind: KIND.directory, content: subject });
  return names;
}

/** `otherwise` is the result for a name that cannot be compared. Callers choose it so that such a name is rejected. */
function isWithin(name: GeneralName, tree: Subtree, otherwise: boolean): boolean {
  if (tree.isBounded) return otherwise;
  const [value, base] = [name, tree].map(({ content }) => content.toString("latin1"));
  const [small, smallBase] = [value.toLowerCase(), base.toLowerCase()];
  switch (name.kind) {
    case KIND.dns:
      return isDnsNameWithin(small, smallBase);
    case KIND.email:
      return isMailboxWithin(value, base);
    case KIND.uri: {
      const host = HOST_IN_URI.exec(small)?.[1];
      if (host === undefined) return otherwise;
      return smallBase.startsWith(".") ? isBelow(host, smallBase) : host === smallBase;
    }
    case KIND.ip:
      return isAddressWithin(name.content, tree.content);
    case KIND.directory: {
      const [whole, start] = [name, tree].map(({ content }) => comparableName(content));
      return start === "" || whole === start || whole.startsWith(`${start},`);
    }
    default:
      return otherwise;
  }
}

/** "example.org" matches itself and its subdomains, and ".example.org" only the subdomains. */
function isDnsNameWithin(name: string, base: string): boolean {
  if (base === "" || name === base) return true;
  return isBelow(name, base.startsWith(".") ? base : `.${base}`);
}

function isBelow(name: string, ending: string): boolean {
  return name.length > ending.length && name.endsWith(ending);
}

/** The base is one mailbox, a host, or a domain with a leading dot. */
function isMailboxWithin(mailbox: string, base: string): boolean {
  const at = mailbox.lastIndexOf("@");
  if (at < 0) return false;
  const baseAt = base.lastIndexOf("@");
  const host = mailbox.slice(at + 1).toLowerCase();
  const baseHost = base.slice(baseAt + 1).toLowerCase();
  if (baseAt < 0 && base.startsWith(".")) return isBelow(host, baseHost);
  const isSameUser = baseAt <= 0 || mailbox.slice(0, at) === base.slice(0, baseAt);
  return isSameUser && host === baseHost;
}

/** The base is an address followed by its mask. */
function isAddressWithin(address: Buffer, base: Buffer): boolean {
  if (base.length !== address.length * 2) return false;
  return address.every((byte, at) => ((byte ^ base[at]) & base[address.length + at]) === 0);
}

function shownName({ kind, content }: GeneralName): string {
  if (kind === KIND.ip) return `the address ${[...content].join(".")}`;
  if (kind === KIND.directory) return "its subject";
  return JSON.stringify(content.toString("latin1"));
}
