import { Registry } from "prom-client";
import { expect, it } from "vitest";
import type { GossipRow } from "../../../src/cluster/replica/members/gossip-view.ts";
import {
  gossipMetrics,
  type GossipMetricsSource,
} from "../../../src/diagnostics/metrics/peer-metrics.ts";
import { registerMetrics } from "../../../src/diagnostics/metrics/metric.ts";

function suspected(name: string, suspectedBy: readonly string[]): GossipRow {
  return {
    id: `id-${name}`,
    name,
    isSelf: false,
    state: "silent",
    suspectedBy,
    heardAgoMs: null,
    incarnation: null,
    gossipAddress: null,
    facts: null,
  };
}

const WORKING: GossipMetricsSource = {
  address: "127.0.0.1:7946",
  problem: null,
  neighbours: 2,
  report: {
    members: [],
    counters: {
      messagesReceived: 7,
      bytesReceived: 900,
      floodsEnded: 1,
      deafEnded: 2,
      strangersRefused: 3,
    },
    dropped: { tooLarge: 0, tooMany: 5, malformed: 0, outdated: 0, untrue: 0 },
    hearing: 2,
    neighbours: 2,
  },
  rows: () => [suspected("n1", []), suspected("n2", ["n1", "n3"])],
};

async function scrape(source: GossipMetricsSource): Promise<readonly string[]> {
  const registry = new Registry();
  registerMetrics(registry, gossipMetrics(source));
  return (await registry.metrics()).split("\n");
}

it("the gossip metrics report its status, its traffic and the suspected members", async () => {
  expect(await scrape(WORKING)).toEqual(
    expect.arrayContaining([
      "ferrite_gossip_up 1",
      "ferrite_gossip_neighbours 2",
      'ferrite_gossip_member_suspicions{member="n1"} 0',
      'ferrite_gossip_member_suspicions{member="n2"} 2',
      "ferrite_gossip_received_messages_total 7",
      "ferrite_gossip_received_bytes_total 900",
      'ferrite_gossip_dropped_messages_total{reason="tooMany"} 5',
      'ferrite_gossip_ended_connections_total{reason="stranger"} 3',
      'ferrite_gossip_ended_connections_total{reason="flood"} 1',
      'ferrite_gossip_ended_connections_total{reason="deaf"} 2',
    ]),
  );
});

it("the gossip metrics report gossip as down if it has no port or reports a problem", async () => {
  const closed = await scrape({ ...WORKING, address: null, report: null });
  expect(closed).toContain("ferrite_gossip_up 0");
  expect(closed).toContain("ferrite_gossip_received_messages_total 0");
  expect(await scrape({ ...WORKING, problem: "nobody" })).toContain("ferrite_gossip_up 0");
});
