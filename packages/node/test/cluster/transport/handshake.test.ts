import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { PeerError } from "../../../src/cluster/transport/errors.ts";
import { FrameReader } from "../../../src/cluster/transport/codec/frame-reader.ts";
import {
  HANDSHAKE_FRAME_BYTES_MAX,
  HEADER_BYTES,
} from "../../../src/cluster/transport/codec/frame.ts";
import { FrameWriter } from "../../../src/cluster/transport/codec/frame-writer.ts";
import { clusterTokenHash, genesisOf } from "../../../src/cluster/transport/bootstrap/genesis.ts";
import {
  MEMBERS_MAX,
  readHello,
  writeHello,
  type Hello,
} from "../../../src/cluster/transport/codec/hello.ts";
import { checkHello, type HelloContext } from "../../../src/cluster/transport/peers/hello-check.ts";
import { LogLimiter } from "../../../src/platform/logging/log-limiter.ts";
import { DialTargets } from "../../../src/cluster/transport/dialing/dial-targets.ts";
import type { LinkedMembers } from "../../../src/engine/membership/membership-ports.ts";
import { isNodeId } from "../../../src/engine/membership/member.ts";
import {
  REFUSAL_REASONS,
  readRefusal,
  writeRefusal,
} from "../../../src/cluster/transport/codec/refusal.ts";
import { FEATURE_LEVEL_MAX, RELEASED_LEVEL } from "../../../src/engine/feature-level.ts";

const A = "0f8fad5b-d9cb-469f-a165-70867728950e";
const B = "7c9e6679-7425-40de-944b-e07fc1f90ae7";
const C = "9b2c3e1a-1f7d-4c55-8a8e-5d5f0c1b2a3d";
const member = (name: string, id: string) => ({
  id,
  name,
  peerAddress: `${name}:1`,
  clientAddress: `${name}:2`,
});
const GENESIS = genesisOf("token", [member("a", A), member("b", B)]);
const OTHER = genesisOf("other", [member("a", A), member("b", B)]);

const HELLO: Hello = {
  groupId: 0,
  nodeId: B,
  name: "b",
  tokenHash: clusterTokenHash("token"),
  peerAddress: "b:1",
  clientAddress: "b:2",
  expected: ["a", "b"],
  promise: null,
  genesis: null,
  active: false,
  certificate: null,
  successor: false,
  inquiry: false,
  joinProof: null,
  featureLevel: RELEASED_LEVEL,
  version: "1.2.3",
  tlsAddress: null,
  probes: null,
  members: null,
  gossip: null,
};

const GOSSIP = { key: "0f".repeat(32), proof: "0e".repeat(64), address: "127.0.0.1:7946" };

const CONTEXT: HelloContext = {
  selfId: A,
  selfName: "a",
  selfVersion: "1.2.3",
  tokenHash: clusterTokenHash("token"),
  expectedNames: ["a", "b"],
  clusterId: null,
  table: new DialTargets({ id: "id-a", name: "a" }, [{ name: "b", address: "b:1" }]),
  dialedName: null,
  identityProblem: (name) => (name === "b" ? null : `not ${name}`),
  hasJoinToken: () => false,
  isLive: () => false,
};

/** The context of a node in a formed cluster, with its member table. */
function inCluster(linked: Partial<LinkedMembers> = {}): Partial<HelloContext> {
  const table = new DialTargets({ id: "id-a", name: "a" }, []);
  table.set({ members: GENESIS.members, welcome: [], removed: [], featureLevel: 0, ...linked });
  return { clusterId: GENESIS.clusterId, table };
}

function bodyOf(write: (writer: FrameWriter) => void): Buffer {
  const writer = new FrameWriter();
  write(writer);
  return Buffer.concat(writer.take()).subarray(HEADER_BYTES);
}

function readerOf(body: Buffer): FrameReader {
  const reader = new FrameReader();
  reader.open(body, 0, body.length);
  return reader;
}

function helloBody(json: unknown): Buffer {
  const body = bodyOf((writer) => {
    writeHello(writer, json as Hello, 1);
  });
  return body;
}

