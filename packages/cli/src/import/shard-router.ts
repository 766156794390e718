/** Sends each request of an import to the shard that owns its key, and follows slots that move meanwhile. */
import { setTimeout as sleep } from "node:timers/promises";
import { hasSlot, slotOf } from "@ferrite/node/slots";
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { Requester } from "../connection/node-session.ts";
import { endSession, type RetryingSession } from "../connection/retrying-session.ts";
import { RespError, type RespValue, type Word } from "../connection/resp-value.ts";
import {
  openShardSession,
  shardsOf,
  readShardList,
  type FoundShard,
  type FoundShards,
} from "../connection/shard-discovery.ts";
import { CliError } from "../errors.ts";
import type { World } from "../world.ts";
import { BYTES, retrying } from "./import-session.ts";
import { keyOfRequest } from "./key-request.ts";

/** A node redirects as soon as it has given slots away, and its map names their new owner a little later. */
const REDIRECT_DELAY_MS = 50;
export const REDIRECTS_MAX = 1200;

type Request = readonly Word[];

export class ShardRouter extends Requester {
  readonly where = "the sharded cluster";
  readonly #world: World;
  readonly #flags: ConnectionFlags;
  readonly #askedId: string | null;
  readonly #sessions = new Map<number, Promise<RetryingSession>>();
  #shards: readonly FoundShard[];
  #revision: number;

  constructor(world: World, flags: ConnectionFlags, { list, shards }: FoundShards) {
    super();
    this.#world = world;
    this.#flags = flags;
    this.#shards = shards;
    this.#revision = list.revision;
    const asked = shards.find(({ id }) => id === list.shardId)?.nodes.at(0)?.name;
    const members = list.shards.flatMap((shard) => shard.members);
    this.#askedId = members.find(({ name }) => name === asked)?.id ?? null;
  }

  /** A session with each shard that owns slots, or with every shard. @throws CliError if one is unreachable */
  all(includesEmpty = false): Promise<readonly Requester[]> {
    const owners = this.#shards.filter(({ slots }) => includesEmpty || slots.length > 0);
    return Promise.all(owners.map(({ id }) => this.sessionOf(id)));
  }

  /** Requests for one key run in their order: after one is redirected, so are the later ones. */
  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const replies: RespValue[] = [];
    let left = [...requests.keys()];
    for (let redirects = 0; left.length > 0; redirects++) {
      if (redirects > REDIRECTS_MAX) {
        throw new CliError(
          "refused",
          "the shards keep redirecting a key; see `ferrite shard list`",
        );
      }
      const byOwner = Map.groupBy(left, (at) => this.ownerOf(keyOfRequest(requests[at])));
      const askShard = async ([id, positions]: [number, number[]]): Promise<number[]> => {
        const session = await this.sessionOf(id);
        const { repeats } = session;
        const own = await session.ask(positions.map((at) => requests[at]));
        this.repeats += session.repeats - repeats;
        for (const [index, at] of positions.entries()) replies[at] = own[index];
        const moved = positions.filter((at) => isMoved(replies[at]));
        if (moved.length > 0) await this.awaitMove(session);
        return moved;
      };
      left = (await Promise.all(Array.from(byOwner, askShard))).flat();
    }
    return replies;
  }

  close(): void {
    for (const session of this.#sessions.values()) endSession(session);
  }

  /** The ID of the shard that has the key. */
  ownerOf(key: Uint8Array): number {
    const slot = slotOf(key);
    return this.#shards.find(({ slots }) => hasSlot(slots, slot))!.id;
  }

  /** Reads the slot map after a shard has refused a key. @throws CliError */
  async awaitMove(session: Requester): Promise<void> {
    await sleep(REDIRECT_DELAY_MS);
    await this.readMap(session);
  }

  async readMap(session: Requester): Promise<void> {
    const list = await readShardList(session);
    if (list === null || list.revision <= this.#revision) return;
    this.#revision = list.revision;
    this.#shards = shardsOf(list, this.#askedId, this.#flags);
  }

  sessionOf(id: number): Promise<RetryingSession> {
    const find = (): FoundShard | undefined => this.#shards.find((shard) => shard.id === id);
    return this.#sessions.getOrInsertComputed(id, () => {
      const known = find()!;
      return retrying(this.#world, () => openShardSession(this.#world, find() ?? known, BYTES));
    });
  }
}

function isMoved(reply: RespValue): boolean {
  return reply instanceof RespError && reply.text.startsWith("MOVED ");
}
