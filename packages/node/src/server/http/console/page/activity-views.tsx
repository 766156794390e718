/** The slow log and the hot keys. Each node has its own, which these views merge. */
import { useState } from "preact/hooks";
import { nameText } from "./bytes-text.ts";
import {
  itemsOf,
  pairsOf,
  QUIETLY,
  Reader,
  textOf,
  type Command,
  type Options,
  type Reply,
} from "./data-api.ts";
import { Button, Form, Name, Problem, Select, Table } from "./elements.tsx";
import { bytes, duration, sum, time, whole } from "./formats.ts";
import { Result, useAction, useLoad } from "./loading.tsx";
import { NodeError, nodeError, type Session } from "./node-api.ts";

type Props = { session: Session; isShown: boolean };
type NodeReply = { node: string; reply: Reply };

const SLOW_ENTRIES_MAX = 128;
const HOT_KEYS_MAX = 20;
/** Each HOTKEYS GET is an administrative command, which the audit log records. */
const POLL_MS = 5000;
const DURATIONS = ["10", "60", "600"].map(
  (seconds) => [seconds, `For ${seconds} seconds`] as const,
);

/** Returns the replies, and a text that names the nodes that failed. Throws if all fail. */
export async function askNodes(nodes: string[], command: Command, options: Options = {}) {
  const replies: NodeReply[] = [];
  const errors = new Map<string, NodeError>();
  const ask = async (node: string) =>
    replies.push({
      node,
      reply: await new Reader({ node }).read(command, { ...QUIETLY, ...options }),
    });
  await Promise.all(
    nodes.map((node) => ask(node).catch((error: unknown) => errors.set(node, nodeError(error)))),
  );
  if (replies.length === 0 && errors.size > 0) throw errors.get(nodes[0])!;
  const missing = Array.from(errors, ([node, { message }]) => `${node} is missing: ${message}`);
  return { replies, problem: missing.join("\n") };
}

/** The chosen nodes, and the control that chooses them. */
export function useNodes({ nodes }: Session) {
  const [node, setNode] = useState("");
  const options = ["", ...nodes].map((name) => [name, name || "All nodes"] as const);
  const select = nodes.length > 1 && (
    <Select label="Node" options={options} value={node} onChange={setNode} />
  );
  return [node === "" ? nodes : [node], select] as const;
}

export function SlowLog({ session, isShown }: Props) {
  const [nodes, select] = useNodes(session);
  const load = useLoad(
    isShown && (() => askNodes(nodes, ["SLOWLOG", "GET", String(SLOW_ENTRIES_MAX), "WITHUSERS"])),
    [nodes.join()],
  );
  const quoted = (word: string) => (word.includes(" ") ? `"${word.replaceAll('"', '\\"')}"` : word);
  const rowsOf = (replies: NodeReply[]) =>
    replies
      .flatMap(({ node, reply }) =>
        itemsOf(reply).map((entry) => ({ node, entry: itemsOf(entry) })),
      )
      .sort((one, other) => Number(other.entry[1]) - Number(one.entry[1]))
      .map(({ node, entry: [, seconds, microseconds, words, address, name, user] }) => [
        <span class="state">{time.format(1000 * Number(seconds))}</span>,
        <span class="state">{node}</span>,
        duration(Number(microseconds)),
        <bdi class="data">
          {itemsOf(words)
            .map((word) => quoted(nameText(textOf(word))))
            .join(" ")}
        </bdi>,
        <Name bytes={textOf(user)} />,
        <span class="state">
          {name !== "" && <Name bytes={textOf(name)} />} <small>{textOf(address)}</small>
        </span>,
      ]);
  const columns = ["Time", "Node", "#Duration", "Command", "User", "Client"];
  return (
    <>
      <Form onSubmit={load.reload}>
        <span class="note">
          Commands that took longer than slowlog-log-slower-than, newest first.
        </span>
        {select}
        <button>Refresh</button>
      </Form>
      <Result of={load}>
        {({ replies, problem }) => [
          <Problem text={problem} />,
          <Table
            label="Slow commands"
            columns={columns}
            rows={rowsOf(replies)}
            empty="The slow log is empty."
          />,
        ]}
      </Result>
    </>
  );
}

