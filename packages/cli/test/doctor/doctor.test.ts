/** `ferrite doctor` with a real node, and with the settings of one that does not run. */
import { writeFileSync } from "node:fs";
import { createServer, type AddressInfo, type Server } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { ensureDevelopmentCertificates } from "../../src/certs/index.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode, type Answer } from "../user/one-node.ts";

let node: OneNode;

beforeAll(async () => {
  node = await OneNode.start();
});

afterAll(async () => {
  await node.stop();
});

interface Told {
  readonly healthy: boolean;
  readonly results: readonly {
    readonly check: string;
    readonly state: string;
    readonly symptom: string;
    readonly command: string | null;
  }[];
}

function told({ printed }: Answer): Told {
  return JSON.parse(printed.join("\n")) as Told;
}

function errorsIn(answer: Answer): string[] {
  return told(answer).results.flatMap(({ state, check }) => (state === "error" ? [check] : []));
}

async function listening(server: Server): Promise<number> {
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

it("finds a node that is well well, and says so in a line", async () => {
  const answer = await node.run(["doctor", "--port", node.port]);
  expect(answer).toMatchObject({ code: 0, errors: "" });
  expect(answer.printed.join("\n")).toMatch(/^0 errors, \d+ warnings?, \d+ checks passed/m);
  const { results } = told(await node.run(["doctor", "--port", node.port, "--json"]));
  const checks = new Set(results.map(({ check }) => check));
  for (const check of ["quorum", "leader", "disk-latency", "disk-room", "memory", "open-files"]) {
    expect(checks).toContain(check);
  }
});

it("tells a node that is held from one that is not there", async () => {
  const port = await listening(createServer((socket) => socket.resume()));
  const held = await node.run(["doctor", "--port", String(port), "--timeout", "500", "--json"]);
  expect([held.code, errorsIn(held)]).toEqual([1, ["answer"]]);
  expect(held.printed.join("\n")).toContain(
    "the process is paused, or stuck in a long-running command",
  );
});

it.each(["LOADING", "CLUSTERDOWN"])(
  "explains a node that answers a password with %s",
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

it("ends with 1 where nobody listens, and with 2 where it may not look", async () => {
  const server = createServer();
  const port = await listening(server);
  server.close();
  const nobody = await node.run(["doctor", "--port", String(port), "--json"]);
  expect([nobody.code, errorsIn(nobody)]).toEqual([1, ["answer"]]);
  const words = ["doctor", "--port", node.port, "--user", "stranger"];
  const refused = await node.run(words, { environment: { FERRITE_PASSWORD: "secret-of-mine" } });
  expect(refused).toMatchObject({ code: 2, printed: [] });
  expect(refused.errors).not.toContain("secret-of-mine");
  expect((await node.run(["doctor", "--port", "none"])).code).toBe(2);
});

it("--security has the whole checklist; --strict makes its warnings count", async () => {
  const words = ["doctor", "--port", node.port, "--security"];
  const answer = await node.run(words);
  expect(answer.code).toBe(0);
  expect(answer.printed.join("\n")).toMatch(
    /warning users-default .*without a password\n {2}why: .*\n {2}run: {2}ferrite user set admin on/,
  );
  // Without it the line would be meant for the cluster of this folder, or port 6379.
  expect(answer.printed.join("\n")).toContain(
    `ferrite user passwd admin --generate --port ${node.port} && ferrite user set default off --port ${node.port}\n`,
  );
  expect(answer.printed.join("\n")).toContain("manual firewall");
  expect((await node.run([...words, "--strict"])).code).toBe(1);
});

it("--config names settings that are wrong, with their line, and a file that is not there", async () => {
  const file = join(node.directory, "wrong.conf");
  writeFileSync(file, "port 6379\nelection-timeout-ms soon\nrequirepass hush-hush\n");
  const answer = await node.run(["doctor", "--config", file, "--json"]);
  expect(errorsIn(answer)).toEqual(["settings"]);
  expect(told(answer).results[0]?.symptom).toContain("wrong.conf:2");
  expect(answer.printed.join("\n")).not.toContain("hush-hush");
  expect((await node.run(["doctor", "--config", "/not/there.conf"])).code).toBe(2);
});

it("--config finds who has a port, and other nodes that trust somebody else", async () => {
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
  const [friend, stranger] = [await peer(ours.get("b")), await peer(theirs.get("c"))];
  const taken = await listening(createServer());
  const own = ours.get("a");
  const file = join(node.directory, "a.conf");
  const lines = [
    "node-name a",
    `dir ${join(node.directory, "a")}`,
    `port ${taken}`,
    "http-port 0",
    "peer-port auto",
    `peers b=127.0.0.1:${friend},c=127.0.0.1:${stranger}`,
    `peer-tls-cert-file ${own?.certFile}`,
    `peer-tls-key-file ${own?.keyFile}`,
    `peer-tls-ca-cert-file ${own?.caFile}`,
  ];
  writeFileSync(file, lines.join("\n"));
  const answer = await node.run(["doctor", "--config", file, "--json"]);
  expect([answer.code, answer.errors]).toEqual([1, ""]);
  expect(errorsIn(answer)).toEqual(["ports", "peers"]);
  const { results } = told(answer);
  expect(results.find(({ check }) => check === "ports")).toMatchObject({
    symptom: expect.stringContaining(`port ${taken} is in use by process ${process.pid}`),
    command: expect.stringContaining("--port "),
  });
  const met = results.filter(({ check }) => check === "peers");
  expect(met.map(({ state }) => state)).toEqual(["good", "error"]);
  expect(met[1]?.command).toContain("ferrite certs check --as peer");
});
