/**
 * The replica side of Redis replication: a snapshot of all keys, followed by every later write.
 *
 *   PSYNC ? -1                    requests a full synchronization
 *   +FULLRESYNC id offset         line feeds follow while the source creates the snapshot
 *   $length, or $EOF:mark (40)    precedes the RDB file; the mark is repeated after it
 *   *3 $3 SET ...                 the writes from `offset` on; the source disconnects without regular ACKs
 */
import { randomUUID } from "node:crypto";
import type { Socket } from "node:net";
import {
  connectionProblem,
  type NodeSession,
  type Requester,
} from "../../connection/node-session.ts";
import { encodeCommands, RespError } from "../../connection/resp-value.ts";
import { CliError } from "../../errors.ts";
import { ByteSource } from "../../rdb/byte-source.ts";
import { PIECE_BYTES } from "../keys.ts";
import { accepted, infoFields } from "../sessions.ts";

const LINE_BYTES_MAX = 1024;
const LINE_FEED = 0x0a;
const WORD_TAIL_BYTES = 8;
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

export interface LinkOptions {
  readonly from?: ReplicationPosition | null;
  readonly isFerrite?: boolean;
  /** The name of PSYNC at the source. */
  readonly psync?: string | undefined;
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
  /** The end of the previous piece, in which a word may have begun. */
  #tail = "";
  #isSlotMoving = false;
  #snapshotHead: string | null = null;
  /** What `findPosition` has read. */
  readonly #early: Buffer[] = [];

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
    { from = null, isFerrite = false, psync = "PSYNC" }: LinkOptions = {},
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
      await link.#begin(from, psync);
      return link;
    } catch (error) {
      link.close();
      throw error;
    }
  }

  async #begin(from: ReplicationPosition | null, psync: string): Promise<void> {
    const words = from === null ? ["?", "-1"] : [from.id, String(from.offset + 1)];
    this.#socket.write(encodeCommands([[psync, ...words]]));
    const answer = await this.#line();
    // Under another name, an unmodified Redis takes PSYNC for SYNC, and sends the snapshot at once.
    if (answer.startsWith("$")) return void (this.#snapshotHead = answer);
    const [, what, id, offset] =
      /^\+(FULLRESYNC|CONTINUE)(?: (\w+))?(?: (\d+))?$/.exec(answer) ?? [];
    if (/^-(?:LOADING|NOMASTERLINK|BUSY)\b/.test(answer)) {
      throw new CliError("unreachable", `${this.#where}: ${answer.slice(1)}`);
    }
    if (what === undefined)
      throw refusesReplicas(this.#where, answer.replace(/^-/, "").replaceAll(psync, "PSYNC"));
    this.isContinued = from !== null && what === "CONTINUE";
    this.id = id ?? from?.id ?? "";
    this.offset = this.isContinued ? from!.offset : Number(offset);
    if (this.isContinued) this.#acknowledgeRegularly();
  }

  async *snapshotPieces(): AsyncGenerator<Buffer> {
    const head = this.#snapshotHead ?? (await this.#line());
    const mark = /^\$EOF:(.{40})$/.exec(head)?.[1] ?? "";
    const length = /^\$(\d+)$/.exec(head)?.[1];
    if (mark === "" && length === undefined)
      throw new CliError("refused", `${this.#where}: ${head}`);
    for (let left = Number(length ?? 0); left > 0;) {
      const piece = await this.#source.takeSome(Math.min(left, PIECE_BYTES));
      left -= piece.length;
      yield piece;
    }
    // The source sends nothing after the mark until the first ACK, so the mark is at the end of the received bytes.
    for (let tail: Buffer = Buffer.alloc(0); tail.toString("latin1") !== mark;) {
      const bytes = Buffer.concat([tail, await this.#source.takeSome(PIECE_BYTES)]);
      tail = bytes.subarray(-mark.length);
      yield bytes.subarray(0, -mark.length);
    }
    this.#acknowledgeRegularly();
  }

  /** SYNC does not name the position of its snapshot. It follows from that of a message, which a primary replicates. @throws CliError */
  async findPosition(server: Requester): Promise<void> {
    if (this.#snapshotHead === null) return;
    const mark = randomUUID();
    const [published, info] = await server.ask([["PUBLISH", mark, mark], ["INFO"]]);
    accepted(server, "PUBLISH", published);
    const facts = infoFields(accepted(server, "INFO", info) as string);
    if (facts.get("role") !== "master" || facts.get("cluster_enabled") === "1")
      throw refusesReplicas(this.#where, "it takes the command for SYNC");
    const end = `${mark}\r\n$${mark.length}\r\n${mark}\r\n`;
    let [tail, streamBytes] = ["", 0];
    const late = new Error(
      `a published message was not replicated within ${SNAPSHOT_SILENCE_MS} ms`,
    );
    using _deadline = setTimeout(() => this.#socket.destroy(late), SNAPSHOT_SILENCE_MS);
    while (!tail.includes(end)) {
      const piece = await this.#source.takeSome(PIECE_BYTES);
      this.#early.push(piece);
      streamBytes += piece.length;
      tail = tail.slice(-end.length) + piece.toString("latin1");
    }
    const bytesAfter = tail.length - tail.indexOf(end) - end.length;
    this.id = facts.get("master_replid")!;
    this.offset = Number(facts.get("master_repl_offset")) - streamBytes + bytesAfter;
  }

  /** The next bytes of the replication stream. */
  async nextPiece(): Promise<Buffer> {
    return this.#early.shift() ?? this.#source.takeSome(PIECE_BYTES);
  }

  /** CLUSTER SETSLOT fails in Valkey unless every replica acknowledges it at once. `piece` ends at `offset`. */
  acknowledgeSlotMove(piece: Buffer, offset: number): void {
    const text = this.#tail + piece.toString("latin1").toLowerCase();
    const moveAt = text.lastIndexOf("\nsetslot\r");
    this.#tail = text.slice(-WORD_TAIL_BYTES);
    this.#isSlotMoving ||= moveAt >= 0;
    if (!this.#isSlotMoving || text.lastIndexOf("\ngetack\r") <= moveAt) return;
    this.#isSlotMoving = false;
    this.#acknowledge(offset);
  }

  /** The offset is otherwise 0, so that WAIT does not count this link and FAILOVER does not choose it. */
  #acknowledge(offset = 0): void {
    this.#socket.write(encodeCommands([["REPLCONF", "ACK", String(offset)]]));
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

  /** Reads a line without its terminator. Empty lines are keep-alives and are skipped. */
  async #line(): Promise<string> {
    const bytes: number[] = [];
    for (;;) {
      const byte = await this.#source.parse(() => this.#source.takeByte());
      if (byte !== LINE_FEED) bytes.push(byte);
      else if (bytes.length > 0) return Buffer.from(bytes).toString("latin1").replace(/\r$/, "");
      if (bytes.length <= LINE_BYTES_MAX) continue;
      // The code is not "unreachable", because a reconnect would receive the same data.
      throw new CliError(
        "refused",
        `${this.#where}: the data received is not a replication stream`,
      );
    }
  }
}

function refusesReplicas(where: string, answer: string): CliError {
  const text = answer.replace(/^ERR /, "").trim();
  const fix = "name a renamed PSYNC with `--psync-command`, or copy key by key with `--scan`";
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
