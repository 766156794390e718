/**
 * Restores the original names of renamed commands (`rename-command`) before they enter the log, because every node must recognize them. All
 * other calls pass through.
 */
import { Argv } from "../../../engine/resp/argv.ts";
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { commandStart, readCommandRecord } from "../../../engine/state-machine/command-record.ts";
import {
  isTransaction,
  renameInTransaction,
} from "../../../engine/state-machine/transaction-record.ts";
import type { WritePath } from "../write-path.ts";

export class RenamedWrites implements WritePath {
  readonly #path: WritePath;
  readonly #ownNames: ReadonlyMap<string, string>;
  readonly #argv: Argv = new Argv();

  /** `ownNames` maps each lower-case new name to the original one. */
  constructor(path: WritePath, ownNames: ReadonlyMap<string, string>) {
    this.#path = path;
    this.#ownNames = ownNames;
  }

  submit(...request: Parameters<WritePath["submit"]>): string | null {
    const [buffer, start, end, client, userId] = request;
    const renamed = this.#renamed(buffer, start, end);
    if (renamed === null) return this.#path.submit(...request);
    return this.#path.submit(renamed, 0, renamed.length, client, userId);
  }

  submitBlocking(
    ...[request, ...details]: Parameters<WritePath["submitBlocking"]>
  ): ReturnType<WritePath["submitBlocking"]> {
    const buffer = this.#renamedRecord(request.buffer.subarray(request.start, request.end));
    return this.#path.submitBlocking({ buffer, start: 0, end: buffer.length }, ...details);
  }

  /** Returns the request with its original command name, or null if the command is not renamed. */
  #renamed(buffer: Buffer, start: number, end: number): Buffer | null {
    const argv = this.#argv;
    return readCommandRecord(buffer, start, end, argv) ? this.#renamedFrom(argv) : null;
  }

  submitRecord(...request: Parameters<WritePath["submitRecord"]>): string | null {
    const [buffer, start, end, client, userId] = request;
    const renamed = this.#renamedRecord(buffer.subarray(start, end));
    return this.#path.submitRecord(renamed, 0, renamed.length, client, userId);
  }

  /** Handles a transaction, or a command with a prefix such as its database number. */
  #renamedRecord(record: Buffer): Buffer {
    const { length } = record;
    if (isTransaction(record, 0, length)) {
      return renameInTransaction(record, (argv) => this.#renamedFrom(argv));
    }
    const start = commandStart(record, 0, length);
    const renamed = this.#renamed(record, start, length);
    return renamed === null ? record : Buffer.concat([record.subarray(0, start), renamed]);
  }

  #renamedFrom(argv: Argv): Buffer | null {
    const ownName = this.#ownNames.get(argv.latin1(0).toLowerCase());
    if (ownName === undefined) return null;
    const words: (string | Buffer)[] = [ownName];
    for (let index = 1; index < argv.count; index++) words.push(argv.bytes(index));
    return encodeRequest(words);
  }

  /** The record already has the original names. */
  readonly resubmit: WritePath["resubmit"] = (...args) => this.#path.resubmit(...args);
  readonly coldReads: WritePath["coldReads"] = () => this.#path.coldReads();
  readonly expectLongWrite: WritePath["expectLongWrite"] = () => this.#path.expectLongWrite();
  readonly shareBytes: WritePath["shareBytes"] = () => this.#path.shareBytes();
  readonly runBlocking: WritePath["runBlocking"] = (...args) => this.#path.runBlocking(...args);
  readonly confirmRead: WritePath["confirmRead"] = (...args) => this.#path.confirmRead(...args);
  readonly agreedTimeMs: WritePath["agreedTimeMs"] = () => this.#path.agreedTimeMs();
  readonly confirmTime: WritePath["confirmTime"] = (...args) => this.#path.confirmTime(...args);
  readonly isNewLeader: WritePath["isNewLeader"] = () => this.#path.isNewLeader();
  readonly mayReadNow: WritePath["mayReadNow"] = (...args) => this.#path.mayReadNow(...args);
  readonly runRead: WritePath["runRead"] = (...args) => this.#path.runRead(...args);
  readonly readRefusal: WritePath["readRefusal"] = () => this.#path.readRefusal();
}
