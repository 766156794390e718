/**
 * Detects a certificate file that lacks its intermediate CA. Clients that trust only the root cannot build such a
 * chain. Tools that cache intermediates hide the problem until another client connects.
 */
import type { X509Certificate } from "node:crypto";
import { subjectText, type TrustAnchors } from "./chain.ts";
import { issuerOf } from "./name-text.ts";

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
