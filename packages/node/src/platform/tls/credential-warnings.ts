/** Warnings about certificate files that are still usable. */
import { subjectText, type TrustAnchors } from "./chain.ts";
import { missingIssuer, chainProblem, type OwnCertificate } from "./own-certificate.ts";
import { nameOf } from "./read-files.ts";
import type { RevocationList } from "./revocation-list.ts";
import { isStale } from "./revocation-lists.ts";
import type { CredentialSource } from "./source.ts";

/** Warnings that do not depend on the time. They are logged when the files are put to use. */
export function lastingWarnings(
  own: OwnCertificate,
  { use, settings }: CredentialSource,
  anchors: TrustAnchors,
): readonly string[] {
  const missing = use === "peers" ? null : missingIssuer(own.chain, anchors);
  if (missing === null) return [];
  const other =
    anchors.authorities.length === 0 ? "" : `a CA that is not in ${settings.authorities}, `;
  return [
    `${nameOf(own.certFile)} was signed by ${other}"${missing}", whose certificate it does not ` +
      "include. Clients that trust that CA accept it. Clients that trust only a CA above it " +
      "refuse this node: append the missing intermediate certificate to the file.",
  ];
}

/** Warnings that hold at `nowMs`. */
export function timeDependentWarnings(
  own: OwnCertificate,
  source: CredentialSource,
  anchors: TrustAnchors,
  nowMs: number,
): readonly string[] {
  const { authorities, lists } = anchors;
  const warnings: string[] = [];
  if (source.use !== "peers" && authorities.length > 0) {
    const problem = chainProblem(own.chain, anchors, nowMs);
    if (problem !== null && missingIssuer(own.chain, anchors) === null) {
      warnings.push(
        `${nameOf(own.certFile)} was signed by a CA that is not in ` +
          `${source.settings.authorities}. That is fine when clients trust that CA.`,
      );
    }
  }
  for (const authority of authorities) {
    if (authority.validToDate.getTime() <= nowMs) {
      warnings.push(`The CA "${subjectText(authority)}" expired on ${authority.validTo}.`);
    }
  }
  for (const list of lists.lists) {
    if (isStale(list, nowMs)) warnings.push(staleText(list, source));
    if (anchors.authoritiesNamed(list.issuerName).length === 0) {
      warnings.push(
        `${source.settings.revocations} has a revocation list from a CA that is not in ` +
          `${source.settings.authorities}; it applies when the other side sends that CA's ` +
          "certificate.",
      );
    }
  }
  if (lists.lists.length > 0) warnings.push(...unlisted(anchors, source));
  return warnings;
}

function staleText(list: RevocationList, { settings, staleLists }: CredentialSource): string {
  const end =
    list.nextUpdateMs === null ? "" : ` (next update ${new Date(list.nextUpdateMs).toISOString()})`;
  const meaning = staleLists === "accept" ? "it is still used" : "its certificates are refused";
  return `A list in ${settings.revocations} is out of date${end}; ${meaning} (tls-crl-stale).`;
}

function unlisted({ authorities, lists }: TrustAnchors, source: CredentialSource): string[] {
  const meaning =
    source.staleLists === "accept"
      ? "none of its certificates counts as revoked"
      : "its certificates are refused";
  return authorities
    .filter((each) => lists.newestOf(each) === null)
    .map(
      (each) =>
        `${source.settings.revocations} has no list of the CA "${subjectText(each)}"; ` +
        `${meaning} (tls-crl-stale).`,
    );
}
