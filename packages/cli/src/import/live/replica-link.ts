/**
 * Redis' replication, from the side of a replica: a snapshot of all keys, then every write that comes behind it.
 *
 *   PSYNC ? -1                    we have nothing yet
 *   +FULLRESYNC id offset         the snapshot is being made; line feeds meanwhile
 *   $length, or $EOF:mark (40)    then the snapshot, as an RDB file, and behind it the mark
 *   *3 $3 SET ...                 writes, from `offset` on. The source wants to hear how far we are, or it hangs up
 */
import type { FileHandle } from "node:fs/promises";
import type { Socket } from "node:net";
import type { NodeSession } from "../../connection/node-session.ts";
import { encodeCommands, RespError } from "../../connection/resp-value.ts";
import { connectionProblem } from "../../connection/connection-problem.ts";
import { CliError } from "../../errors.ts";
import { ByteSource } from "../../rdb/byte-source.ts";

const LINE_BYTES_MAX = 1024;
const LINE_FEED = 0x0a;
const PIECE_BYTES = 256 * 1024;
const MARK_BYTES = 40;
/** Redis hangs up after a minute (repl-timeout). */
const ACKNOWLEDGE_INTERVAL_MS = 1000;
/** Of one write. Redis 7 takes so many words, and such of 512 MiB unless it is told otherwise. */
const WORDS_MAX: number = 2 ** 31 - 1;
const WORD_BYTES_MAX: number = 1024 * 1024 * 1024;
const HUNG_UP =
  "the source closed the replication link; check its log (if the write volume was too high, " +
  "raise its client-output-buffer-limit for replicas)";

/** Up to where the writes of a source are known. */
export interface ReplicaPlace {
  /** Of the history that the offset counts in. */
  readonly id: string;
  readonly offset: number;
}

export class ReplicaLink {
  readonly #where: string;
  readonly #socket: Socket;
  readonly #source: ByteSource;
  #id = "";
  #firstOffset = 0;
  #timer: NodeJS.Timeout | undefined;

  private constructor(where: string, socket: Socket) {
    this.#where = where;
    this.#socket = socket;
    this.#source = new ByteSource(endlessPieces(socket, where));
  }

