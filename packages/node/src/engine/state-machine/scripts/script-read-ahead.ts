/**
 * Finds the cold values that a script will need, so that it does not run once for each of them. After its first miss, the run is
 * certain to be discarded. It still continues: a command that lacks a value gets the reply that the same command gave last.
 */
import type { ColdPlace, KeyspaceApi } from "@ferrite/storage";
import type { RunnableCommand } from "../../commands/command.ts";
import { AWAITED_VALUES } from "../../commands/views/cold-keys.ts";
import type { LuaValue } from "../../lua/index.ts";
import type { Argv } from "../../resp/argv.ts";
import { announceMembers, forEachColdKey, NEEDED_BYTES_MAX } from "../needed-values.ts";
import type { LuaReply } from "./lua-reply.ts";
import { coldReadNs } from "../../commands/costs.ts";

/** A discarded run ends after this many commands in a row that lack nothing new, because a wrong reply may keep it in a loop. */
export const FRUITLESS_COMMANDS_MAX = 1024;
/** A command that lacks a value again counts as this many, because its made-up reply often leads to the same command. */
export const REPEATED_MISS_COMMANDS = 32;
/** When scripts read cold keys with consecutive numbers, as job queues do, up to this many further ones are read into the cache. */
export const NUMBERED_KEYS_AHEAD = 128;
/** The number of key prefixes whose numbers are followed. */
const SEQUENCES_MAX = 64;
const NUMBERED_KEY = /(?<!\d)\d{1,15}$/;
const NUMBERED_KEY_BYTES_MAX = 256;

export class ScriptReadAhead {
  hasMissed = false;
  readonly #keyspace: KeyspaceApi;
  readonly #answer: LuaReply;
  readonly #lastReplies = new Map<RunnableCommand, LuaValue>();
  /** By database and prefix, the number that was read last, and the highest that was read ahead. */
  readonly #sequences = new Map<string, { last: number; aheadTo: number }>();
  #fruitless = 0;
  /** The values that the run has missed, by segment and offset. */
  readonly #missed = new Set<string>();
  /** The last run has missed a value, so this one probably repeats it. */
  #isRepeated = false;

  constructor(keyspace: KeyspaceApi, answer: LuaReply) {
    this.#keyspace = keyspace;
    this.#answer = answer;
  }

