/** The production `LogWriter`. It passes writes to a dedicated worker thread, which reports when they are durable. */
import { MessageChannel, Worker, type MessagePort } from "node:worker_threads";
import type { Index, Term } from "@ferrite/raft";
import { checkAtRestKeys, type AtRestKeys } from "../encryption/file-envelope.ts";
import { NodeCallbackFileSystem } from "../files/callback-file-system.ts";
import { StorageError } from "../errors.ts";
import { piecesOf, putPiece, prepareWrite, putWrite } from "./write-codec.ts";
import { writeU64 } from "../little-endian.ts";
import { FileLogCursor } from "../log/log-cursor.ts";
import type { LogOptions } from "../log/log-options.ts";
import type { LogPosition } from "../log/log-recovery.ts";
import { LogRing, MessageKind, ringBytesDefault } from "./log-ring.ts";
import type { LogWorkerData, LogWorkerMessage } from "./log-worker.ts";
import type { UrgentRequest } from "./log-worker-loop.ts";
import { NodeFileSystem } from "../files/node-file-system.ts";
import type {
  KeyedLogWriter,
  LogCursor,
  LogWrite,
  LogWriterEvents,
  RecoveredLog,
  TermLookup,
  Vote,
} from "../ports.ts";
import { SegmentedLog } from "../log/segmented-log.ts";

export interface OpenLogOptions extends Omit<LogOptions, "randomSalt" | "randomBytes"> {
  /** Capacity of the shared ring buffer to the worker, a power of two; default 8 MiB. Writes beyond it wait in memory. */
  readonly ringBytes?: number;
}

/** A message to the worker. */
interface Request {
  readonly kind: MessageKind;
  readonly payloadBytes: number;
  /** Writes the payload into the ring. */
  readonly fill: (bytes: Uint8Array, at: number) => void;
  /** Called when the effect of the message is durable. */
  readonly onDone: () => void;
}

const nothing = (): void => undefined;

/**
 * Opens or creates the log in a directory, and starts its worker. Recovery runs on the calling thread, before the node serves requests.
 *
 * Rejects with a `StorageError` if the log cannot be created, or is corrupt or foreign. A corrupt or foreign log is left unchanged.
 */
export async function openLog(
  options: OpenLogOptions,
  events: LogWriterEvents,
): Promise<{ readonly writer: WorkerLogWriter; readonly recovered: RecoveredLog }> {
  const { ringBytes = ringBytesDefault, ...logOptions } = options;
  const { log, recovered } = SegmentedLog.open(new NodeFileSystem(), logOptions);
  const writer = new WorkerLogWriter(logOptions, log.suspend(), ringBytes, events);
  await writer.ready;
  return { writer, recovered };
}

/** The worker reads no old files, so it does not get the older keys. */
function keysForWriting<Keys extends AtRestKeys | null>(keys: Keys): Keys {
  return keys === null ? keys : { ...keys, older: [] };
}

export class WorkerLogWriter implements KeyedLogWriter {
  /** Updated by `useKeys`, so that cursors get the current keys. */
  #options: LogOptions;
  readonly #ring: LogRing;
  readonly #worker: Worker;
  readonly #transfers: MessagePort;
  readonly #urgent: MessagePort;
  /** The callbacks of pending votes and pings, which bypass the ring, by ID. */
  readonly #asked: Map<number, () => void> = new Map();
  #lastAsked = 0;
  readonly #events: LogWriterEvents;
  /** Settles when the worker has opened the log. */
  readonly ready: Promise<void>;
  #onReady: ((error: Error | null) => void) | null;
  /** The callbacks of messages in the ring, oldest first. `#nextDone` is the position of the oldest pending one. */
  #inRing: (() => void)[] = [];
  #nextDone = 0;
  #doneCount = 0;
  /** Requests that did not fit into the ring, oldest first. */
  readonly #waiting: Request[] = [];
  /** The callbacks of pending rolls (requests to start a new segment), oldest first. */
  #rolls: (() => void)[] = [];
  #rollsDone = 0;
  #state: "open" | "closing" | "ended" = "open";
  #onClosed: (() => void) | null = null;

