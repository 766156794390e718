import { expect, it } from "vitest";
import { nameIn } from "../../../src/engine/commands/arguments/database.ts";
import { LIST_QUEUE } from "../../../src/engine/commands/wait-queues.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import {
  WAITING_BYTES_MAX,
  WaitingClients,
  type Newcomer,
} from "../../../src/engine/state-machine/waiting-clients.ts";

function client(node: string, ...keys: readonly string[]): Newcomer {
  return {
    node,
    userId: 0,
    aclRevision: 3,
    request: encodeRequest(["BLPOP", ...keys, "0"].map((word) => Buffer.from(word, "latin1"))),
    place: { first: 1, count: keys.length, queue: LIST_QUEUE },
    database: 0,
  };
}

function idsFor(clients: WaitingClients, key: string): number[] {
  const ids: number[] = [];
  const first = clients.queuesOf(key)?.get(LIST_QUEUE)?.first ?? null;
  for (let place = first; place !== null; place = place.next) ids.push(place.waiter.id);
  return ids;
}

it("blocked clients are queued for each of their keys in arrival order, until they are removed", () => {
  const clients = new WaitingClients();
  const first = clients.add(client("one", "a", "b", "a"))!;
  const second = clients.add(client("two", "b"))!;
  const third = clients.add(client("one", "b", "\xff\r\n"))!;
  expect([first.id, second.id, third.id]).toEqual([1, 2, 3]);
  expect([idsFor(clients, "a"), idsFor(clients, "b")]).toEqual([[1], [1, 2, 3]]);
  expect(idsFor(clients, "\xff\r\n")).toEqual([3]);
  expect([clients.countOf("one"), clients.countOf("two")]).toEqual([2, 1]);
  expect(clients.remove(first)).toEqual(["a", "b", "a"]);
  expect([idsFor(clients, "a"), idsFor(clients, "b")]).toEqual([[], [2, 3]]);
  clients.remove(second);
  clients.remove(third);
  expect([[...clients.keys()], [...clients.nodes()], clients.count]).toEqual([[], [], 0]);
  expect(clients.add(client("one", "a"))!.id).toBe(4);
});

it("blocked clients survive a snapshot, with their IDs", () => {
  const clients = new WaitingClients();
  expect(clients.record()).toBeNull();
  clients.remove(clients.add(client("one", "a"))!);
  clients.add(client("two", "a", "\xff"))!.presentAtMs = 17;
  clients.add({ ...client("two", "a"), database: 15 });
  const restored = new WaitingClients();
  restored.add(client("gone", "z"));
  restored.restore(clients.record());
  expect(restored.record()).toEqual(clients.record());
  expect(idsFor(restored, "\xff")).toEqual([2]);
  expect([idsFor(restored, "a"), idsFor(restored, nameIn(15, "a"))]).toEqual([[2], [3]]);
  expect(restored.add(client("one", "a"))!.id).toBe(4);
  const wrong = { lastId: 1, waiters: [[1, "node"]] } as never;
  expect(() => restored.restore(wrong)).toThrow(TypeError);
  clients.add({ ...client("two", "a"), database: 16 });
  expect(() => restored.restore(clients.record())).toThrow(TypeError);
});

it("a further blocked client is refused when the queued requests would exceed WAITING_BYTES_MAX", () => {
  const clients = new WaitingClients();
  const large = client("one", "k".repeat(WAITING_BYTES_MAX / 4));
  const taken = Array.from({ length: 5 }, () => clients.add(large));
  expect(taken.map((waiter) => waiter !== null)).toEqual([true, true, true, false, false]);
  clients.remove(taken[0]!);
  expect(clients.add(large)).not.toBeNull();
});
