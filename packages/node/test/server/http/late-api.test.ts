/** Lazy loading of the HTTP API, which serves everything except the probes. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { HandleRequest } from "../../../src/server/http/api/api-server.ts";
import {
  API_LOADED_AFTER_MS,
  API_LOADED_WITHIN_MS,
  MOMENT_MS,
  QUIET_UTILIZATION,
} from "../../../src/server/http/late-api.ts";
import type { HttpServerHandle } from "../../../src/server/http/listener.ts";
import { FakeNode } from "./fakes.ts";

let loads: number;
let failures: number;
let utilization: number;
const errors: string[] = [];
let server: HttpServerHandle;

const answer: HandleRequest = (_request, response) => void response.end("answered");

beforeEach(async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  [loads, failures, utilization] = [0, 0, 0];
  vi.spyOn(performance, "eventLoopUtilization").mockImplementation(() => ({
    idle: 0,
    active: 0,
    utilization,
  }));
  errors.length = 0;
  server = await new FakeNode().start({
    loadApi: () => {
      loads++;
      return failures-- > 0 ? Promise.reject(new Error("no such file")) : Promise.resolve(answer);
    },
    onError: ({ message }) => errors.push(message),
  });
});
afterEach(async () => {
  vi.useRealTimers();
  await server.close();
});

async function get(path: string): Promise<string> {
  return await (await fetch(`http://127.0.0.1:${server.address.port}${path}`)).text();
}

it("the API is loaded once by the first API request, and not by a probe", async () => {
  expect(await get("/health")).toBe("ok\n");
  expect(loads).toBe(0);
  expect(await Promise.all([get("/stats"), get("/audit")])).toEqual(["answered", "answered"]);
  expect(loads).toBe(1);
});

it("the API's code is loaded shortly after startup even without a request, so that an upgrade cannot replace its files first", async () => {
  await vi.advanceTimersByTimeAsync(API_LOADED_AFTER_MS);
  expect(loads).toBe(1);
  expect(await get("/stats")).toBe("answered");
  expect(loads).toBe(1);
});

it("a busy node loads the API as soon as it is idle", async () => {
  utilization = QUIET_UTILIZATION;
  await vi.advanceTimersByTimeAsync(2 * API_LOADED_AFTER_MS);
  expect(loads).toBe(0);
  utilization = QUIET_UTILIZATION / 2;
  await vi.advanceTimersByTimeAsync(MOMENT_MS);
  expect(loads).toBe(1);
});

it("a node that is never idle loads the API after API_LOADED_WITHIN_MS", async () => {
  utilization = 1;
  await vi.advanceTimersByTimeAsync(API_LOADED_WITHIN_MS - 1);
  expect(loads).toBe(0);
  await vi.advanceTimersByTimeAsync(1);
  expect(loads).toBe(1);
});

it("a failed load of the API is reported, and the next request retries the load", async () => {
  failures = 2;
  await vi.advanceTimersByTimeAsync(API_LOADED_AFTER_MS);
  expect(await get("/stats")).toBe("internal error\n");
  expect(errors).toEqual(["no such file", "no such file"]);
  expect(await get("/stats")).toBe("answered");
});
