/**
 * Repeatedly revokes and restores a user's permissions under load on all nodes, and checks that no request sent after
 * the OK succeeds.
 */
import { randomUUID } from "node:crypto";
import { pause, type TestCluster } from "../../../e2e/harness/cluster.ts";
import { RespError, type RespClient, type RespValue } from "../../../e2e/harness/resp-client.ts";
import { Ledger, type Ban } from "./ledger.ts";
import { Progress } from "./progress.ts";
import { UserClient, type Credentials } from "./user-client.ts";

export const CREDENTIALS: Credentials = { user: "worker", password: "worker-password" };

/** Two alternating rule sets that allow the load: all permissions, and only the necessary ones. */
const GRANTS: readonly (readonly string[])[] = [
  ["reset", "on", `>${CREDENTIALS.password}`, "~*", "+@all"],
  ["reset", "on", `>${CREDENTIALS.password}`, "~load:*", "+get", "+set"],
];

export interface Revocation extends Ban {
  readonly words: readonly string[];
}

/** The four kinds of revocation. */
export const REVOCATIONS: readonly Revocation[] = [
  { what: "DELUSER", words: ["ACL", "DELUSER", CREDENTIALS.user], forbidsLogin: true },
  { what: "off", words: ["ACL", "SETUSER", CREDENTIALS.user, "off"], forbidsLogin: true },
  { what: "-@all", words: ["ACL", "SETUSER", CREDENTIALS.user, "-@all"], forbidsLogin: false },
  {
    what: "resetkeys",
    words: ["ACL", "SETUSER", CREDENTIALS.user, "resetkeys"],
    forbidsLogin: false,
  },
];

/** A pipeline that alternates reads and writes. */
const MIXED_BATCH = Array.from({ length: 16 }, (_, at) => (at % 2 === 0 ? "read" : "write"));
/** The number of successful batches, and of refusals, that each client must see in a round. */
const BATCHES_BEFORE = 1;
const REFUSALS_AFTER = 2;
const KEYS_PER_CALL = 1000;
const RETRYABLE_ERROR = /^(CLUSTERDOWN|UNKNOWNOUTCOME|TRYAGAIN|LOADING) /;
const RETRY_MS = 20;

export interface LoadShape {
  readonly name: string;
  readonly batch: readonly ("read" | "write")[];
}

const MIXED_LOAD: readonly LoadShape[] = [
  { name: "a", batch: MIXED_BATCH },
  { name: "b", batch: MIXED_BATCH },
];

export class Revocations {
  readonly ledger = new Ledger();
  readonly #cluster: TestCluster;
  readonly #clients: readonly (readonly UserClient[])[];
  readonly #progress = new Progress();
  #rounds = 0;

