/** Parses the options of XADD and XTRIM, and the ID of a new entry. */
import { StreamId, type StreamTrim } from "@ferrite/storage";
import type { KeyContext, WriteContext } from "../command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../error-texts.ts";
import { parseInteger } from "../arguments/integer.ts";
import { INVALID_ID, readId, readNewId } from "./parse-stream-id.ts";
import { FEATURE_LEVEL_MAX } from "../../feature-level.ts";
import { policyAt, type ReferencePolicy } from "./references.ts";
import { hasRedis8Options } from "../../replay/level-rules.ts";

export const TRIM_ARGUMENTS: string =
  "<strategy: MAXLEN | MINID@6.2.0> [operator: =(equal) | ~(approximately)] threshold " +
  "[LIMIT count:integer]@6.2.0";

/** The most rows that an approximate trim without LIMIT removes, which bounds its duration. */
const ROWS_TRIMMED = 100;
const LIMIT_DEFAULT = 10_000;
const LIMIT_MAX = 1_000_000;

const BOTH = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible";
const WITHOUT_STRATEGY =
  "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy";
const NO_STRATEGY = "ERR syntax error, XTRIM must be called with a trimming strategy";
const WITHOUT_TILDE = "ERR syntax error, LIMIT cannot be used without the special ~ option";

/** The longest producer ID, and the longest idempotent ID. */
export const IDEMPOTENT_ID_BYTES_MAX = 1024;

const LETTERS_MIN = 0x41;

type Request = Pick<KeyContext, "argv" | "keyspace" | "featureLevel"> &
  Pick<WriteContext, "importedAtMs">;

const newId = new StreamId();
const minId = new StreamId();

export class TrimOptions {
  /** The index of the argument at which parsing stopped. For XADD, it is the ID. */
  index = 2;
  makesStream = true;
  trim: StreamTrim | null = null;
  /** The new entry's ID, of which `given` says how much the client specified. All instances share this object. */
  readonly id: StreamId = newId;
  given: "nothing" | "time" | "id" = "nothing";
  policy: ReferencePolicy | null = null;
  /** The arguments with the producer of IDMP or IDMPAUTO, and with the ID of IDMP; 0 if there is none. */
  producer = 0;
  idempotentId = 0;
  readonly #context: Request;
  readonly #isAdding: boolean;
  #length: number | null = null;
  #minId: StreamId | null = null;
  #isApproximate = false;
  #limit: number | null = null;

  constructor(context: Request, isAdding: boolean) {
    this.#context = context;
    this.#isAdding = isAdding;
  }

  /** Returns an error text or null. */
  read(): string | null {
    const { argv, keyspace } = this.#context;
    let problem: string | null = null;
    while (problem === null && this.index < argv.count && !this.#isAtId()) {
      problem = this.#readOption();
    }
    problem ??= this.#readId() ?? this.#checkAll();
    if (problem !== null) return problem;
    if (this.#length !== null || this.#minId !== null) {
      this.trim = {
        lengthMax: this.#length ?? Infinity,
        minId: this.#minId,
        isApproximate: this.#isApproximate,
        limit: this.#limit ?? this.#defaultLimit(keyspace.limits.streamNodeEntriesMax),
      };
    }
    return null;
  }

  /** Returns an error text or null. */
  #readId(): string | null {
    const { argv } = this.#context;
    const { index } = this;
    if (!this.#isAdding || index >= argv.count || argv.isWord(index, "*")) return null;
    const given = readNewId(argv.buffer, argv.starts[index], argv.ends[index], this.id);
    this.given = given ?? "nothing";
    if (given === null) return INVALID_ID;
    return this.producer === 0 || this.#context.importedAtMs !== undefined
      ? null
      : "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs";
  }

  /** In XADD, the first argument that is not an option is the ID. */
  #isAtId(): boolean {
    if (!this.#isAdding) return false;
    const { argv } = this.#context;
    const { index } = this;
    // Fast path: options begin with a letter, and most calls have none.
    if (argv.buffer[argv.starts[index]] < LETTERS_MIN) return true;
    if (argv.isWord(index, "NOMKSTREAM")) return false;
    const hasMore = index + 1 < argv.count;
    if (
      hasMore &&
      (argv.isWord(index, "MAXLEN") || argv.isWord(index, "MINID") || argv.isWord(index, "LIMIT"))
    )
      return false;
    return this.#laterOption() === null;
  }

