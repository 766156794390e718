/**
 * Puts back elements that were popped for disconnected clients. They return in reverse order, which restores a list's order, and at about
 * one portion per commit, so that other writes can interleave.
 */
import { Argv } from "../../../engine/resp/argv.ts";
import { readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import { encodeGiveBack } from "../../../engine/state-machine/waiting-service.ts";
import type { InternalOutcome } from "../context/internal-client.ts";
import { PORTION_BYTES_MAX, type TakenElements } from "./taken-elements.ts";
import { ReplicaPart } from "../context/context.ts";

/** How long elements wait for the pops of other disconnected clients. All connections of one process tend to close together. */
export const GIVE_BACK_GATHER_MS = 100;

/** These errors prove that the write is in no log. Other failures are not retried, as that could duplicate elements. */
const NOT_NOW = /^(CLUSTERDOWN|NOSPACE) /;

interface Portion {
  readonly of: TakenElements;
  readonly sizeBytes: number;
  /** Encodes the write that puts the portion back. The encoding is lazy and cached across retries. */
  encode(): Buffer;
}

export class ElementRequeue extends ReplicaPart {
  /** The unfinished blocking writes of disconnected clients. */
  readonly #abandoned = new Set<object>();
  /** In pop order. */
  readonly #owed: Portion[] = [];
  #inFlight = 0;
  /** In send order. They are retried at the next tick. */
  readonly #refused: Portion[] = [];
  #gatheredAtMs = 0;

  get isIdle(): boolean {
    return this.#owed.length === 0 && this.#refused.length === 0;
  }

  /** Whether elements may have been popped for disconnected clients. Only this node can put them back. */
  get mayOwe(): boolean {
    return this.#abandoned.size > 0 || this.#inFlight > 0 || !this.isIdle;
  }

  abandoned(write: object): void {
    this.#abandoned.add(write);
  }

  /** The write has finished, and `add` has received any elements that it was served. */
  over(write: object): void {
    this.#abandoned.delete(write);
    this.#send();
  }

  /** Whether the elements that `request` pops can be put back. */
  undoes(request: Buffer): boolean {
    return this.replica.ports.commands.lookupWrite(argvOf(request))?.waits?.giveBack !== undefined;
  }

  /** Queues the elements that `request` popped after its client had disconnected. */
  add(request: Buffer, taken: TakenElements, database: number): void {
    const { key } = taken;
    const argv = argvOf(request);
    const { waits } = this.replica.ports.commands.lookupWrite(argv)!;
    if (key === null || waits?.giveBack === undefined) return;
    if (this.isIdle) this.#gatheredAtMs = this.replica.monotonicMs() + GIVE_BACK_GATHER_MS;
    for (const portion of taken.takePortions()) {
      let bytes: Buffer | undefined;
      const encode = (): Buffer =>
        (bytes ??= encodeGiveBack(waits.giveBack!(argv, [key, ...wordsOf(portion)]), database));
      this.#owed.push({ of: taken, sizeBytes: portion.length, encode });
    }
  }

  tick(): void {
    if (this.isIdle || this.#inFlight > 0) return;
    while (this.#refused.length > 0) this.#owed.push(this.#refused.pop()!);
    this.#send();
  }

  #send(): void {
    if (this.#inFlight > 0) return;
    if (this.#abandoned.size > 0 && this.replica.monotonicMs() < this.#gatheredAtMs) return;
    let sentBytes = 0;
    while (this.#owed.length > 0 && this.#refused.length === 0 && sentBytes < PORTION_BYTES_MAX) {
      const portion = this.#owed.pop()!;
      sentBytes += portion.sizeBytes;
      this.#inFlight++;
      this.replica.propose(portion.encode(), (outcome) => this.#written(portion, outcome));
    }
  }

  #written(portion: Portion, outcome: InternalOutcome): void {
    this.#inFlight--;
    if (outcome.ok) {
      portion.of.missingPortions--;
      this.#send();
    } else if (NOT_NOW.test(outcome.errorText)) this.#refused.push(portion);
    else this.replica.ports.events.requeueFailed?.(outcome.errorText);
  }
}

function argvOf(request: Buffer): Argv {
  const argv = new Argv();
  readCommandRecord(request, 0, request.length, argv);
  return argv;
}

function wordsOf(request: Buffer): string[] {
  const argv = argvOf(request);
  return Array.from({ length: argv.count }, (_, at) => argv.latin1(at));
}
