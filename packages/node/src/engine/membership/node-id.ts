/** A node ID is a UUID. */
const NODE_ID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/** Accepts lower case only, because IDs are compared as text. */
export function isNodeId(text: string): boolean {
  return NODE_ID.test(text);
}
