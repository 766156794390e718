/** A fake cluster whose status replies a test controls. */
import { createServer, type Server } from "node:net";
import { onTestFinished } from "vitest";
import { RespError, type RespValue } from "../../src/connection/resp-value.ts";

/** The default timeout of `ferrite status`, two seconds, is too short for a busy machine. */
export const PATIENTLY: readonly string[] = ["--timeout", "60000"];

export function encode(value: RespValue): string {
  if (value === null) return "$-1\r\n";
  if (typeof value === "number") return `:${value}\r\n`;
  if (typeof value === "string") return `$${Buffer.byteLength(value)}\r\n${value}\r\n`;
  if (value instanceof RespError) return `-${value.text}\r\n`;
  return `*${value.length}\r\n${value.map(encode).join("")}`;
}

interface FakeState {
  role: string;
  leader: string | null;
  applied: number;
  cluster: string;
  password: string | null;
  writeRefusal: string | null;
  /** In the format of FERRITE.STATUS, or null for a version without the field. */
  certificates: RespValue;
  atRest: string | null;
  gossipProblem: string | null;
  /** The gossip fields that all nodes report for this member. */
  heard: Readonly<Record<string, RespValue>>;
  /** Names of members that this node suspects. */
  missing: readonly string[];
}

/** A cluster of fake members, each of which replies to FERRITE.STATUS on its own port. */
export class FakeCluster {
  readonly states = new Map<string, FakeState>();
  /** The `unfinished_change` field of FERRITE.STATUS. Undefined leaves it out, as older nodes do. */
  membership: RespValue | undefined;
  /** Whether any node has received a FERRITE.MEMBER command. */
  wasAskedForMembers = false;
  readonly servers = new Map<string, Server>();

  static async start(names: readonly string[]): Promise<FakeCluster> {
    const cluster = new FakeCluster();
    for (const name of names) await cluster.add(name);
    onTestFinished(() => cluster.close());
    return cluster;
  }

  port(name: string): number {
    const address = this.servers.get(name)?.address();
    return typeof address === "object" && address !== null ? address.port : 0;
  }

  state(name: string): FakeState {
    return this.states.get(name)!;
  }

  async stop(name: string): Promise<void> {
    const server = this.servers.get(name)!;
    if (server.listening) await new Promise((resolve) => server.close(resolve));
  }

  private async close(): Promise<void> {
    for (const name of this.servers.keys()) await this.stop(name);
  }

  private async add(name: string): Promise<void> {
    const role = this.states.size === 0 ? "leader" : "follower";
    this.states.set(name, {
      role,
      leader: "id-n1",
      applied: 100,
      cluster: "c-1",
      password: null,
      writeRefusal: null,
      certificates: null,
      atRest: null,
      gossipProblem: null,
      heard: {},
      missing: [],
    });
    const server = createServer((socket) => {
      let received = "";
      let authenticated = false;
      socket.on("data", (bytes) => {
        received += bytes.toString();
        const { password } = this.state(name);
        if (received.startsWith("*2\r\n$4\r\nAUTH")) {
          authenticated = received.includes(`\r\n${password}\r\n`);
          socket.write(authenticated ? "+OK\r\n" : encode(new RespError("WRONGPASS no")));
        }
        this.wasAskedForMembers ||= received.includes("FERRITE.MEMBER");
        if (!received.includes("FERRITE.STATUS")) return;
        const allowed = password === null || authenticated;
        const reply = encode(
          allowed ? this.status(name) : new RespError("NOAUTH Authentication required."),
        );
        // Split the reply, as a network may.
        socket.write(reply.slice(0, 7));
        socket.write(reply.slice(7));
      });
      socket.on("error", () => undefined);
    });
    this.servers.set(name, server);
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    this.addresses.set(name, `127.0.0.1:${this.port(name)}`);
  }

  private readonly addresses = new Map<string, string>();

  private status(name: string): RespValue {
    const { role, leader, applied, cluster, writeRefusal, certificates, atRest } = this.state(name);
    const { gossipProblem, missing } = this.state(name);
    const members = [...this.states.keys()].map((member) =>
      map({
        name: member,
        id: `id-${member}`,
        peer_address: "h:1",
        client_address: this.addresses.get(member)!,
        role: "follower",
        self: 0,
        leader: 0,
        connected: 1,
        match_index: null,
        ...this.state(member).heard,
        health: missing.includes(member) ? "suspected" : "alive",
      }),
    );
    return map({
      name,
      id: `id-${name}`,
      cluster_id: cluster,
      role,
      term: 7,
      leader_id: leader,
      write_refusal: writeRefusal,
      commit_index: 100,
      applied_index: applied,
      at_rest: atRest,
      gossip_problem: gossipProblem,
      ...(this.membership === undefined ? {} : { unfinished_change: this.membership }),
      members,
      certificates,
    });
  }
}

/** Encodes a map as RESP2 sends it. */
export function map(fields: Readonly<Record<string, RespValue>>): RespValue {
  return Object.entries(fields).flatMap(([name, value]) => [name, value]);
}
