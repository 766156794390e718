import { expect, test } from "vitest";
import { KeyEvent } from "../../../src/engine/commands/key-event.ts";
import { KeyEvents, type KeyListener } from "../../../src/server/redis/key-events.ts";

test("each listener is notified of key changes until it is removed", () => {
  const keyEvents = new KeyEvents();
  const received: string[] = [];
  const bytes = Buffer.from("a key");
  const listener = (name: string): KeyListener => ({
    keyChanged: (buffer, start, end, _kind, database) => {
      received.push(`${name} ${database}:${Buffer.from(buffer).toString("latin1", start, end)}`);
    },
    keyEvent: (_buffer, _start, _end, kind, event, database) =>
      received.push(`${name} ${kind} ${event} ${database}`),
    allChanged: (database) => received.push(`${name} all of ${database}`),
    stateReplaced: () => received.push(`${name} replaced`),
  });
  const first = listener("first");
  const second = listener("second");
  expect(keyEvents.listens).toBe(false);
  keyEvents.listen(first);
  keyEvents.listen(second);
  keyEvents.listen(first);
  keyEvents.keyChanged(bytes, 2, 5, KeyEvent.String, 3);
  keyEvents.keyEvent(bytes, 2, 5, KeyEvent.String, "set", 3);
  keyEvents.leave(first);
  expect(keyEvents.listens).toBe(true);
  keyEvents.allChanged(7);
  keyEvents.stateReplaced();
  keyEvents.leave(second);
  expect(keyEvents.listens).toBe(false);
  expect(received).toEqual([
    "first 3:key",
    "second 3:key",
    "first 2 set 3",
    "second 2 set 3",
    "second all of 7",
    "second replaced",
  ]);
});

test("removing a listener during a notification does not make other listeners miss the notification", () => {
  const keyEvents = new KeyEvents();
  let received = 0;
  const leaving: KeyListener = {
    keyChanged: () => undefined,
    keyEvent: () => undefined,
    allChanged: () => keyEvents.leave(leaving),
    stateReplaced: () => undefined,
  };
  keyEvents.listen(leaving);
  keyEvents.listen({ ...leaving, allChanged: () => received++ });
  keyEvents.allChanged(null);
  expect(received).toBe(1);
});