export function HotKeys({ session, isShown }: Props) {
  const [nodes, select] = useNodes(session);
  const [seconds, setSeconds] = useState("10");
  const [active, setActive] = useState<string[]>([]);
  const read = async (signal: AbortSignal) => {
    const { replies, problem } = await askNodes(nodes, ["HOTKEYS", "GET"]);
    const reports = replies
      .map(({ node, reply }) => ({ node, facts: new Map(pairsOf(itemsOf(reply)[0])) }))
      .filter(({ facts }) => facts.size > 0);
    const tracking = reports.filter(({ facts }) => facts.get("tracking-active") === "1");
    if (!signal.aborted) setActive(tracking.map(({ node }) => node));
    return { reports, problem, isActive: tracking.length > 0 };
  };
  const load = useLoad(isShown && read, [nodes.join()], active.length > 0 ? POLL_MS : 0);
  const action = useAction();
  const control = (targets: string[], ...words: string[]) =>
    action.run(async () => {
      const { problem } = await askNodes(targets, ["HOTKEYS", ...words]).finally(load.reload);
      if (problem !== "") throw new NodeError(503, problem);
    });
  const start = () =>
    control(
      nodes,
      ...`START METRICS 2 CPU NET COUNT ${HOT_KEYS_MAX} DURATION ${seconds}`.split(" "),
    );
  return (
    <>
      <Form onSubmit={start}>
        <span class="note">The keys that cost the most CPU time and network traffic.</span>
        {select}
        {active.length > 0 ? (
          <Button label="Stop" onClick={() => control(active, "STOP")} />
        ) : (
          [
            <Select label="Duration" options={DURATIONS} value={seconds} onChange={setSeconds} />,
            <button>Start tracking</button>,
          ]
        )}
      </Form>
      <Problem text={action.error?.message} />
      <Result of={load}>
        {(value) => [!action.error && <Problem text={value.problem} />, <Rankings {...value} />]}
      </Result>
    </>
  );
}

function Rankings({
  reports,
  isActive,
}: {
  reports: { node: string; facts: Map<Reply, Reply> }[];
  isActive: boolean;
}) {
  if (reports.length === 0) return <p class="empty">No keys have been tracked yet.</p>;
  const ranking = (name: string, title: string, format: (value: number) => string) => {
    const costs = reports.flatMap(({ node, facts }) =>
      pairsOf(facts.get(name)).map(([key, cost]) => ({
        node,
        key: textOf(key),
        cost: Number(cost),
      })),
    );
    const rows = Array.from(
      Map.groupBy(costs, ({ key }) => key),
      ([key, own]) => ({ key, own, total: sum(own.map(({ cost }) => cost)) }),
    )
      .sort((one, other) => other.total - one.total)
      .slice(0, HOT_KEYS_MAX)
      .map(({ key, own, total }) => [
        <Name bytes={key} />,
        own
          .map(({ node }) => node)
          .sort()
          .join(", "),
        format(total),
      ]);
    return (
      <Table
        label={`Keys by ${title}`}
        columns={["Key", "Nodes", `#${title}`]}
        rows={rows}
        empty={`${title}: no keys.`}
      />
    );
  };
  const numbers = (name: string) => reports.map(({ facts }) => Number(facts.get(name)));
  const since = time.format(Math.min(...numbers("collection-start-time-unix-ms")));
  const lasted = whole.format(Math.max(...numbers("collection-duration-ms")) / 1000);
  const names = reports
    .map(({ node }) => node)
    .sort()
    .join(", ");
  return (
    <>
      <div class="rankings">
        {ranking("by-cpu-time-us", "CPU time", duration)}
        {ranking("by-net-bytes", "Network traffic", bytes)}
      </div>
      <p class="note">
        {isActive ? "Tracking" : "Tracked"} for {lasted} s from {since} on {names}.
      </p>
    </>
  );
}
