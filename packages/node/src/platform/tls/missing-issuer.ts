/**
 * Whether a node shows a chain with a hole in it: the own certificate without that of the authority in between. Whoever
 * knows only the authority above can not build the chain, and browsers and curl, which keep intermediate certificates, hide
 * it until another client comes.
 */
import type { X509Certificate } from "node:crypto";
import { subjectText, type TrustAnchors } from "./chain.ts";
import { issuerOf } from "./name-text.ts";

/**
 * The name of the authority whose certificate seems to be missing; null when there is no sign of it. Where nobody here
 * knows that authority it may as well be the one at the end, which clients have.
 */
export function missingIssuer(
  chain: readonly X509Certificate[],
  anchors: TrustAnchors,
): string | null {
  const last = endOf(chain);
  if (last.checkIssued(last)) return null;
  const known = anchors.authorities.filter((each) => last.checkIssued(each));
  if (known.some((each) => anchors.isEnd(each))) return null;
  // OpenSSL adds what the authorities of the node have, but only to a certificate that stands alone.
  const isAlone = chain.length === 1;
  if (known.length > 0) return isAlone ? null : subjectText(known[0]);
  const isFromElsewhere = last.infoAccess?.includes("CA Issuers") === true;
  const isLikely = isAlone && (anchors.authorities.length > 0 || isFromElsewhere);
  return isLikely ? issuerOf(last).replaceAll("\n", ", ") : null;
}

/** The last certificate on the way up that the file has. */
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
