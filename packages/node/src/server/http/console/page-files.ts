/** Serves the console's static files from memory. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { setImmediate as nextTurn } from "node:timers/promises";
import type { FastifyInstance } from "fastify";

/** Next to this file, or in the source tree if only this package was compiled. */
const FOLDERS = ["./page/", "../../../../src/server/http/console/page/"] as const;

const SCRIPT = "text/javascript; charset=utf-8";
/** Content types by name under /console/. No other file is ever read. */
const FILES: Readonly<Record<string, string>> = {
  "console.css": "text/css; charset=utf-8",
  "data.css": "text/css; charset=utf-8",
  "icon.svg": "image/svg+xml",
  "main.js": SCRIPT,
  "node-api.js": SCRIPT,
  "elements.js": SCRIPT,
  "login-view.js": SCRIPT,
  "members-view.js": SCRIPT,
  "shards-view.js": SCRIPT,
  "metrics-text.js": SCRIPT,
  "plots-view.js": SCRIPT,
  "clients-view.js": SCRIPT,
  "audit-view.js": SCRIPT,
  "prompt-view.js": SCRIPT,
  "formats.js": SCRIPT,
  "bytes-text.js": SCRIPT,
  "data-api.js": SCRIPT,
  "tabs-view.js": SCRIPT,
  "key-scan.js": SCRIPT,
  "keys-view.js": SCRIPT,
  "key-view.js": SCRIPT,
  "value-types.js": SCRIPT,
  "confirmation.js": SCRIPT,
  "memory-view.js": SCRIPT,
  "activity-views.js": SCRIPT,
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
  const pages = [
    ["/console", "index.html", "text/html; charset=utf-8"] as const,
    ...Object.entries(FILES).map(([name, type]) => [`/console/${name}`, name, type] as const),
  ];
  const read = new Map<string, Buffer>();
  for (const [url, name, type] of pages) {
    // Yields to the event loop, because the router compiles code for each path.
    await nextTurn();
    server.get(url, { config: { isPage: true } }, async (_request, reply) => {
      const bytes = read.get(name) ?? (await readPageFile(name));
      read.set(name, bytes);
      return reply.headers(HEADERS).type(type).send(bytes);
    });
  }
  // The page uses relative URLs, so that it works under any proxy path.
  server.get("/console/", { config: { isPage: true } }, (_request, reply) =>
    reply.redirect("../console"),
  );
  // A browser that opens the node's address gets the console.
  server.get("/", { config: { isPage: true } }, (_request, reply) => reply.redirect("console"));
}

async function readPageFile(name: string): Promise<Buffer> {
  const [folder = FOLDERS[0]] = FOLDERS.filter((path) =>
    existsSync(new URL(path, import.meta.url)),
  );
  return await readFile(new URL(`${folder}${name}`, import.meta.url));
}
