/** `ferrite audit tail --follow`: what comes in the trails of all members, while these join, move and leave. */
import { setMaxListeners } from "node:events";
import type { NodeSession } from "../connection/node-session.ts";
import { withSession } from "../connection/operator-login.ts";
import { CliError } from "../errors.ts";
import { membersOf, readStatus, type Member } from "../status/members.ts";
import { pause } from "../stop-signal.ts";
import type { World } from "../world.ts";
import { hasRecord, readFollowing, readNewest } from "./read-records.ts";
import type { RecordView } from "./record-view.ts";

/** A node that can not be reached is asked again after this. */
const RETRY_DELAY_MS = 1000;

type Place = Pick<RecordView, "sequence" | "chain">;

const BEGINNING: Place = { sequence: 0, chain: "" };

export interface Following {
  readonly world: World;
  /** Those of the beginning. */
  readonly members: readonly Member[];
  readonly show: (record: RecordView) => void;
  readonly stop: AbortSignal;
}

export class FollowedTrails {
  readonly #following: Following;
  /** By name, as the last node has said that was asked. */
  #members: ReadonlyMap<string, Member> = new Map();
  /** By name, the last record that was shown; null: a member of the beginning that was not reached yet. */
  readonly #places = new Map<string, Place | null>();
  readonly #followed = new Set<string>();
  readonly #ended = Promise.withResolvers<void>();

  constructor(following: Following) {
    this.#following = following;
    // One for each member.
    setMaxListeners(0, following.stop);
  }

  /** Until the signal. @param shown by name, of the members that have answered */
  run(shown: ReadonlyMap<string, readonly RecordView[]>): Promise<void> {
    const { members } = this.#following;
    for (const { name } of members) this.#places.set(name, null);
    for (const [name, records] of shown) this.#places.set(name, records.at(-1) ?? BEGINNING);
    this.#take(members);
    return this.#ended.promise;
  }

  #take(members: readonly Member[]): void {
    // The address that a person has given may be the only one that leads there.
    const asReached = (member: Member): Member =>
      this.#following.members.find(
        ({ name, announced }) => name === member.name && announced === member.announced,
      ) ?? member;
    this.#members = new Map(members.map((member) => [member.name, asReached(member)]));
    for (const name of this.#members.keys()) {
      if (!this.#places.has(name)) this.#places.set(name, BEGINNING);
      if (!this.#followed.has(name)) this.#follow(name).catch(this.#ended.reject);
    }
  }

  /** A node that goes and comes back is gone on with where it was left, as far as it keeps its records. */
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
      let after = await this.#findPlace(session, name);
      // Well within the time that an answer may take.
      const waitMs = Math.max(1, Math.floor(flags.timeout / 2));
      let askAtMs = 0;
      while (!stop.aborted) {
        this.#places.set(name, after);
        // Over this connection: each login would be a record.
        if (performance.now() >= askAtMs) {
          askAtMs = performance.now() + waitMs / 2;
          const members = membersOf(await readStatus(session), flags);
          // Who does not know of itself is behind, or on its way out.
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

  async #findPlace(session: NodeSession, name: string): Promise<Place> {
    const newest = (await readNewest(session, 1)).at(-1) ?? BEGINNING;
    const after = this.#places.get(name) ?? newest;
    const isOtherChain = after !== BEGINNING && newest.chain !== after.chain;
    if (!isOtherChain || (await hasRecord(session, after))) return after;
    this.#following.world.complain(
      `ferrite: ${name} has started a new audit log; showing it from the beginning`,
    );
    return BEGINNING;
  }

  #show(name: string, record: RecordView, after: Place): void {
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
