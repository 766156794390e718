/** Serves the console's static files from memory. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { FastifyInstance } from "fastify";

/** The bundler writes the page beside the program. Unbundled code uses the page of the checkout's bundle. */
const BUNDLED = "./page/";
const OF_CHECKOUT = "../../../../../cli/dist/program/page/";

/** Content types by name. No other file is ever read. */
const FILES: Readonly<Record<string, string>> = {
  "index.html": "text/html; charset=utf-8",
  "main.js": "text/javascript; charset=utf-8",
  "console.css": "text/css; charset=utf-8",
  "icon.svg": "image/svg+xml",
  "licenses.txt": "text/plain; charset=utf-8",
};

/** The page loads only from its own origin and cannot be framed. Trusted Types stop text from becoming script. */
const HEADERS = {
  "content-security-policy": [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join("; "),
  "x-frame-options": "DENY",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  // An upgrade changes the files.
  "cache-control": "no-cache",
} as const;

export async function addConsolePage(server: FastifyInstance): Promise<void> {
  for (const [name, type] of Object.entries(FILES)) {
    // Yields to the event loop, because the router compiles code for each path.
    await nextTurn();
    let bytes: Buffer | undefined;
    const url = name === "index.html" ? "/console" : `/console/${name}`;
    server.get(url, { config: { isPage: true } }, async (_request, reply) =>
      reply
        .headers(HEADERS)
        .type(type)
        .send((bytes ??= await readPageFile(name))),
    );
  }
  // The page uses relative URLs, so that it works under any proxy path.
  server.get("/console/", { config: { isPage: true } }, (_request, reply) =>
    reply.redirect("../console"),
  );
  // A browser that opens the node's address gets the console.
  server.get("/", { config: { isPage: true } }, (_request, reply) => reply.redirect("console"));
}

async function readPageFile(name: string): Promise<Buffer> {
  const folder = existsSync(new URL(`${BUNDLED}main.js`, import.meta.url)) ? BUNDLED : OF_CHECKOUT;
  return await readFile(new URL(`${folder}${name}`, import.meta.url));
}
