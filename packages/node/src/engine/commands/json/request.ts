/**
 * The request objects of the JSON commands. They meter access to arguments and documents, and apply a request's changes
 * atomically.
 */
import { ValueType } from "@ferrite/storage";
import { Editor } from "../../json/select.ts";
import {
  JsonError,
  parseJson,
  parsePath,
  printJson,
  selectValues,
  type JsonPath,
  type JsonValue,
} from "../../json/index.ts";
import {
  BYTES_PER_STEP,
  DOCUMENT_BYTES_MAX,
  PATH_BYTES_MAX,
  type Charge,
} from "../../json/limits.ts";
import { TOO_LARGE } from "../../json/parser.ts";
import { findPart, type DocumentPart } from "../../json/part.ts";
import { explainsJsonErrors, parsesJsonParts } from "../../replay/level-rules.ts";
import type { Argv } from "../../resp/argv.ts";
import { parseInteger } from "../arguments/integer.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR, WRONG_TYPE } from "../error-texts.ts";
import { KeyEvent } from "../key-event.ts";
import { findKey, findKeyToRead } from "../lookup.ts";
import { NameMap } from "../registry/name-map.ts";
import { Meter, storedText, storeText } from "./stored-document.ts";

/**
 * What a write declares for each byte that it parses and prints again. It is typical rather than an upper bound, and lets a
 * transaction be refused before it starts. The meter charges what exceeds it.
 */
export const DECLARED_BYTE_NS = 40;

/** Ends a command with this error reply, which includes the code word. */
export class Refusal extends Error {}

export const NO_SUCH_DOCUMENT = "ERR could not perform this operation on a key that doesn't exist";

const ROOT: JsonPath = parsePath(".");

export class JsonRequest<Context extends KeyContext = KeyContext> {
  readonly context: Context;
  readonly argv: Argv;
  readonly charge: Charge;
  protected readonly meter: Meter;

  constructor(context: Context) {
    this.context = context;
    this.argv = context.argv;
    this.meter = new Meter(context.budget);
    this.charge = this.meter.charge;
  }

  /** Refuses arguments from `index` on. */
  expectEnd(index: number): void {
    if (index >= this.argv.count) return;
    this.refuseUnsupported(index);
    throw new Refusal(SYNTAX_ERROR);
  }

  /** Refuses argument `index` if it is one of RedisJSON's options that Ferrite lacks. */
  refuseUnsupported(index: number): void {
    const option = ["FORMAT", "FPHA"].find((word) => this.argv.isWord(index, word));
    if (option !== undefined) throw new Refusal(`ERR the ${option} option is not supported`);
  }

  /** Parses the path at argument `index`. A missing argument means the legacy root. */
  path(index: number): JsonPath {
    if (index >= this.argv.count) return ROOT;
    // One byte beyond the limit is enough for the parser to refuse it.
    const text = this.argv.bytes(index).toString("latin1", 0, PATH_BYTES_MAX + 1);
    this.charge(10 + 6 * text.length, 64 * text.length);
    return parsePath(text);
  }

  json(index: number): JsonValue {
    return this.parse(this.argv.bytes(index));
  }

  integer(index: number, fallback = 0): number {
    const { buffer, starts, ends, count } = this.argv;
    const value = index < count ? parseInteger(buffer, starts[index], ends[index]) : fallback;
    if (value === null) throw new Refusal(NOT_AN_INTEGER);
    return Number(value);
  }

  /** The text of the key that is argument `index`, or null if there is no such key. */
  text(index: number): Buffer | null {
    return this.textOf(findKeyToRead(this.context, index));
  }

  parse(text: Buffer): JsonValue {
    return parseJson(text, this.charge, explainsJsonErrors(this.context.featureLevel));
  }

  /** The values that the path selects in a stored document. */
  select(text: Buffer, path: JsonPath): JsonValue[] {
    const { start, end, depth } = this.partOf(text, path, false);
    const rest = { ...path, segments: path.segments.slice(depth) };
    return selectValues(rest, this.parse(text.subarray(start, end)), this.charge);
  }

  /** Charges a refused command, which a script could otherwise repeat for free. Creating an error records a stack trace. */
  abandon(): void {
    this.charge(400);
    this.meter.flush();
  }