  /** Runs one command of the script with `perform`, unless it lacks a value. */
  run(command: RunnableCommand, argv: Argv, perform: () => void): void {
    const { cold } = this.#keyspace;
    const answer = this.#answer;
    let lacking: ColdPlace | null = null;
    forEachColdKey(this.#keyspace, command, argv, (ref, index) => {
      const places = cold.firstPlaces(ref);
      if (places.length > 0 && argv.length(index) <= NUMBERED_KEY_BYTES_MAX)
        this.#follow(argv.latin1(index));
      for (const place of places) if (cold.segments.expect(place)) lacking ??= place;
    });
    if (this.#isRepeated) lacking ??= announceMembers(this.#keyspace, command, argv);
    // A write that is interrupted leaves the keyspace unusable until the rollback.
    let mayContinue = true;
    try {
      if (lacking !== null) cold.segments.readAt(lacking);
      mayContinue = command.kind === "read";
      perform();
    } catch (error) {
      if (error !== AWAITED_VALUES) throw error;
      this.hasMissed = true;
      const { segmentId, offsetBytes } = cold.segments.lastRead!;
      const isNew = this.#missed.size < this.#missed.add(`${segmentId} ${offsetBytes}`).size;
      this.#fruitless = isNew ? 0 : this.#fruitless + REPEATED_MISS_COMMANDS;
      if (this.#fruitless > FRUITLESS_COMMANDS_MAX) throw error;
      if (!mayContinue || !this.#lastReplies.has(command)) throw error;
      cold.segments.readOnward();
      answer.value = this.#lastReplies.get(command);
      answer.errorText = null;
      return;
    }
    if (answer.errorText === null) this.#lastReplies.set(command, answer.value);
    if (this.hasMissed && ++this.#fruitless > FRUITLESS_COMMANDS_MAX) throw AWAITED_VALUES;
  }

  /** The script has ended. */
  end(): void {
    this.#isRepeated = this.hasMissed;
    if (this.hasMissed) this.#missed.clear();
    this.hasMissed = false;
    this.#lastReplies.clear();
  }

  #follow(key: string): void {
    const digits = NUMBERED_KEY.exec(key)?.[0];
    if (digits === undefined) return;
    const keyspace = this.#keyspace;
    const prefix = key.slice(0, -digits.length);
    const name = `${keyspace.database} ${prefix}`;
    const number = Number(digits);
    const sequence = this.#sequences.get(name);
    if (sequence === undefined || Math.abs(number - sequence.last) > NUMBERED_KEYS_AHEAD) {
      if (this.#sequences.size >= SEQUENCES_MAX) this.#sequences.clear();
      this.#sequences.set(name, { last: number, aheadTo: number });
      return;
    }
    const isNext = number > sequence.last && number - sequence.last <= NUMBERED_KEYS_AHEAD / 16;
    sequence.last = number;
    // Reads that start together wake the thread pool once.
    if (!isNext || sequence.aheadTo - number > NUMBERED_KEYS_AHEAD / 2) return;
    const places: ColdPlace[] = [];
    const end = number + NUMBERED_KEYS_AHEAD;
    for (let next = Math.max(sequence.aheadTo, number) + 1; next <= end; next++) {
      const bytes = Buffer.from(prefix + String(next).padStart(digits.length, "0"), "latin1");
      const ref = keyspace.find(bytes, 0, bytes.length, 0);
      if (ref !== 0) places.push(...keyspace.cold.firstPlaces(ref));
    }
    sequence.aheadTo = end;
    keyspace.cold.segments.prefetch(places);
  }
}

// Charges a script for the cold keys whose reads may block the node: those beyond what it can wait for, and below feature level 12
// all that it has not declared. The price is the same whether or not this node has the value cached, because all nodes must agree.

/** The values that were read last stay in any node's cache up to this size, so reading them again is free. */
const PAID_BYTES_MAX = 256 * 1024;
/** The undeclared cold keys that a script reads free of charge from level 12, within `NEEDED_BYTES_MAX`. */
export const FREE_KEYS_MAX = 10_000;

/** In EVAL and FCALL, the first key follows the command name, the script and the number of keys. */
export const FIRST_KEY = 3;

export class ColdCharges {
  /** The cold keys that cost nothing. */
  readonly #free = new Set<string>();
  readonly #paid = new Set<string>();
  readonly #keyspace: KeyspaceApi;
  #paidBytes = 0;
  #freeKeysLeft: number;
  #freeBytesLeft: number;

  /** `argv` is the script's request. */
  constructor(keyspace: KeyspaceApi, argv: Argv, keyCount: number, mayWait: boolean) {
    this.#keyspace = keyspace;
    let bytes = 0;
    for (let index = FIRST_KEY; index < FIRST_KEY + keyCount; index++) {
      const ref = keyspace.find(argv.buffer, argv.starts[index], argv.ends[index], 0);
      if (ref === 0 || !keyspace.cold.isCold(ref)) continue;
      bytes += keyspace.valueLength(ref);
      if (bytes > NEEDED_BYTES_MAX && this.#free.size > 0) break;
      this.#free.add(`${keyspace.database} ${argv.latin1(index)}`);
    }
    this.#freeKeysLeft = mayWait ? FREE_KEYS_MAX : 0;
    this.#freeBytesLeft = NEEDED_BYTES_MAX - bytes;
  }

  workNs(command: RunnableCommand, argv: Argv): number {
    const keyspace = this.#keyspace;
    let workNs = 0;
    forEachColdKey(keyspace, command, argv, (ref, index) => {
      if (!keyspace.cold.isCold(ref)) return;
      const name = `${keyspace.database} ${argv.latin1(index)}`;
      if (this.#free.has(name) || this.#paid.has(name)) return;
      const bytes = keyspace.valueLength(ref);
      if (this.#freeKeysLeft > 0 && bytes <= this.#freeBytesLeft) {
        this.#freeKeysLeft--;
        this.#freeBytesLeft -= bytes;
        this.#free.add(name);
        return;
      }
      workNs += coldReadNs(bytes);
      if (bytes > PAID_BYTES_MAX) return;
      this.#paidBytes += bytes;
      if (this.#paidBytes > PAID_BYTES_MAX) {
        this.#paid.clear();
        this.#paidBytes = bytes;
      }
      this.#paid.add(name);
    });
    return workNs;
  }
}
