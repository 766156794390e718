/** PUBLISH without subscribers and with many. Subscribers discard their messages. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { runLoad } from "../load/run-load.ts";
import type { PeerName } from "../peers/peer-set.ts";
import type { Measurement, Round, Row, Side } from "./row.ts";

const CONNECTIONS = 50;
const CHANNEL = "bench";

/** Spreads the subscribers evenly over the nodes. Resolves when all subscriptions are confirmed. */
async function listen(ports: readonly number[], count: number): Promise<readonly Socket[]> {
  return await Promise.all(
    Array.from({ length: count }, async (_, index) => {
      const socket = connect({ port: ports[index % ports.length], host: "127.0.0.1" });
      socket.write(`SUBSCRIBE ${CHANNEL}\r\n`);
      await once(socket, "data");
      return socket.resume();
    }),
  );
}

function publishSide(label: string, name: PeerName, listeners: number): Side {
  return {
    label,
    peer: name,
    measure: async (round: Round): Promise<Measurement> => {
      const { warmupMs, durationMs, keyCount, valueBytes } = round.settings;
      const { ports } = await round.peers.get(name);
      const sockets = await listen(ports, listeners);
      try {
        const result = await runLoad({
          kind: "command",
          command: ["PUBLISH", CHANNEL, "x".repeat(valueBytes)],
          ports: [ports[Math.abs(round.number) % ports.length]],
          connections: CONNECTIONS,
          pipeline: 1,
          keyCount,
          valueBytes,
          warmupMs,
          durationMs,
          seed: round.number + 1,
        });
        const { operationsPerSecond, latencyP50Ms, latencyP99Ms, latencyMaxMs, generatorLoad } =
          result;
        return {
          value: operationsPerSecond,
          details: { latencyP50Ms, latencyP99Ms, latencyMaxMs, generatorLoad },
        };
      } finally {
        for (const socket of sockets) socket.destroy();
      }
    },
  };
}

function publishRow(id: string, listeners: number, what: string): Row {
  return {
    id,
    title: `PUBLISH, any node, ${CONNECTIONS} clients, ${what}`,
    unit: "op/s",
    ours: publishSide("ferrite", "ferrite", listeners),
    theirs: publishSide("redis, no persistence", "memoryRedis", listeners),
    floor: 0.75,
    goal: 1,
    moreIsBetter: true,
    once: false,
  };
}

export const messageRows: readonly Row[] = [
  publishRow("publish", 0, "nobody listens"),
  publishRow("publish-100", 100, "to 100 subscribers at all nodes"),
];
