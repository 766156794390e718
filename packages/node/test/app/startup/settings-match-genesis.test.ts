import { expect, it } from "vitest";
import {
  checkGenesisFits,
  checkRecoveredFits,
} from "../../../src/app/startup/identity/genesis-file.ts";

const NOTHING = {
  dataDir: "/data",
  peers: [],
  seeds: [],
  seedsFile: null,
  nodeName: "a",
  expectedMembers: null,
};
const SETTINGS = {
  nothing: NOTHING,
  certificates: NOTHING,
  peers: { ...NOTHING, peers: [{ name: "b", address: "127.0.0.1:1" }] },
  seeds: { ...NOTHING, seedsFile: "/seeds" },
  "seeds, as the sole founder": { ...NOTHING, seedsFile: "/seeds", expectedMembers: ["a"] },
};

type Now = "alone" | "restored" | "with others";

/**
 * Runs the startup checks for node "a". `founders` lists the cluster's founding members, `now` says whether the node currently has
 * other members, and `settings` selects its peer settings.
 */
function start(founders: string, now: Now, settings: keyof typeof SETTINGS): void {
  const members = founders
    .split(",")
    .map((name) => ({ id: name, name, peerAddress: "", clientAddress: "" }));
  const node = {
    config: SETTINGS[settings],
    hasPeerCertificates: settings !== "nothing",
    nodeId: "a",
    genesis: { clusterId: "c", members },
  };
  checkGenesisFits(node);
  checkRecoveredFits(node, { isAlone: now !== "with others", isRestored: now === "restored" });
}

it.each([
  ["a", "alone", "nothing"],
  ["a", "alone", "seeds, as the sole founder"],
  ["a", "restored", "seeds"],
  ["a", "with others", "certificates"],
  ["a", "with others", "peers"],
  ["b", "with others", "seeds"],
  ["b", "alone", "peers"],
  ["a,b", "alone", "peers"],
  ["a,b", "alone", "seeds"],
  ["a,b", "alone", "certificates"],
] as const)(
  "in a cluster founded by the nodes [%s], node a may start if it is now %s and is configured with %s",
  (founders, now, settings) => {
    expect(() => start(founders, now, settings)).not.toThrow();
  },
);

it.each([
  ["a", "alone", "peers", "holds a cluster of one, but peers names b"],
  ["a", "alone", "seeds", "holds a cluster of one, but seeds are set"],
  ["a", "with others", "nothing", "no certificates for the links"],
  ["b", "with others", "nothing", "the cluster of b, but neither peers nor seeds are set"],
  ["a,b", "with others", "certificates", "neither peers nor seeds are set"],
  ["a,b", "alone", "nothing", "and the peer-tls files"],
] as const)(
  "in a cluster founded by the nodes [%s], node a refuses to start if it is now %s and is configured with %s",
  (founders, now, settings, refusal) => {
    expect(() => start(founders, now, settings)).toThrow(refusal);
  },
);
