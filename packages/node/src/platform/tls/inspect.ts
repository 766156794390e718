/** Implements `ferrite certs check`: validates a set of files as a node, a peer and a client would. */
import type { X509Certificate } from "node:crypto";
import { SETTING_NAMES, type SettingNames, type TlsFiles } from "./source.ts";
import { ChainCache } from "./chain-cache.ts";
import { subjectText, verifyChain, type ChainUsage } from "./chain.ts";
import { CertificateError, type CertificateProblem } from "./errors.ts";
import type { CertificateRefusal, CredentialUse } from "./live-credentials.ts";
import { examine, type Examination } from "./load-credentials.ts";
import { issuerOf } from "./name-text.ts";
import { peerNameProblem } from "./member-identity.ts";
import { readFiles } from "./read-files.ts";
import type { RevocationList } from "./revocation-list.ts";

export interface InspectOptions {
  /** For peers, the name that the certificate must cover. If absent, the name is not checked. */
  readonly nodeName?: string;
  /** For peers, the patterns of `peer-allowed-san`. */
  readonly allowedSans?: readonly string[];
  /** Defaults to "refuse", so that a check reveals stale lists. */
  readonly staleLists?: "accept" | "refuse";
  /** The setting names in messages. Defaults to those of the use. */
  readonly settings?: SettingNames;
  /** Unix ms */
  readonly nowMs: number;
}

/** The result of verifying the certificate against the CAs and lists in the same files; null means valid. */
export type Verdicts = Readonly<Record<ChainUsage, CertificateRefusal | null>>;

export interface CredentialInspection {
  /** Empty if a node would accept the files. */
  readonly problems: readonly CertificateProblem[];
  readonly warnings: readonly string[];
  /** Null if the file is unreadable. */
  readonly leaf: X509Certificate | null;
  /** The leaf, then the other certificates of its file. Empty if the file is unreadable. */
  readonly chain: readonly InspectedCertificate[];
  readonly authorities: readonly InspectedCertificate[];
  /** One verdict per usage. Null without CAs or without a certificate. */
  readonly verdicts: Verdicts | null;
  readonly lists: readonly Pick<RevocationList, "thisUpdateMs" | "nextUpdateMs" | "revokedCount">[];
}

/**
 * Reads and validates the files, including the loopback handshake. Invalid files are reported in the result and never
 * cause a rejection.
 */
export async function inspectCredentials(
  files: TlsFiles,
  use: CredentialUse,
  options: InspectOptions,
): Promise<CredentialInspection> {
  const { nodeName, nowMs } = options;
  const source = {
    key: "",
    use,
    files,
    settings: options.settings ?? SETTING_NAMES[use],
    staleLists: options.staleLists ?? ("refuse" as const),
    require:
      use !== "peers" || nodeName === undefined
        ? null
        : (certificate: X509Certificate) =>
            peerNameProblem(certificate, nodeName, options.allowedSans ?? []),
  };
  try {
    const raw = await readFiles(source);
    const found = await examine(raw, source, new ChainCache(), nowMs);
    return {
      problems: found.problems,
      warnings: found.warnings(nowMs),
      leaf: found.own?.chain[0] ?? null,
      chain: (found.own?.chain ?? []).map(inspected),
      authorities: found.anchors.authorities.map(inspected),
      verdicts: verdictsOf(found, nowMs),
      lists: found.anchors.lists.lists.map(({ thisUpdateMs, nextUpdateMs, revokedCount }) => ({
        thisUpdateMs,
        nextUpdateMs,
        revokedCount,
      })),
    };
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    const nothing = { warnings: [], chain: [], authorities: [], verdicts: null, lists: [] };
    return { problems: error.problems, leaf: null, ...nothing };
  }
}

function verdictsOf({ own, anchors }: Examination, nowMs: number): Verdicts | null {
  if (own === null || anchors.authorities.length === 0) return null;
  const verdict = (usage: ChainUsage): CertificateRefusal | null =>
    verifyChain(anchors, own.chain, usage, nowMs);
  return { client: verdict("client"), server: verdict("server"), both: verdict("both") };
}

export type InspectedCertificate = ReturnType<typeof inspected>;

/** Serial and SHA-256 fingerprint are in upper-case hex. The names are for display only: never parse them. */
function inspected(certificate: X509Certificate) {
  const { asymmetricKeyType = "unknown", asymmetricKeyDetails } = certificate.publicKey;
  const size = asymmetricKeyDetails?.namedCurve ?? asymmetricKeyDetails?.modulusLength ?? "";
  return {
    subject: subjectText(certificate),
    issuer: issuerOf(certificate).replaceAll("\n", ", "),
    serial: certificate.serialNumber,
    fingerprint: certificate.fingerprint256.replaceAll(":", ""),
    validFromMs: certificate.validFromDate.getTime(),
    validUntilMs: certificate.validToDate.getTime(),
    keyKind: `${asymmetricKeyType} ${size}`.trimEnd(),
    alternativeNames: certificate.subjectAltName ?? "",
  };
}