describe("a hello (the first message on a peer link)", () => {
  it("survives a round trip", () => {
    for (const hello of [
      HELLO,
      { ...HELLO, genesis: GENESIS, active: true, promise: GENESIS.clusterId },
    ]) {
      expect(readHello(readerOf(helloBody(hello)))).toEqual(hello);
    }
  });

  it("fits into a handshake frame with the maximum number of members, and is refused with more members or too many bytes", () => {
    const names = Array.from({ length: MEMBERS_MAX }, (_, i) => `${"n".repeat(250)}${i}`);
    const members = names.map((name) => ({
      id: A,
      name,
      peerAddress: "h".repeat(300),
      clientAddress: "h".repeat(300),
    }));
    const hints = members.map(({ id, name, peerAddress }) => ({ id, name, peerAddress }));
    const genesis = { clusterId: A, members };
    const hello: Hello = { ...HELLO, expected: names, genesis, members: hints };
    const body = helloBody(hello);
    expect(HEADER_BYTES + body.length).toBeLessThanOrEqual(HANDSHAKE_FRAME_BYTES_MAX);
    expect(readHello(readerOf(body))).toEqual(hello);
    const tooMany = helloBody({ ...HELLO, expected: [...names, "one-more"] });
    expect(() => readHello(readerOf(tooMany))).toThrow(/does not fit its schema/);
    expect(() => helloBody({ ...HELLO, name: "x".repeat(HANDSHAKE_FRAME_BYTES_MAX) })).toThrow(
      PeerError,
    );
  });

  it("of another protocol version is refused with an error that names both versions", () => {
    const body = helloBody(HELLO);
    body.writeUInt16LE(5, 4);
    expect(() => readHello(readerOf(body))).toThrow(
      /speaks version 5 of the peer protocol, this node 4/,
    );
  });

  it("is refused as not coming from a Ferrite node if it is empty, HTTP or RESP", () => {
    for (const text of ["", "GET / HTTP/1.1\r\n\r\n", "*1\r\n$4\r\nPING\r\n"]) {
      expect(() => readHello(readerOf(Buffer.from(text)))).toThrow(/not those of a Ferrite node/);
    }
  });

  it.each([
    ["an id that is not a UUID", { nodeId: "b" }],
    ["an id in upper case", { nodeId: B.toUpperCase() }],
    ["a name with a line break", { name: "b\nforged" }],
    ["an empty name", { name: "" }],
    ["a token instead of its hash", { tokenHash: "token" }],
    ["the active flag but no cluster", { active: true }],
    ["a missing field", { expected: undefined }],
    [
      "a member with an unknown field",
      { genesis: { clusterId: A, members: [{ ...member("a", A), x: 1 }] } },
    ],
    ["no members", { genesis: { clusterId: A, members: [] } }],
  ])("with %s is malformed", (_what, change) => {
    const body = helloBody({ ...HELLO, ...change });
    expect(() => readHello(readerOf(body))).toThrow(/does not fit its schema/);
  });

  it("from an older version, which lacks the newer fields, gets default values for them and feature level 0", () => {
    const { featureLevel, version, tlsAddress, members, ...old } = HELLO;
    expect(readHello(readerOf(helloBody(old)))).toEqual({
      ...old,
      featureLevel: 0,
      version: "",
      tlsAddress: null,
      members: null,
    });
    expect([featureLevel, version, tlsAddress, members]).toEqual([
      RELEASED_LEVEL,
      "1.2.3",
      null,
      null,
    ]);
  });

  it("of a version without gossip has no gossip key", () => {
    const { gossip: _, ...older } = HELLO;
    expect(readHello(readerOf(helloBody(older))).gossip).toBeNull();
  });

  it("carries the node's gossip key and address", () => {
    const gossip = GOSSIP;
    expect(readHello(readerOf(helloBody({ ...HELLO, gossip }))).gossip).toEqual(gossip);
  });

  it.each([
    ["an invalid key", { ...GOSSIP, key: "0f" }],
    ["an invalid proof", { ...GOSSIP, proof: "0f" }],
    ["an invalid address", { ...GOSSIP, address: "nowhere" }],
  ])("with %s for gossip is refused", (_, gossip) => {
    expect(() => readHello(readerOf(helloBody({ ...HELLO, gossip })))).toThrow(/gossip/);
  });

  it("from a version without the `probes` field is read with that field set to null", () => {
    const { probes: _, ...older } = HELLO;
    expect(readHello(readerOf(helloBody(older))).probes).toBeNull();
  });

  it("may have unknown fields, which are ignored", () => {
    expect(readHello(readerOf(helloBody({ ...HELLO, later: 1 })))).toEqual(HELLO);
  });

  it("that contains random JSON or random bytes is refused with a PeerError", async () => {
    const head = helloBody(HELLO).subarray(0, 8);
    const any = fc.oneof(
      fc.json().map((text) => Buffer.from(text)),
      fc.uint8Array({ maxLength: 100 }).map((bytes) => Buffer.from(bytes)),
    );
    await fc.assert(
      fc.property(any, (tail) => {
        expect(() => readHello(readerOf(Buffer.concat([head, tail])))).toThrow(PeerError);
      }),
      { numRuns: scaled(300) },
    );
  });
});

