/**
 * Nodes that ask this one to join. A request is proposed when it first arrives, and again until the node is admitted or
 * gone, because a refusal may be temporary.
 */
import type { NodeId } from "@ferrite/raft";
import { JOINER_KEPT_MS } from "./limits.ts";
import type { MembersTable } from "./members-table.ts";
import type { JoinRequest } from "./membership-ports.ts";

/** Beyond this many requests, the least recently heard is dropped. */
export const JOIN_REQUESTS_MAX = 64;
/** Followers wait this long before proposing, because the leader usually gets the request too. */
export const STAGGER_MS = 1000;
export const RETRY_MS = 5000;
export const RETRY_MAX_MS = 60_000;

interface PendingJoin {
  readonly request: JoinRequest;
  heardAtMs: number;
  nextAtMs: number;
  retryMs: number;
}

export interface JoinRequestsPorts {
  monotonicMs(): number;
  table(): MembersTable;
  leads(): boolean;
  /** Whether the node may join without FERRITE.MEMBER ADD. */
  joinsFreely(request: JoinRequest): boolean;
  /** Whether the node is still connected. */
  isThere(id: NodeId): boolean;
  /** Proposes the request. */
  submit(request: JoinRequest): void;
}

export class JoinRequests {
  readonly #ports: JoinRequestsPorts;
  readonly #pending: Map<NodeId, PendingJoin> = new Map();

  constructor(ports: JoinRequestsPorts) {
    this.#ports = ports;
  }

  heard(request: JoinRequest): void {
    const nowMs = this.#ports.monotonicMs();
    const known = this.#pending.get(request.id);
    this.#pending.delete(request.id);
    const first = nowMs + (this.#ports.leads() ? 0 : STAGGER_MS);
    this.#pending.set(request.id, {
      request,
      heardAtMs: nowMs,
      nextAtMs: known?.nextAtMs ?? first,
      retryMs: known?.retryMs ?? RETRY_MS,
    });
    for (const oldest of this.#pending.keys()) {
      if (this.#pending.size <= JOIN_REQUESTS_MAX) break;
      this.#pending.delete(oldest);
    }
    this.tick();
  }

  tick(): void {
    const nowMs = this.#ports.monotonicMs();
    for (const [id, join] of this.#pending) {
      if (this.#isOver(join, nowMs)) this.#pending.delete(id);
      else if (nowMs >= join.nextAtMs) this.#write(join, nowMs);
    }
  }

  #write(join: PendingJoin, nowMs: number): void {
    const { request } = join;
    const table = this.#ports.table();
    const waits = table.joiner(request.id) !== undefined;
    // A request that is already in the replicated table only needs refreshing before it expires.
    join.nextAtMs = nowMs + (waits ? JOINER_KEPT_MS / 2 : join.retryMs);
    if (!waits) join.retryMs = Math.min(join.retryMs * 2, RETRY_MAX_MS);
    if (!this.#ports.joinsFreely(request) && !table.isWelcome(request.name)) {
      // Check on every tick, so that an invitation takes effect at once.
      join.nextAtMs = nowMs;
      join.retryMs = RETRY_MS;
      return;
    }
    this.#ports.submit(request);
  }

  #isOver({ request, heardAtMs }: PendingJoin, nowMs: number): boolean {
    const table = this.#ports.table();
    if (table.get(request.id) !== undefined || table.isRemoved(request.id)) return true;
    return !this.#ports.isThere(request.id) && nowMs - heardAtMs >= JOINER_KEPT_MS;
  }
}
