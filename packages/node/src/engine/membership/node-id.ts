/** A node id is a UUID in text. */
const NODE_ID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/** Lower case only: two spellings of one id would be two ids to everything that compares text. */
export function isNodeId(text: string): boolean {
  return NODE_ID.test(text);
}