describe("a refusal (the message that rejects a peer link)", () => {
  it("survives a round trip, except that its text loses control characters and is truncated to 1,024 characters", () => {
    for (const reason of REFUSAL_REASONS) {
      const body = bodyOf((writer) => {
        writeRefusal(writer, { reason, text: `no\u001b[2J\n${"x".repeat(2000)}` }, 1);
      });
      const refusal = readRefusal(readerOf(body));
      expect(refusal.reason).toBe(reason);
      expect(refusal.text).toMatch(/^no \[2J x+$/);
      expect(refusal.text.length).toBeLessThanOrEqual(1024);
    }
  });

  it("with an unknown reason or too long a text is malformed", () => {
    expect(() => readRefusal(readerOf(Buffer.of(200)))).toThrow(/reason is 200/);
    expect(() => readRefusal(readerOf(Buffer.alloc(1026)))).toThrow(/too long/);
  });
});

describe("a peer is", () => {
  const verdictOf = (hello: Partial<Hello>, context: Partial<HelloContext> = {}): string => {
    const verdict = checkHello({ ...HELLO, ...hello }, { ...CONTEXT, ...context });
    return verdict.kind === "refused" ? verdict.refusal.reason : verdict.kind;
  };
  const textOf = (hello: Partial<Hello>, context: Partial<HelloContext>): string => {
    const verdict = checkHello({ ...HELLO, ...hello }, { ...CONTEXT, ...context });
    return verdict.kind === "refused" ? verdict.refusal.text : "";
  };
  const anyCertificate = { identityProblem: () => null };

  it("accepted during cluster formation if both nodes expect the same members, in any order", () => {
    expect(verdictOf({})).toBe("member");
    expect(verdictOf({ expected: ["b", "a"] }, { dialedName: "b" })).toBe("member");
  });

  it("accepted when both nodes are founding members, even if one of them does not know yet that the cluster has formed", () => {
    expect(verdictOf({ genesis: GENESIS }, inCluster())).toBe("member");
    expect(verdictOf({}, inCluster())).toBe("member");
    expect(verdictOf({ genesis: GENESIS })).toBe("member");
  });

  it("accepted when its cluster is formed and this node is not a member yet", () => {
    expect(verdictOf({ genesis: GENESIS }, { selfId: C })).toBe("member");
    expect(verdictOf({ genesis: genesisOf("token", [member("b", B)]) })).toBe("member");
  });

  it("allowed to ask to join if it is invited, if any node may join, or if it has a member's name but a new node ID (O07)", () => {
    const others = { members: [member("a", A)] };
    expect(verdictOf({}, inCluster({ ...others, welcome: ["b"] }))).toBe("asking");
    expect(verdictOf({}, inCluster({ ...others, welcome: "anybody" }))).toBe("asking");
    expect(verdictOf({ nodeId: C }, inCluster())).toBe("asking");
    // `genesis` holds the cluster's ID and founding members. Knowing them does not make a peer a member.
    const joiner = { nodeId: C, genesis: GENESIS };
    expect(verdictOf(joiner, inCluster())).toBe("asking");
  });

  it("refused if it has a new node ID (a new disk) while the member with the same name is still connected", () => {
    const live = { ...inCluster(), isLive: (id: string) => id === B };
    expect(verdictOf({ nodeId: C }, live)).toBe("replacedDisk");
    expect(textOf({ nodeId: C }, live)).toMatch(/two nodes have one name/);
  });

  it("refused, with advice to use an empty data directory, if its node ID was removed from the cluster", () => {
    const removed = inCluster({ members: [member("a", A), member("b", C)], removed: [B] });
    expect(verdictOf({ genesis: GENESIS }, removed)).toBe("removed");
    expect(textOf({}, removed)).toMatch(/empty data directory/);
  });

  it("refused if it is more than one release behind, even in a cluster at feature level 0", () => {
    const old = { genesis: GENESIS, featureLevel: RELEASED_LEVEL - 1, version: "0.2.0" };
    expect(verdictOf(old, inCluster({}))).toBe("featureLevel");
    expect(textOf(old, inCluster({}))).toMatch(/"b" runs version 0\.2\.0.* or stop all nodes/);
  });

  it("refused if its feature level is below the cluster's, and the error names the version that it must run (O13)", () => {
    const raised = inCluster({ featureLevel: FEATURE_LEVEL_MAX });
    expect(verdictOf({ genesis: GENESIS }, raised)).toBe("featureLevel");
    expect(textOf({ genesis: GENESIS, version: "0.9.0" }, raised)).toMatch(
      /version 0\.9\.0 of "b" .* run version 1\.2\.3 or a later one/,
    );
    expect(verdictOf({ genesis: GENESIS, featureLevel: FEATURE_LEVEL_MAX }, raised)).toBe("member");
  });

  it("refused as a new node if it announces a loopback address, but only when it connects from another machine", () => {
    const invited = inCluster({ members: [member("a", A)], welcome: ["b"] });
    const remote = { ...invited, needsRoutableAddress: true };
    for (const peerAddress of ["127.0.0.1:16379", "[::1]:16379", "localhost:16379"]) {
      expect(verdictOf({ peerAddress }, invited)).toBe("asking");
      expect(textOf({ peerAddress }, remote)).toMatch(/loopback address .* set node-address on b/);
    }
    expect(verdictOf({}, remote)).toBe("asking");
  });

  it("refused with instructions for joining if it is neither a member nor invited", () => {
    const alone = inCluster({ members: [member("a", A)] });
    expect(textOf({}, alone)).toMatch(/`ferrite member add b`, or set member-join auto/);
  });

  it("accepted if it claims to be a member and this node either knows its name or has heard of it from a member, because this node's member list may be stale", () => {
    const members = [member("a", A), member("b", C)];
    const claim = { nodeId: C, genesis: GENESIS, members };
    expect(verdictOf(claim, inCluster())).toBe("member");
    const outsider = { ...claim, name: "c", members: [member("c", C)] };
    expect(verdictOf(outsider, { ...inCluster(), ...anyCertificate })).toBe("unknownMember");
    const { table } = inCluster() as { table: DialTargets };
    table.vouch("b", [member("c", C)]);
    expect(verdictOf(outsider, { ...inCluster(), ...anyCertificate, table })).toBe("member");
  });

  it.each<[string, Partial<Hello>, Partial<HelloContext>, string]>([
    ["its certificate does not cover its name", { name: "c" }, {}, "wrongCertificate"],
    ["its name is not the name that this node dialed", {}, { dialedName: "c" }, "wrongName"],
    ["it has this node's id", { nodeId: A }, {}, "sameNode"],
    ["it has this node's name", { name: "a" }, { identityProblem: () => null }, "sameNode"],
    ["its Raft group is unknown", { groupId: 1 }, {}, "wrongGroup"],
    ["its token differs", { tokenHash: clusterTokenHash("else") }, {}, "wrongToken"],
    [
      "its token differs though the cluster is the same",
      { tokenHash: clusterTokenHash("else"), genesis: GENESIS },
      inCluster(),
      "wrongToken",
    ],
    ["it belongs to another cluster", { genesis: OTHER }, inCluster(), "wrongCluster"],
    ["it expects other members", { expected: ["a", "b", "c"] }, {}, "expectedMembers"],
    [
      "its list of expected members lacks its own name",
      { expected: ["a", "c"] },
      { expectedNames: ["a", "c"] },
      "expectedMembers",
    ],
    ["its name is unknown", { name: "c" }, { identityProblem: () => null }, "unknownMember"],
    [
      "it is not a member",
      {},
      inCluster({ members: [member("a", A), member("c", C)] }),
      "unknownMember",
    ],
    [
      "its node ID belongs to a member with another name",
      { genesis: GENESIS },
      inCluster({ members: [member("a", A), member("c", B)] }),
      "unknownMember",
    ],
  ])("refused when %s", (_what, hello, context, reason) => {
    expect(verdictOf(hello, context)).toBe(reason);
  });
});

describe("a cluster id", () => {
  it("does not depend on the order or the addresses of the members", () => {
    const moved = genesisOf("token", [
      { ...member("b", B), peerAddress: "elsewhere:1" },
      member("a", A),
    ]);
    expect(moved.clusterId).toBe(GENESIS.clusterId);
    expect(moved.members.map((each) => each.name)).toEqual(["a", "b"]);
    expect(isNodeId(GENESIS.clusterId)).toBe(true);
    expect(GENESIS.clusterId.charAt(14)).toBe("8");
    expect("89ab").toContain(GENESIS.clusterId.charAt(19));
  });

  it("depends on the cluster token and on each member's name and node ID", () => {
    const ids = [
      GENESIS,
      OTHER,
      genesisOf("token", [member("a", A), member("b", C)]),
      genesisOf("token", [member("a", A), member("c", B)]),
      genesisOf("token", [member("a", A)]),
      genesisOf("token1", [member("a", A), member("b", B)]),
    ].map((genesis) => genesis.clusterId);
    expect(new Set(ids).size).toBe(ids.length);
  });
});

describe("repeated log messages", () => {
  it("are suppressed for the interval and counted", () => {
    const limiter = new LogLimiter(100);
    expect(limiter.pass("a", 0)).toEqual({ suppressed: 0 });
    expect(limiter.pass("a", 50)).toBeNull();
    expect(limiter.pass("a", 99)).toBeNull();
    expect(limiter.pass("b", 99)).toEqual({ suppressed: 0 });
    expect(limiter.pass("a", 100)).toEqual({ suppressed: 2 });
    expect(limiter.pass("a", 99)).toEqual({ suppressed: 0 });
  });
});
