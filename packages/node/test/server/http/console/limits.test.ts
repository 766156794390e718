/** The limits of console sessions and commands. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import {
  COMMAND_TIMEOUT_MS,
  ConsoleClient,
} from "../../../../src/server/http/console/inner-client.ts";
import {
  ConsoleSession,
  SESSION_LIMITS,
  ConsoleSessions,
} from "../../../../src/server/http/console/sessions.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function openOne(sessions: ConsoleSessions): { readonly cookie: string } {
  return { cookie: sessions.open(new ConsoleSession({ token: null, client: null }), true) };
}

it("the least recently used session is evicted to admit a new session", () => {
  const sessions = new ConsoleSessions("0123456789", () => 0);
  const cookies = Array.from({ length: SESSION_LIMITS.sessionsMax }, () => openOne(sessions));
  expect(sessions.find(cookies[0])).not.toBeNull();
  const last = openOne(sessions);
  expect(cookies.map((cookie) => sessions.find(cookie) !== null)).toEqual(
    cookies.map((_cookie, at) => at !== 1),
  );
  expect(sessions.find(last)).not.toBeNull();
  expect(last.cookie).toMatch(/^ferrite-console-01234567=[\w-]{43}; .*; Secure$/);
});

it("a session expires when it has been idle for too long, or when it reaches its maximum age", () => {
  let nowMs = 0;
  const sessions = new ConsoleSessions("0123456789", () => nowMs);
  const idle = openOne(sessions);
  vi.advanceTimersByTime(SESSION_LIMITS.idleMs - 1);
  expect(sessions.find(idle)).not.toBeNull();
  vi.advanceTimersByTime(SESSION_LIMITS.idleMs - 1);
  expect(sessions.find(idle)).not.toBeNull();
  vi.advanceTimersByTime(SESSION_LIMITS.idleMs);
  expect(sessions.find(idle)).toBeNull();
  const busy = openOne(sessions);
  nowMs += SESSION_LIMITS.ageMs;
  expect(sessions.find(busy)).toBeNull();
});

it("a session runs one command at a time, times a command out, and discards its late reply", async () => {
  const client = new ConsoleClient(() => undefined);
  const words = [Buffer.from("WAIT"), Buffer.from("1"), Buffer.from("0")];
  const waiting = client.ask(words).catch((error: unknown) => error);
  await expect(client.ask([Buffer.from("PING")])).rejects.toMatchObject({ statusCode: 409 });
  await vi.advanceTimersByTimeAsync(COMMAND_TIMEOUT_MS);
  expect(await waiting).toMatchObject({ statusCode: 504 });
  await expect(client.ask([Buffer.from("PING")])).rejects.toMatchObject({ statusCode: 409 });
  client.stream.write(Buffer.from(":0\r\n"), () => undefined);
  const replied = client.ask([Buffer.from("PING")]);
  client.stream.write(Buffer.from("+PONG\r\n"), () => undefined);
  expect(await replied).toMatchObject({ text: "PONG" });
  client.close();
  await expect(client.ask([Buffer.from("PING")])).rejects.toMatchObject({ statusCode: 401 });
});