  constructor(
    options: LogOptions,
    position: LogPosition,
    ringBytes: number,
    events: LogWriterEvents,
  ) {
    this.#events = events;
    this.#options = options;
    this.#ring = LogRing.create(ringBytes);
    const transfers = new MessageChannel();
    const urgent = new MessageChannel();
    this.#transfers = transfers.port1;
    this.#urgent = urgent.port1;
    const ready = Promise.withResolvers<void>();
    this.ready = ready.promise;
    this.#onReady = (error) => (error === null ? ready.resolve() : ready.reject(error));
    const data: LogWorkerData = {
      options: { ...options, encryption: keysForWriting(options.encryption ?? null) },
      position,
      ringMemory: this.#ring.memory,
      transfers: transfers.port2,
      urgent: urgent.port2,
    };
    // The worker's file has the same extension as this one: .ts when run from source, .js when run from the build.
    const file = import.meta.url.endsWith(".ts") ? "./log-worker.ts" : "./log-worker.js";
    this.#worker = new Worker(new URL(file, import.meta.url), {
      workerData: data,
      transferList: [transfers.port2, urgent.port2],
      execArgv: ["--disable-warning=ExperimentalWarning"],
      name: "ferrite-log",
    });
    this.#worker.on("message", (message: LogWorkerMessage) => this.#onMessage(message));
    this.#worker.on("error", (error: Error) => this.#fail(`The log's worker thread failed`, error));
    this.#worker.on("exit", () => this.#fail("The log's worker thread exited unexpectedly", null));
  }

  submit(write: LogWrite, onDurable: () => void): void {
    const prepared = prepareWrite(write);
    const { payloadBytesMax } = this.#ring;
    if (prepared.sizeBytes <= payloadBytesMax) {
      const fill: Request["fill"] = (bytes, at) => putWrite(prepared, bytes, at);
      this.#send(MessageKind.write, prepared.sizeBytes, fill, onDurable);
      return;
    }
    const pieces = piecesOf(prepared, payloadBytesMax);
    for (const piece of pieces) {
      const onDone = piece === pieces.at(-1) ? onDurable : nothing;
      this.#send(
        MessageKind.piece,
        piece.sizeBytes,
        (bytes, at) => putPiece(piece, bytes, at),
        onDone,
      );
    }
  }

  keepVote(vote: Vote, onKept: () => void): void {
    this.#ask(vote, onKept);
  }

  /**
   * Checks that the worker is responsive. It responds while it waits for disk space, but not while it is blocked in a
   * system call.
   */
  ping(onAnswer: () => void): void {
    this.#ask(null, onAnswer);
  }

  #ask(vote: Vote | null, onAnswer: () => void): void {
    if (this.#state !== "open") {
      return;
    }
    this.#lastAsked += 1;
    const request: UrgentRequest = { id: this.#lastAsked, vote };
    this.#asked.set(request.id, onAnswer);
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
    this.#urgent.postMessage(request);
    this.#ring.announceUrgent();
  }

  /** The cursor reads through the thread pool, so it does not delay the worker. */
  cursor(index: Index, termAt: TermLookup): LogCursor {
    const fileSystem = new NodeCallbackFileSystem();
    const files = { ...this.#options, fileSystem, keys: () => this.#options.encryption };
    return new FileLogCursor(files, index, termAt);
  }

  compact(index: Index): void {
    if (this.#state === "open") {
      this.#ring.requestCompaction(index);
    }
  }

  reset(position: { readonly index: Index; readonly term: Term }, onDurable: () => void): void {
    const fill: Request["fill"] = (bytes, at) => {
      writeU64(bytes, at, position.index);
      writeU64(bytes, at + 8, position.term);
    };
    this.#send(MessageKind.reset, 16, fill, onDurable);
  }

  useKeys(keys: AtRestKeys): void {
    checkAtRestKeys(keys);
    this.#options = { ...this.#options, encryption: keys };
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
    this.#send(MessageKind.useKeys, 0, () => this.#transfers.postMessage(keysForWriting(keys)));
  }

  roll(onRolled: () => void): void {
    this.#send(MessageKind.roll);
    this.#rolls.push(onRolled);
  }

  close(onClosed: () => void): void {
    if (this.#state === "ended") {
      onClosed();
      return;
    }
    this.#send(MessageKind.close);
    this.#ring.requestClose();
    this.#state = "closing";
    this.#onClosed = onClosed;
  }

  /** Kills the worker immediately, like a crash. Used by tests and by a shutdown that cannot wait. */
  async terminate(): Promise<void> {
    await this.#worker.terminate();
  }

  /** Puts a request into the ring, or queues it behind those that wait for space in the ring. */
  #send(
    kind: MessageKind,
    payloadBytes = 0,
    fill: Request["fill"] = nothing,
    onDone = nothing,
  ): void {
    if (this.#state === "closing") {
      throw new StorageError("closed", "The log was used after close");
    }
    if (this.#state === "ended") {
      // The log has closed or failed, and a failure was already reported. The request is dropped.
      return;
    }
    const request = { kind, payloadBytes, fill, onDone };
    if (this.#waiting.length > 0 || !this.#put(request)) {
      this.#waiting.push(request);
    }
  }

  /** False when the ring is full. */
  #put({ kind, payloadBytes, fill, onDone }: Request): boolean {
    const at = this.#ring.claim(kind, payloadBytes);
    if (at === -1) {
      return false;
    }
    fill(this.#ring.bytes, at);
    this.#inRing.push(onDone);
    this.#ring.publish(payloadBytes);
    return true;
  }

  #onMessage(message: LogWorkerMessage): void {
    switch (message.kind) {
      case "done":
        this.#runDone();
        return;
      case "ready":
        this.#onReady?.(null);
        this.#onReady = null;
        return;
      case "rolled":
        for (const onRolled of this.#rolls.splice(0, message.count - this.#rollsDone)) onRolled();
        this.#rollsDone = message.count;
        return;
      case "space":
        this.#events.onSpace(message.lacks);
        return;
      case "answered":
        this.#asked.get(message.id)?.();
        this.#asked.delete(message.id);
        return;
      case "closed":
        this.#end();
        this.#onClosed?.();
        return;
      case "failure":
        this.#fail(message.message, null, message.code);
        return;
    }
  }

  #runDone(): void {
    const done = this.#ring.takeDone();
    while (this.#doneCount !== done) {
      this.#doneCount = (this.#doneCount + 1) | 0;
      const onDone = this.#inRing[this.#nextDone];
      this.#nextDone += 1;
      onDone();
    }
    this.#inRing = this.#inRing.slice(this.#nextDone);
    this.#nextDone = 0;
    while (this.#waiting.length > 0 && this.#put(this.#waiting[0])) {
      this.#waiting.shift();
    }
  }

  #fail(what: string, cause: Error | null, code: StorageError["code"] = "deviceFailed"): void {
    if (this.#state === "ended") {
      return;
    }
    const error = new StorageError(code, what, cause === null ? {} : { cause });
    const onClosed = this.#onClosed;
    this.#end();
    if (this.#onReady === null) {
      this.#events.onFailure(error);
    } else {
      this.#onReady(error);
    }
    onClosed?.();
  }

  #end(): void {
    this.#state = "ended";
    this.#waiting.length = 0;
    this.#rolls.length = 0;
    this.#asked.clear();
    this.#transfers.close();
    this.#urgent.close();
  }
}
