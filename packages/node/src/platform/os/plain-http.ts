import type * as Http from "node:http";

/** `node:http`. An `import` of it looks at all that it offers, which loads a client for WebSockets: a twentieth of a node's start. */
export function plainHttp(): typeof Http {
  return process.getBuiltinModule("node:http");
}
