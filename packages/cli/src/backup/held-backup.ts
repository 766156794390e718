/** The client side of `FERRITE.BACKUP`: holds a snapshot of an unsharded cluster, or of each shard that owns slots, and reads it in parts. */
import {
  gather,
  readColdFacts,
  readShardFacts,
  readStateFacts,
  shardSetProblem,
  type BackupFacts,
  type ReadSegment,
  type ColdFacts,
  type ShardFacts,
  type StateFacts,
} from "@ferrite/node/backup";
import { unsupportedReply, type NodeSession } from "../connection/node-session.ts";
import { CliError, expected, nullOnFailure } from "../errors.ts";
import type { World } from "../world.ts";
import { setTimeout as sleep } from "node:timers/promises";
import {
  resolveFlags,
  memberFlags,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { openSession } from "../connection/operator-login.ts";
import { readShardList } from "../connection/shard-discovery.ts";
import { BackupSources } from "./backup-source.ts";
import { mapDecoder, type RespValue } from "../connection/resp-value.ts";

/** The node replies only after it has written a snapshot of all data. */
const HOLD_TIMEOUT_MS = 3_600_000;
/** Each attempt costs every shard a snapshot. */
const SET_ATTEMPTS_MAX = 4;
/** How long a backup waits for a rebalancing to end. */
const MOVES_WAIT_MS_MAX = 600_000;
const POLL_MS = 500;
/** A node releases a snapshot that has not been read for ten minutes. */
const KEEP_ALIVE_MS = 60_000;

type SlotMap = ShardFacts["record"]["map"];
type Shard = SlotMap["shards"][number];

export interface HeldPart {
  readonly session: NodeSession;
  readonly held: HeldBackup;
  readonly state: StateFacts;
  /** Null in an unsharded cluster. */
  readonly shard: ShardFacts | null;
  /** The whole snapshot. It can be read once. */
  readonly pieces: AsyncIterable<Buffer>;
  /** Null if the shard has never used tiering. */
  readonly cold: ColdFacts | null;
  readonly readSegment: ReadSegment;
}

export interface HoldRequest {
  readonly sources: BackupSources;
  /** Use the contacted node's local state, even without a leader. */
  readonly stale: boolean;
  /** The archived log of a shard that has no slots yet needs a backup too. */
  readonly withEmptyShards?: boolean;
}

/** Runs `work` with the parts in the order of their shards, and releases them afterwards. @throws CliError */
export async function withHeldParts<T>(
  world: World,
  { sources, stale, withEmptyShards = false }: HoldRequest,
  work: (parts: readonly HeldPart[]) => Promise<T>,
): Promise<T> {
  await using holder = new Holder(world, stale);
  const source = await sources.choose(stale);
  const part = await holder.hold(source);
  return await work(
    part.shard === null ? [part] : await holder.holdSet(part, source, withEmptyShards),
  );
}

class Holder {
  readonly #world: World;
  readonly #isStale: boolean;
  #held = new AsyncDisposableStack();

  constructor(world: World, isStale: boolean) {
    this.#world = world;
    this.#isStale = isStale;
  }

  async hold(flags: ConnectionFlags): Promise<HeldPart> {
    const patient = { ...flags, timeout: HOLD_TIMEOUT_MS };
    const session = await openSession(this.#world, patient, { encoding: "latin1" });
    this.#held.use(session);
    const held = await holdBackup(session, this.#isStale);
    this.#held.defer(() => releaseBackup(session, held.name));
    const rest = readHeldBackup(session, held);
    let head: Buffer = Buffer.alloc(0);
    let state: StateFacts | null = null;
    while (state === null) {
      const next = await rest.next();
      if (next.done === true)
        throw new CliError("unreachable", "the node sent an incomplete backup");
      head = Buffer.concat([head, next.value]);
      state = readStateFacts(head);
    }
    const shard = readShardFacts(head);
    const cold = readColdFacts(head);
    if (shard !== null || cold !== null) this.#held.use(keepAlive(session, held));
    const readSegment = heldSegmentReader(session, held);
    return { session, held, state, shard, cold, readSegment, pieces: startingWith(head, rest) };
  }

  /** The snapshot of the contacted node has the slot map, so the user needs no permission besides that for backups. */
  async holdSet(
    contacted: HeldPart,
    source: ConnectionFlags,
    withEmpty: boolean,
  ): Promise<readonly HeldPart[]> {
    let { map } = contacted.shard!.record;
    const own = map.shards
      .flatMap(({ members }) => members)
      .find(({ name }) => name === contacted.held.node);
    const first = { ...resolveFlags(source), announced: own?.clientAddress ?? "" };
    const flagsOf = (member: Shard["members"][number]): ConnectionFlags =>
      member.name === own?.name ? source : memberFlags(member, first);
    let given: HeldPart | null = contacted;
    for (let attempt = 1; ; attempt++) {
      const part = (shard: Shard): Promise<HeldPart> =>
        given?.shard?.record.id === shard.id
          ? Promise.resolve(given)
          : this.#holdShard(shard, shard.members.map(flagsOf));
      let problem: string | null = "slots are being moved";
      if (given === null || map.moves.length === 0) {
        const [firstShard, ...others] = map.shards;
        const wanted = others.filter(
          (shard) => shard.slots.length > 0 || (withEmpty && shard.clusterId !== null),
        );
        const parts = await allSettled(wanted.map(part));
        // The first shard comes last, so that it has every change of the map and the users that the other shards have
        // copied.
        parts.unshift(await part(firstShard));
        problem = shardSetProblem(parts.map(({ shard }) => shard!));
        if (problem === null) return parts;
        map = parts[0].shard!.record.map;
      }
      if (attempt === SET_ATTEMPTS_MAX) {
        throw new CliError("refused", `the shards' snapshots do not fit together: ${problem}`);
      }
      this.#world.complain(`ferrite: ${problem}; waiting to try again`);
      given = null;
      await this.#held.disposeAsync();
      this.#held = new AsyncDisposableStack();
      await this.#movesEnded(source);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#held.disposeAsync();
  }

  async #holdShard(shard: Shard, members: readonly ConnectionFlags[]): Promise<HeldPart> {
    const problems: string[] = [];
    for (const flags of members) {
      try {
        const part = await this.hold(
          await new BackupSources(this.#world, flags).choose(this.#isStale),
        );
        if (part.shard?.record.id === shard.id && part.held.clusterId === shard.clusterId)
          return part;
        problems.push(`${part.session.where} belongs to another group`);
      } catch (error) {
        if (!(error instanceof CliError) || error.code === "badArgument") throw error;
        problems.push(error.message);
      }
    }
    const reason = problems.length === 0 ? "it has not joined again" : problems.join("; ");
    throw new CliError("unreachable", `shard ${shard.id} cannot be read: ${reason}`);
  }

  /** Waits until no slots are moving. If the user may not list the shards, it only pauses once. */
  async #movesEnded(source: ConnectionFlags): Promise<void> {
    using session = await openSession(this.#world, source);
    for (const endMs = performance.now() + MOVES_WAIT_MS_MAX; performance.now() < endMs;) {
      await sleep(POLL_MS);
      const list = await readShardList(session).catch(nullOnFailure("refused"));
      if (list === null || list.moves.length === 0) return;
    }
    throw new CliError("refused", "slots are still being moved; try again when that has ended");
  }
}

/**
 * The parts are read one after the other, and a large segment takes long to store, so a waiting part must be kept
 * from expiring. A failure here surfaces when the part is read.
 */
export function keepAlive(session: NodeSession, { name }: HeldBackup): Disposable {
  const touch = (): void =>
    void session.ask([["FERRITE.BACKUP", "READ", name, "0", "1"]]).catch(() => undefined);
  return setInterval(touch, KEEP_ALIVE_MS);
}

/** Like `Promise.all`, but no snapshot is still being taken when it rejects. */
async function allSettled<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work);
  return await Promise.all(work);
}

async function* startingWith(head: Buffer, rest: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield head;
  yield* rest;
}

const PART_BYTES: number = 1024 * 1024;

export interface HeldBackup extends Pick<
  BackupFacts,
  "clusterId" | "node" | "index" | "term" | "sizeBytes" | "configuration"
> {
  /** The node's handle for the snapshot. */
  readonly name: string;
  readonly isEncryptedAtRest: boolean;
}

/** Releases the snapshot. A failure is ignored, because the node releases it by itself after a while. */
export async function releaseBackup(session: NodeSession, name: string): Promise<void> {
  await session.askOne("FERRITE.BACKUP", "END", name).catch(expected);
}

/** Updates the node's backup metric, or with an interval that of the archive. The backup is good even if this fails, so a failure is only a warning. */
export async function reportStored(
  world: World,
  session: NodeSession,
  name: string,
  intervalMs?: number,
): Promise<void> {
  const interval = intervalMs === undefined ? [] : [String(intervalMs)];
  const reply = await session.askOne("FERRITE.BACKUP", "STORED", name, ...interval).catch(expected);
  if (!(reply instanceof CliError)) return;
  world.complain(
    `warning: the backup is stored, but the node's metric does not show it: ${reply.message}`,
  );
}

/** The caller releases the snapshot with `releaseBackup`. @throws CliError refused, with the node's message */
export async function holdBackup(session: NodeSession, isStale: boolean): Promise<HeldBackup> {
  const words = isStale ? ["STALE"] : [];
  const reply = await session.askOne("FERRITE.BACKUP", "BEGIN", ...words, "SEGMENTS");
  const held = decodeHeld(reply);
  if (held === null) throw unsupportedReply(session);
  return held;
}

export const decodeHeld: (reply: RespValue) => HeldBackup | null = mapDecoder((fields) => {
  const [name, clusterId, configuration] = ["backup", "cluster_id", "configuration"].map((field) =>
    fields.text(field),
  );
  if (!name || !clusterId || !configuration) return null;
  return {
    name,
    clusterId,
    node: fields.text("node") ?? "",
    isEncryptedAtRest: fields.number("encrypted_at_rest") === 1,
    index: fields.number("index") ?? 0,
    term: fields.number("term") ?? 0,
    sizeBytes: fields.number("size_bytes") ?? 0,
    configuration: JSON.parse(configuration) as BackupFacts["configuration"],
  };
});

/** Fetches the next part while the caller processes the current one. The session must use latin1. */
export async function* readHeldBackup(
  session: NodeSession,
  { name, sizeBytes }: Pick<HeldBackup, "name" | "sizeBytes">,
  startBytes = 0,
): AsyncGenerator<Buffer> {
  const ask = (at: number): Promise<Buffer> | null =>
    at >= sizeBytes ? null : readPart(session, name, startBytes + at);
  let next = ask(0);
  for (let at = 0; next !== null;) {
    const part = await next;
    if (part.length === 0)
      throw new CliError("unreachable", `${session.where}: the backup is truncated`);
    at += part.length;
    next = ask(at);
    // The next await rethrows the error, unless the caller has stopped reading.
    next?.catch(() => undefined);
    yield part;
  }
}

export function heldSegmentReader(session: NodeSession, held: HeldBackup): ReadSegment {
  return ({ sizeBytes }, startBytes) => {
    const pieces = readHeldBackup(session, { ...held, sizeBytes }, held.sizeBytes + startBytes);
    return gather(pieces, sizeBytes);
  };
}

async function readPart(session: NodeSession, name: string, at: number): Promise<Buffer> {
  const reply = await session.askOne("FERRITE.BACKUP", "READ", name, `${at}`, `${PART_BYTES}`);
  if (typeof reply === "string") return Buffer.from(reply, "latin1");
  throw unsupportedReply(session);
}
