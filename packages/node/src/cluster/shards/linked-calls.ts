/** Requests between shards: chooses the member to send to, and authorizes incoming requests. */
import {
  CONSOLE_DATA_CALL,
  type CallHandler,
  type CallOutcome,
  type ShardCall,
  type ShardCalls,
} from "./shards-view.ts";
import { shardOf, type ShardMember } from "../../engine/shards/slot-map.ts";
import { FailureReasons, UNAVAILABLE } from "./failure-reasons.ts";
import type { LinkedNode, RequestHandler, ShardRequest } from "./shard-links.ts";
import type { ShardNode } from "./shard-node.ts";
import { Request } from "./shard-requests.ts";

/** The one request that nodes outside the slot map may send. Its handler decides whether they are admitted. */
export const SYNC = "sync";

export class LinkedCalls implements ShardCalls {
  onSync: RequestHandler = (_request, _from, reply) => reply(unsent("this is not the first shard"));
  readonly #node: ShardNode;
  readonly #handlers = new Map<string, CallHandler>();
  /** By shard, the name of the member that is asked first. */
  readonly #preferred = new Map<number, string>();
  /** By shard, the members' errors while none of them accepts requests. */
  readonly #failures = new Map<number, FailureReasons>();

  constructor(node: ShardNode) {
    this.#node = node;
    node.ports.links?.listen((request, from, reply) => this.#receive(request, from, reply));
  }

  serve(kind: string, handler: CallHandler): void {
    this.#handlers.set(kind, handler);
  }

  /** The next request to the shard goes to this member. */
  prefer(shardId: number, name: string): void {
    this.#preferred.set(shardId, name);
  }

  call(shardId: number, call: ShardCall, done: (outcome: CallOutcome) => void): void {
    const node = this.#node;
    if (shardId === node.shardId) {
      const from = {
        shardId,
        name: node.replica.members.table.get(node.replica.nodeId)?.record.name ?? "",
      };
      return node.ports.defer(() => this.#handle(call, done, from));
    }
    const map = node.linkedRecord?.map;
    const members = (map === undefined ? undefined : shardOf(map, shardId))?.members ?? [];
    if (members.length === 0)
      return node.ports.defer(() => done(unsent(`shard ${shardId} has not joined`)));
    const first = Math.max(
      members.findIndex(({ name }) => name === this.#preferred.get(shardId)),
      0,
    );
    const ask = (tried: number): void => {
      const at = (first + tried) % members.length;
      this.callMember(shardId, members[at], call, (outcome) => {
        if (outcome.ok || !UNAVAILABLE.test(outcome.errorText)) {
          this.#failures.delete(shardId);
          return done(outcome);
        }
        const failures = this.#failures.get(shardId) ?? new FailureReasons();
        this.#failures.set(shardId, failures);
        const errorText = failures.note(at, members.length, outcome.errorText);
        this.prefer(shardId, members[(at + 1) % members.length].name);
        if (outcome.isSent || tried + 1 === members.length) done({ ...outcome, errorText });
        else ask(tried + 1);
      });
    };
    return ask(0);
  }

  callMember(
    shardId: number,
    member: ShardMember,
    call: ShardCall,
    done: (outcome: CallOutcome) => void,
  ): void {
    const map = this.#node.linkedRecord?.map;
    const to = this.#isInOwnGroup(call.kind, member.name)
      ? this.#node.options.clusterId
      : ((map === undefined ? undefined : shardOf(map, shardId))?.clusterId ?? null);
    if (to === null) this.#node.ports.defer(() => done(unsent(`shard ${shardId} has not joined`)));
    else this.send(member, to, call, done);
  }

  /** `to` is the cluster ID of the intended group, or null for any. */
  send(
    member: Pick<ShardMember, "name" | "peerAddress">,
    to: string | null,
    { kind, body, timeoutMs }: ShardCall,
    done: (outcome: CallOutcome) => void,
  ): void {
    const { ports, shardId, options } = this.#node;
    if (ports.links === null) ports.defer(() => done(unsent("this node has no peer certificate")));
    else
      ports.links.send(
        member,
        { kind, shardId, clusterId: options.clusterId, to, body },
        timeoutMs,
        done,
      );
  }

  /** Whether the slot map lists this node as a member of the group that it claims to be in. */
  isKnown({ shardId, clusterId }: ShardRequest, from: LinkedNode): boolean {
    const map = this.#node.linkedRecord?.map;
    const shard = map === undefined ? undefined : shardOf(map, shardId);
    return shard?.clusterId === clusterId && shard.members.some(({ name }) => name === from.name);
  }

  /** Whether the request may use the member table in place of the slot map, which an unsharded cluster lacks. */
  #isInOwnGroup(kind: string, name: string): boolean {
    const { table } = this.#node.replica.members;
    return kind === CONSOLE_DATA_CALL && table.all().some(({ record }) => record.name === name);
  }

  #receive(request: ShardRequest, from: LinkedNode, reply: (outcome: CallOutcome) => void): void {
    const node = this.#node;
    // Shards that restart together can serve only after they have voted for each other.
    const isReady = node.isServing || request.kind === Request.Vote;
    if (!isReady || node.isStopped) return reply(unsent("the node is starting or stopping"));
    if (request.to !== null && request.to !== node.options.clusterId) {
      return reply(unsent("the node at this address belongs to another group"));
    }
    if (request.kind === SYNC) return this.onSync(request, from, reply);
    const isOwn =
      request.clusterId === node.options.clusterId && this.#isInOwnGroup(request.kind, from.name);
    if (!isOwn && !this.isKnown(request, from)) {
      return reply(unsent(`the node does not know ${from.name} as a member of a shard`));
    }
    return this.#handle(request, reply, { shardId: request.shardId, name: from.name });
  }

  #handle(
    { kind, body }: Pick<ShardCall, "kind" | "body">,
    reply: (outcome: CallOutcome) => void,
    from: Parameters<CallHandler>[2],
  ): void {
    const handler = this.#handlers.get(kind);
    if (handler === undefined) reply(refused("ERR the node does not know this request of a shard"));
    else handler(body, reply, from);
  }
}

/** The request had no effect, and another member may accept it. */
export function unsent(reason: string): CallOutcome {
  return { ok: false, errorText: `CLUSTERDOWN ${reason}`, isSent: false };
}

export function refused(errorText: string): CallOutcome {
  return { ok: false, errorText, isSent: true };
}
