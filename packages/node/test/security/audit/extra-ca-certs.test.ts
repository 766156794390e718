/**
 * The module that sends audit records to HTTPS sinks. It runs in a child process here, because Node.js reads NODE_EXTRA_CA_CERTS
 * only at startup.
 */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { makeAuthority, makeNode } from "../../platform/tls/certificate-maker.ts";
import { temporaryDirectory } from "./audit-trail-world.ts";

const POST = fileURLToPath(
  new URL("../../../src/security/audit/sinks/http-post.ts", import.meta.url),
);

it("A webhook's certificate is trusted if NODE_EXTRA_CA_CERTS holds its intermediate CA but not the root", async () => {
  const middle = makeAuthority("Middle", { issuer: makeAuthority("Root") });
  const { pem: cert, keyPem: key } = makeNode("localhost", middle);
  const server = createServer({ cert, key }, (request, response) => {
    request.pipe(response);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const target = { url: `https://localhost:${port}/`, authorization: "", timeoutMs: 60_000 };
  const program = `
    import { post } from ${JSON.stringify(POST)};
    console.log(await post(${JSON.stringify(target)}, "[1]"));
    process.exit();`;
  const file = join(temporaryDirectory(), "middle.pem");
  writeFileSync(file, middle.pem);
  const post = (authorities: string): Promise<{ readonly stdout: string }> =>
    promisify(execFile)(
      process.execPath,
      [...process.execArgv, "--input-type=module", "--eval", program],
      { env: { ...process.env, NODE_EXTRA_CA_CERTS: authorities } },
    );
  expect((await post(file)).stdout).toBe("[1]\n");
  await expect(post("")).rejects.toThrow(/unable to/);
});
