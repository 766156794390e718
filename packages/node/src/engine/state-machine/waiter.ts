import { DATABASES } from "@ferrite/storage";
import { nameIn } from "../commands/arguments/database.ts";
import type { WaitingPlace } from "../commands/waiting-line.ts";
import { Argv } from "../resp/argv.ts";
import { readCommandRecord } from "./command-record.ts";

/** A client that stands in line for keys: the same on every node. */
export interface Waiter {
  /** Counted up, in the order in which they came to the log. */
  readonly id: number;
  /** The node that has the client: the 16 bytes of its UUID as a byte string. */
  readonly node: string;
  readonly userId: number;
  /** Of the users, when they were looked at last for this request. */
  readonly aclRevision: number;
  /** The command, in RESP. */
  readonly request: Buffer;
  readonly place: WaitingPlace;
  /** In which its keys are. */
  readonly database: number;
  /** As `nameIn` names them, in the order of the request. */
  readonly keys: readonly string[];
  /** When its node was last heard of while somebody before it was not served yet, by the time of the log; 0: never. */
  presentAtMs: number;
}

/** What is known of a client that comes to wait. */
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

/** As written into a snapshot. */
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
  /** Absent: 0, the only one that older members know. */
  database?: number,
];

export function waiterRecord(waiter: Waiter): WaiterRecord {
  const { id, node, userId, aclRevision, request, place, presentAtMs, database } = waiter;
  const { first, count, queue } = place;
  const text = request.toString("latin1");
  const record = [id, node, userId, aclRevision, text, first, count, queue, presentAtMs] as const;
  return database === 0 ? record : [...record, database];
}

/** @throws TypeError when the record is none */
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
