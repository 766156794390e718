/** `ferrite audit tail --follow`: streams new audit records from all members, while members join, move and leave. */
import { setMaxListeners } from "node:events";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
import { membersOf, readStatus, type Member } from "../status/members.ts";
import { pause } from "../stop-signal.ts";
import type { World } from "../world.ts";
import { hasRecord, readFollowing, readNewest } from "./read-records.ts";
import type { RecordView } from "./record-view.ts";

/** The delay before an unreachable node is tried again. */
const RETRY_DELAY_MS = 1000;

type LogPosition = Pick<RecordView, "sequence" | "chain">;

const BEGINNING: LogPosition = { sequence: 0, chain: "" };

export interface Following {
  readonly world: World;
  /** The members at the start of the command. */
  readonly members: readonly Member[];
  readonly show: (record: RecordView) => void;
  readonly stop: AbortSignal;
}

export class AuditLogFollower {
  readonly #following: Following;
  /** By name, as reported by the most recently queried node. */
  #members: ReadonlyMap<string, Member> = new Map();
  /** The last record shown, by member name. Null for an initial member that has not been reached yet. */
  readonly #positions = new Map<string, LogPosition | null>();
  readonly #followed = new Set<string>();
  readonly #ended = Promise.withResolvers<void>();

  constructor(following: Following) {
    this.#following = following;
    // Each member adds a listener.
    setMaxListeners(0, following.stop);
  }

  /** Runs until the stop signal. @param shown the records already printed, by name of the members that replied */
  run(shown: ReadonlyMap<string, readonly RecordView[]>): Promise<void> {
    const { members } = this.#following;
    for (const { name } of members) this.#positions.set(name, null);
    for (const [name, records] of shown) this.#positions.set(name, records.at(-1) ?? BEGINNING);
    this.#take(members);
    return this.#ended.promise;
  }

  #take(members: readonly Member[]): void {
    // Keep the address that the user gave, because the announced one may be unreachable from here.
    const asReached = (member: Member): Member =>
      this.#following.members.find(
        ({ name, announced }) => name === member.name && announced === member.announced,
      ) ?? member;
    this.#members = new Map(members.map((member) => [member.name, asReached(member)]));
    for (const name of this.#members.keys()) {
      if (!this.#positions.has(name)) this.#positions.set(name, BEGINNING);
      if (!this.#followed.has(name)) this.#follow(name).catch(this.#ended.reject);
    }
  }

  /** After a reconnect, resumes at the last record shown, provided that the node still has its successors. */
  async #follow(name: string): Promise<void> {
    const { world, stop } = this.#following;
    this.#followed.add(name);
    let lastComplaint = "";
    while (!stop.aborted) {
      const member = this.#members.get(name);
      if (member === undefined) break;
      try {
        await withSession(world, member.flags, (session) => this.#read(session, member));
      } catch (error) {
        if (stop.aborted) break;
        if (!(error instanceof CliError)) throw error;
        if (error.message !== lastComplaint) world.complain(`ferrite: ${name}: ${error.message}`);
        lastComplaint = error.message;
        await pause(RETRY_DELAY_MS, stop);
      }
    }
    this.#followed.delete(name);
    if (this.#followed.size === 0) this.#ended.resolve();
  }

  async #read(session: NodeSession, { name, flags }: Member): Promise<void> {
    const { stop } = this.#following;
    const close = (): void => session.close();
    stop.addEventListener("abort", close, { once: true });
    try {
      let after = await this.#findPosition(session, name);
      // The long poll must end well before the reply timeout.
      const waitMs = Math.max(1, Math.floor(flags.timeout / 2));
      let askAtMs = 0;
      while (!stop.aborted) {
        this.#positions.set(name, after);
        // Refresh the members over this connection, because each new login would add an audit record.
        if (performance.now() >= askAtMs) {
          askAtMs = performance.now() + waitMs / 2;
          const members = membersOf(await readStatus(session), flags);
          // A node that does not list itself is lagging or being removed.
          if (members.some((member) => member.name === name)) this.#take(members);
        }
        for (const record of await readFollowing(session, after.sequence, waitMs)) {
          this.#show(name, record, after);
          after = record;
        }
      }
    } finally {
      stop.removeEventListener("abort", close);
    }
  }

  async #findPosition(session: NodeSession, name: string): Promise<LogPosition> {
    const newest = (await readNewest(session, 1)).at(-1) ?? BEGINNING;
    const after = this.#positions.get(name) ?? newest;
    const isOtherChain = after !== BEGINNING && newest.chain !== after.chain;
    if (!isOtherChain || (await hasRecord(session, after))) return after;
    this.#following.world.complain(
      `ferrite: ${name} has started a new audit log; showing it from the beginning`,
    );
    return BEGINNING;
  }

  #show(name: string, record: RecordView, after: LogPosition): void {
    const missed = record.sequence - after.sequence - 1;
    if (missed > 0 && record.chain === after.chain) {
      this.#following.world.complain(
        `ferrite: ${name}: ${missed} records before ${record.sequence} were deleted before they ` +
          "could be read (audit-keep-files)",
      );
    }
    this.#following.show(record);
  }
}
