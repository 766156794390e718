/** Sends each request to the source's primary that has its key, and follows MOVED and ASK. It connects on demand. */
import { formatHostPort } from "@ferrite/node/config";
import { hasSlot, slotOf } from "@ferrite/node/slots";
import { Requester, type NodeSession } from "../../connection/node-session.ts";
import {
  RespError,
  type BulkEncoding,
  type RespValue,
  type Word,
} from "../../connection/resp-value.ts";
import { endSession } from "../../connection/retrying-session.ts";
import { CliError } from "../../errors.ts";
import { keyOfRequest } from "../key-request.ts";
import { accepted, type Address, type SourceTopology } from "./source-topology.ts";

/** More redirects mean that the nodes disagree, which needs a delay before the next attempt. */
const REDIRECTS_MAX = 5;
const REDIRECT = /^(MOVED|ASK) \d+ (.*):(\d+)$/;

type Request = readonly Word[];

/** A request on its way, with its position in the pipeline. */
interface Routed {
  readonly at: number;
  readonly address: Address;
  readonly isAsking: boolean;
}

export interface Route {
  readonly database?: number;
  /** All requests go to this server. */
  readonly only?: Address | null;
  readonly encoding?: BulkEncoding;
}

export class SourceRouter extends Requester {
  readonly where: string;
  readonly #topology: SourceTopology;
  readonly #encoding: BulkEncoding;
  readonly #database: number;
  readonly #only: Address | null;
  readonly #sessions = new Map<string, Promise<NodeSession>>();

  constructor(topology: SourceTopology, { database = 0, only = null, encoding = "latin1" }: Route) {
    super();
    this.#encoding = encoding;
    this.#topology = topology;
    this.#database = database;
    this.#only = only;
    const single = only ?? (topology.kind === "server" ? topology.primaries[0] : null);
    this.where = single === null ? "the source" : formatHostPort(single);
  }

  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const { kind, primaries } = this.#topology;
    if (this.#only !== null || kind !== "cluster") {
      return this.#askServer(this.#only ?? primaries[0], requests);
    }
    const replies: RespValue[] = [];
    let left = requests.map((request, at): Routed => {
      const slot = slotOf(keyOfRequest(request));
      const address = primaries.find(({ slots }) => hasSlot(slots, slot)) ?? primaries[0];
      return { at, address, isAsking: false };
    });
    for (let redirects = 0; left.length > 0; redirects++) {
      if (redirects > REDIRECTS_MAX) {
        throw new CliError("unreachable", "the nodes of the source keep redirecting a key");
      }
      const groups = Map.groupBy(left, ({ address }) => `${address.host} ${address.port}`);
      const asked = Array.from(groups.values(), (group) =>
        this.#askGroup(group, requests, replies),
      );
      left = (await Promise.all(asked)).flat();
      if (left.some(({ isAsking }) => !isAsking)) await this.#topology.refresh();
    }
    return replies;
  }

  close(): void {
    for (const session of this.#sessions.values()) endSession(session);
  }

  /** Fills in `replies`, and returns the requests that were redirected. */
  async #askGroup(
    group: readonly Routed[],
    requests: readonly Request[],
    replies: RespValue[],
  ): Promise<readonly Routed[]> {
    const [{ address }] = group;
    const own = await this.#askServer(
      address,
      group.flatMap(({ at, isAsking }) => (isAsking ? [["ASKING"], requests[at]] : [requests[at]])),
    );
    const redirected: Routed[] = [];
    let next = 0;
    for (const { at, isAsking } of group) {
      if (isAsking) accepted(this, "ASKING", own[next++]);
      const reply = own[next++];
      replies[at] = reply;
      const redirect = reply instanceof RespError ? REDIRECT.exec(reply.text) : null;
      if (redirect === null) continue;
      const [, kind, host, port] = redirect;
      const target = { host: host === "" ? address.host : host, port: Number(port) };
      redirected.push({ at, address: target, isAsking: kind === "ASK" });
    }
    return redirected;
  }

  async #askServer(address: Address, requests: readonly Request[]): Promise<readonly RespValue[]> {
    const name = formatHostPort(address);
    const session = this.#sessions.getOrInsertComputed(name, () => this.#open(address));
    try {
      return await (await session).ask(requests);
    } catch (error) {
      if (this.#sessions.get(name) === session) this.#sessions.delete(name);
      throw error;
    }
  }

  async #open(address: Address): Promise<NodeSession> {
    const session = await this.#topology.connect(address, this.#encoding);
    try {
      if (this.#database !== 0) await session.askOne("SELECT", String(this.#database));
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }
}
