/** Validates the node's own certificate before it is used. */
import type { KeyObject, X509Certificate } from "node:crypto";
import { CLIENT_AUTH, isSelfIssued, SERVER_AUTH } from "./certificate-contents.ts";
import { subjectText, verifyChain, type TrustAnchors } from "./chain.ts";
import type { CertificateErrorCode, CertificateProblem } from "./errors.ts";
import { RSA_KEY_BITS_MIN } from "./limits.ts";
import type { CredentialUse } from "./live-credentials.ts";
import { nameOf, type RawFile } from "./read-files.ts";
import { BROKEN_HASHES } from "./signature-algorithms.ts";
import type { CredentialSource } from "./source.ts";
import { issuerOf } from "./name-text.ts";

/*
 * Detects a certificate file that lacks its intermediate CA. Clients that trust only the root cannot build such a
 * chain. Tools that cache intermediates hide the problem until another client connects.
 */

/**
 * The name of the CA that seems to be missing, or null. If the node does not know that CA, it may also be a root that
 * clients have.
 */
export function missingIssuer(
  chain: readonly X509Certificate[],
  anchors: TrustAnchors,
): string | null {
  const last = endOf(chain);
  if (last.checkIssued(last)) return null;
  const known = anchors.authorities.filter((each) => last.checkIssued(each));
  if (known.some((each) => anchors.isEnd(each))) return null;
  // OpenSSL completes the chain from the node's CAs, but only if the leaf is alone in its file.
  const isAlone = chain.length === 1;
  if (known.length > 0) return isAlone ? null : subjectText(known[0]);
  const isFromElsewhere = last.infoAccess?.includes("CA Issuers") === true;
  const isLikely = isAlone && (anchors.authorities.length > 0 || isFromElsewhere);
  return isLikely ? issuerOf(last).replaceAll("\n", ", ") : null;
}

/** The topmost certificate of the leaf's chain that the file contains. */
function endOf(chain: readonly X509Certificate[]): X509Certificate {
  let [last, ...others] = chain;
  for (;;) {
    const current = last;
    const next = others.find((each) => current.checkIssued(each));
    if (next === undefined) return last;
    last = next;
    others = others.filter((each) => each !== next);
  }
}

export interface OwnCertificate {
  /** The leaf, followed by the intermediate certificates. */
  readonly chain: readonly X509Certificate[];
  readonly certFile: RawFile;
  /** Null if the key could not be read, which is reported separately. */
  readonly key: KeyObject | null;
  readonly keyFile: RawFile;
}

/** The extended key usages that the certificate needs for each kind of connection. */
const USAGES: Readonly<Record<CredentialUse, readonly (readonly [string, string])[]>> = {
  clients: [[SERVER_AUTH, "serverAuth"]],
  peers: [
    [SERVER_AUTH, "serverAuth"],
    [CLIENT_AUTH, "clientAuth"],
  ],
  syslog: [[CLIENT_AUTH, "clientAuth"]],
};

