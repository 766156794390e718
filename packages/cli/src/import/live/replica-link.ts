/**
 * The replica side of Redis replication: a snapshot of all keys, followed by every later write.
 *
 *   PSYNC ? -1                    requests a full synchronization
 *   +FULLRESYNC id offset         line feeds follow while the source creates the snapshot
 *   $length, or $EOF:mark (40)    precedes the RDB file; the mark is repeated after it
 *   *3 $3 SET ...                 the writes from `offset` on; the source disconnects without regular ACKs
 */
import type { Socket } from "node:net";
import { connectionProblem, type NodeSession } from "../../connection/node-session.ts";
import { encodeCommands, RespError } from "../../connection/resp-value.ts";
import { CliError } from "../../errors.ts";
import { ByteSource } from "../../rdb/byte-source.ts";

const LINE_BYTES_MAX = 1024;
const LINE_FEED = 0x0a;
const PIECE_BYTES = 256 * 1024;
const MARK_BYTES = 40;
/** Redis disconnects after a minute without one (`repl-timeout`). */
const ACKNOWLEDGE_INTERVAL_MS = 1000;
/** A primary sends a line feed every second while it prepares a snapshot. This is the default of `repl-timeout`. */
export const SNAPSHOT_SILENCE_MS = 60_000;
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
  /** The primary's replication ID, which is new after a failover. */
  id = "";
  /** The replication offset at which the commands begin. */
  offset = 0;
  /** If false, a snapshot precedes the commands. */
  isContinued = false;
  /** Whether the source is another Ferrite. */
  isFerrite = false;
  readonly #where: string;
  readonly #socket: Socket;
  readonly #source: ByteSource;
  #timer: NodeJS.Timeout | undefined;

  private constructor(where: string, socket: Socket) {
    this.#where = where;
    this.#socket = socket;
    socket.setTimeout(SNAPSHOT_SILENCE_MS, () => {
      socket.destroy(new Error(`no data within ${SNAPSHOT_SILENCE_MS} ms`));
    });
    this.#source = new ByteSource(endlessPieces(socket, where));
  }

  /**
   * Resumes at `from` if the server's backlog has that position, and otherwise starts a full synchronization.
   * @throws CliError refused if the server accepts no replicas
   */
  static async open(
    session: NodeSession,
    from: ReplicationPosition | null = null,
    isFerrite = false,
  ): Promise<ReplicaLink> {
    const [reply, , , allTypes] = await session.ask([
      ["REPLCONF", "capa", "eof", "capa", "psync2"],
      // The import works without these two, so a server may refuse them.
      // Sentinel ignores a replica with an invalid port. It would list the default, 0, as a replica that is down.
      ["REPLCONF", "listening-port", "-1"],
      // Valkey 9 drops the link of an older replica if its data needs the new RDB format.
      ["REPLCONF", "version", "9.0.0"],
      ...(isFerrite ? [["REPLCONF", "all-types", "1"]] : []),
    ]);
    if (reply instanceof RespError) throw refusesReplicas(session.where, reply.text);
    if (allTypes instanceof RespError) {
      const fix = "upgrade it to 0.5.0, or stop its writers and use `--scan`";
      throw new CliError("refused", `${session.where} would not replicate every type: ${fix}`);
    }
    const link = new ReplicaLink(session.where, session.handOver());
    link.isFerrite = isFerrite;
    try {
      await link.#begin(from);
      return link;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  async #begin(from: ReplicationPosition | null): Promise<void> {
    const words = from === null ? ["?", "-1"] : [from.id, String(from.offset + 1)];
    this.#socket.write(encodeCommands([["PSYNC", ...words]]));
    const answer = await this.#line();
    const [, what, id, offset] =
      /^\+(FULLRESYNC|CONTINUE)(?: (\w+))?(?: (\d+))?$/.exec(answer) ?? [];
    if (/^-(?:LOADING|NOMASTERLINK|BUSY)\b/.test(answer)) {
      throw new CliError("unreachable", `${this.#where}: ${answer.slice(1)}`);
    }
    if (what === undefined) throw refusesReplicas(this.#where, answer.replace(/^-/, ""));
    this.isContinued = from !== null && what === "CONTINUE";
    this.id = id ?? from?.id ?? "";
    this.offset = this.isContinued ? from!.offset : Number(offset);
    if (this.isContinued) this.#acknowledgeRegularly();
  }

  /** Passes the snapshot to `write`, piece by piece. */
  async receiveSnapshot(write: (piece: Buffer) => Promise<void>): Promise<void> {
    const head = await this.#line();
    const mark = /^\$EOF:(.{40})$/.exec(head)?.[1];
    const length = /^\$(\d+)$/.exec(head)?.[1];
    if (mark !== undefined) await this.#receiveUntil(Buffer.from(mark, "latin1"), write);
    else if (length !== undefined) await this.#receive(Number(length), write);
    else throw new CliError("refused", `${this.#where}: ${head}`);
    this.#acknowledgeRegularly();
  }

  /** The next bytes of the replication stream. */
  nextPiece(): Promise<Buffer> {
    return this.#source.takeSome(PIECE_BYTES);
  }

  /** The offset is always 0, so that WAIT does not count this link and FAILOVER does not choose it. */
  #acknowledge(): void {
    this.#socket.write(encodeCommands([["REPLCONF", "ACK", "0"]]));
  }

  #acknowledgeRegularly(): void {
    this.#socket.setTimeout(0);
    this.#timer = setInterval(() => this.#acknowledge(), ACKNOWLEDGE_INTERVAL_MS);
    this.#acknowledge();
  }

  close(): void {
    clearInterval(this.#timer);
    this.#socket.destroy();
  }

  async #receive(length: number, write: (piece: Buffer) => Promise<void>): Promise<void> {
    for (let left = length; left > 0;) {
      const piece = await this.#source.takeSome(Math.min(left, PIECE_BYTES));
      await write(piece);
      left -= piece.length;
    }
  }

  /** The source sends nothing after the mark until the first ACK, so the mark is at the end of the received bytes. */
  async #receiveUntil(mark: Buffer, write: (piece: Buffer) => Promise<void>): Promise<void> {
    let tail: Buffer = Buffer.alloc(0);
    while (!tail.equals(mark)) {
      const bytes = Buffer.concat([tail, await this.#source.takeSome(PIECE_BYTES)]);
      const end = Math.max(0, bytes.length - MARK_BYTES);
      await write(bytes.subarray(0, end));
      tail = bytes.subarray(end);
    }
  }

  /** Reads a line without its terminator. Empty lines are keep-alives and are skipped. */
  async #line(): Promise<string> {
    const bytes: number[] = [];
    for (;;) {
      const byte = await this.#source.parse(() => this.#source.takeByte());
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
