/**
 * Sends malformed bytes to the nodes of a real cluster, over TLS and with a valid certificate. A node must close only the offending
 * link: it stays up, the cluster accepts writes, and no write is lost.
 *
 * Well-formed but false messages are out of scope. Raft tolerates crashes, not Byzantine faults, and a node deliberately stops when a
 * member contradicts committed entries. So the Raft messages here have term 0, which is stale on every node.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { anyPayload } from "../../packages/node/test/cluster/transport/arbitrary-payload.ts";
import {
  BatchBuilder,
  BatchKind,
  uuidBytes,
} from "../../packages/node/src/engine/state-machine/batch.ts";
import { FEATURE_LEVEL_MAX } from "../../packages/node/src/engine/feature-level.ts";
import {
  CutFrame,
  FRAGMENT_HEAD_BYTES,
} from "../../packages/node/src/cluster/transport/codec/fragment.ts";
import {
  FRAGMENT_BYTES,
  FrameKind,
} from "../../packages/node/src/cluster/transport/codec/frame.ts";
import { FrameWriter } from "../../packages/node/src/cluster/transport/codec/frame-writer.ts";
import { clusterTokenHash } from "../../packages/node/src/cluster/transport/bootstrap/genesis.ts";
import { writeHello } from "../../packages/node/src/cluster/transport/codec/hello.ts";
import type { Hello } from "../../packages/node/src/cluster/transport/codec/hello.ts";
import type { Genesis } from "../../packages/node/src/engine/membership/member.ts";
import {
  payloadBodyBytes,
  writePayload,
  type LinkPayload,
} from "../../packages/node/src/cluster/transport/codec/payload-codec.ts";
import type { Prng } from "../compat/prng.ts";
import { report, TestCluster, until } from "../e2e/harness/cluster.ts";
import { RawPeer } from "../e2e/peers/raw-peer.ts";
import { announceSeed, fuzzSeed, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream, piecesOf, randomBytes } from "./mutate.ts";

const ROUNDS = rounds(120);
/** The node that the test impersonates. */
const IMPERSONATED = 2;
const HEADER_BYTES = 20;
/**
 * The incarnation (the number that identifies one run of a node's process) that the test claims. It lies between the impersonated
 * node's real incarnations at its first and second start (see INCARNATIONS_PER_START).
 */
const OWN_INCARNATION = 2 ** 30 + 1000;
const NO_CONFIGURATION = { voters: [], votersOutgoing: [], learners: [], learnersNext: [] };
const COUNTER = "counted";
const MEBIBYTE = 1024 ** 2;
const RSS_GROWTH_BYTES_MAX = 200 * MEBIBYTE;

