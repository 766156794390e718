/**
 * Guards calls into the replica from links, timers and the disk. After an exception the replica's state is unknown, so
 * it is never called again and the node shuts down. An uncaught exception would kill the process, which may belong to
 * an embedding program.
 */
import type { LogWrite, LogWriter } from "@ferrite/storage";
import type { TransportEvents } from "../../../cluster/replica/transport.ts";

export class FailStop {
  readonly #onFailed: (error: Error) => void;
  #hasFailed = false;

  /** `onFailed` is called once, with the exception. */
  constructor(onFailed: (error: Error) => void) {
    this.#onFailed = onFailed;
  }

  /** Makes one call, unless an earlier one has thrown. */
  run(call: () => void): void {
    if (this.#hasFailed) return;
    try {
      call();
    } catch (error) {
      this.#hasFailed = true;
      this.#onFailed(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Guards the transport's events. */
  events(replica: TransportEvents): TransportEvents {
    return {
      onPayload: (from, payload, senderTimeMs) =>
        this.run(() => replica.onPayload(from, payload, senderTimeMs)),
      onConnected: (peer) => this.run(() => replica.onConnected(peer)),
      onDisconnected: (peer, reason) => this.run(() => replica.onDisconnected(peer, reason)),
    };
  }

  /** Guards the log writer's callbacks. */
  log(writer: LogWriter): LogWriter {
    return {
      submit: (write: LogWrite, onDurable) => writer.submit(write, () => this.run(onDurable)),
      keepVote: (hardState, onKept) => writer.keepVote(hardState, () => this.run(onKept)),
      reset: (position, onDurable) => writer.reset(position, () => this.run(onDurable)),
      compact: (index) => writer.compact(index),
      close: (onClosed) => writer.close(onClosed),
    };
  }
}