  /** Charges what is left. A write then stores its changes. */
  finish(): void {
    this.meter.flush();
  }

  protected partOf(text: Buffer, path: JsonPath, keepsParent: boolean): DocumentPart {
    return parsesJsonParts(this.context.featureLevel ?? Infinity)
      ? findPart(text, path, this.charge, keepsParent)
      : { start: 0, end: text.length, depth: 0 };
  }

  protected textOf(ref: number): Buffer | null {
    const { keyspace } = this.context;
    if (ref === 0) return null;
    if (keyspace.type(ref) !== ValueType.Json) throw new Refusal(WRONG_TYPE);
    return storedText(keyspace, ref);
  }
}

interface Change {
  readonly index: number;
  /** Null deletes the key. */
  text: Buffer | null;
}

export class JsonWrite extends JsonRequest<WriteContext> {
  readonly #event: string;
  readonly #changes: Change[] = [];
  readonly #changesByKey = new NameMap<Change>();

  constructor(context: WriteContext, event: string) {
    super(context);
    this.#event = event;
  }

  /** Includes the changes that this request has made so far. */
  override text(index: number): Buffer | null {
    const change = this.#changesByKey.get(this.argv.latin1(index));
    return change === undefined ? this.textOf(findKey(this.context, index)) : change.text;
  }

  override parse(text: Buffer): JsonValue {
    this.meter.credit(text.length * DECLARED_BYTE_NS);
    return super.parse(text);
  }

  /** Lets `change` edit what `path` selects in the document of a key, which must exist. See `findPart` for `keepsParent`. */
  edit<Result>(
    index: number,
    path: JsonPath,
    change: (editor: Editor) => Result,
    keepsParent = false,
  ): Result {
    const text = this.text(index);
    if (text === null) throw new Refusal(NO_SUCH_DOCUMENT);
    // The declared cost covers only the stored document, not what this request has made of it.
    if (this.#changesByKey.get(this.argv.latin1(index)) === undefined)
      this.meter.credit(text.length * DECLARED_BYTE_NS);
    const { start, end, depth } = this.partOf(text, path, keepsParent);
    const editor = new Editor(super.parse(text.subarray(start, end)), this.charge, depth);
    const result = change(editor);
    if (!editor.isChanged) return result;
    const part = printJson(editor.root, this.charge, depth);
    if (text.length - (end - start) + part.length > DOCUMENT_BYTES_MAX)
      throw new JsonError(TOO_LARGE);
    const parts = [text.subarray(0, start), part, text.subarray(end)];
    this.#putText(index, depth === 0 ? part : Buffer.concat(parts));
    return result;
  }

  put(index: number, root: JsonValue): void {
    this.#putText(index, printJson(root, this.charge));
  }

  delete(index: number): void {
    this.#record(index, null);
  }

  override finish(): void {
    super.finish();
    const { argv, keyspace, nowMs } = this.context;
    for (const { index, text } of this.#changes) {
      const key = { buffer: argv.buffer, start: argv.starts[index], end: argv.ends[index] };
      if (text === null) keyspace.remove(key.buffer, key.start, key.end, nowMs);
      else storeText(keyspace, key, text, nowMs);
      this.context.changed(index, KeyEvent.Module, this.#event);
    }
  }

  #putText(index: number, text: Buffer): void {
    this.charge(60 + text.length / BYTES_PER_STEP, 512 + text.length);
    this.#record(index, text);
  }

  #record(index: number, text: Buffer | null): void {
    const key = this.argv.latin1(index);
    const earlier = this.#changesByKey.get(key);
    if (earlier === undefined) {
      const change = { index, text };
      this.#changes.push(change);
      this.#changesByKey.set(key, change);
    } else {
      earlier.text = text;
    }
  }
}

/** The text of the error reply. Errors that are not about the request are thrown again. */
export function refusalText(error: unknown): string {
  if (error instanceof Refusal) return error.message;
  if (!(error instanceof JsonError)) throw error;
  return `ERR ${error.message}`;
}

export function missingPath({ text }: JsonPath, alternative = ""): Refusal {
  return new Refusal(`ERR Path '${text}' does not exist${alternative && ` or ${alternative}`}`);
}
