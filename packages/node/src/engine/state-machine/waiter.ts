import { DATABASES } from "@ferrite/storage";
import { nameIn } from "../commands/arguments/database.ts";
import type { WaitTarget } from "../commands/wait-queues.ts";
import { Argv } from "../resp/argv.ts";
import { readCommandRecord } from "./command-record.ts";

/** A blocked client, as recorded in the replicated state. */
export interface Waiter {
  /** IDs increase in log order. */
  readonly id: number;
  /** The client's node, as the 16 bytes of its UUID in a byte string. */
  readonly node: string;
  readonly userId: number;
  /** The ACL revision under which the request was last authorized. */
  readonly aclRevision: number;
  /** The command, in RESP. */
  readonly request: Buffer;
  readonly place: WaitTarget;
  readonly database: number;
  /** The keys, each combined with its database (`nameIn`), in request order. */
  readonly keys: readonly string[];
  /**
   * The time of the last entry from the client's node in which this waiter could have been served, or 0. It proves that
   * the node was alive then.
   */
  presentAtMs: number;
}

/** A client that is about to block. */
export type Newcomer = Omit<Waiter, "id" | "keys" | "presentAtMs">;

const argv = new Argv();

export function newWaiter(client: Newcomer, id: number, presentAtMs: number): Waiter {
  const { node, userId, aclRevision, request, place, database } = client;
  readCommandRecord(request, 0, request.length, argv);
  const keys: string[] = [];
  for (let at = 0; at < place.count; at++) {
    keys.push(nameIn(database, argv.latin1(place.first + at)));
  }
  return { id, node, userId, aclRevision, request, place, database, keys, presentAtMs };
}

/** The snapshot form of a waiter. */
export type WaiterRecord = readonly [
  id: number,
  node: string,
  userId: number,
  aclRevision: number,
  /** Byte string. */
  request: string,
  first: number,
  count: number,
  queue: string,
  presentAtMs: number,
  /** Omitted for database 0, the only one that older members know. */
  database?: number,
];

export function waiterRecord(waiter: Waiter): WaiterRecord {
  const { id, node, userId, aclRevision, request, place, presentAtMs, database } = waiter;
  const { first, count, queue } = place;
  const text = request.toString("latin1");
  const record = [id, node, userId, aclRevision, text, first, count, queue, presentAtMs] as const;
  return database === 0 ? record : [...record, database];
}

/** @throws TypeError if the record is malformed */
export function waiterOf(record: WaiterRecord): Waiter {
  const [id, node, userId, aclRevision, request, first, count, queue, presentAtMs] = record;
  const database = record[9] ?? 0;
  const numbers = [id, userId, aclRevision, first, count, presentAtMs, database];
  const isWhole =
    numbers.every((number) => Number.isSafeInteger(number) && number >= 0) && database < DATABASES;
  if (!isWhole || [node, request, queue].some((text) => typeof text !== "string")) {
    throw new TypeError("a client that waits is described by something else");
  }
  const place = { first, count, queue };
  const bytes = Buffer.from(request, "latin1");
  return newWaiter({ node, userId, aclRevision, request: bytes, place, database }, id, presentAtMs);
}
