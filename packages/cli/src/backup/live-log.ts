/** The client side of `FERRITE.BACKUP` for logs: finds the Raft groups of a running cluster, and reads what their members still hold. */
import {
  entriesOf,
  foundedState,
  loadSnapshot,
  type BackupHeader,
  type Entry,
} from "@ferrite/node/backup";
import {
  memberFlags,
  resolveFlags,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { unsupportedReply, type NodeSession } from "../connection/node-session.ts";
import { BYTES, openSession } from "../connection/operator-login.ts";
import { mapDecoder, type Decoded } from "../connection/resp-value.ts";
import { CliError, expected } from "../errors.ts";
import { pause } from "../stop-signal.ts";
import type { World } from "../world.ts";
import type { Base } from "./archive.ts";
import {
  decodeHeld,
  heldSegmentReader,
  keepAlive,
  readHeldBackup,
  releaseBackup,
} from "./held-backup.ts";

/** An election, or the restart of a node, takes less than this. */
const OUTAGE_MS_MAX = 30_000;
const RETRY_MS = 250;

interface LaidOutMember {
  readonly id: string;
  readonly name: string;
  readonly clientAddress: string;
  readonly tlsAddress?: string | null;
}

interface Layout {
  readonly founders: BackupHeader["founders"];
  readonly members: readonly LaidOutMember[];
  /** That of the slot map. */
  readonly revision: number;
  /** Empty in an unsharded cluster. */
  readonly shards: readonly {
    readonly id: number;
    readonly clusterId: string | null;
    readonly members: readonly LaidOutMember[];
  }[];
}

/** A node of release 0.4.0 sends no layout, and lets only an unsharded cluster be followed. */
const NO_LAYOUT: Layout = { founders: undefined, members: [], revision: 0, shards: [] };

export type Position = Decoded<typeof decodePosition>;

const decodePosition = mapDecoder((fields) => {
  const [clusterId, node, layoutText] = ["cluster_id", "node", "layout"].map((name) =>
    fields.text(name),
  );
  if (!clusterId || !node) return null;
  const layout = layoutText === null ? NO_LAYOUT : (JSON.parse(layoutText) as Layout);
  const shardId = fields.number("shard_id") ?? 0;
  return {
    ...layout,
    /** After FOLLOW, the node's handle for this reader. */
    name: fields.text("backup") ?? "",
    clusterId,
    /** The ID of the first shard, after which the files of all shards are named. */
    firstClusterId: (shardId === 0 ? null : layout.shards[0].clusterId) ?? clusterId,
    shardId,
    node,
    index: fields.number("index") ?? 0,
    snapshotIndex: fields.number("snapshot_index") ?? 0,
    timeMs: fields.number("time_ms") ?? 0,
    isEncryptedAtRest: fields.number("encrypted_at_rest") === 1,
  };
});

/** The words are FOLLOW, or POSITION with its options. @throws CliError */
export async function askPosition(
  session: NodeSession,
  ...words: readonly string[]
): Promise<Position> {
  const position = decodePosition(await session.askOne("FERRITE.BACKUP", ...words));
  if (position === null) throw unsupportedReply(session);
  return position;
}

/** Returns null if the node has discarded the entries after `after`. The session must use latin1. @throws CliError */
export async function readLog(
  session: NodeSession,
  name: string,
  after: number,
): Promise<Buffer | null> {
  const reply = await session.askOne("FERRITE.BACKUP", "LOG", name, String(after));
  return typeof reply === "string" ? Buffer.from(reply, "latin1") : null;
}

export interface LiveGroup {
  readonly shardId: number;
  readonly clusterId: string;
  /** The node that was asked comes first. */
  readonly members: readonly ConnectionFlags[];
}

/** All groups that the node knows, which has sent `position` and was reached with `flags`. */
export function liveGroups(position: Position, flags: ConnectionFlags): readonly LiveGroup[] {
  const { shardId, clusterId, node } = position;
  const own = position.members.find(({ name }) => name === node);
  const first = { ...resolveFlags(flags), announced: own?.clientAddress ?? "" };
  const reach = (members: readonly LaidOutMember[]): ConnectionFlags[] =>
    members.filter(({ name }) => name !== node).map((member) => memberFlags(member, first));
  const others = position.shards.flatMap((shard) =>
    shard.id === shardId || shard.clusterId === null
      ? []
      : [{ shardId: shard.id, clusterId: shard.clusterId, members: reach(shard.members) }],
  );
  return [{ shardId, clusterId, members: [flags, ...reach(position.members)] }, ...others];
}

interface Reader {
  readonly flags: ConnectionFlags;
  readonly session: NodeSession;
  readonly followed: Position;
}

/** The log of one group. Each member that has been read keeps its log from there on, until this is closed. */
export class LiveLog {
  readonly group: LiveGroup;
  readonly #world: World;
  /** The member that has replied last comes first. */
  #members: readonly ConnectionFlags[];
  readonly #readers = new Map<ConnectionFlags, Reader>();
  readonly #cleanUp = new AsyncDisposableStack();
  #base: Promise<Base | null> | undefined;

  constructor(world: World, group: LiveGroup) {
    this.#world = world;
    this.group = group;
    this.#members = group.members;
  }

  /** The end of the log, with every acknowledged write, and the groups as they are now. @throws CliError */
  async position(): Promise<{
    readonly position: Position;
    readonly groups: readonly LiveGroup[];
  }> {
    const found = await this.#atAnyMember(async ({ session, flags }) => {
      const position = await askPosition(session, "POSITION");
      return { position, groups: liveGroups(position, flags) };
    });
    return found!;
  }

  /** The entries that follow `after`, of which the group must have some. Null if all members have discarded them. @throws CliError */
  entriesAfter(after: number): Promise<readonly Entry[] | null> {
    return this.#atAnyMember(async ({ session, followed }) => {
      const bytes = await readLog(session, followed.name, after);
      if (bytes?.length !== 0) return bytes && entriesOf(bytes, after + 1, "what the node sent");
      throw new CliError("refused", `${session.where} has not applied entry ${after + 1}`);
    });
  }

  /** The oldest state that a member has, together with the log after it. After a gap, it is one beyond `after`. @throws CliError */
  async base(after = -1): Promise<Base | null> {
    const known = await (this.#base ??= this.#findBase());
    if (known === null || known.index > after) return known;
    // A node may delete the log before its snapshot at any time.
    this.#base = this.#atAnyMember((reader) => this.#holdSnapshot(reader));
    return await this.#base;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanUp.disposeAsync();
  }

  async #findBase(): Promise<Base | null> {
    const snapshotIndexes = new Map<ConnectionFlags, number>();
    const founding = await this.#atAnyMember(
      async ({ session, followed, flags }): Promise<Base | null> => {
        const { name, clusterId, founders = [] } = followed;
        snapshotIndexes.set(flags, (await askPosition(session, "POSITION", "STALE")).snapshotIndex);
        if ((await readLog(session, name, 0)) === null) return null;
        return {
          index: 0,
          load: ({ segments }) => Promise.resolve(foundedState(clusterId, founders, segments)),
        };
      },
    );
    if (founding !== null) return founding;
    // The members take their snapshots in turn.
    const indexOf = (flags: ConnectionFlags): number =>
      snapshotIndexes.get(flags) ?? Number.MAX_VALUE;
    this.#members = this.#members.toSorted((one, other) => indexOf(one) - indexOf(other));
    return this.#atAnyMember((reader) => this.#holdSnapshot(reader));
  }

  async #holdSnapshot({ session, followed }: Reader): Promise<Base | null> {
    const held = decodeHeld(await session.askOne("FERRITE.BACKUP", "EXISTING"));
    if (held === null) return null;
    this.#cleanUp.defer(() => releaseBackup(session, held.name));
    this.#cleanUp.use(keepAlive(session, held));
    if ((await readLog(session, followed.name, held.index)) === null) return null;
    const load: Base["load"] = ({ segments, losses: { onLost, onInvalid } }) => {
      const state = {
        snapshot: readHeldBackup(session, held),
        readSegment: heldSegmentReader(session, held),
      };
      return loadSnapshot(held, state, { segments, onLost, onInvalid });
    };
    return { index: held.index, load };
  }

  /** The first result that is not null. While no member can be asked, it tries again. @throws CliError */
  async #atAnyMember<T>(ask: (reader: Reader) => Promise<T | null>): Promise<T | null> {
    for (const endMs = performance.now() + OUTAGE_MS_MAX; ; await pause(RETRY_MS)) {
      const errors: CliError[] = [];
      for (const flags of this.#members) {
        const result = await this.#readerAt(flags).then(ask).catch(expected);
        if (result instanceof CliError) {
          errors.push(result);
          if (isLost(result)) this.#readers.delete(flags);
        } else if (result !== null) {
          this.#members = [flags, ...this.#members.filter((other) => other !== flags)];
          return result;
        }
      }
      if (errors.length < this.#members.length) return null;
      if (performance.now() < endMs && errors.some(mayPass)) continue;
      const reasons = [...new Set(errors.map(({ message }) => message))].join("; ");
      throw new CliError(
        "unreachable",
        `the log of shard ${this.group.shardId} cannot be read: ${reasons}`,
      );
    }
  }

  async #readerAt(flags: ConnectionFlags): Promise<Reader> {
    const known = this.#readers.get(flags);
    if (known !== undefined) return known;
    const session = this.#cleanUp.use(await openSession(this.#world, flags, BYTES));
    const followed = await askPosition(session, "FOLLOW");
    this.#cleanUp.defer(() => releaseBackup(session, followed.name));
    if (followed.clusterId !== this.group.clusterId)
      throw new CliError("refused", `${session.where} belongs to another group`);
    return this.#readers.getOrInsert(flags, { flags, session, followed });
  }
}

/** Whether the connection has ended, or the node has forgotten its reader. */
function isLost({ code, message }: CliError): boolean {
  return code === "unreachable" || message.includes("no such backup");
}

function mayPass(error: CliError): boolean {
  return isLost(error) || /CLUSTERDOWN|LOADING|has not applied/.test(error.message);
}
