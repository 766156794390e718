/** Collects a running node's commands, report fields, HTTP routes and metrics. */
import { until } from "../../e2e/harness/cluster.ts";
import { RespClient, type RespValue } from "../../e2e/harness/resp-client.ts";
import type { Ports } from "../launch.ts";
import type { Facts, Surface } from "./surface.ts";

/** Listed here because a server does not report these routes. */
const ROUTES = ["/health", "/livez", "/readyz", "/readyz?verbose", "/metrics"];

const REPORTS = [
  ["INFO", "everything"],
  ["FERRITE.STATUS"],
  ["FERRITE.ATREST", "STATUS"],
  ["FERRITE.AUDIT", "STATUS"],
];
/** INFO fields that exist only for particular commands, errors, replicas and databases. */
const DYNAMIC_FIELDS = /^(cmdstat|latency_percentiles|errorstat)_|^(slave|db)\d+$/;

/** This metric gets its first samples shortly after a node is ready. */
const FIRST_PINGS = "ferrite_probe_response_seconds";
/** This metric has no sample before the first garbage collection, which the scrapes provoke. */
const COLLECTIONS = "ferrite_nodejs_gc_duration_seconds";

type FactsByName = Record<string, Facts>;

export async function surveyServer({ clients, http }: Ports): Promise<Surface> {
  const nodes = await Promise.all(clients.map((port) => RespClient.connect(port)));
  try {
    const commands: FactsByName = {};
    const words = tokensOfCommands(pairs(await nodes[0].call("COMMAND", "DOCS")));
    addCommands(list(await nodes[0].call("COMMAND")), words, commands);
    return {
      command: commands,
      report: Object.fromEntries(
        await Promise.all(REPORTS.map((report) => surveyReport(nodes, report))),
      ),
      "HTTP route": Object.fromEntries(
        await Promise.all(ROUTES.map((path) => surveyRoute(http[0], path))),
      ),
      metric: await surveyMetrics(http),
    };
  } finally {
    for (const node of nodes) node.close();
  }
}

/** Asks all nodes, because leaders and followers report different fields. */
async function surveyReport(
  nodes: readonly RespClient[],
  report: readonly string[],
): Promise<[string, Facts]> {
  const replies = await Promise.all(nodes.map((node) => node.call(...report)));
  const fields = replies.flatMap((reply) =>
    typeof reply === "string" ? fieldsOfInfo(reply) : [...pairs(reply).keys()],
  );
  return [report.join(" "), { fields: [...new Set(fields)] }];
}

function addCommands(
  entries: readonly RespValue[],
  words: ReadonlyMap<string, readonly string[]>,
  into: FactsByName,
): void {
  for (const entry of entries) {
    const [name, arity, flags, first, last, step, categories, , , subcommands] = list(entry);
    into[textOf(name)] = {
      arity: textOf(arity),
      flags: list(flags).map(textOf).toSorted().join(" "),
      keys: [first, last, step].map(textOf).join(" "),
      categories: list(categories).map(textOf).toSorted().join(" "),
      words: words.get(textOf(name)) ?? [],
    };
    addCommands(list(subcommands), words, into);
  }
}

/** The keyword tokens of each command, such as NX and KEEPTTL. */
function tokensOfCommands(docs: ReadonlyMap<string, RespValue>): Map<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  for (const [name, doc] of docs) {
    const facts = pairs(doc);
    found.set(name, tokensOf(facts.get("arguments")));
    const inner = tokensOfCommands(pairs(facts.get("subcommands")));
    for (const [subcommand, tokens] of inner) found.set(subcommand, tokens);
  }
  return found;
}

function tokensOf(args: RespValue | undefined): string[] {
  return list(args).flatMap((argument) => {
    const facts = pairs(argument);
    const token = facts.get("token");
    const inner = tokensOf(facts.get("arguments"));
    return typeof token === "string" && token !== "" ? [token, ...inner] : inner;
  });
}

function fieldsOfInfo(text: string): string[] {
  const fields = text.split("\r\n").flatMap((line) => /^([^#:]+):/.exec(line)?.[1] ?? []);
  return fields.filter((field) => !DYNAMIC_FIELDS.test(field));
}

async function surveyRoute(port: number, path: string): Promise<[string, Facts]> {
  const reply = await fetch(`http://127.0.0.1:${port}${path}`);
  const text = await reply.text();
  const facts = { status: `${reply.status}`, type: reply.headers.get("content-type") ?? "" };
  return [`GET ${path}`, text.length < 10 ? { ...facts, text } : facts];
}

async function surveyMetrics(ports: readonly number[]): Promise<FactsByName> {
  let nodes: Map<string, Metric>[] = [];
  await until("all members have answered pings, and collected garbage", async () => {
    nodes = await Promise.all(ports.map(metricsOf));
    return nodes.every(
      (metrics) =>
        metrics.get(FIRST_PINGS)?.labels.has("member") === true &&
        metrics.get(COLLECTIONS)?.labels.has("kind") === true,
    );
  });
  const names = new Set(nodes.flatMap((metrics) => [...metrics.keys()]));
  return Object.fromEntries(
    [...names].map((name) => {
      const found = nodes.flatMap((metrics) => metrics.get(name) ?? []);
      // Labels appear only in samples. Keep those that all nodes have, because the others depend on events.
      const labels = [...found[0].labels].filter((label) =>
        nodes.every((metrics) => metrics.get(name)?.labels.has(label) === true),
      );
      return [name, { type: found[0].type, labels }];
    }),
  );
}

interface Metric {
  readonly type: string;
  readonly labels: Set<string>;
}

async function metricsOf(port: number): Promise<Map<string, Metric>> {
  const reply = await fetch(`http://127.0.0.1:${port}/metrics`);
  const metrics = new Map<string, Metric>();
  let newest: Metric | undefined;
  for (const line of (await reply.text()).split("\n")) {
    const [, name = "", type = ""] = /^# TYPE (\w+) (\w+)/.exec(line) ?? [];
    if (name !== "") metrics.set(name, (newest = { type, labels: new Set() }));
    // Samples follow their metric's TYPE line.
    const [, labels = ""] = /^\w+\{(.*)\}/.exec(line) ?? [];
    for (const [, label = ""] of labels.matchAll(/(\w+)="/g)) newest?.labels.add(label);
  }
  return metrics;
}

function textOf(value: RespValue): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

function list(value: RespValue | undefined): readonly RespValue[] {
  return Array.isArray(value) ? (value as readonly RespValue[]) : [];
}

/** Converts a RESP2 array of alternating names and values to a map. */
function pairs(value: RespValue | undefined): ReadonlyMap<string, RespValue> {
  const values = list(value);
  const map = new Map<string, RespValue>();
  for (let at = 0; at + 1 < values.length; at += 2) map.set(textOf(values[at]), values[at + 1]);
  return map;
}