describe("A node that receives malformed frames from a peer with a valid certificate", async () => {
  let cluster: TestCluster;
  let genesis: Genesis;
  let ownId: string;
  let written = 0;
  let startRssBytes: number[];
  /** The number of links that were closed because of a frame. */
  let refused = 0;
  const payloads = await fc.sample(anyPayload, { numRuns: 200, seed: fuzzSeed | 0 });

  beforeAll(async () => {
    announceSeed("peer link");
    cluster = await TestCluster.start();
    await write();
    const { dataDir } = cluster.nodes[IMPERSONATED];
    genesis = JSON.parse(readFileSync(join(dataDir, "genesis.json"), "utf8")) as Genesis;
    ownId = genesis.members.find(({ name }) => name === cluster.nodes[IMPERSONATED].name)!.id;
    await cluster.end(IMPERSONATED, "SIGKILL");
    await cluster.leader();
    startRssBytes = [0, 1].map(rssBytes);
  });
  afterAll(async () => {
    report(`memory grew by ${[0, 1].map((at) => growthMebibytes(at)).join(" and ")} MiB`);
    await cluster.close();
  });

  function rssBytes(index: number): number {
    const status = readFileSync(`/proc/${cluster.pid(index)}/status`, "utf8");
    return Number(/VmRSS:\s+(\d+) kB/.exec(status)![1]) * 1024;
  }

  function growthMebibytes(index: number): number {
    return Math.round((rssBytes(index) - startRssBytes[index]) / MEBIBYTE);
  }

  async function write(): Promise<void> {
    written++;
    const client = await cluster.client(written % 2);
    expect(await client.call("SET", `written:${written}`, String(written))).toBe("OK");
    client.close();
  }

  async function expectHealthy(): Promise<void> {
    for (const index of [0, 1]) {
      expect(cluster.isRunning(index), cluster.log(index).slice(-2000)).toBe(true);
      expect(await cluster.call(index, "PING")).toBe("PONG");
      expect(rssBytes(index) - startRssBytes[index]).toBeLessThan(RSS_GROWTH_BYTES_MAX);
    }
    await write();
    const keys = Array.from({ length: written }, (_, at) => `written:${at + 1}`);
    const client = await cluster.client(written % 2);
    expect(await client.call("FERRITE.CONSISTENCY", "linearizable")).toBe("OK");
    expect(await client.call("MGET", ...keys)).toEqual(keys.map((_, at) => String(at + 1)));
    client.close();
  }

  function connect(index: number): Promise<RawPeer> {
    const flags = cluster.flags(IMPERSONATED);
    const setting = (name: string): string =>
      flags.find((flag) => flag.startsWith(`${name}=`))!.slice(name.length + 1);
    const files = {
      certFile: setting("peer-tls-cert-file"),
      keyFile: setting("peer-tls-key-file"),
      caFile: setting("peer-tls-ca-cert-file"),
    };
    const { name, peerPort } = cluster.nodes[index];
    return RawPeer.connect(`127.0.0.1:${peerPort}`, files, name);
  }

  function hello(): Hello {
    const { clusterId, members } = genesis;
    const own = members.find(({ id }) => id === ownId)!;
    return {
      groupId: 0,
      nodeId: ownId,
      name: own.name,
      tokenHash: clusterTokenHash(""),
      peerAddress: own.peerAddress,
      clientAddress: own.clientAddress,
      expected: members.map(({ name }) => name).toSorted(),
      promise: null,
      genesis: { clusterId, members },
      active: true,
      certificate: null,
      successor: false,
      inquiry: false,
      joinProof: null,
      featureLevel: FEATURE_LEVEL_MAX,
      version: "0.1.0",
      tlsAddress: null,
      probes: null,
      members: null,
      gossip: null,
    };
  }

  /**
   * Whether a mutated hello has another valid node ID. The test skips such a hello, because it is not malformed: it says that the
   * member has lost its disk, and the new ID would replace the old one.
   */
  function isOfAnotherDisk(bytes: Buffer): boolean {
    const [, id] =
      /"nodeId":"([\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})"/i.exec(bytes.toString("latin1")) ?? [];
    return id !== undefined && id !== ownId;
  }

  /** Opens a link and completes the handshake. */
  async function admitted(index: number): Promise<RawPeer> {
    const peer = await connect(index);
    peer.sayHello(hello());
    await until("the hello gets a reply", () => peer.hellos.length > 0 || peer.refusals.length > 0);
    expect(peer.refusals).toEqual([]);
    return peer;
  }

  async function sendAll(peer: RawPeer, pieces: readonly Buffer[]): Promise<void> {
    for (const piece of pieces) peer.write(piece);
    await new Promise<void>((resolve) => peer.socket.end(resolve));
    await peer.closed;
    refused += peer.refusals.length;
  }

  test("closes the link and stays up if the frames arrive before the handshake", async () => {
    const writer = new FrameWriter();
    writeHello(writer, hello(), 1);
    const intact = Buffer.concat(writer.take());
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(round);
      const bytes = random.oneIn(4)
        ? randomBytes(1 + random.below(3000), random)
        : mutateStream(intact, random, ["\\u0000", '"', "null", "[", "{", "1e999", "\x00", "true"]);
      if (!isOfAnotherDisk(bytes)) await sendAll(await connect(round % 2), piecesOf(bytes, random));
      if (round % 20 === 0) await expectHealthy();
    }
    await expectHealthy();
    expect(refused).toBeGreaterThan(ROUNDS / 4);
  });

  test("closes the link and stays up if the frames arrive after the handshake", async () => {
    refused = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(1000 + round);
      const frames = Array.from({ length: 1 + random.below(8) }, () =>
        damagedFrame(random.pick(payloads), random),
      );
      const bytes = random.oneIn(5) ? randomBytes(2000, random) : Buffer.concat(frames);
      await sendAll(await admitted(round % 2), piecesOf(bytes, random));
      if (round % 20 === 0) await expectHealthy();
    }
    await expectHealthy();
    // Both cases must occur: frames that close the link, and frames that are accepted.
    expect(refused).toBeGreaterThan(ROUNDS / 4);
    expect(refused).toBeLessThan(ROUNDS);
  });

  test("closes the link and stays up if the fragments of a frame do not fit together", async () => {
    refused = 0;
    const pieceRounds = Math.ceil(ROUNDS / 4);
    for (let round = 1; round <= pieceRounds; round++) {
      const random = roundRandom(3000 + round);
      const pieces = damagedPieces(round % 5, random);
      await sendAll(await admitted(round % 2), piecesOf(Buffer.concat(pieces), random));
      if (round % 20 === 0) await expectHealthy();
    }
    await expectHealthy();
    expect(refused).toBeGreaterThan(pieceRounds / 4);
    expect(refused).toBeLessThan(pieceRounds);
  });

  test("survives corrupt batches of forwarded writes, and applies the intact batches that follow", async () => {
    let counted = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(2000 + round);
      const incarnation = OWN_INCARNATION + round;
      const leadership = await leadershipOf(await cluster.leader());
      const peer = await admitted(leadership.leader);
      peer.send({ kind: "forward", batch: damagedBatch(sealedBatch(incarnation, 1), random) });
      // Send intact batches with the sequence numbers 1 and 2, because the corrupt batch may or may not have used up number 1.
      peer.send({ kind: "forward", batch: sealedBatch(incarnation, 1) });
      peer.send({ kind: "forward", batch: sealedBatch(incarnation, 2) });
      await sendAll(peer, []);
      if (round % 20 === 0) await expectHealthy();
      // Count on the batches being applied only if the term is unchanged, because a leader that steps down may lose them.
      if ((await leadershipOf(leadership.leader)).term === leadership.term) counted++;
    }
    await expectHealthy();
    expect(counted).toBeGreaterThan(ROUNDS / 2);
    const leader = await cluster.leader();
    expect(Number(await cluster.call(leader, "GET", COUNTER))).toBeGreaterThanOrEqual(counted);
    // Check that a restarted node can replay the log entries of the corrupt batches, and that the impersonated node can rejoin.
    await cluster.end(leader, "SIGKILL");
    cluster.spawn(leader);
    cluster.spawn(IMPERSONATED);
    await Promise.all([cluster.ready(leader), cluster.ready(IMPERSONATED)]);
    await expectHealthy();
    expect(await cluster.call(IMPERSONATED, "SET", "back", "1")).toBe("OK");
  });

  async function leadershipOf(node: number): Promise<{ leader: number; term: unknown }> {
    return { leader: node, term: (await cluster.status(node)).get("term") };
  }

  test("fails the health check if its process has died (canary)", async () => {
    await cluster.end(0, "SIGKILL");
    await expect(expectHealthy()).rejects.toThrow();
    cluster.spawn(0);
    await cluster.ready(0);
    await expectHealthy();
  });

  /** A frame of term 0, usually with a mutation in its header or in the bytes after the term. */
  function damagedFrame(payload: LinkPayload, random: Prng): Buffer {
    const frame = intactFrame(payload);
    if (random.oneIn(4)) return frame;
    const kept = random.oneIn(2) ? 0 : Math.min(frame.length, HEADER_BYTES + 8);
    const head = Buffer.from(frame.subarray(0, HEADER_BYTES + 8));
    if (kept === 0) {
      // Flip a bit in the length, kind, group or time, but never in the term that follows them.
      head[random.below(HEADER_BYTES)] ^= 1 << random.below(8);
      return Buffer.concat([head, frame.subarray(HEADER_BYTES + 8)]);
    }
    const body = mutateStream(Buffer.from(frame.subarray(kept)), random);
    head.writeUInt32LE(head.length + body.length - 4, 0);
    return Buffer.concat([head, body]);
  }

  /** The fragments of a snapshot chunk of term 0, interleaved with complete frames. `damage` selects a corruption, or none. */
  function damagedPieces(damage: number, random: Prng): Buffer[] {
    const meta = { index: 1, term: 0, sizeBytes: 2 ** 30, configuration: NO_CONFIGURATION };
    const data = Buffer.alloc(FRAGMENT_BYTES * 2 + random.below(1000), 7);
    const ends = { from: ownId, to: ownId };
    const place = { offsetBytes: 0, lengthBytes: data.length, done: false };
    const payload: LinkPayload = {
      kind: "raft",
      message: { kind: "snapshotChunk", ...ends, term: 0, meta, ...place, data },
    };
    const writer = new FrameWriter();
    writePayload(writer, payload, 1, payloadBodyBytes(payload));
    const cut = new CutFrame(
      [Buffer.concat(writer.take())],
      HEADER_BYTES + payloadBodyBytes(payload),
    );
    const pieces: Buffer[] = [];
    while (cut.remainingBytes > 0) {
      pieces.push(Buffer.concat(cut.next(1)));
      if (random.oneIn(3)) pieces.push(intactFrame(random.pick(payloads)));
    }
    const at = random.below(pieces.length);
    switch (damage) {
      case 0:
        return pieces.toSpliced(at, 1);
      case 1:
        return pieces.toSpliced(at, 0, pieces[random.below(pieces.length)]);
      case 2:
        pieces[at][random.below(FRAGMENT_HEAD_BYTES)] ^= 1 << random.below(8);
        return pieces;
      case 3:
        return pieces.slice(0, 1 + at).map((piece) => {
          return piece.readUInt8(4) === FrameKind.Fragment ? piece.subarray(0, -1) : piece;
        });
      default:
        return pieces;
    }
  }

  /** Encodes an intact frame. A Raft message gets term 0. */
  function intactFrame(payload: LinkPayload): Buffer {
    const stale: LinkPayload =
      payload.kind === "raft"
        ? { kind: "raft", message: { ...payload.message, term: 0 } }
        : payload;
    const writer = new FrameWriter();
    writePayload(writer, stale, 1, payloadBodyBytes(stale));
    return Buffer.concat(writer.take());
  }

  /** Mutates a batch but keeps its incarnation field. A batch with a false incarnation would be well-formed, and so out of scope. */
  function damagedBatch(batch: Buffer, random: Prng): Buffer {
    const damaged = mutateStream(batch, random, ["\xff\xff\xff\xff", "*", "$", "\r\n", "-1"]);
    if (damaged.length >= 32) batch.copy(damaged, 24, 24, 32);
    return damaged;
  }

  function sealedBatch(incarnation: number, sequence: number): Buffer {
    const builder = new BatchBuilder(BatchKind.Commands);
    for (const text of [
      "*3\r\n$3\r\nSET\r\n$4\r\nfuzz\r\n$1\r\n1\r\n",
      `*2\r\n$4\r\nINCR\r\n$${COUNTER.length}\r\n${COUNTER}\r\n`,
    ]) {
      const bytes = Buffer.from(text);
      builder.add(bytes, 0, bytes.length, 0);
    }
    return builder.seal({ nodeBytes: uuidBytes(ownId), incarnation, sequence, aclRevision: 0 });
  }
});
