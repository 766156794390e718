import { Section, Table } from "./elements.tsx";
import { age, time } from "./formats.ts";
import { Result, useLoad, type Load } from "./loading.tsx";
import { Members, Shards, type Status } from "./members-view.tsx";
import { request, type Session } from "./node-api.ts";
import { Plots } from "./plots-view.tsx";
import { Prompt } from "./prompt-view.tsx";

interface Client {
  address: string;
  name: string;
  user: string | null;
  tls: boolean;
  connected_seconds: number;
  idle_seconds: number;
  last_command: string;
  library: string;
}

interface AuditRecord {
  ts: string;
  action: string;
  outcome: string;
  user: string | null;
  client: { addr?: string; name?: string } | null;
  command: string | null;
  keys: string[] | null;
  reason: string | null;
  count: number;
}

const POLL_MS = 6000;
const ANONYMOUS = "not logged in";

export function Overview(props: { session: Session; status: Load<Status>; isShown: boolean }) {
  const { session, status, isShown } = props;
  const { may } = session;
  return (
    <>
      <Section title="This node">
        <Plots />
      </Section>
      {may.status && (
        <Section title="Members">
          <Result of={status}>{(value) => <Members status={value} />}</Result>
        </Section>
      )}
      {may.status && status.last?.value.sharding && (
        <Section title="Shards">
          <Result of={status}>{({ sharding }) => <Shards sharding={sharding!} />}</Result>
        </Section>
      )}
      <Section title="Commands">
        {may.commands ? (
          <Prompt session={session} />
        ) : (
          "This token is not tied to a user, so it cannot run commands. Log in as a user to run commands."
        )}
      </Section>
      {may.clients && (
        <Section title="Clients">
          <Clients isShown={isShown} />
        </Section>
      )}
      {may.audit && (
        <Section title="Audit log">
          <AuditLog isShown={isShown} />
        </Section>
      )}
    </>
  );
}

function Clients({ isShown }: { isShown: boolean }) {
  const load = () => request<{ total: number; clients: Client[] }>("api/clients?count=20");
  const columns = ["User", "Name", "Address", "Last command", "#Connected", "#Idle"];
  const row = (client: Client) => [
    client.user ?? <em>{ANONYMOUS}</em>,
    client.name || client.library || "–",
    `${client.address}${client.tls ? " (TLS)" : ""}`,
    client.last_command === "NULL" ? "–" : client.last_command.replace("|", " "),
    age(client.connected_seconds),
    age(client.idle_seconds),
  ];
  return (
    <Result of={useLoad(isShown && load, [], POLL_MS)}>
      {({ total, clients }) => (
        <>
          <Table
            label="Clients"
            columns={columns}
            rows={clients.map(row)}
            empty="No clients are connected."
          />
          {total > clients.length && (
            <p class="note">
              The newest {clients.length} of {total}.
            </p>
          )}
        </>
      )}
    </Result>
  );
}

function AuditLog({ isShown }: { isShown: boolean }) {
  const load = () => request<{ records: AuditRecord[] }>("api/audit?count=12");
  const columns = ["Time", "Action", "User", "Outcome"];
  const row = ({
    ts,
    action,
    command,
    keys,
    count,
    user,
    client,
    outcome,
    reason,
  }: AuditRecord) => [
    <time dateTime={ts}>{time.format(new Date(ts))}</time>,
    <span>
      {action} <code>{[command?.replace("|", " "), ...(keys ?? [])].join(" ").trim()}</code>
      {count > 1 && `, ${count} times`}
    </span>,
    <span>
      {user || client?.name || (client ? <em>{ANONYMOUS}</em> : "the node")}{" "}
      <small>{client?.addr}</small>
    </span>,
    outcome === "success" ? "done" : <span class="doubtful">refused{reason && `: ${reason}`}</span>,
  ];
  return (
    <Result of={useLoad(isShown && load, [], POLL_MS)}>
      {({ records }) => (
        <Table
          label="Latest audit records"
          columns={columns}
          rows={records.map(row)}
          empty="There are no audit records."
        />
      )}
    </Result>
  );
}
