/**
 * Sends mutated client traffic to a running node over TCP. The node must stay up, reply correctly to other connections, use bounded
 * memory and leak no connection.
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:net";
import type { AddressInfo, Socket } from "node:net";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { CommandGenerator } from "../compat/command-generator.ts";
import type { Prng } from "../compat/prng.ts";
import { encodeWords } from "../compat/requests.ts";
import { report, TestCluster, until } from "../e2e/harness/cluster.ts";
import { attack, WellBehavedClient } from "./client-attack.ts";
import type { Attack } from "./client-attack.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream, piecesOf, randomBytes } from "./mutate.ts";

const ROUNDS = rounds(400);
const CONNECTIONS = 8;
const REQUESTS = 12;
const MEBIBYTE = 1024 ** 2;
const RSS_GROWTH_BYTES_MAX = 250 * MEBIBYTE;

/** Valid and invalid fragments of RESP. */
const TOKENS = [
  "\r\n",
  "\r",
  "\n",
  "*",
  "$",
  "*0\r\n",
  "*-1\r\n",
  "$-1\r\n",
  "*1\r\n",
  "*3\r\n",
  "*1048576\r\n",
  "*1048577\r\n",
  "*2147483648\r\n",
  "$0\r\n\r\n",
  "$67108864\r\n",
  "$67108865\r\n",
  "$99999999999999999999\r\n",
  ":1\r\n",
  "+OK\r\n",
  "PING\r\n",
  '"',
  "'",
  "\0",
  "*1\r\n$5\r\nHELLO\r\n",
  "*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n",
  "*3\r\n$6\r\nCLIENT\r\n$5\r\nREPLY\r\n$3\r\nOFF\r\n",
  "*3\r\n$6\r\nCLIENT\r\n$5\r\nREPLY\r\n$4\r\nSKIP\r\n",
  "*1\r\n$5\r\nRESET\r\n",
  "*1\r\n$4\r\nQUIT\r\n",
  "*3\r\n$4\r\nWAIT\r\n$1\r\n9\r\n$2\r\n50\r\n",
  "*2\r\n$19\r\nFERRITE.CONSISTENCY\r\n$12\r\nlinearizable\r\n",
  "*2\r\n$4\r\nINFO\r\n$3\r\nall\r\n",
  "*2\r\n$7\r\nCOMMAND\r\n$4\r\nDOCS\r\n",
];

/** SETRANGE is left out because a valid call may create a value of 512 MB, which would exceed this test's memory limit. */
const NOT_SENT = /^setrange$/i;

function traffic(random: Prng): Buffer {
  const generator = new CommandGenerator(
    random,
    random.pick(["mixed", "patterns", "subsequences"]),
  );
  const requests: Buffer[] = [];
  while (requests.length < REQUESTS) {
    const words = generator.next();
    if (NOT_SENT.test(words[0])) continue;
    const isInline = random.oneIn(8) && words.every((word) => /^[\w:.*-]+$/.test(word));
    requests.push(isInline ? Buffer.from(`${words.join(" ")}\r\n`) : encodeWords(words));
  }
  return Buffer.concat(requests);
}

function attackOf(random: Prng): Attack {
  const connections = Array.from({ length: CONNECTIONS }, () => {
    const bytes = random.oneIn(10)
      ? randomBytes(random.below(4000), random)
      : mutateStream(traffic(random), random, TOKENS);
    return piecesOf(bytes, random);
  });
  return { connections };
}

describe("A node that receives malformed requests", () => {
  let cluster: TestCluster;
  let wellBehaved: WellBehavedClient;
  let startRssBytes: number;

  beforeAll(async () => {
    announceSeed("client requests");
    cluster = await TestCluster.start({ nodes: 1 });
    wellBehaved = await WellBehavedClient.connect(cluster.nodes[0].port);
    await wellBehaved.check();
    startRssBytes = rssBytes();
  });
  afterAll(async () => {
    wellBehaved.close();
    await cluster.close();
  });

  function rssBytes(): number {
    const status = readFileSync(`/proc/${cluster.pid(0)}/status`, "utf8");
    return Number(/VmRSS:\s+(\d+) kB/.exec(status)![1]) * 1024;
  }

  test("stays up, serves other clients correctly, and leaks neither memory nor connections", async () => {
    const { port } = cluster.nodes[0];
    let answered = 0;
    let closed = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const done = await attack(port, wellBehaved, attackOf(roundRandom(round))).catch((error) => {
        throw new Error(`${roundName(round)}: ${String(error)}\n${cluster.log(0).slice(-2000)}`);
      });
      answered += done.answered;
      closed += done.closed;
      expect(cluster.isRunning(0), roundName(round)).toBe(true);
      expect(rssBytes() - startRssBytes).toBeLessThan(RSS_GROWTH_BYTES_MAX);
    }
    const attackers = ROUNDS * CONNECTIONS;
    report(`${attackers} connections: ${answered} got a reply, ${closed} were closed by the node`);
    report(`memory grew by ${Math.round((rssBytes() - startRssBytes) / MEBIBYTE)} MiB`);
    // Many connections must get a reply, and some must be closed. Otherwise the mutations are too heavy or too light to test much.
    expect(answered).toBeGreaterThan(attackers / 4);
    expect(closed).toBeGreaterThan(attackers / 20);
    await until("only the witness and the asking client are connected", async () => {
      return (await cluster.info(0, "clients")).get("connected_clients") === "2";
    });
    // Ignore log lines about disk stalls, which the requests do not cause.
    const logLines = cluster.log(0).split("\n");
    expect(logLines.filter((line) => !line.includes('"stalledMs"')).join("\n")).not.toMatch(
      /"level":"(error|fatal)"/,
    );
  });

  test("fails the checks if it drops other connections or sends them wrong replies (canary)", async () => {
    const one = attackOf(roundRandom(1));
    const broken: Attack = { connections: [...one.connections, [Buffer.from("*-9\r\n")]] };
    const expectFound = async (defect: Defect, words: RegExp): Promise<void> => {
      const server = await startDefective(defect);
      const other = await WellBehavedClient.connect(server.port);
      await other.check();
      // Send the malformed request twice. The server may serve sockets in any order, so it may reply to the well-behaved client
      // before the first malformed request has triggered the defect.
      const attackTwice = async (): Promise<unknown> => {
        await attack(server.port, other, broken);
        return attack(server.port, other, broken);
      };
      await expect(attackTwice()).rejects.toThrow(words);
      other.close();
      server.close();
    };
    await expectFound("dies", /ended|ECONNREFUSED|ECONNRESET/);
    await expectFound("mixes", /the witness received/);
  });
});

type Defect = "dies" | "mixes";

/** Starts a server that replies correctly to the well-behaved client until any client sends a negative array length. */
async function startDefective(defect: Defect): Promise<{ port: number; close(): void }> {
  const sockets = new Set<Socket>();
  let isBroken = false;
  let count = 0;
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => undefined);
    socket.on("data", (bytes: Buffer) => {
      const text = bytes.toString("latin1");
      if (text.includes("*-9")) {
        isBroken = true;
        if (defect === "dies") for (const each of sockets) each.destroy();
      }
      const echoed = /round \d+/.exec(text)?.[0];
      if (echoed === undefined) return;
      count += isBroken ? 2 : 1;
      const digits = String(count);
      socket.write(
        `:${digits}\r\n$${echoed.length}\r\n${echoed}\r\n$${digits.length}\r\n${digits}\r\n`,
      );
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  return {
    port: (server.address() as AddressInfo).port,
    close: () => {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}
