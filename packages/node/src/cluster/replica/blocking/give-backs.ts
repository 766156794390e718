/**
 * Puts back what was popped for clients that had left. What was taken last goes back first, so that a list has its order again; and
 * about a portion with each commit, so that other writes come between.
 */
import { Argv } from "../../../engine/resp/argv.ts";
import { readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import { encodeGiveBack } from "../../../engine/state-machine/waiting-writes.ts";
import type { WriteLookup } from "../../../engine/state-machine/write-client.ts";
import type { InternalOutcome } from "../internal-client.ts";
import { PORTION_BYTES_MAX, type TakenElements } from "./taken-elements.ts";

/** Elements wait so long for the pops of other clients that have left, as all of one process do together. */
export const GIVE_BACK_GATHER_MS = 100;

/** A write that was refused for these reasons is nowhere. What may be there already is not put there twice. */
const NOT_NOW = /^(CLUSTERDOWN|NOSPACE) /;

export interface GiveBackPorts {
  readonly commands: WriteLookup;
  monotonicMs(): number;
  /** Something is not known to be back, and is not tried again. */
  giveBackFailed(errorText: string): void;
}

type Write = (bytes: Buffer, done: (outcome: InternalOutcome) => void) => void;

interface Portion {
  readonly of: TakenElements;
  readonly sizeBytes: number;
  /** The write that puts it back: made when it has its turn, and once, however often it is refused. */
  encode(): Buffer;
}

export class GiveBacks {
  readonly #ports: GiveBackPorts;
  readonly #write: Write;
  /** Blocking writes whose clients have left, until they are over. */
  readonly #abandoned = new Set<object>();
  /** In the order in which they were taken. */
  readonly #owed: Portion[] = [];
  #onTheirWay = 0;
  /** In the order in which they were sent. They are tried again at a tick. */
  readonly #refused: Portion[] = [];
  #gatheredAtMs = 0;

  constructor(ports: GiveBackPorts, write: Write) {
    this.#ports = ports;
    this.#write = write;
  }

  get isIdle(): boolean {
    return this.#owed.length === 0 && this.#refused.length === 0;
  }

  /** Elements may have been taken for clients that have left, and only this node would put them back. */
  get mayOwe(): boolean {
    return this.#abandoned.size > 0 || this.#onTheirWay > 0 || !this.isIdle;
  }

  abandoned(write: object): void {
    this.#abandoned.add(write);
  }

  /** What it was given, if anything, has been added. */
  over(write: object): void {
    this.#abandoned.delete(write);
    this.#send();
  }

  /** Whether what `request` takes would go back. */
  undoes(request: Buffer): boolean {
    return this.#ports.commands.lookupWrite(argvOf(request))?.waits?.giveBack !== undefined;
  }

  /** Its client had left when `request` was served. */
  add(request: Buffer, taken: TakenElements, database: number): void {
    const { key } = taken;
    const argv = argvOf(request);
    const { waits } = this.#ports.commands.lookupWrite(argv)!;
    if (key === null || waits?.giveBack === undefined) return;
    if (this.isIdle) this.#gatheredAtMs = this.#ports.monotonicMs() + GIVE_BACK_GATHER_MS;
    for (const portion of taken.takePortions()) {
      let bytes: Buffer | undefined;
      const encode = (): Buffer =>
        (bytes ??= encodeGiveBack(waits.giveBack!(argv, [key, ...wordsOf(portion)]), database));
      this.#owed.push({ of: taken, sizeBytes: portion.length, encode });
    }
  }

  tick(): void {
    if (this.isIdle || this.#onTheirWay > 0) return;
    while (this.#refused.length > 0) this.#owed.push(this.#refused.pop()!);
    this.#send();
  }

  #send(): void {
    if (this.#onTheirWay > 0) return;
    if (this.#abandoned.size > 0 && this.#ports.monotonicMs() < this.#gatheredAtMs) return;
    let sentBytes = 0;
    while (this.#owed.length > 0 && this.#refused.length === 0 && sentBytes < PORTION_BYTES_MAX) {
      const portion = this.#owed.pop()!;
      sentBytes += portion.sizeBytes;
      this.#onTheirWay++;
      this.#write(portion.encode(), (outcome) => this.#written(portion, outcome));
    }
  }

  #written(portion: Portion, outcome: InternalOutcome): void {
    this.#onTheirWay--;
    if (outcome.ok) {
      portion.of.missingPortions--;
      this.#send();
    } else if (NOT_NOW.test(outcome.errorText)) this.#refused.push(portion);
    else this.#ports.giveBackFailed(outcome.errorText);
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
