/** The genesis is a cluster's ID and founding members. It is computed, not chosen, so every node gets the same result. */
import { createHash } from "node:crypto";
import type { Genesis, Member } from "../../../engine/membership/member.ts";
import { uuidText } from "../codec/node-id-bytes.ts";

/** The cluster ID depends on the token and on each member's name and node ID. It does not depend on addresses, which are only hints. */
export function genesisOf(clusterToken: string, members: readonly Member[]): Genesis {
  const sorted = members.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const hash = createHash("sha256");
  for (const text of [
    "ferrite cluster id",
    clusterToken,
    ...sorted.flatMap((m) => [m.name, m.id]),
  ]) {
    // The length prefix keeps different lists from producing the same bytes.
    hash.update(`${Buffer.byteLength(text)}:`).update(text);
  }
  const hex = hash.digest("hex");
  // Version 8 and variant 10 of RFC 9562 mark a custom UUID.
  const variant = ((Number.parseInt(hex.charAt(16), 16) & 0x3) | 0x8).toString(16);
  const shaped = `${hex.slice(0, 12)}8${hex.slice(13, 16)}${variant}${hex.slice(17, 32)}`;
  return { clusterId: uuidText(shaped), members: sorted };
}

/** Nodes exchange this hash instead of the token. */
export function clusterTokenHash(clusterToken: string): string {
  return createHash("sha256").update("ferrite cluster token:").update(clusterToken).digest("hex");
}