  /** The option of Redis 8 at the current argument, if there is one. */
  #laterOption(): ReferencePolicy | "IDMP" | "IDMPAUTO" | null {
    const { argv, featureLevel = FEATURE_LEVEL_MAX } = this.#context;
    const { index } = this;
    if (!hasRedis8Options(featureLevel)) return null;
    if (this.#isAdding && index + 2 < argv.count && argv.isWord(index, "IDMP")) return "IDMP";
    if (this.#isAdding && index + 1 < argv.count && argv.isWord(index, "IDMPAUTO"))
      return "IDMPAUTO";
    return this.policy === null ? policyAt(argv, index) : null;
  }

  #readProducer(option: "IDMP" | "IDMPAUTO"): string | null {
    if (this.producer !== 0) return "ERR syntax error, IDMP/IDMPAUTO specified multiple times";
    this.producer = ++this.index;
    if (option === "IDMP") this.idempotentId = this.producer + 1;
    for (const name of option === "IDMP" ? ["producer", "idempotent"] : ["producer"]) {
      const length = this.#context.argv.length(this.index++);
      if (length === 0) return `ERR syntax error, ${option} requires a non-empty ${name} ID`;
      if (length > IDEMPOTENT_ID_BYTES_MAX)
        return `ERR the ${name} ID is longer than ${IDEMPOTENT_ID_BYTES_MAX} bytes`;
    }
    return null;
  }

  /** Consumes one option. Returns an error text or null. */
  #readOption(): string | null {
    const { argv } = this.#context;
    const { index } = this;
    const hasMore = index + 1 < argv.count;
    if (hasMore && argv.isWord(index, "MAXLEN"))
      return this.#readStrategy(() => this.#readLength());
    if (hasMore && argv.isWord(index, "MINID")) return this.#readStrategy(() => this.#readMinId());
    if (hasMore && argv.isWord(index, "LIMIT")) return this.#readLimit();
    const later = this.#laterOption();
    if (later === "IDMP" || later === "IDMPAUTO") return this.#readProducer(later);
    if (later !== null) this.policy = later;
    else if (this.#isAdding) this.makesStream = false;
    else return SYNTAX_ERROR;
    this.index += 1;
    return null;
  }

  #readStrategy(readThreshold: () => string | null): string | null {
    const { argv } = this.#context;
    if (this.#length !== null || this.#minId !== null) return BOTH;
    this.index += 1;
    const hasMore = this.index + 1 < argv.count;
    this.#isApproximate = hasMore && argv.isWord(this.index, "~");
    if (this.#isApproximate || (hasMore && argv.isWord(this.index, "="))) this.index += 1;
    const problem = readThreshold();
    this.index += 1;
    return problem;
  }

  #readLength(): string | null {
    const length = this.#readInteger();
    if (length === null) return NOT_AN_INTEGER;
    this.#length = length;
    return length < 0 ? "ERR The MAXLEN argument must be >= 0." : null;
  }

  #readMinId(): string | null {
    const { argv } = this.#context;
    this.#minId = minId;
    const isId = readId(argv.buffer, argv.starts[this.index], argv.ends[this.index], minId);
    return isId ? null : INVALID_ID;
  }

  #readLimit(): string | null {
    this.index += 1;
    this.#limit = this.#readInteger();
    this.index += 1;
    if (this.#limit === null) return NOT_AN_INTEGER;
    return this.#limit < 0 ? "ERR The LIMIT argument must be >= 0." : null;
  }

  #readInteger(): number | null {
    const { argv } = this.#context;
    const value = parseInteger(argv.buffer, argv.starts[this.index], argv.ends[this.index]);
    return value === null ? null : Number(value);
  }

  #checkAll(): string | null {
    const hasStrategy = this.#length !== null || this.#minId !== null;
    if (!hasStrategy && this.#limit !== null && this.#limit > 0) return WITHOUT_STRATEGY;
    if (!hasStrategy && !this.#isAdding) return NO_STRATEGY;
    // Redis replicates an approximate trim as an exact one, and leaves its LIMIT in the command.
    if (this.#context.importedAtMs !== undefined && !this.#isApproximate) this.#limit = null;
    return this.#limit !== null && !this.#isApproximate ? WITHOUT_TILDE : null;
  }

  #defaultLimit(rowEntriesMax: number): number {
    if (!this.#isApproximate) return 0;
    return Math.min(rowEntriesMax * ROWS_TRIMMED || LIMIT_DEFAULT, LIMIT_MAX);
  }
}
