/** Redis tools expect node IDs of 40 hex digits, and Ferrite's are UUIDs. */

const DIGITS = 40;

/** Removes a UUID's dashes, or hex-encodes any other ID, and pads with zeros. The result is the same on every node. */
export function toolNodeId(id: string): string {
  const plain = id.replaceAll("-", "").toLowerCase();
  const hex = /^[0-9a-f]{1,40}$/.test(plain) ? plain : Buffer.from(id, "utf8").toString("hex");
  return hex.slice(0, DIGITS).padEnd(DIGITS, "0");
}
