/** The container image has everything needed to run, and its health check is accurate. */
import { isAscii } from "node:buffer";
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { expectAwsSdk } from "../e2e/harness/aws-sdk.ts";
import { FERRITE } from "../e2e/harness/cluster.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { RespClient } from "../e2e/harness/resp-client.ts";
import { ShardedCluster } from "../e2e/harness/sharded-cluster.ts";

const { version } = JSON.parse(
  readFileSync(new URL("../../package.json", import.meta.url), "utf8"),
) as { readonly version: string };
const folder = fileURLToPath(new URL("../../deploy/docker", import.meta.url));
/** The tests of the image run only as root, because they need chroot. */
const isRoot = process.geteuid?.() === 0;

function checkHealth(port: number): Promise<{ readonly code: number; readonly text: string }> {
  const env = { FERRITE_HTTP_PORT: `${port}` };
  return new Promise((resolve) => {
    const args = [join(folder, "health.cjs"), "/readyz"];
    const child = execFile(process.execPath, args, { env }, (_error, stdout) => {
      resolve({ code: child.exitCode ?? -1, text: stdout.trim() });
    });
  });
}

test("the health check passes only on status 200, and otherwise prints the reason", async () => {
  let answer = "";
  const server = createServer((socket) => socket.once("data", () => socket.end(answer)));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  answer = "HTTP/1.1 200 OK\r\n\r\nok\n";
  expect(await checkHealth(port)).toEqual({ code: 0, text: "" });
  answer = "HTTP/1.1 503 Service Unavailable\r\n\r\n[-]leader failed\n";
  expect(await checkHealth(port)).toEqual({ code: 1, text: "/readyz: 503 [-]leader failed" });
  server.close();
  expect(await checkHealth(port)).toMatchObject({
    code: 1,
    text: expect.stringContaining("ECONNREFUSED") as string,
  });
});

function makeImage(): string {
  const parent = mkdtempSync(join(tmpdir(), "ferrite-image-"));
  onTestFinished(() => rmSync(parent, { recursive: true, force: true }));
  const image = join(parent, "root");
  execFileSync(process.execPath, [join(folder, "make-root.ts"), image]);
  return image;
}

test.runIf(isRoot)("`ferrite` runs with only the files in the image", async () => {
  const image = makeImage();
  const printed = execFileSync("chroot", [image, "/usr/local/bin/ferrite", "--version"], {
    encoding: "utf8",
  });
  expect(printed.trim()).toBe(version);
  await expectAwsSdk("chroot", image, "/usr/local/bin/ferrite");
  // Start a sharded cluster too, because it loads a library that other nodes do not, and the image must contain that library.
  const programOf = (): string => join(image, "usr/local/lib/ferrite/bin.js");
  await (await ShardedCluster.start({ programOf })).close();
});

test.runIf(isRoot)(
  "a node that runs from the image's files serves the web console's files, and finds the stemmer for full-text search",
  async () => {
    const image = makeImage();
    const [port, httpPort] = await freePorts(2);
    const words = [
      "--data-dir",
      join(image, "data"),
      "--port",
      `${port}`,
      "--http-port",
      `${httpPort}`,
    ];
    const program = join(image, "usr/local/lib/ferrite/bin.js");
    const node = spawn(process.execPath, [program, "start", ...words], { stdio: "ignore" });
    const exited = once(node, "exit");
    const get = async (path: string): Promise<string> =>
      await (await fetch(`http://127.0.0.1:${httpPort}${path}`)).text();
    try {
      await expect.poll(() => get("/readyz")).toBe("ok\n");
      const page = join(dirname(FERRITE), "page");
      expect(readdirSync(page)).toEqual(expect.arrayContaining(["main.js", "licenses.txt"]));
      for (const name of readdirSync(page).filter((file) =>
        /^(?:index|main|console|icon|licenses)\./.test(file),
      )) {
        const path = name === "index.html" ? "/console" : `/console/${name}`;
        expect(await get(path)).toBe(readFileSync(join(page, name), "utf8"));
      }
      const client = await RespClient.connect(port);
      await expect.poll(() => client.call("FT.CREATE", "i", "SCHEMA", "text", "TEXT")).toBe("OK");
      await client.call("HSET", "doc", "text", "running");
      expect(await client.call("FT.SEARCH", "i", "runs", "NOCONTENT")).toEqual([1, "doc"]);
      client.close();
    } finally {
      node.kill("SIGKILL");
      await exited;
    }
  },
);

test.runIf(isRoot)(
  "the image has every JavaScript file that bin.js references directly or indirectly, and these files contain only ASCII",
  () => {
    const program = join(makeImage(), "usr/local/lib/ferrite");
    const names = new Set(["bin.js"]);
    for (const name of names) {
      const text = readFileSync(join(program, name));
      // A single non-ASCII character doubles the memory that V8 needs for the file's source text.
      expect(isAscii(text), name).toBe(true);
      // Match worker modules separately, because the code refers to them without the .js extension.
      const references = text.toString().matchAll(/"\.\/([\w-]+(?=\.js")|[\w-]+-worker(?="))/g);
      for (const [, other] of references) names.add(`${other}.js`);
    }
    expect(names).toContain("gossip-worker.js");
  },
);

test("compose.yaml mounts only files that exist", () => {
  const { services } = parse(readFileSync(join(folder, "compose.yaml"), "utf8"), {
    merge: true,
  }) as { readonly services: Readonly<Record<string, { readonly volumes: readonly string[] }>> };
  const mounted = Object.values(services)
    .flatMap(({ volumes }) => volumes)
    .map((volume) => volume.split(":")[0] ?? "")
    .filter((source) => source.startsWith("."));
  expect(mounted.length).toBeGreaterThan(3);
  expect(mounted.filter((path) => !existsSync(join(folder, path)))).toEqual([]);
});

test.each([
  ["docker/Dockerfile", `ARG VERSION=${version}`],
  ["docker/compose.yaml", `ferrite:${version}}`],
  ["helm/ferrite/Chart.yaml", `appVersion: ${version}`],
  ["kubernetes/base/kustomization.yaml", `newTag: ${version} `],
])("%s names the current version", (file, words) => {
  expect(readFileSync(join(folder, "..", file), "utf8")).toContain(words);
});
