/** More requests than a turn of the event loop takes. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { setImmediate as nextTurn } from "node:timers/promises";
import { beforeEach, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../src/http/limits.ts";
import { RequestPace } from "../../src/http/request-pace.ts";

const TURN = HTTP_LIMITS.requestsPerTurnMax;

let pace: RequestPace;
let begun: string[];
beforeEach(() => {
  const urls: string[] = [];
  begun = urls;
  pace = new RequestPace(({ url = "" }) => void urls.push(url));
});

function ask(url: string, socket: object = {}, method = "POST"): void {
  pace.take({ url, socket, method } as IncomingMessage, {} as ServerResponse);
}

function askMany(count: number): readonly string[] {
  const urls = Array.from({ length: count }, (_, at) => `/${at}`);
  for (const url of urls) ask(url);
  return urls;
}

it("so many are begun in a turn, and the others in the next ones, in their order", async () => {
  const urls = askMany(2 * TURN + 1);
  expect(begun).toEqual(urls.slice(0, TURN));
  await nextTurn();
  expect(begun).toEqual(urls.slice(0, 2 * TURN));
  ask("/late");
  await nextTurn();
  expect(begun).toEqual([...urls, "/late"]);
  ask("/at-once");
  expect(begun.at(-1)).toBe("/at-once");
});

it("a probe does not wait", () => {
  askMany(2 * TURN);
  ask("/livez", {}, "GET");
  expect(begun.slice(TURN)).toEqual(["/livez"]);
});

it("of a connection that does not wait for its answers only the last one waits", async () => {
  askMany(TURN);
  const socket = {};
  for (const url of ["/a", "/b", "/c"]) ask(url, socket);
  expect(begun.slice(TURN)).toEqual(["/a", "/b"]);
  await nextTurn();
  expect(begun.slice(TURN)).toEqual(["/a", "/b", "/c"]);
});