  /**
   * From the beginning, with a snapshot, or from where another link ended.
   * @throws CliError refused for a server that takes no replicas, or has not kept what was written since then
   */
  static async open(session: NodeSession, from: ReplicaPlace | null = null): Promise<ReplicaLink> {
    const [reply] = await session.ask([["REPLCONF", "capa", "eof", "capa", "psync2"]]);
    if (reply instanceof RespError) throw takesNone(session.where, reply.text);
    const link = new ReplicaLink(session.where, session.handOver());
    try {
      await link.#begin(from);
      return link;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  /** Where another link can go on that has read as far as `offset`. */
  placeAt(offset: number): ReplicaPlace {
    return { id: this.#id, offset };
  }

  async #begin(from: ReplicaPlace | null): Promise<void> {
    const words = from === null ? ["?", "-1"] : [from.id, String(from.offset + 1)];
    this.#socket.write(encodeCommands([["PSYNC", ...words]]));
    const answer = await this.#line();
    const [, what, id, offset] =
      /^\+(FULLRESYNC|CONTINUE)(?: (\w+))?(?: (\d+))?$/.exec(answer) ?? [];
    if (what === undefined) throw takesNone(this.#where, answer.replace(/^-/, ""));
    if (from !== null && what === "FULLRESYNC") {
      const fix = "start over with an empty cluster";
      throw new CliError(
        "refused",
        `${this.#where} no longer has the writes made since the connection was lost: ${fix}`,
      );
    }
    this.#id = id ?? from?.id ?? "";
    this.#firstOffset = from?.offset ?? Number(offset);
    this.#source.beginAnew();
    if (from !== null) this.#acknowledgeRegularly();
  }

  /** How far into the source's writes we have read. */
  get offset(): number {
    return this.#firstOffset + this.#source.offset;
  }

  /** Writes the snapshot to `file`; `onBytes` hears how many there are. The writes come next. */
  async receiveSnapshot(file: FileHandle, onBytes: (count: number) => void): Promise<void> {
    const head = await this.#line();
    const mark = /^\$EOF:(.{40})$/.exec(head)?.[1];
    const length = /^\$(\d+)$/.exec(head)?.[1];
    this.#source.beginAnew();
    if (mark !== undefined) await this.#receiveUntil(Buffer.from(mark, "latin1"), file, onBytes);
    else if (length !== undefined) await this.#receive(Number(length), file, onBytes);
    else throw new CliError("refused", `${this.#where}: ${head}`);
    this.#source.beginAnew();
    this.#acknowledgeRegularly();
  }

  /** The next write, or another command of the source. */
  async nextCommand(): Promise<readonly Buffer[]> {
    const count = await this.#count("*", WORDS_MAX);
    const words: Buffer[] = [];
    for (let each = 0; each < count; each++) {
      const length = await this.#count("$", WORD_BYTES_MAX);
      words.push(await this.#source.take(length));
      await this.#source.skip(2);
    }
    return words;
  }

  /** Tells the source how far we are. */
  acknowledge(): void {
    this.#socket.write(encodeCommands([["REPLCONF", "ACK", String(this.offset)]]));
  }

  #acknowledgeRegularly(): void {
    this.#timer = setInterval(() => this.acknowledge(), ACKNOWLEDGE_INTERVAL_MS);
    this.acknowledge();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#socket.destroy();
  }

  async #receive(
    length: number,
    file: FileHandle,
    onBytes: (count: number) => void,
  ): Promise<void> {
    for (let left = length; left > 0;) {
      const piece = await this.#source.takeSome(Math.min(left, PIECE_BYTES));
      await file.write(piece);
      left -= piece.length;
      onBytes(length - left);
    }
  }

  /** Nothing follows the mark before we have answered, so it is at the end of what has come. */
  async #receiveUntil(
    mark: Buffer,
    file: FileHandle,
    onBytes: (count: number) => void,
  ): Promise<void> {
    let count = 0;
    let tail: Buffer = Buffer.alloc(0);
    while (!tail.equals(mark)) {
      const bytes = Buffer.concat([tail, await this.#source.takeSome(PIECE_BYTES)]);
      const end = Math.max(0, bytes.length - MARK_BYTES);
      await file.write(bytes.subarray(0, end));
      tail = bytes.subarray(end);
      onBytes((count += end));
    }
  }

  async #count(kind: string, max: number): Promise<number> {
    const line = await this.#line();
    const count = Number(line.slice(1));
    if (line.startsWith(kind) && /^\d{1,16}$/.test(line.slice(1)) && count <= max) return count;
    throw noReplication(this.#where);
  }

  /** Without its end. Empty ones only say that the source is alive. */
  async #line(): Promise<string> {
    const bytes: number[] = [];
    for (;;) {
      const byte = await this.#source.takeByte();
      if (byte !== LINE_FEED) bytes.push(byte);
      else if (bytes.length > 0) return Buffer.from(bytes).toString("latin1").replace(/\r$/, "");
      if (bytes.length > LINE_BYTES_MAX) {
        throw noReplication(this.#where);
      }
    }
  }
}

/** Not "unreachable": the same would come over the next connection. */
function noReplication(where: string): CliError {
  return new CliError("refused", `${where}: the data received is not a replication stream`);
}

function takesNone(where: string, answer: string): CliError {
  const text = answer.replace(/^ERR /, "").trim();
  const fix = "`--scan` copies key by key, but may miss concurrent writes";
  return new CliError("refused", `${where} does not accept replicas (${text}): ${fix}`);
}

/** A source has no last write: when its bytes end, something went wrong. */
async function* endlessPieces(socket: Socket, where: string): AsyncGenerator<Buffer> {
  try {
    yield* socket as AsyncIterable<Buffer>;
  } catch (error) {
    throw new CliError("unreachable", `${where}: ${connectionProblem(error)}`, { cause: error });
  }
  throw new CliError("unreachable", `${where}: ${HUNG_UP}`);
}
