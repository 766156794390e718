/**
 * When two distinguished names are the same (RFC 5280, 7.1). Programs encode a name anew when they sign something: Go writes
 * PrintableString where the certificate has UTF8String, others change case or spaces. Compared by bytes, a revocation list
 * would belong to nobody, and whom it names would get in.
 *
 * The form is that of OpenSSL, so that both of us find the same issuer: strings as Unicode, ASCII letters small, white space
 * as one space and none at the ends. Other values (a NumericString, too) are compared as they are encoded.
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
/** Nearly every value: nothing is to be done but to make its letters small. */
const SIMPLE = /^(?:[!-~]+ )*[!-~]+$/;
const CAPITALS = /[A-Z]+/g;
const SPACES = /[ \t\n\v\f\r]+/g;

/** A text that is the same for names that are. Only to be compared, never to be shown. @throws DerError */
export function comparableName(name: Buffer): string {
  const reader = new DerReader(name);
  const { content } = reader.next(TAG.sequence);
  reader.end();
  return elementsOf(content).map(comparablePart).join(",");
}

/** The order within one part means nothing. */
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
  // With its length, as it may hold what stands between values here.
  return `${type}=${value.length}:${value}`;
}

function plain(text: string): string {
  if (SIMPLE.test(text)) return text.toLowerCase();
  const single = text.replaceAll(SPACES, " ").replaceAll(CAPITALS, (each) => each.toLowerCase());
  return single.slice(single.startsWith(" ") ? 1 : 0, single.endsWith(" ") ? -1 : undefined);
}
