/**
 * Compares distinguished names (RFC 5280, 7.1). Signers re-encode names: Go writes PrintableString where the
 * certificate has UTF8String, and others change case or spaces. With a byte comparison, a revocation list might match
 * no CA, and its revoked certificates would be accepted.
 * The canonical form matches OpenSSL's, so that both find the same issuer: strings are decoded, ASCII letters are
 * lowercased, and whitespace is collapsed and trimmed. Other values, including NumericString, are compared as encoded.
 *
 *   Name  SEQUENCE of RDN; RDN: SET of { OBJECT IDENTIFIER, value }
 */
import { DerReader, elementsOf, TAG, type DerElement } from "./der.ts";
import { decodeUnicode } from "./directory-string.ts";

/** Strings with one byte for each character. */
const BYTE_STRINGS: ReadonlySet<number> = new Set([
  TAG.printableString,
  TAG.teletexString,
  TAG.ia5String,
]);
/** The common case, which only needs lowercasing. */
const SIMPLE = /^(?:[!-~]+ )*[!-~]+$/;
const CAPITALS = /[A-Z]+/g;
const SPACES = /[ \t\n\v\f\r]+/g;

/** The canonical form of a name, for comparison and never for display. @throws DerError */
export function comparableName(name: Buffer): string {
  const reader = new DerReader(name);
  const { content } = reader.next(TAG.sequence);
  reader.end();
  return elementsOf(content).map(comparablePart).join(",");
}

/** The order of attributes within an RDN is irrelevant. */
function comparablePart({ content }: DerElement): string {
  const attributes = elementsOf(content);
  const [first] = attributes;
  if (attributes.length === 1) return comparableAttribute(first);
  return attributes.map(comparableAttribute).sort().join("+");
}

function comparableAttribute({ content }: DerElement): string {
  const reader = new DerReader(content);
  const type = reader.next(TAG.objectIdentifier).content.toString("hex");
  const string = reader.next();
  reader.end();
  const text = BYTE_STRINGS.has(string.tag)
    ? string.content.toString("latin1")
    : decodeUnicode(string.tag, string.content);
  if (text === null) return `${type}#${string.whole.toString("hex")}`;
  const value = plain(text);
  // The length prefix is needed because the value may contain the separators.
  return `${type}=${value.length}:${value}`;
}

function plain(text: string): string {
  if (SIMPLE.test(text)) return text.toLowerCase();
  const single = text.replaceAll(SPACES, " ").replaceAll(CAPITALS, (each) => each.toLowerCase());
  return single.slice(single.startsWith(" ") ? 1 : 0, single.endsWith(" ") ? -1 : undefined);
}
