/** A client that watches keys and runs transactions on one node, using the server's own classes. */
import type { Replica } from "../../../src/cluster/replica/replica.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { KeyEvents } from "../../../src/server/redis/key-events.ts";
import { Transaction, WatchedKeys } from "../../../src/server/redis/transaction.ts";
import type { Pending, TestNode } from "./cluster.ts";

const LIMITS = { transactionBytesMax: 1024 * 1024, watchedKeysMax: 1000 };
const DEFAULT_USER_ID = 0;

/** As in a server, all clients of a node share one `WatchedKeys`. */
const servers = new WeakMap<Replica, WatchedKeys>();

function watchedKeysOf({ replica }: TestNode): WatchedKeys {
  const known = servers.get(replica);
  if (known !== undefined) return known;
  const keyEvents = new KeyEvents();
  const keys = new WatchedKeys(keyEvents, replica);
  replica.machine.changes.changeListener = keyEvents;
  servers.set(replica, keys);
  return keys;
}

export class WatchingClient {
  readonly #node: TestNode;
  readonly #transaction: Transaction;

  constructor(node: TestNode) {
    this.#node = node;
    this.#transaction = new Transaction(watchedKeysOf(node), LIMITS);
  }

  /** Whether this node has seen a change of a watched key. */
  get hasWatchedKeyChanged(): boolean {
    return this.#transaction.hasWatchedKeyChanged;
  }

  watch(...keys: readonly string[]): void {
    for (const key of keys) this.#transaction.watch(Buffer.from(key), 0);
  }

  /** Each command is a line. The reply is nil at once if the node already knows that a watched key has changed. */
  execute(...commands: readonly string[]): Pending<string> {
    const transaction = this.#transaction;
    const pending: Pending<string> = { outcome: null, endedAtMs: 0 };
    if (transaction.hasWatchedKeyChanged) pending.outcome = "*-1\r\n";
    else this.#submit(commands, pending);
    transaction.discard();
    return pending;
  }

  #submit(commands: readonly string[], pending: Pending<string>): void {
    const { replica } = this.#node;
    const transaction = this.#transaction;
    const { revision } = replica.machine.users;
    for (const command of commands) {
      const request = encodeRequest(command.split(" "));
      transaction.add(request, 0, request.length, revision);
    }
    const length = transaction.write(replica.machine.changes.stamps.count, 0);
    const reply = new RespReply();
    const client = {
      replyForWrite: () => reply,
      writeApplied: () => void (pending.outcome = reply.takePending().toString()),
      writeFailed: (errorText: string) => void (pending.outcome = errorText),
    };
    const { bytes } = transaction;
    const refusal = replica.submitRecord(bytes, 0, length, client, DEFAULT_USER_ID);
    if (refusal !== null) pending.outcome = refusal;
  }
}
