import type { TestCluster, TestNode } from "../harness/cluster.ts";
import { RespError, type RespClient, type RespValue } from "../harness/resp-client.ts";

/** A long-lived connection, because the first read of a connection is linearizable at the `session` level too. */
export interface Peer {
  readonly node: TestNode;
  /** Sends the commands as one pipeline and returns the last reply. Throws if a reply is an error. */
  send(...commands: readonly (readonly string[])[]): Promise<RespValue>;
}

export interface Round {
  readonly writer: Peer;
  readonly reader: Peer;
  readonly client: number;
  /** Counts this client's rounds, from 1. */
  readonly count: number;
  /** A key that is unique to this client. */
  readonly key: string;
  /** A value that is unique to this round. */
  readonly value: string;
}

/** Writes at one node and then reads at another. Resolves to whether the read saw the write. */
export type Probe = (round: Round) => Promise<boolean>;

const setAndGet: Probe = async ({ writer, reader, key, value }) => {
  await writer.send(["SET", key, value]);
  return (await reader.send(["GET", key])) === value;
};

/**
 * Reads each write at another node as soon as it is acknowledged, and counts the reads that do not return it. Six clients cover
 * every ordered pair of three nodes.
 */
export async function countStaleReads(
  cluster: TestCluster,
  writes: number,
  { probe = setAndGet, clients = 48, prefix = "fresh" } = {},
): Promise<number> {
  const nodes = cluster.nodes.filter(({ index }) => cluster.isRunning(index));
  const size = nodes.length;
  let stale = 0;
  const run = async (client: number): Promise<void> => {
    const offset = 1 + (Math.floor(client / size) % (size - 1));
    const pair = [nodes[client % size], nodes[(client + offset) % size]];
    const connections = await Promise.all(pair.map(({ index }) => cluster.client(index)));
    const [writer, reader] = pair.map((node, at) => peer(node, connections[at]));
    const key = `${prefix}:${client}`;
    try {
      for (let write = client, count = 1; write < writes; write += clients, count++) {
        const value = `${prefix}${write}v`;
        if (!(await probe({ writer, reader, client, count, key, value }))) stale++;
      }
    } finally {
      for (const connection of connections) connection.close();
    }
  };
  await Promise.all(Array.from({ length: clients }, (_, client) => run(client)));
  return stale;
}

function peer(node: TestNode, connection: RespClient): Peer {
  return {
    node,
    async send(...commands) {
      const replies = await Promise.all(connection.pipeline(commands));
      const error = replies.find((reply) => reply instanceof RespError);
      if (error !== undefined) throw new Error(`${node.name}: ${error.text}`);
      return replies.at(-1)!;
    },
  };
}
