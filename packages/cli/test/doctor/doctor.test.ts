/** Tests `ferrite doctor` against a running node, and with --config against the configuration file of a stopped node. */
import { writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { ensureDevelopmentCertificates } from "../../src/certs/index.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode, type CommandResult } from "../user/one-node.ts";

let node: OneNode;

beforeAll(async () => {
  node = await OneNode.start();
});

afterAll(async () => {
  await node.stop();
});

interface Report {
  readonly healthy: boolean;
  readonly results: readonly {
    readonly check: string;
    readonly state: string;
    readonly symptom: string;
    readonly command: string | null;
  }[];
}

function reportOf({ printed }: CommandResult): Report {
  return JSON.parse(printed.join("\n")) as Report;
}

function errorsIn(result: CommandResult): string[] {
  return reportOf(result).results.flatMap(({ state, check }) => (state === "error" ? [check] : []));
}

async function listening(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

it("ferrite doctor finds no errors on a healthy node, and prints a summary line", async () => {
  const result = await node.run(["doctor", "--port", node.port]);
  expect(result).toMatchObject({ code: 0, errors: "" });
  expect(result.printed.join("\n")).toMatch(/^0 errors, \d+ warnings?, \d+ checks passed/m);
  const { results } = reportOf(await node.run(["doctor", "--port", node.port, "--json"]));
  const checks = new Set(results.map(({ check }) => check));
  for (const check of ["quorum", "leader", "disk-latency", "disk-room", "memory", "open-files"]) {
    expect(checks).toContain(check);
  }
});

it("ferrite doctor reports a node as paused or stuck if it accepts connections but does not reply", async () => {
  const port = await listening(createServer((socket) => socket.resume()));
  const stuck = await node.run(["doctor", "--port", String(port), "--timeout", "500", "--json"]);
  expect([stuck.code, errorsIn(stuck)]).toEqual([1, ["answer"]]);
  expect(stuck.printed.join("\n")).toContain(
    "the process is paused, or stuck in a long-running command",
  );
});

it("ferrite doctor suspects the TLS options if a port accepts the connection and closes it", async () => {
  const port = await listening(createServer((socket) => socket.resume().end()));
  const { printed } = await node.run(["doctor", "--port", String(port)]);
  expect(printed.join("\n")).toMatch(/why: {2}a process listens at .* TLS options/);
});

it.each(["LOADING", "CLUSTERDOWN"])(
  "ferrite doctor explains that a node that replies to AUTH with %s cannot authenticate clients yet",
  async (word) => {
    const port = await listening(
      createServer((socket) => socket.resume().end(`-${word} wait\r\n`)),
    );
    const world = new FakeWorld();
    world.environment = { FERRITE_PASSWORD: "sesame" };
    expect(await run(["doctor", "--port", String(port), "--json"], world)).toBe(1);
    expect(world.output).toContain("cannot authenticate clients until");
  },
);

it("ferrite doctor exits with code 1 if the connection is refused, and with code 2 on an authentication or usage error", async () => {
  const server = createServer();
  const port = await listening(server);
  server.close();
  const unreachable = await node.run(["doctor", "--port", String(port), "--json"]);
  expect([unreachable.code, errorsIn(unreachable)]).toEqual([1, ["answer"]]);
  const words = ["doctor", "--port", node.port, "--user", "stranger"];
  const refused = await node.run(words, { environment: { FERRITE_PASSWORD: "secret-of-mine" } });
  expect(refused).toMatchObject({ code: 2, printed: [] });
  expect(refused.errors).not.toContain("secret-of-mine");
  expect((await node.run(["doctor", "--port", "none"])).code).toBe(2);
});

it("ferrite doctor --security prints the security checklist, whose warnings cause a failure only with --strict", async () => {
  const words = ["doctor", "--port", node.port, "--security"];
  const result = await node.run(words);
  expect(result.code).toBe(0);
  expect(result.printed.join("\n")).toMatch(
    /warning users-default .*without a password\n {2}why: .*\n {2}run: {2}ferrite user set admin on/,
  );
  // The suggested commands must include --port, or they would go to the local development cluster or to port 6379.
  expect(result.printed.join("\n")).toContain(
    `ferrite user passwd admin --generate --port ${node.port} && ferrite user set default off --port ${node.port}\n`,
  );
  expect(result.printed.join("\n")).toContain("manual firewall");
  expect((await node.run([...words, "--strict"])).code).toBe(1);
});

it("ferrite doctor --config reports an invalid setting with its line number, and exits with code 2 if the file is missing", async () => {
  const file = join(node.directory, "wrong.conf");
  writeFileSync(file, "port 6379\nelection-timeout-ms soon\nrequirepass hush-hush\n");
  const result = await node.run(["doctor", "--config", file, "--json"]);
  expect(errorsIn(result)).toEqual(["settings"]);
  expect(reportOf(result).results[0]?.symptom).toContain("wrong.conf:2");
  expect(result.printed.join("\n")).not.toContain("hush-hush");
  expect((await node.run(["doctor", "--config", "/not/there.conf"])).code).toBe(2);
});

it("ferrite doctor --config reports a port that is in use, and a peer whose certificate is from another CA", async () => {
  const make = (name: string, nodeNames: readonly string[]) =>
    ensureDevelopmentCertificates({ directory: join(node.directory, name), nodeNames });
  const [ours, theirs] = [await make("ours", ["a", "b"]), await make("theirs", ["c"])];
  const peer = (
    files: (typeof ours extends ReadonlyMap<string, infer F> ? F : never) | undefined,
  ) =>
    listening(
      createTlsServer({
        cert: readFileSync(files?.certFile ?? ""),
        key: readFileSync(files?.keyFile ?? ""),
        ca: readFileSync(files?.caFile ?? ""),
        requestCert: true,
        minVersion: "TLSv1.3",
      }).on("tlsClientError", () => undefined),
    );
  const [trustedPeer, untrustedPeer] = [await peer(ours.get("b")), await peer(theirs.get("c"))];
  const taken = await listening(createServer());
  const own = ours.get("a");
  const file = join(node.directory, "a.conf");
  const lines = [
    "node-name a",
    `dir ${join(node.directory, "a")}`,
    `port ${taken}`,
    "http-port 0",
    "peer-port auto",
    `peers b=127.0.0.1:${trustedPeer},c=127.0.0.1:${untrustedPeer}`,
    `peer-tls-cert-file ${own?.certFile}`,
    `peer-tls-key-file ${own?.keyFile}`,
    `peer-tls-ca-cert-file ${own?.caFile}`,
  ];
  writeFileSync(file, lines.join("\n"));
  const result = await node.run(["doctor", "--config", file, "--json"]);
  expect([result.code, result.errors]).toEqual([1, ""]);
  expect(errorsIn(result)).toEqual(["ports", "peers"]);
  const { results } = reportOf(result);
  expect(results.find(({ check }) => check === "ports")).toMatchObject({
    symptom: expect.stringContaining(`port ${taken} is in use by another program`),
    command: expect.stringContaining("--port "),
  });
  const peerResults = results.filter(({ check }) => check === "peers");
  expect(peerResults.map(({ state }) => state)).toEqual(["good", "error"]);
  expect(peerResults[1]?.command).toContain("ferrite certs check --as peer");
});
