/** Generates docs/reference/metrics.md from the metric registries, and fails if the committed file differs. */
import { readFileSync, writeFileSync } from "node:fs";
import type { Registry } from "prom-client";
import { expect, it } from "vitest";
import { createFerrocacheRegistry } from "../../../src/diagnostics/metrics/ferrocache-metrics.ts";
import {
  createMetricsRegistry,
  type MetricsSources,
} from "../../../src/diagnostics/metrics/registry.ts";
import { FakeNode } from "../../server/http/fakes.ts";

const PAGE = new URL("../../../../../docs/reference/metrics.md", import.meta.url);

/** The standard metrics of prom-client. Which of them exist depends on the operating system. */
const STANDARD = /^ferrite_(process|nodejs)_/;

/** A metric belongs to the first section whose pattern matches its name after `ferrite_`. */
const SECTIONS: readonly (readonly [title: string, pattern: RegExp])[] = [
  ["Raft and membership", /^(raft|state|clock)_/],
  ["Shards", /^shard_/],
  ["Disk", /^(disk|damage)_/],
  ["Backups", /^backup_/],
  ["Peer connections", /^peer_/],
  ["Failure detection and gossip", /^(probe|gossip)_/],
  ["Keyspace and memory", /^(keyspace|memory|keys)(_|$)/],
  ["Tiering", /^tiering_/],
  ["Pub/sub", /^pubsub_/],
  ["Authentication and ACL", /^(auth|acl)_/],
  ["TLS and certificates", /^(tls|certificate)_/],
  ["Audit log", /^audit_/],
  ["Encryption at rest", /^at_rest_/],
  ["Semantic cache", /^answers_/],
  ["Vector sets", /^vector_/],
  ["Search", /^search_/],
  ["Clients, commands and the node", /./],
];

const INTRODUCTION = `# Metrics

Every node serves these Prometheus metrics at \`/metrics\` on \`http-port\`; see [monitoring](../operating/monitoring.md). Labels are in braces.
Unless another type is given, a name that ends in \`_total\` is a counter, and any other is a gauge. \`pnpm pages\` generates this page.
Metrics about peers, gossip and failure detection exist only on a node that has opened the corresponding port. The standard metrics of prom-client,
\`ferrite_process_*\` and \`ferrite_nodejs_*\`, cover CPU time, memory, open files, garbage collection and event loop delay.
`;

const FERROCACHE = `## ferrocache compatibility

\`/metrics\` on [\`semantic-cache-port\`](configuration.md#semantic-cache-port) serves these for ferrocache's dashboards.
`;

interface Described {
  readonly name: string;
  readonly type: string;
  readonly help: string;
  readonly labelNames: readonly string[];
}

function described(registry: Registry): Described[] {
  // The cast is needed because prom-client's types omit `labelNames` and declare `type` as a number.
  return registry.getMetricsAsArray() as unknown as Described[];
}

function shown({ name, type, labelNames }: Described): string {
  const labels = labelNames.length === 0 ? "" : `{${labelNames.join(",")}}`;
  const impliedType = name.endsWith("_total") ? "counter" : "gauge";
  return `\`${name}${labels}\`${type === impliedType ? "" : ` (${type})`}`;
}

function table(metrics: readonly Described[]): string {
  const rows = [...Map.groupBy(metrics, ({ help }) => help)].map(
    ([help, same]) => `| ${same.map(shown).join(", ")} | ${help} |\n`,
  );
  return `| Metric | Description |\n|---|---|\n${rows.join("")}`;
}

function metricsMarkdown(): string {
  // The metrics need no real data sources: a source is read only during a scrape, and generating the page does not scrape.
  const unread = {} as never;
  const optional = {
    elements: unread,
    search: unread,
    atRest: unread,
    peers: unread,
    gossip: unread,
    probes: unread,
    shards: unread,
  };
  const sources: Required<MetricsSources> = { ...new FakeNode().sources(), ...optional };
  const own = described(createMetricsRegistry(sources)).filter(({ name }) => !STANDARD.test(name));
  const bySection = Map.groupBy(own, ({ name }) =>
    SECTIONS.find(([, pattern]) => pattern.test(name.replace("ferrite_", ""))),
  );
  const sections = SECTIONS.map((section) => {
    const metrics = bySection.get(section);
    if (metrics === undefined) throw new Error(`the section "${section[0]}" has no metrics`);
    return `## ${section[0]}\n\n${table(metrics)}`;
  });
  const source = {
    counts: sources.answerCounts,
    entryCount: () => 0,
    compactions: () => 0,
    members: () => [],
  };
  const ferrocache = table(described(createFerrocacheRegistry(source)));
  return [INTRODUCTION, ...sections, FERROCACHE, ferrocache].join("\n");
}

it("docs/reference/metrics.md matches the metric definitions (`pnpm pages` regenerates it)", () => {
  const wanted = metricsMarkdown();
  if (process.env["REWRITE"] === "1") writeFileSync(PAGE, wanted);
  expect(readFileSync(PAGE, "utf8")).toBe(wanted);
});
