/** Signs and parses certificate revocation lists (RFC 5280, section 5). */
import { webcrypto } from "node:crypto";
import * as x509 from "./x509.ts";
import { DAY_MS, type SigningAuthority } from "./authority.ts";
import { CertificateError } from "./errors.ts";
import { authorityKeyIdentifier } from "./issue.ts";
import {
  decodeDerInteger,
  encodeDerInteger,
  joinList,
  splitList,
  withEntries,
  type Revocation,
} from "./revocation-entries.ts";

const PEM_LABEL = "X509 CRL";
const CRL_NUMBER = "2.5.29.20";
export const CRL_DAYS_DEFAULT = 30;
export const CRL_DAYS_MAX = 3650;

/** The reasons of RFC 5280 that Ferrite uses. `certificateHold` is missing, because revocations are permanent. */
export const REVOCATION_REASONS = [
  "unspecified",
  "keyCompromise",
  "affiliationChanged",
  "superseded",
  "cessationOfOperation",
  "privilegeWithdrawn",
] as const;

export type RevocationReason = (typeof REVOCATION_REASONS)[number];

export interface RevocationList {
  readonly issuer: string;
  /** Null if the list has no CRL number. */
  readonly number: bigint | null;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | null;
  readonly revocations: readonly Revocation[];
}

/** Signs a list. Its times are whole seconds. @returns PEM text */
export async function signRevocationList(
  signer: SigningAuthority,
  list: {
    readonly number: bigint;
    readonly revocations: readonly Revocation[];
    readonly days: number;
    readonly nowMs: number;
  },
): Promise<string> {
  const { signingKey, signingAlgorithm } = signer;
  const empty = await x509.X509CrlGenerator.create(
    {
      issuer: signer.certificate.subjectName,
      thisUpdate: new Date(list.nowMs),
      nextUpdate: new Date(list.nowMs + list.days * DAY_MS),
      signingKey,
      signingAlgorithm,
      extensions: [
        await authorityKeyIdentifier(signer.certificate),
        new x509.Extension(CRL_NUMBER, false, encodeDerInteger(list.number)),
      ],
    },
    webcrypto,
  );
  const frame = Buffer.from(empty.rawData);
  const signed = withEntries(frame, list.revocations);
  const signature = await webcrypto.subtle.sign(
    signingAlgorithm,
    signingKey,
    signed as Buffer<ArrayBuffer>,
  );
  // WebCrypto returns an ECDSA signature as raw bytes, but X.509 needs a DER pair of integers.
  const encoded = new x509.AsnEcSignatureFormatter().toAsnSignature(
    signingKey.algorithm,
    signature,
  );
  const der = joinList(frame, signed, new Uint8Array(encoded ?? signature));
  // The library's default PEM label is not the one that other programs expect.
  return `${x509.PemConverter.encode(new Uint8Array(der), PEM_LABEL).trimEnd()}\n`;
}

/** @throws CertificateError badCertificate; `where` names the file */
export function readRevocationList(pem: string, where: string): RevocationList {
  try {
    return listOf(parse(pem));
  } catch (cause) {
    throw new CertificateError("badCertificate", `${where} is not a revocation list.`, { cause });
  }
}

/** Whether this CA signed the list. @throws CertificateError badCertificate */
export async function isSignedBy(
  pem: string,
  authority: x509.X509Certificate,
  where: string,
): Promise<boolean> {
  try {
    return await parse(pem).verify({ publicKey: authority }, webcrypto);
  } catch (cause) {
    throw new CertificateError("badCertificate", `${where} is not a revocation list.`, { cause });
  }
}

/** Gives the library the list without its entries, but makes it verify the signature over the complete list. */
class ListFrame extends x509.X509Crl {
  readonly revocations: readonly Revocation[];

  constructor(der: Buffer) {
    const { frame, revocations, signed } = splitList(der);
    super(new Uint8Array(frame));
    this.asn.tbsCertListRaw = new Uint8Array(signed).buffer;
    this.revocations = revocations;
  }
}

function parse(pem: string): ListFrame {
  // The library's PEM parser is suitable only for short texts.
  const [, body] = pem.split(`-----BEGIN ${PEM_LABEL}-----`);
  const [base64] = body?.split(`-----END ${PEM_LABEL}-----`) ?? [];
  if (base64 === undefined) throw new Error(`there is no block "${PEM_LABEL}"`);
  return new ListFrame(Buffer.from(base64, "base64"));
}

function listOf(crl: ListFrame): RevocationList {
  const number = crl.getExtension(CRL_NUMBER);
  return {
    issuer: crl.issuer,
    number: number === null ? null : decodeDerInteger(new Uint8Array(number.value)),
    thisUpdateMs: crl.thisUpdate.getTime(),
    nextUpdateMs: crl.nextUpdate?.getTime() ?? null,
    revocations: crl.revocations,
  };
}