  /** Starts one client for each kind of batch on every node, before the user exists. */
  constructor(cluster: TestCluster, shapes: readonly LoadShape[] = MIXED_LOAD) {
    this.#cluster = cluster;
    // Unique key names, because several tests share a cluster.
    const run = randomUUID();
    this.#clients = cluster.nodes.map(({ name, port }) =>
      shapes.map(
        (shape) =>
          new UserClient({
            port,
            credentials: CREDENTIALS,
            ledger: this.ledger,
            name: `${name}:${shape.name}`,
            keyPrefix: `load:${run}:${name}:${shape.name}`,
            batch: shape.batch,
            onProgress: () => this.#progress.changed(),
          }),
      ),
    );
  }

  get clients(): readonly UserClient[] {
    return this.#clients.flat();
  }

  clientsOn(nodes: readonly number[]): readonly UserClient[] {
    return nodes.flatMap((node) => this.#clients[node]);
  }

  /** Grants the permissions and waits until the user succeeds on all nodes. */
  async grant(administrator: RespClient): Promise<void> {
    await Promise.all(this.clients.map((client) => client.pause()));
    this.ledger.restored();
    const rules = GRANTS[this.#rounds++ % GRANTS.length];
    expectOk(await callWithRetry(administrator, ["ACL", "SETUSER", CREDENTIALS.user, ...rules]));
    for (const client of this.clients) client.mark();
    for (const client of this.clients) client.resume();
    await this.workOn(this.#cluster.nodes.map(({ index }) => index));
  }

  /** Waits until every client on these nodes has completed a batch. */
  async workOn(nodes: readonly number[]): Promise<void> {
    await this.#progress.until(
      "batches before the revocation",
      this.clientsOn(nodes),
      (client) => client.succeeded >= BATCHES_BEFORE,
    );
  }

  /**
   * Call as soon as the reply to the revocation arrives. `cut` is a partitioned node, which may keep serving for a
   * grace period.
   */
  revoked(
    revocation: Revocation,
    cut: { readonly node: number; readonly graceMs: number } | null = null,
  ): void {
    const partitionedClientPrefix = cut === null ? null : `${this.#cluster.nodes[cut.node].name}:`;
    this.ledger.revoked(revocation, (client) => {
      return cut !== null && client.startsWith(partitionedClientPrefix!) ? cut.graceMs : 0;
    });
    for (const client of this.clients) client.mark();
  }

  /** Waits until every client on these nodes has been refused for requests that it sent after the revocation. */
  async refusedOn(nodes: readonly number[]): Promise<void> {
    await this.#progress.until(
      "refusals after the revocation",
      this.clientsOn(nodes),
      (client) => client.refused >= REFUSALS_AFTER,
    );
  }

  /** Revokes the permissions, retrying until a node acknowledges it. */
  async revoke(administrator: RespClient, revocation: Revocation): Promise<void> {
    const reply = await callWithRetry(administrator, revocation.words);
    this.revoked(revocation);
    expectOk(reply);
  }

  /** Pauses the clients, and checks that acknowledged writes exist and forbidden ones do not. */
  async checkState(administrator: RespClient): Promise<void> {
    await Promise.all(this.clients.map((client) => client.pause()));
    const { ledger } = this;
    await administrator.call("FERRITE.CONSISTENCY", "linearizable");
    const acknowledged = ledger.acknowledgedKeys;
    const missing = await presenceOf(administrator, acknowledged, false);
    if (missing.length > 0) {
      throw new Error(
        `of ${acknowledged.length} acknowledged writes ${missing.length} are not there: ${missing[0]}`,
      );
    }
    const forbidden = [...ledger.forbidden.keys()].slice(-KEYS_PER_CALL);
    for (const key of await presenceOf(administrator, forbidden, true)) {
      ledger.violations.push(`${key} is there and was sent ${ledger.forbidden.get(key)}`);
    }
    ledger.acknowledgedKeys = [];
  }

  /** Returns the forbidden writes of all rounds that exist on this node. */
  async forbiddenWrites(administrator: RespClient): Promise<string[]> {
    await administrator.call("FERRITE.CONSISTENCY", "linearizable");
    const { forbidden } = this.ledger;
    const found = await presenceOf(administrator, [...forbidden.keys()], true);
    return found.map((key) => `${key}, sent ${forbidden.get(key)}`);
  }

  async end(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.end()));
  }

  summary(): string {
    const { succeeded, refused, lost, forbidden, violations, refusals } = this.ledger;
    const texts = [...refusals].map(([text, count]) => `${count} x ${text}`).join("; ");
    return (
      `${succeeded} commands succeeded while allowed; after an OK ${refused} were refused and ${lost} lost with their ` +
      `connection, ${forbidden.size} of them writes; ${violations.length} violations (${texts})`
    );
  }
}

/** Retries an idempotent command while there is no leader or quorum, which can happen on a busy machine. */
async function callWithRetry(client: RespClient, words: readonly string[]): Promise<RespValue> {
  for (;;) {
    const reply = await client.call(...words);
    if (!(reply instanceof RespError) || !RETRYABLE_ERROR.test(reply.text)) return reply;
    await pause(RETRY_MS);
  }
}
/** @throws Error when the reply is neither OK nor a number of users */
export function expectOk(reply: unknown): void {
  if (reply === "OK" || typeof reply === "number") return;
  throw new Error(`not OK: ${reply instanceof RespError ? reply.text : JSON.stringify(reply)}`);
}

/** Returns the keys that exist if `isThere` is true, or the keys that are missing if it is false. */
async function presenceOf(
  client: RespClient,
  keys: readonly string[],
  isThere: boolean,
): Promise<string[]> {
  const found: string[] = [];
  for (let first = 0; first < keys.length; first += KEYS_PER_CALL) {
    const asked = keys.slice(first, first + KEYS_PER_CALL);
    const values = await callWithRetry(client, ["MGET", ...asked]);
    if (!Array.isArray(values)) throw new Error(`MGET: ${JSON.stringify(values)}`);
    found.push(...asked.filter((_, at) => (values[at] !== null) === isThere));
  }
  return found;
}
