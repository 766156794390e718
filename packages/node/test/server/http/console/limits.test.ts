/** What sessions and commands of the console may take, each limit crossed. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  COMMAND_TIMEOUT_MS,
  ConsoleClient,
} from "../../../../src/server/http/console/inner-client.ts";
import { ConsoleSession } from "../../../../src/server/http/console/session.ts";
import { SESSION_LIMITS, ConsoleSessions } from "../../../../src/server/http/console/sessions.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function openOne(book: ConsoleSessions): { readonly cookie: string } {
  return { cookie: book.open(new ConsoleSession({ token: null, client: null }), true) };
}

it("the session that was used longest ago makes room for one more", () => {
  const book = new ConsoleSessions("0123456789", () => 0);
  const cookies = Array.from({ length: SESSION_LIMITS.sessionsMax }, () => openOne(book));
  expect(book.find(cookies[0])).not.toBeNull();
  const last = openOne(book);
  expect(cookies.map((cookie) => book.find(cookie) !== null)).toEqual(
    cookies.map((_cookie, at) => at !== 1),
  );
  expect(book.find(last)).not.toBeNull();
  expect(last.cookie).toMatch(/^ferrite-console-01234567=[\w-]{43}; .*; Secure$/);
});

it("a session ends when nobody asks, and after its time in any case", () => {
  let nowMs = 0;
  const book = new ConsoleSessions("0123456789", () => nowMs);
  const idle = openOne(book);
  vi.advanceTimersByTime(SESSION_LIMITS.idleMs - 1);
  expect(book.find(idle)).not.toBeNull();
  vi.advanceTimersByTime(SESSION_LIMITS.idleMs - 1);
  expect(book.find(idle)).not.toBeNull();
  vi.advanceTimersByTime(SESSION_LIMITS.idleMs);
  expect(book.find(idle)).toBeNull();
  const busy = openOne(book);
  nowMs += SESSION_LIMITS.ageMs;
  expect(book.find(busy)).toBeNull();
});

it("one command at a time; who gets no answer is told, and the late answer is nobody else's", async () => {
  const client = new ConsoleClient(() => undefined);
  const words = [Buffer.from("WAIT"), Buffer.from("1"), Buffer.from("0")];
  const waiting = client.ask(words).catch((error: unknown) => error);
  await expect(client.ask([Buffer.from("PING")])).rejects.toMatchObject({ statusCode: 409 });
  await vi.advanceTimersByTimeAsync(COMMAND_TIMEOUT_MS);
  expect(await waiting).toMatchObject({ statusCode: 504 });
  await expect(client.ask([Buffer.from("PING")])).rejects.toMatchObject({ statusCode: 409 });
  client.stream.write(Buffer.from(":0\r\n"), () => undefined);
  const answered = client.ask([Buffer.from("PING")]);
  client.stream.write(Buffer.from("+PONG\r\n"), () => undefined);
  expect(await answered).toMatchObject({ text: "PONG" });
  client.close();
  await expect(client.ask([Buffer.from("PING")])).rejects.toMatchObject({ statusCode: 401 });
});
