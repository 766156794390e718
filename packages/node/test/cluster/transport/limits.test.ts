import { randomUUID } from "node:crypto";
import { describe, expect, it } from "vitest";
import { PEER_FRAME_BYTES_MAX_LEAST } from "../../../src/cluster/transport/codec/frame.ts";
import { genesisOf } from "../../../src/cluster/transport/bootstrap/genesis.ts";
import { MEMBERS_MAX } from "../../../src/cluster/transport/codec/hello.ts";
import { DEFAULT_PEER_LIMITS, checkPeerLimits } from "../../../src/cluster/transport/limits.ts";
import { checkPeerNetworkOptions } from "../../../src/cluster/transport/options.ts";
import type { PeerNetworkOptions } from "../../../src/cluster/transport/options.ts";
import { reconnectDelayMs } from "../../../src/cluster/transport/dialing/reconnect-delay.ts";
import { FEATURE_LEVEL_MAX } from "../../../src/engine/feature-level.ts";

describe("the reconnect delay", () => {
  const limits = { reconnectDelayMinMs: 20, reconnectDelayMaxMs: 1000 };

  it("doubles with each attempt up to the maximum, and jitter shortens it by at most half", () => {
    const least = [1, 2, 3, 4, 5, 6, 7, 8, 1000].map((n) => reconnectDelayMs(n, limits, 0));
    expect(least).toEqual([10, 20, 40, 80, 160, 320, 500, 500, 500]);
    const most = [1, 2, 6, 7, 1000].map((n) => reconnectDelayMs(n, limits, 0.999999));
    expect(most.map(Math.round)).toEqual([20, 40, 640, 1000, 1000]);
  });
});

describe("the limits of the peer network", () => {
  it("have valid defaults", () => {
    expect(checkPeerLimits(DEFAULT_PEER_LIMITS)).toBe(DEFAULT_PEER_LIMITS);
  });

  it("are refused if they are out of range, with an error that names the limit", () => {
    expect(() => checkPeerLimits({ ...DEFAULT_PEER_LIMITS, queueBytesMax: 0 })).toThrow(
      /queueBytesMax/,
    );
    expect(() => checkPeerLimits({ ...DEFAULT_PEER_LIMITS, stallTimeoutMs: 1.5 })).toThrow(
      /stallTimeoutMs/,
    );
    expect(() => checkPeerLimits({ ...DEFAULT_PEER_LIMITS, reconnectDelayMaxMs: 1 })).toThrow(
      /must not be less than reconnectDelayMinMs/,
    );
    expect(() => checkPeerLimits({ ...DEFAULT_PEER_LIMITS, searchDelayMaxMs: 1 })).toThrow(
      /must not be less than searchDelayMinMs/,
    );
    const frameBytesMax = PEER_FRAME_BYTES_MAX_LEAST - 1;
    expect(() => checkPeerLimits({ ...DEFAULT_PEER_LIMITS, frameBytesMax })).toThrow(
      /frameBytesMax/,
    );
  });
});

describe("the options of the peer network", () => {
  const id = randomUUID();
  const options: PeerNetworkOptions = {
    identity: { id, name: "a" },
    clusterToken: "",
    listen: { host: "127.0.0.1", port: 0 },
    announce: null,
    clientAnnounce: "",
    tlsAddress: null,
    featureLevel: FEATURE_LEVEL_MAX,
    version: "1.2.3",
    peers: [{ name: "b", address: "127.0.0.1:1" }],
    discovery: null,
    genesis: null,
    credentials: null,
    policy: () => ({ allowedSan: [], closeExpired: true }),
    limits: DEFAULT_PEER_LIMITS,
    logicalNowMs: () => 0,
    persistGenesis: async () => undefined,
  };
  const problemOf = (changes: Partial<PeerNetworkOptions>): string => {
    try {
      checkPeerNetworkOptions({ ...options, ...changes });
      return "none";
    } catch (error) {
      return String(error);
    }
  };

  it("are accepted if they are valid", () => {
    expect(problemOf({})).toBe("none");
  });

  it.each<[string, Partial<PeerNetworkOptions>, RegExp]>([
    ["an id that is not a UUID", { identity: { id: "a", name: "a" } }, /is not a UUID/],
    [
      "the name of the node itself among its peers",
      { peers: [{ name: "a", address: "h:1" }] },
      /"a" is used twice/,
    ],
    [
      "an address without a port",
      { peers: [{ name: "b", address: "h" }] },
      /"h" of peer "b" is not host:port/,
    ],
    [
      "an address with port 0",
      { peers: [{ name: "b", address: "h:0" }] },
      /"h:0" of peer "b" is not host:port/,
    ],
    [
      "too many peers",
      { peers: Array.from({ length: MEMBERS_MAX }, (_, i) => ({ name: `n${i}`, address: "h:1" })) },
      /65 members are more than 64/,
    ],
    [
      "a data directory that belongs to a node with another name",
      { genesis: genesisOf("", [{ id, name: "z", peerAddress: "", clientAddress: "" }]) },
      /lists the id .* as "z", not as "a": was node-name changed/,
    ],
  ])("are refused: %s", (_what, changes, message) => {
    expect(problemOf(changes)).toMatch(message);
  });
});
