import { setTimeout as pause } from "node:timers/promises";
import { Libp2pNetwork } from "../../../src/cluster/gossip/libp2p/libp2p-network.ts";
import { describeNetwork } from "./support/network-conformance.ts";

const POLL_MS = 10;
const TIMEOUT_MS = 60_000;
const PASS_MS = 150;

describeNetwork("over libp2p", () => {
  const opened: Libp2pNetwork[] = [];
  return {
    open: async (events) => {
      const network = await Libp2pNetwork.open({ address: "127.0.0.1", port: 0 }, events);
      opened.push(network);
      return { network, address: `127.0.0.1:${network.port}` };
    },
    until: async (condition) => {
      const endMs = performance.now() + TIMEOUT_MS;
      while (!condition() && performance.now() < endMs) await pause(POLL_MS);
      return condition();
    },
    pass: () => pause(PASS_MS),
    close: async () => {
      await Promise.all(opened.map((network) => network.close()));
    },
  };
});