/** Returns an empty list if the certificate is usable. */
export function ownCertificateProblems(
  own: OwnCertificate,
  source: CredentialSource,
  anchors: TrustAnchors,
  nowMs: number,
): readonly CertificateProblem[] {
  const problems: CertificateProblem[] = [];
  const [certificate] = own.chain;
  const name = nameOf(own.certFile);
  const add = (code: CertificateErrorCode, text: string): number => problems.push({ code, text });
  if (own.key !== null && !certificate.checkPrivateKey(own.key)) {
    add("keyMismatch", mismatchText(own, own.key));
  }
  const contents = anchors.memory.contents(certificate);
  if (contents === null) {
    add("malformedCertificate", `${name} holds a certificate that does not follow RFC 5280.`);
    return problems;
  }
  const make = source.use === "syslog" ? "ferrite certs client" : "ferrite certs node";
  if (certificate.validToDate.getTime() <= nowMs) {
    add("expired", `${name} expired on ${certificate.validTo}. Make a new one: ${make}`);
  }
  if (certificate.validFromDate.getTime() > nowMs) {
    const when = `is not valid before ${certificate.validFrom}, which is in the future`;
    add("notYetValid", `${name} ${when}: is this machine's clock right?`);
  }
  const { extendedUsages } = contents;
  // A missing extension allows every use, but peer certificates must have it.
  const isOpen = extendedUsages === null && source.use !== "peers";
  const missing = USAGES[source.use].filter(([id]) => extendedUsages?.includes(id) !== true);
  if (!isOpen && missing.length > 0) {
    const wanted = missing.map(([, text]) => text).join(" and ");
    add(
      "wrongUse",
      `${name} does not allow ${wanted} in its extended key usage. Make one: ${make}`,
    );
  }
  const nameProblem = source.require?.(certificate) ?? null;
  if (nameProblem !== null) add("wrongName", `${name} ${nameProblem}`);
  problems.push(...weaknesses(own.chain, anchors, name));
  // Only a peer certificate must chain to the configured CAs. The client CAs may differ from the server's.
  const dates = problems.some(({ code }) => code === "expired" || code === "notYetValid");
  if (source.use === "peers" && !dates) {
    const chain = chainProblem(own.chain, anchors, nowMs);
    if (chain !== null) {
      const same = "all nodes of a cluster need certificates from the same CAs";
      const missing = missingIssuer(own.chain, anchors);
      const why =
        missing === null
          ? chain.text
          : `${chain.text}, and the certificate of "${missing}", which signed it, is in neither file`;
      const text = `${name} does not chain to a CA in ${source.settings.authorities}: ${why}; ${same}.`;
      problems.push({ code: "untrusted", text });
    }
  }
  return problems;
}

/**
 * Why the certificate does not chain to a CA, or null. Key usage is checked above with better messages, and revocation
 * is left to the other side.
 */
export function chainProblem(
  chain: readonly X509Certificate[],
  anchors: TrustAnchors,
  nowMs: number,
): { readonly text: string } | null {
  const refusal = verifyChain(anchors, chain, "server", nowMs);
  if (refusal === null) return null;
  const aboutChain = ["untrusted", "expired", "notYetValid", "malformed"].includes(refusal.reason);
  return aboutChain ? refusal : null;
}

function mismatchText({ chain, certFile, key, keyFile }: OwnCertificate, open: KeyObject): string {
  const later = chain.findIndex((each) => each.checkPrivateKey(open));
  if (later > 0) {
    return (
      `${nameOf(certFile)} has the certificate of the key at position ${later + 1}: it must ` +
      "come first."
    );
  }
  const kinds = [open.asymmetricKeyType, chain[0].publicKey.asymmetricKeyType];
  const differ = kinds[0] === kinds[1] || key === null ? "" : ` (${kinds[0]} and ${kinds[1]})`;
  return `${nameOf(keyFile)} does not belong to ${nameOf(certFile)}${differ}: give the key that was made with it.`;
}

/** Skips the signature of a self-issued certificate, because its trust does not depend on it. */
function weaknesses(
  chain: readonly X509Certificate[],
  { memory }: TrustAnchors,
  name: string,
): readonly CertificateProblem[] {
  return chain.flatMap((each): readonly CertificateProblem[] => {
    const { asymmetricKeyType, asymmetricKeyDetails } = each.publicKey;
    const bits = asymmetricKeyDetails?.modulusLength ?? RSA_KEY_BITS_MIN;
    if (asymmetricKeyType === "rsa" && bits < RSA_KEY_BITS_MIN) {
      const what = `an RSA key of ${bits} bits ("${subjectText(each)}")`;
      return [
        { code: "weak", text: `${name} has ${what}; at least ${RSA_KEY_BITS_MIN} are needed.` },
      ];
    }
    const broken = memory.contents(each) && BROKEN_HASHES.get(each.signatureAlgorithmOid ?? "");
    if (!broken || isSelfIssued(each)) return [];
    const what = `a certificate signed with ${broken} ("${subjectText(each)}")`;
    return [{ code: "weak", text: `${name} has ${what}, which can be forged.` }];
  });
}
