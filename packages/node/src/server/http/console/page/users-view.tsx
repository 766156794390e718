/** What each user has taken of the nodes' time, and what each memory quota holds. */
import { askNodes, useNodes } from "./activity-views.tsx";
import { textOf, WHOLE_VALUE, type Reply } from "./data-api.ts";
import { Form, Name, Problem, Table } from "./elements.tsx";
import { bytes, duration, sum, whole } from "./formats.ts";
import { Result, useLoad } from "./loading.tsx";
import type { Session } from "./node-api.ts";

const USERS_MAX = 100;

type Fields = Record<string, string>;
type NodeReply = { node: string; reply: Reply };

/** The lines of one kind from all nodes. Their names and scopes have bytes as `\xHH`. */
function linesOf(replies: NodeReply[], kind: "user" | "quota"): Fields[] {
  return replies.flatMap(({ node, reply }) =>
    textOf(reply)
      .split("\r\n")
      .filter((line) => line.startsWith(kind))
      .map((line) => {
        const fields = line.slice(line.indexOf(":") + 1).split(",");
        return { node, ...(Object.fromEntries(fields.map((field) => field.split("="))) as Fields) };
      }),
  );
}

function unescaped(text: string): string {
  return text.replaceAll(/\\x(..)/g, (_escape, hex: string) =>
    String.fromCharCode(parseInt(hex, 16)),
  );
}

function userRows(replies: NodeReply[]) {
  return Array.from(
    Map.groupBy(linesOf(replies, "user"), (line) => line["name"]),
    ([name, lines]) => ({
      name,
      total: (field: string) => sum(lines.map((line) => Number(line[field]))),
    }),
  )
    .sort((one, other) => other.total("work_usec") - one.total("work_usec"))
    .slice(0, USERS_MAX)
    .map(({ name, total }) => [
      <Name bytes={unescaped(name)} />,
      whole.format(total("commands")),
      whole.format(total("errors")),
      duration(total("work_usec")),
      duration(total("waited_usec")),
      bytes(total("net_input_bytes")),
      bytes(total("net_output_bytes")),
    ]);
}

/** Each shard has the whole quota, so a row shows the node on which it is fullest. */
function quotaRows(replies: NodeReply[]) {
  const byScope = Map.groupBy(linesOf(replies, "quota"), (line) => line["scope"]);
  return Array.from(byScope, ([scope, lines]) => {
    const [line] = lines.sort(
      (one, other) => Number(other["used_bytes"]) - Number(one["used_bytes"]),
    );
    return [
      <Name bytes={unescaped(scope)} />,
      line["policy"],
      line["node"],
      ...["used_bytes", "limit_bytes"].map((field) => bytes(Number(line[field]))),
      ...["keys", "evicted_keys", "refused_writes"].map((field) =>
        whole.format(Number(line[field])),
      ),
    ];
  });
}

export function UsersView({ session, isShown }: { session: Session; isShown: boolean }) {
  const [nodes, select] = useNodes(session);
  const load = useLoad(
    isShown && (() => askNodes(nodes, ["INFO", "userstats", "quotas"], WHOLE_VALUE)),
    [nodes.join()],
  );
  return (
    <>
      <Form onSubmit={load.reload}>
        <span class="note">
          Totals since each node's start. Every node spends time on every write.
        </span>
        {select}
        <button>Refresh</button>
      </Form>
      <Result of={load}>
        {({ replies, problem }) => [
          <Problem text={problem} />,
          <Table
            label="Users"
            columns={["User", "#Commands", "#Errors", "#Work", "#Held back", "#Received", "#Sent"]}
            rows={userRows(replies)}
            empty="No user has sent a request."
          />,
          <Table
            label="Memory quotas"
            columns={[
              "Quota",
              "Policy",
              "Fullest on",
              "#Used",
              "#Limit",
              "#Keys",
              "#Evicted keys",
              "#Refused writes",
            ]}
            rows={quotaRows(replies)}
            empty="No memory quota is set."
          />,
        ]}
      </Result>
    </>
  );
}
