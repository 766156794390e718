/**
 * Connects the replicated membership with the rest of the node. It passes the member list to the peer links, proposes
 * the join requests that arrive on them, announces this node's record if it is outdated, and stops the node once it is
 * removed.
 */
import type { NodeId } from "@ferrite/raft";
import { underWay, type MemberChange, type MemberRecord, type Member } from "./member.ts";
import { PRIORITY_DEFAULT, JOINER_KEPT_MS } from "./limits.ts";
import type { JoinRequest, LinkedMembers, MemberLinks } from "./membership-ports.ts";
import type { MembersTable } from "./members-table.ts";
import type { AnnounceWrite, JoinWrite } from "./member-writes.ts";

/** The delay before a failed announcement is retried. */
const ANNOUNCE_RETRY_MS = 1000;

const REMOVED_TEXT =
  "This node's disk was removed from the cluster or replaced. To rejoin, the node needs an " +
  "empty data directory (dir) and, unless its name still belongs to a member, an invitation " +
  "(FERRITE.MEMBER ADD)";

/** The replicated members, and the way to propose writes to them. */
export interface AgreedMembers {
  readonly table: MembersTable;
  propose(write: AnnounceWrite | JoinWrite, actorId: null, done: () => void): void;
  /** Called when an entry or snapshot changes the members, configuration, current change or level. */
  onChanged(listener: () => void): void;
}

export interface MembershipServicePorts {
  readonly nodeId: NodeId;
  readonly members: AgreedMembers;
  readonly links: MemberLinks;
  monotonicMs(): number;
  /** This node's current record, with the priority from its settings. */
  self(): MemberRecord;
  /** Whether `member-join` is "auto". */
  joinsAnybody(): boolean;
  /** Whether a voter is known to be in this region. Without the setting, a node's region is empty. */
  hasVoterIn(region: string): boolean;
  /** The names of the nodes that a promotion has invited as voters. */
  promoted(): readonly string[];
  leads(): boolean;
  /** Whether the applied state is at least as new as any that this node has exposed before. */
  isCaughtUp(): boolean;
  /** Called when a change ends, except for changes that ended before this node started. */
  changeEnded(change: MemberChange): void;
  /** Called once when this node has been removed and must stop. */
  removed(text: string): void;
}

export class MembershipService {
  readonly #ports: MembershipServicePorts;
  readonly #requests: JoinRequests;
  /** The membership last given to the links, as JSON. */
  #reported = "";
  #announcing = false;
  #announceAtMs = -Infinity;
  #hasReportedRemoval = false;
  /** The last change reported as ended. */
  #endedId: number | null = null;

  constructor(ports: MembershipServicePorts) {
    this.#ports = ports;
    const { members, links } = ports;
    this.#requests = new JoinRequests({
      monotonicMs: () => ports.monotonicMs(),
      table: () => members.table,
      leads: () => ports.leads(),
      joinsFreely: (request) => this.#joinsFreely(request),
      isThere: (id) => links.featureLevelOf(id) !== null,
      submit: (request) => this.#submit(request),
    });
  }

  /** Makes the links follow the table. */
  start(): void {
    const { members, links } = this.#ports;
    members.onChanged(() => this.#changed());
    links.onJoinRequest((request) => this.#requests.heard(request));
    links.onRemoved((text) => this.#removed(text));
    this.#changed();
  }

  /** Call a few times per second. */
  tick(): void {
    // `member-join` may have changed, or the node may have caught up.
    this.#updateLinks();
    this.#requests.tick();
    this.#announce();
    this.#notifyEnd();
  }

  #changed(): void {
    const { members, nodeId } = this.#ports;
    this.#updateLinks();
    this.#notifyEnd();
    if (members.table.isRemoved(nodeId)) this.#removed(REMOVED_TEXT);
  }

  #updateLinks(): void {
    const { members, links } = this.#ports;
    const linked = {
      ...linkedMembers(members.table, this.#ports.joinsAnybody(), this.#ports.promoted()),
      isBehind: !this.#ports.isCaughtUp(),
    };
    const text = JSON.stringify(linked);
    if (text !== this.#reported) {
      this.#reported = text;
      links.setMembers(linked);
    }
  }

  #removed(text: string): void {
    if (this.#hasReportedRemoval) return;
    this.#hasReportedRemoval = true;
    this.#ports.removed(text);
  }

  #notifyEnd(): void {
    const change = this.#ports.members.table.change;
    if (!this.#ports.isCaughtUp()) return;
    const ended = underWay(change) === null ? change : null;
    const before = this.#endedId;
    this.#endedId = ended?.id ?? before ?? 0;
    if (ended !== null && before !== null && ended.id > before) this.#ports.changeEnded(ended);
  }

  /** A node that joins freely becomes a voter, so one from a region without voters needs an invitation, which states its role. */
  #joinsFreely({ name, region, hasJoinToken }: JoinRequest): boolean {
    const ports = this.#ports;
    if (!ports.hasVoterIn(region)) return false;
    return hasJoinToken || ports.joinsAnybody() || ports.promoted().includes(name);
  }

  #submit(request: JoinRequest): void {
    const { members } = this.#ports;
    const { id, name, peerAddress, clientAddress, tlsAddress, featureLevel, version } = request;
    const facts = { id, name, peerAddress, clientAddress, tlsAddress, featureLevel, version };
    const record = { ...facts, priority: PRIORITY_DEFAULT };
    const anybody = this.#joinsFreely(request);
    // The outcome is ignored, because the request is retried while the node is connected.
    members.propose({ write: "join", record, anybody }, null, () => undefined);
  }

  #announce(): void {
    const { members, nodeId } = this.#ports;
    const nowMs = this.#ports.monotonicMs();
    if (this.#announcing || nowMs - this.#announceAtMs < ANNOUNCE_RETRY_MS) return;
    const seat = members.table.get(nodeId);
    if (seat === undefined || members.table.awaitsRaise) return;
    if (!this.#ports.isCaughtUp()) return;
    const self = this.#ports.self();
    const { priority: _effective, ...known } = seat.record;
    const { priority, ...facts } = self;
    const fields = Object.keys(known) as (keyof typeof known)[];
    const isKnown = fields.every((field) => known[field] === facts[field]);
    if (priority === seat.announcedPriority && isKnown) return;
    this.#announcing = true;
    this.#announceAtMs = nowMs;
    members.propose({ write: "announce", record: self }, null, () => {
      this.#announcing = false;
    });
  }
}

export function linkedMembers(
  table: MembersTable,
  anybody: boolean,
  promoted: readonly string[] = [],
): LinkedMembers {
  const newest = new Map(table.all().map(({ record }) => [record.name, record]));
  const members = [...newest.values()].map(({ id, name, peerAddress, clientAddress }): Member => ({
    id,
    name,
    peerAddress,
    clientAddress,
  }));
  const invited = underWay(table.change)?.newcomer ?? null;
  const names = new Set([...newest.keys(), ...promoted, ...(invited === null ? [] : [invited])]);
  return {
    members,
    welcome: anybody ? "anybody" : [...names],
    removed: table.removedIds(),
    featureLevel: table.level,
  };
}

// Nodes that ask this one to join. A request is proposed when it first arrives, and again until the node is admitted or
// gone, because a refusal may be temporary.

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
