/**
 * A `RestoredValue` that first collects the members of a set, sorted set or hash, so that a large one can be built a
 * page at a time.
 */
import type { MemberList } from "@ferrite/storage";
import { checkDeadline, checkNew, RestoredValue } from "./restored-value.ts";
import { wholeOf } from "../arguments/argument-range.ts";
import { SEEK_NS } from "../costs.ts";
import { MEMBER_BYTES } from "../combination-costs.ts";
import { deadlineNs } from "../element-expiry/element-kind.ts";

/** Stores the collected members as one type. */
interface CollectionBuilder {
  /** Builds the value in bulk. Returns false if there are too few members for that. */
  build(): boolean;
  /** The fallback: creates the value, which then receives the members through `add`. */
  begin(): void;
  add(member: MemberList): void;
}

export class BuiltValue extends RestoredValue {
  readonly #members: MemberList = this.keyspace.sets.memberList();
  #builder: CollectionBuilder | null = null;

  override end(): boolean {
    const members = this.#members;
    if (this.#builder !== null) {
      if (this.#builder.build()) return true;
      this.#builder.begin();
      for (let place = 0; place < members.count; place++) this.#builder.add(members.seek(place));
    }
    return super.end();
  }

  override set(): void {
    this.#builder = {
      build: () => this.keyspace.sets.build(this.key, this.#members, this.nowMs),
      begin: () => super.set(),
      add: (member) => this.putMember(member, member.score),
    };
  }

  override member(member: Buffer, expireAtMs: number): void {
    this.budget?.require(SEEK_NS / 2, MEMBER_BYTES + 3 * member.length);
    if (expireAtMs !== 0) this.budget?.require(deadlineNs(this.key.end - this.key.start), 0);
    checkDeadline(expireAtMs);
    checkNew(this.#members.add(wholeOf(member), expireAtMs));
  }

  override sortedSet(): void {
    this.#builder = {
      build: () => this.keyspace.sortedSets.build(this.key, this.#members, this.nowMs),
      begin: () => super.sortedSet(),
      add: (member) => this.putScored(member, member.score),
    };
  }

  override scored(member: Buffer, score: number): void {
    this.budget?.require(SEEK_NS, MEMBER_BYTES + 4 * member.length);
    checkNew(this.#members.add(wholeOf(member), score));
  }

  override hash(): void {
    this.#builder = {
      build: () => this.keyspace.hashes.build(this.key, this.#members, this.nowMs),
      begin: () => super.hash(),
      add: (field) => this.putField(field, field.value, field.score),
    };
  }

  override field(name: Buffer, value: Buffer, expireAtMs: number): void {
    this.budget?.require(SEEK_NS, MEMBER_BYTES + 3 * (name.length + value.length));
    checkDeadline(expireAtMs);
    checkNew(this.#members.add(wholeOf(name), expireAtMs));
    this.#members.addValue(wholeOf(value));
  }
}
