/** A node id is a UUID in text; on the wire it is its 16 bytes. */
import type { NodeId } from "@ferrite/raft";
import { isNodeId } from "../../../engine/membership/member.ts";
import { PeerError } from "../errors.ts";

export const NODE_ID_BYTES = 16;

/** @throws PeerError notEncodable */
export function checkNodeId(id: NodeId): void {
  if (!isNodeId(id)) {
    throw new PeerError("notEncodable", `"${id}" is not a node id (a UUID in lower case).`);
  }
}

/** Writes the 16 bytes of a checked id. */
export function writeNodeId(target: Buffer, id: NodeId, offset: number): void {
  // The dashes are at fixed positions, so the five groups can be written without building a new string.
  target.write(id.slice(0, 8), offset, 4, "hex");
  target.write(id.slice(9, 13), offset + 4, 2, "hex");
  target.write(id.slice(14, 18), offset + 6, 2, "hex");
  target.write(id.slice(19, 23), offset + 8, 2, "hex");
  target.write(id.slice(24, 36), offset + 10, 6, "hex");
}

export function readNodeId(source: Buffer, offset: number): NodeId {
  return uuidText(source.toString("hex", offset, offset + NODE_ID_BYTES));
}

/** Puts the dashes into 32 hex digits. */
export function uuidText(hex: string): string {
  return [
    hex.slice(0, 8),
    hex.slice(8, 12),
    hex.slice(12, 16),
    hex.slice(16, 20),
    hex.slice(20, 32),
  ].join("-");
}
