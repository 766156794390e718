/**
 * Tests that client commands connect by default to the development cluster in the working directory, and that a second `ferrite
 * dev` refuses to start that cluster again.
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { withConnection } from "../../src/connection/connection-options.ts";
import { usesDefaultNode, useLocalCluster } from "../../src/dev/local-cluster.ts";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { PATIENTLY } from "../status/fake-cluster.ts";
import { OneNode } from "../user/one-node.ts";

let node: OneNode;

beforeAll(async () => {
  node = await OneNode.start((folder) => Promise.resolve({ dir: join(folder, ".ferrite/node2") }));
  const lines = [`port ${node.port}`, "tls-port 1", "tls-cert-file x", "tls-key-file x"];
  writeFileSync(join(node.directory, ".ferrite/node2.conf"), lines.join("\n"));
});

afterAll(async () => {
  await node.stop();
});

async function ferrite(...args: string[]): Promise<{ world: FakeWorld; code: number }> {
  const world = new FakeWorld();
  world.workingDirectory = node.directory;
  return { world, code: await run(args, world) };
}

describe("The development cluster in the working directory", () => {
  it.each([
    ["user", "explain", "default", "get", "x"],
    ["status", ...PATIENTLY],
    ["member", "list"],
    ["audit", "tail"],
  ])(
    "is the default target of `ferrite %s %s`, which prints the address that it chose",
    async (...args) => {
      const { world, code } = await ferrite(...args);
      expect([code, world.complaints]).toEqual([
        0,
        [
          `ferrite: connecting to 127.0.0.1:${node.port}, node2 of the cluster in .ferrite (use ` +
            "--port for another node)",
        ],
      ]);
    },
  );

  it.each([
    ["--port", "2"],
    ["--host", "127.0.0.1"],
    ["--unixsocket", "/nowhere"],
  ])("is not the target if %s is given", (...options) => {
    const command = withConnection(new Command("any"));
    expect(usesDefaultNode(command.parse([], { from: "user" }))).toBe(true);
    expect(usesDefaultNode(command.parse(options, { from: "user" }))).toBe(false);
  });

  it("is contacted on its TLS port with --tls", async () => {
    const { world } = await ferrite("status", "--tls");
    expect(world.complaints[0]).toContain("connecting to 127.0.0.1:1, node2");
  });

  it("makes a second `ferrite dev` fail with an error that shows how to start a separate cluster", async () => {
    const { world, code } = await ferrite("dev", "--no-tls");
    expect([code, world.complaints]).toEqual([
      1,
      [
        `ferrite: the cluster in .ferrite is already running: node2 (process ${process.pid})`,
        `ferrite: to see its status: ferrite status --port ${node.port}`,
        expect.stringMatching(
          /: ferrite dev --base-port (\d+) --data-dir \.ferrite-\1 --no-tls$/,
        ) as string,
      ],
    ]);
  });

  it("is ignored by client commands if its configuration file is missing, but still blocks a second `ferrite dev`", async () => {
    rmSync(join(node.directory, ".ferrite/node2.conf"));
    const world = new FakeWorld();
    world.workingDirectory = node.directory;
    const command = withConnection(new Command("any"));
    await useLocalCluster(command, world);
    expect([command.opts()["port"], world.errors]).toEqual([undefined, ""]);
    expect((await ferrite("dev")).world.errors).toContain("is already running: node2");
  });
});
