import { describe, expect, it } from "vitest";
import {
  COPY_OVERHEAD_BYTES,
  SORT_COPIES_BYTES_MAX,
  TOO_MUCH_TO_COPY,
} from "../../../src/engine/commands/generic/sort-elements.ts";
import { LEVEL_0_1 } from "../../../src/engine/feature-level.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

const FITTING = 256;
const VALUE_BYTES = SORT_COPIES_BYTES_MAX / FITTING - COPY_OVERHEAD_BYTES;

/** Creates a list of `count` elements, each of which makes the SORT pattern `long:*` fetch the same long value. */
function withElements(count: number, featureLevel: number = LEVEL_0_1): KeyspaceClient {
  const client = new KeyspaceClient();
  client.evaluator.featureLevel = featureLevel;
  client.send(["SET", "long:1", Buffer.alloc(VALUE_BYTES)]);
  client.send(["RPUSH", "list", ...Array<string>(count).fill("1")]);
  client.ask("SET to before");
  return client;
}

describe("The data that SORT copies for BY and GET (limit: SORT_COPIES_BYTES_MAX)", () => {
  it.each([
    "SORT list GET long:* STORE to",
    "SORT list BY long:* ALPHA LIMIT 0 1 STORE to",
    "SORT_RO list BY long:* ALPHA",
  ])("causes an error, and nothing is stored, if it exceeds the limit: %s", (line) => {
    const client = withElements(FITTING + 1);
    expect(client.ask(line)).toBe(`-${TOO_MUCH_TO_COPY}`);
    expect(client.ask("GET to")).toBe("before");
  });

  it("may be exactly as large as the limit, and elements that the LIMIT option excludes do not count", () => {
    expect(withElements(FITTING).ask("SORT list GET long:* STORE to")).toBe(FITTING);
    expect(withElements(FITTING + 1).ask("SORT list GET long:* LIMIT 0 2 STORE to")).toBe(2);
  });
});
