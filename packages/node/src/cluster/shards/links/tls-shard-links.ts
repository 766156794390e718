/**
 * The links of one node to nodes of other shards, on the peer port. A link is dialed when there is a request for it and closed when it
 * is idle. Without links there is no timer.
 */
import type { TLSSocket } from "node:tls";
import type { RequestHandler, ShardLinks } from "../shard-links.ts";
import type { LinkCertificates } from "../../transport/handshake/peer-gate.ts";
import { IncomingLink } from "./incoming-link.ts";
import { linkFailure, OutgoingLink } from "./outgoing-link.ts";
import type { ShardSocket } from "./shard-socket.ts";
import type { PeerNetwork } from "../../transport/network.ts";
import type { LinkContext } from "../../transport/peers/link-owner.ts";

const CHECK_INTERVAL_MS = 500;
/** After a failed dial, requests for the same address fail at once for this long. */
const REDIAL_DELAY_MS = 100;
const STOPPING = "this node is stopping";

/** For a node that has no peer certificates. */
const NO_SHARD_LINKS: ShardLinks = {
  send: (to, _request, _timeoutMs, done) => {
    const reason = "this node has no peer certificates (peer-tls-cert-file)";
    process.nextTick(done, linkFailure(to.name, reason, false));
  },
  listen: () => undefined,
};

/** Call this once, before the network starts. */
export function attachShardLinks(network: PeerNetwork): ShardLinks {
  const context = network.linkContext;
  return context === null ? NO_SHARD_LINKS : (network.shardLinks = new TlsShardLinks(context));
}

class TlsShardLinks implements ShardLinks {
  readonly #context: LinkContext;
  /** By node name. One link for each node keeps the requests to it in order. */
  readonly #outgoing = new Map<string, OutgoingLink>();
  readonly #incoming = new Set<IncomingLink>();
  readonly #authenticated = new Map<string, IncomingLink>();
  #handler: RequestHandler;
  #cancelCheck: (() => void) | null = null;
  #isStopped = false;

  constructor(context: LinkContext) {
    this.#context = context;
    const errorText = `CLUSTERDOWN node ${context.selfName} does not serve other shards yet`;
    this.#handler = (_request, _from, reply) => reply({ ok: false, errorText, isSent: false });
  }

  send(...[to, request, timeoutMs, done]: Parameters<ShardLinks["send"]>): void {
    const problem = this.#isStopped
      ? STOPPING
      : this.#linkTo(to.name, to.peerAddress).send(request, timeoutMs, done);
    if (problem !== null) process.nextTick(done, linkFailure(to.name, problem, false));
  }

  listen(handler: RequestHandler): void {
    this.#handler = handler;
  }

  /** Takes over an accepted connection whose certificate chain was verified. */
  accept(socket: TLSSocket, certificates: LinkCertificates, onAuthenticated: () => void): void {
    const link: IncomingLink = new IncomingLink(socket, certificates, this.#context, {
      onRequest: (request, from, reply) => this.#handler(request, from, reply),
      onAuthenticated: (name) => {
        // Requests that are still in flight on the former link must not arrive after those on this one.
        this.#authenticated.get(name)?.socket.close("the node has dialed again");
        const { shardLinksMax } = this.#context.services.limits;
        if (this.#authenticated.size >= shardLinksMax) {
          const text = `More than ${shardLinksMax} nodes of other shards have dialed this node.`;
          link.socket.refuse({ reason: "tooManyAsking", text });
          return false;
        }
        this.#authenticated.set(name, link);
        onAuthenticated();
        return true;
      },
      onClosed: () => {
        this.#incoming.delete(link);
        const name = link.socket.name ?? "";
        if (this.#authenticated.get(name) === link) this.#authenticated.delete(name);
      },
    });
    this.#incoming.add(link);
    this.#planCheck();
  }

  /** CAs, revocation lists or the policy have changed: closes the links that would be refused now. */
  review(): void {
    for (const socket of this.#sockets()) {
      const refusal = this.#context.gate.review(socket.certificates, socket.name);
      if (refusal !== null) socket.refuse(refusal);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelCheck?.();
    for (const link of this.#outgoing.values()) link.close(STOPPING);
    for (const link of this.#incoming) link.socket.close(STOPPING);
  }

  #linkTo(name: string, address: string): OutgoingLink {
    const known = this.#outgoing.get(name);
    if (known?.closedFor === null) return known;
    if (known?.address === address && known.dialFailedAtMs !== null) {
      const sinceMs = this.#context.services.clock.nowMs() - known.dialFailedAtMs;
      if (sinceMs < REDIAL_DELAY_MS) return known;
    }
    const link = new OutgoingLink(name, address, this.#context);
    this.#outgoing.set(name, link);
    this.#planCheck();
    return link;
  }

  #sockets(): ShardSocket[] {
    return [...this.#outgoing.values(), ...this.#incoming].flatMap((link) => link.socket ?? []);
  }

  #planCheck(): void {
    this.#cancelCheck ??= this.#context.services.clock.after(CHECK_INTERVAL_MS, () => {
      this.#cancelCheck = null;
      for (const socket of this.#sockets()) {
        const refusal = this.#context.gate.expiry(socket.certificates);
        if (refusal !== null) socket.refuse(refusal);
      }
      for (const link of this.#incoming) link.check(CHECK_INTERVAL_MS);
      for (const [name, link] of this.#outgoing) {
        if (link.closedFor === null) link.check(CHECK_INTERVAL_MS);
        else this.#outgoing.delete(name);
      }
      if (this.#outgoing.size + this.#incoming.size > 0) this.#planCheck();
    });
  }
}
