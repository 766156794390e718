/**
 * The replica side of Redis replication: a snapshot of all keys, followed by every later write.
 *
 *   PSYNC ? -1                    requests a full synchronization
 *   +FULLRESYNC id offset         line feeds follow while the source creates the snapshot
 *   $length, or $EOF:mark (40)    precedes the RDB file; the mark is repeated after it
 *   *3 $3 SET ...                 the writes from `offset` on; the source disconnects without regular ACKs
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
/** Redis disconnects after a minute without one (`repl-timeout`). */
const ACKNOWLEDGE_INTERVAL_MS = 1000;
/** The limits for one command. Redis 7 accepts this many arguments, of 512 MiB each by default. */
const WORDS_MAX: number = 2 ** 31 - 1;
const WORD_BYTES_MAX: number = 1024 * 1024 * 1024;
const HUNG_UP =
  "the source closed the replication link; check its log (if the write volume was too high, " +
  "raise its client-output-buffer-limit for replicas)";

/** A position in the source's replication stream. */
export interface ReplicationPosition {
  /** The replication ID to which the offset belongs. */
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
   * Starts a full synchronization, or resumes at `from`.
   * @throws CliError refused if the server accepts no replicas, or its backlog no longer reaches `from`
   */
  static async open(
    session: NodeSession,
    from: ReplicationPosition | null = null,
  ): Promise<ReplicaLink> {
    const [reply] = await session.ask([["REPLCONF", "capa", "eof", "capa", "psync2"]]);
    if (reply instanceof RespError) throw refusesReplicas(session.where, reply.text);
    const link = new ReplicaLink(session.where, session.handOver());
    try {
      await link.#begin(from);
      return link;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  /** The position at which a new link can resume after `offset`. */
  positionAt(offset: number): ReplicationPosition {
    return { id: this.#id, offset };
  }

  async #begin(from: ReplicationPosition | null): Promise<void> {
    const words = from === null ? ["?", "-1"] : [from.id, String(from.offset + 1)];
    this.#socket.write(encodeCommands([["PSYNC", ...words]]));
    const answer = await this.#line();
    const [, what, id, offset] =
      /^\+(FULLRESYNC|CONTINUE)(?: (\w+))?(?: (\d+))?$/.exec(answer) ?? [];
    if (what === undefined) throw refusesReplicas(this.#where, answer.replace(/^-/, ""));
    if (from !== null && what === "FULLRESYNC") {
      const fix = "start over with an empty cluster";
      throw new CliError(
        "refused",
        `${this.#where} no longer has the writes made since the connection was lost: ${fix}`,
      );
    }
    this.#id = id ?? from?.id ?? "";
    this.#firstOffset = from?.offset ?? Number(offset);
    this.#source.resetPosition();
    if (from !== null) this.#acknowledgeRegularly();
  }

  /** The replication offset that has been read. */
  get offset(): number {
    return this.#firstOffset + this.#source.offset;
  }

  /** Writes the snapshot to `file`, and reports the running total to `onBytes`. */
  async receiveSnapshot(file: FileHandle, onBytes: (count: number) => void): Promise<void> {
    const head = await this.#line();
    const mark = /^\$EOF:(.{40})$/.exec(head)?.[1];
    const length = /^\$(\d+)$/.exec(head)?.[1];
    this.#source.resetPosition();
    if (mark !== undefined) await this.#receiveUntil(Buffer.from(mark, "latin1"), file, onBytes);
    else if (length !== undefined) await this.#receive(Number(length), file, onBytes);
    else throw new CliError("refused", `${this.#where}: ${head}`);
    this.#source.resetPosition();
    this.#acknowledgeRegularly();
  }

  /** The next command of the replication stream. */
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

  /** The source sends nothing after the mark until the first ACK, so the mark is at the end of the received bytes. */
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

  /** Reads a line without its terminator. Empty lines are keep-alives and are skipped. */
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

/** The code is not "unreachable", because a reconnect would receive the same data. */
function noReplication(where: string): CliError {
  return new CliError("refused", `${where}: the data received is not a replication stream`);
}

function refusesReplicas(where: string, answer: string): CliError {
  const text = answer.replace(/^ERR /, "").trim();
  const fix = "`--scan` copies key by key, but may miss concurrent writes";
  return new CliError("refused", `${where} does not accept replicas (${text}): ${fix}`);
}

/** The replication stream never ends, so its end is an error. */
async function* endlessPieces(socket: Socket, where: string): AsyncGenerator<Buffer> {
  try {
    yield* socket as AsyncIterable<Buffer>;
  } catch (error) {
    throw new CliError("unreachable", `${where}: ${connectionProblem(error)}`, { cause: error });
  }
  throw new CliError("unreachable", `${where}: ${HUNG_UP}`);
}
