/**
 * Tests safe mode, which a node enters when replaying a logged command keeps crashing it.
 * `test/promises/releases/crash-loop.test.ts` covers a command that hangs instead.
 */
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { NOTICE_CONNECTIONS_MAX } from "../../packages/node/src/app/startup/safe-mode/node-safe-mode.ts";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { freePorts } from "./harness/free-ports.ts";
import { runProgram } from "./harness/program.ts";

const PRELOAD = new URL("harness/fatal-command-preload.ts", import.meta.url).href;

let cluster: TestCluster;
let environment: Readonly<Record<string, string>>;
beforeEach(async () => {
  environment = { NODE_OPTIONS: `--no-warnings --import=${PRELOAD}` };
  cluster = await TestCluster.start({ nodes: 1, environmentOf: () => environment });
  expect(await cluster.call(0, "SET", "kept", "1")).toBe("OK");
});
afterEach(() => cluster.close());

/**
 * Sends a command that crashes the node, and restarts the node until it enters safe mode. Returns the command's position in the
 * Raft log.
 */
async function crashUntilSafeMode(settings: Record<string, string> = {}): Promise<string> {
  await expect(
    cluster.call(0, "EVAL", "return redis.sha1hex('fatal')", "0"),
  ).rejects.toBeInstanceOf(Error);
  await until("safe mode", () => {
    if (!cluster.isRunning(0)) cluster.spawn(0, settings);
    return cluster.log(0).includes("safe mode: ");
  });
  return /"position":"([\d.]+)"/.exec(cluster.log(0))![1];
}

it("a node in safe mode names the fatal command on its TLS port, limits its connections, and lets the operator skip the command", async () => {
  const [tlsPort] = await freePorts(1);
  const certs = join(cluster.directory, "certs");
  const position = await crashUntilSafeMode({
    "tls-port": `${tlsPort}`,
    "tls-cert-file": `${certs}/node1.crt`,
    "tls-key-file": `${certs}/node1.key`,
    "tls-ca-cert-file": `${certs}/ca.crt`,
  });
  const doctor = [
    "doctor",
    "--json",
    "--tls",
    "--port",
    `${tlsPort}`,
    "--cacert",
    `${certs}/ca.crt`,
  ];
  const { output } = await runProgram(process.execPath, [FERRITE, ...doctor]);
  expect(output).toContain("EVAL of user default");

  const { port, dataDir } = cluster.nodes[0];
  const replies = await Promise.all(
    Array.from({ length: NOTICE_CONNECTIONS_MAX + 1 }, async () => {
      const socket = connect(port, "127.0.0.1").resume();
      socket.write("PING\r\n");
      await Promise.allSettled([once(socket, "close")]);
      return socket.bytesRead;
    }),
  );
  expect(replies.filter((bytes) => bytes > 0)).toHaveLength(NOTICE_CONNECTIONS_MAX);

  const skip = ["safe-mode", "skip", position, "--dir", dataDir];
  expect(await runProgram(process.execPath, [FERRITE, ...skip])).toMatchObject({ exitCode: 0 });
  await cluster.ready(0);
  expect(await cluster.call(0, "GET", "kept")).toBe("1");
});

it("a node stays in safe mode across a restart, and leaves it permanently after a successful retry of the fatal command", async () => {
  const position = await crashUntilSafeMode();
  await cluster.end(0, "SIGTERM");
  environment = {};
  cluster.spawn(0);
  await cluster.answers(0);
  const retry = ["safe-mode", "retry", position, "--dir", cluster.nodes[0].dataDir];
  expect(await runProgram(process.execPath, [FERRITE, ...retry])).toMatchObject({ exitCode: 0 });
  await cluster.ready(0);
  await cluster.end(0, "SIGKILL");
  cluster.spawn(0);
  await cluster.ready(0);
  expect(cluster.log(0).split("safe mode: ")).toHaveLength(3);
});

it("kills under load do not trigger safe mode, and an unreadable apply-progress.json is replaced", async () => {
  const file = join(cluster.nodes[0].dataDir, "apply-progress.json");
  for (let kills = 0; kills < 4; kills++) {
    const client = await cluster.client(0);
    const replies = client.pipeline(Array.from({ length: 20_000 }, () => ["INCR", "counter"]));
    const settled = Promise.allSettled(replies);
    await replies[5000];
    await cluster.end(0, "SIGKILL");
    await settled;
    if (kills === 3) writeFileSync(file, "");
    cluster.spawn(0);
    await cluster.ready(0);
  }
  await cluster.end(0, "SIGTERM");
  expect(JSON.parse(readFileSync(file, "utf8"))).toMatchObject({ running: null, suspect: null });
  expect(cluster.log(0)).toContain("the record of apply progress is unreadable");
  expect(cluster.log(0)).not.toContain("safe mode");
});
