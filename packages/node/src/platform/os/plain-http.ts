import type * as Http from "node:http";

/**
 * Returns `node:http`. An `import` would evaluate all its exports and load the WebSocket client, which adds 5% to a
 * node's startup time.
 */
export function plainHttp(): typeof Http {
  return process.getBuiltinModule("node:http");
}
