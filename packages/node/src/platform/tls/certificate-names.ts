/**
 * Reads the names in a certificate from its DER. The text forms of Node.js and OpenSSL are only for display: a
 * name can contain commas, zero bytes or `DNS:`, and so imitate other names (CVE-2021-44532, CVE-2021-44533). A
 * certificate with an ambiguous name is rejected as malformed.
 *
 *   Name        SEQUENCE of RDN; RDN: SET of AttributeTypeAndValue { OBJECT IDENTIFIER, a string }
 *   SAN         SEQUENCE of GeneralName: [1] e-mail, [2] DNS, [6] URI, each an IA5String
 */
import { certificateContents, type EncodedCertificate } from "./certificate-contents.ts";
import { DerError, elementsOf, DerReader, TAG } from "./der.ts";
import { decodeName, decodePlain } from "./directory-string.ts";
import { NAMES_MAX } from "./limits.ts";

/** The DER encoding of 2.5.4.3. */
const COMMON_NAME = Buffer.from([0x55, 0x04, 0x03]);

const KIND_OF_TAG: Partial<Record<number, AlternativeKind>> = {
  0x81: "emails",
  0x82: "dnsNames",
  0x86: "uris",
};

type AlternativeKind = "dnsNames" | "uris" | "emails";

/** All names of each kind, in certificate order. The caller decides how many it accepts. */
export type CertificateNames = Readonly<Record<AlternativeKind | "commonNames", readonly string[]>>;

/** The certificate's names are invalid or ambiguous. `reason` is for logs. */
export interface MalformedNames {
  readonly malformed: true;
  readonly reason: string;
}

export function certificateNames(
  certificate: EncodedCertificate,
): CertificateNames | MalformedNames {
  try {
    const { subject, alternativeNames } = certificateContents(certificate);
    const ofSubject = commonNames(subject);
    const all = alternativeNames === null ? [] : sequenceOf(alternativeNames);
    if (all.length > NAMES_MAX) throw new DerError(`more than ${NAMES_MAX} alternative names`);
    const names: Record<AlternativeKind, string[]> = { dnsNames: [], uris: [], emails: [] };
    for (const { tag, content } of all) {
      const kind = KIND_OF_TAG[tag];
      if (kind !== undefined) names[kind].push(decodePlain(content));
    }
    return { ...names, commonNames: ofSubject };
  } catch (error) {
    return { malformed: true, reason: error instanceof Error ? error.message : String(error) };
  }
}

/** Rejects a common name in a multi-valued RDN, which programs interpret and print differently. */
function commonNames(subject: Buffer): readonly string[] {
  const found: string[] = [];
  for (const rdn of sequenceOf(subject)) {
    const attributes = rdn.tag === TAG.set ? elementsOf(rdn.content) : [];
    if (attributes.length === 0) throw new DerError("the subject holds an empty part");
    for (const attribute of attributes) {
      if (attribute.tag !== TAG.sequence) throw new DerError("the subject holds no attribute");
      const reader = new DerReader(attribute.content);
      const type = reader.next(TAG.objectIdentifier).content;
      const value = reader.next();
      reader.end();
      if (!type.equals(COMMON_NAME)) continue;
      if (attributes.length > 1) {
        throw new DerError("the common name is one of several values of one part of the subject");
      }
      found.push(decodeName(value));
    }
  }
  if (found.length > NAMES_MAX) throw new DerError(`more than ${NAMES_MAX} common names`);
  return found;
}

function sequenceOf(der: Buffer): ReturnType<typeof elementsOf> {
  const reader = new DerReader(der);
  const sequence = reader.next(TAG.sequence);
  reader.end();
  return elementsOf(sequence.content);
}
