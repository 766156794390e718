/** Lists, finds and unblocks the clients of the other nodes of all shards. A node that is unreachable counts as having none. */
import { z } from "zod";
import { clientLine, clientTypeOf } from "../../security/client/client-line.ts";
import type { ClientView } from "../../security/client/client-view.ts";
import { SHARD_BATCH_TIMEOUT_MS } from "./limits.ts";
import type { NodeRequests, Peer } from "./peer-questions.ts";

/** How long a query waits for a node that is connected but does not reply. */
export const CLIENT_QUERY_TIMEOUT_MS = 2000;
/** A node lists its clients in pages of about this size, so that neither its event loop nor a peer frame is overloaded. */
export const CLIENT_PAGE_BYTES: number = 256 * 1024;
/** In the line of another node's client, a longer field, such as a name, is truncated. */
export const CLIENT_FIELD_BYTES_MAX: number = 64 * 1024;
/** With more IDs than this, a query fetches all clients instead of sending the IDs. */
export const CLIENT_QUERY_IDS_MAX = 1000;

const querySchema = z.object({
  type: z.string().optional(),
  ids: z.array(z.number()).optional(),
  afterId: z.number(),
});
const pageSchema = z.object({
  lines: z.array(z.tuple([z.number(), z.string()])),
  hasMore: z.boolean(),
});
const unblockSchema = z.tuple([z.number(), z.enum(["timeout", "error"])]);

type Query = z.infer<typeof querySchema>;
type Page = z.infer<typeof pageSchema>;
export type ClientFilter = Omit<Query, "afterId">;

interface LocalClients {
  clients(): Iterable<ClientView>;
  clientById(id: number): ClientView | undefined;
  nowMs(): number;
}

export class RemoteClients {
  readonly #server: LocalClients;
  readonly #requests: NodeRequests;
  readonly #isEnabled: () => boolean;

  /** `isEnabled` is false while members of the previous release may exist. */
  constructor(server: LocalClients, requests: NodeRequests, isEnabled: () => boolean) {
    this.#server = server;
    this.#requests = requests;
    this.#isEnabled = isEnabled;
    requests.serve("clients", (body) => {
      const query = querySchema.safeParse(body).data;
      return query === undefined ? null : this.#page(query);
    });
    requests.serveLater("unblock", (body, reply) => {
      const order = unblockSchema.safeParse(body).data;
      const client = order && server.clientById(order[0]);
      if (order === undefined || client === undefined) reply(false);
      else client.unblock(order[1], reply);
    });
  }

  /** The nodes that can be asked. */
  nodes(): readonly Peer[] {
    return this.#isEnabled() ? this.#requests.peers() : [];
  }

  /** Sends a request to one node. `done` gets undefined if there is no reply, possibly synchronously. */
  ask(
    node: Peer,
    name: string,
    body: unknown,
    done: (reply: unknown) => void,
    timeoutMs: number = CLIENT_QUERY_TIMEOUT_MS,
  ): void {
    let reply: unknown;
    const answered = (_peer: Peer, given: unknown): void => void (reply = given);
    this.#requests.ask({ name, body, to: [node], timeoutMs, answered, over: () => done(reply) });
  }

  /** `done` gets the lines of CLIENT LIST by ID. They may include clients that `filter.ids` does not name. */
  list(filter: ClientFilter, done: (lines: ReadonlyMap<number, string>) => void): void {
    const ids = (filter.ids?.length ?? 0) > CLIENT_QUERY_IDS_MAX ? undefined : filter.ids;
    const lines = new Map<number, string>();
    const nodes = this.nodes();
    let open = nodes.length;
    const fetch = (node: Peer, afterId: number): void =>
      this.#fetch(node, { ...filter, ids, afterId }, (page) => {
        for (const [id, line] of page.lines) lines.set(id, line);
        const lastId = page.lines.at(-1)?.[0] ?? afterId;
        if (page.hasMore && lastId > afterId) fetch(node, lastId);
        else if (--open === 0) done(lines);
      });
    if (open === 0) done(lines);
    for (const node of nodes) fetch(node, 0);
  }

  /** Calls `done` as soon as a node reports the client, or with null if none has it. */
  locate(id: number, done: (node: Peer | null) => void): void {
    const nodes = this.nodes();
    let open = nodes.length;
    if (open === 0) done(null);
    for (const node of nodes) {
      this.#fetch(node, { ids: [id], afterId: 0 }, ({ lines }) => {
        if (open === 0) return;
        open = lines.length > 0 ? 0 : open - 1;
        if (open === 0) done(lines.length > 0 ? node : null);
      });
    }
  }

  /** `done` gets whether the client was blocked, or null if its node has not reported the outcome. */
  unblock(id: number, how: "timeout" | "error", done: (hasEnded: boolean | null) => void): void {
    this.locate(id, (node) => {
      if (node === null) return done(false);
      const replied = (reply: unknown): void => done(typeof reply === "boolean" ? reply : null);
      // The node replies after a commit, which may have to wait for an election.
      return this.ask(node, "unblock", [id, how], replied, SHARD_BATCH_TIMEOUT_MS);
    });
  }

  #fetch(node: Peer, query: Query, done: (page: Page) => void): void {
    this.ask(node, "clients", query, (reply) =>
      done(pageSchema.safeParse(reply).data ?? { lines: [], hasMore: false }),
    );
  }

  #page({ type, ids, afterId }: Query): Page {
    const server = this.#server;
    const clients = (ids?.flatMap((id) => server.clientById(id) ?? []) ?? [...server.clients()])
      .filter((each) => each.id > afterId && (type === undefined || clientTypeOf(each) === type))
      .toSorted((one, other) => one.id - other.id);
    const nowMs = server.nowMs();
    const lines: Page["lines"] = [];
    let sizeBytes = 0;
    for (const client of clients) {
      if (sizeBytes >= CLIENT_PAGE_BYTES) return { lines, hasMore: true };
      const line = truncated(clientLine(client, nowMs));
      lines.push([client.id, line]);
      sizeBytes += line.length;
    }
    return { lines, hasMore: false };
  }
}

function truncated(line: string): string {
  if (line.length <= CLIENT_FIELD_BYTES_MAX) return line;
  const fields = line.split(" ");
  return fields.map((field) => field.slice(0, CLIENT_FIELD_BYTES_MAX)).join(" ");
}
