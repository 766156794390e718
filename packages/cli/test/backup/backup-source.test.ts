import { createServer, type AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { BackupSources } from "../../src/backup/backup-source.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

type Reply = string | number | readonly Reply[];

function encoded(reply: Reply): string {
  if (typeof reply === "number") return `:${reply}\r\n`;
  if (typeof reply === "string") return `+${reply}\r\n`;
  return `*${reply.length}\r\n${reply.map(encoded).join("")}`;
}

/**
 * Starts three fake nodes and returns their ports: the leader n0, the follower n1, which replies to PING with the error `refusal`,
 * and the healthy follower n2.
 */
async function threeNodes(refusal: string): Promise<readonly number[]> {
  const ports: number[] = [];
  const members = (): Reply =>
    ports.map((port, at) => [
      "id",
      `n${at}`,
      "client_address",
      `127.0.0.1:${port}`,
      "connected",
      1,
    ]);
  for (const id of ["n0", "n1", "n2"]) {
    const facts = ["id", id, "cluster_id", "c", "role", "any", "leader_id", "n0"];
    const server = createServer((socket) => {
      socket.on("error", () => undefined);
      socket.on("data", (bytes) => {
        if (bytes.includes("FERRITE.STATUS"))
          socket.write(encoded([...facts, "members", members()]));
        else socket.write(id === "n1" ? `-${refusal}\r\n` : "+PONG\r\n");
      });
    });
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void server.close());
    ports.push((server.address() as AddressInfo).port);
  }
  return ports;
}

it.each([
  ["LOADING wait", 0, 2],
  ["LOADING wait", 1, 0],
  ["CLUSTERDOWN behind", 0, 2],
  ["NOPERM no ping", 0, 1],
])(
  "when the follower n1 replies to PING with %s, a backup requested from n%i is read from n%i",
  async (refusal, asked, read) => {
    const ports = await threeNodes(refusal);
    const flags = { host: "127.0.0.1", port: ports[asked], timeout: 60_000, json: false };
    expect((await new BackupSources(new FakeWorld(), flags).choose()).port).toBe(ports[read]);
  },
);
