/**
 * Tests two optimizations for pipelines: requests are parsed ahead to prefetch their keys, and they share their admission checks
 * (authentication, ACL rules and rate limits). Neither optimization may change a reply.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { PREFETCHED_KEYSPACE_MIN } from "../../../../storage/src/keyspace/entries/key-prefetcher.ts";
import { request } from "./support/raw-client.ts";
import { startTestServer, type TestServer } from "./support/test-server.ts";

async function serverWith(keys: number, password = ""): Promise<TestServer> {
  const server = await startTestServer({ config: { requirepass: password } });
  for (let number = 0; number < keys; number++) {
    const bytes = Buffer.from(`k${number} ${"v".repeat((number * 13) % 120)}`);
    const end = bytes.indexOf(" ");
    server.replica.keyspace.setStringFast(bytes, 0, end, end, bytes.length, 0, 0);
  }
  return server;
}

/** Sends `text` and then QUIT on a new connection, and returns all replies. */
async function replies(server: TestServer, text: string): Promise<string> {
  const client = await server.connect();
  client.write(`${text}${request("QUIT")}`);
  return client.rest();
}

describe("requests that are parsed ahead to prefetch their keys", () => {
  const key = fc.nat(9).map((number) => `k${number}`);
  const one = fc.oneof(
    { weight: 40, arbitrary: key.map((name) => request("GET", name)) },
    {
      weight: 5,
      arbitrary: fc.array(key, { maxLength: 30 }).map((keys) => request("MGET", ...keys)),
    },
    { weight: 5, arbitrary: fc.tuple(key, key).map((words) => request("SET", ...words)) },
    {
      weight: 10,
      arbitrary: fc.constantFrom(
        "GET k1\r\n",
        "SET k2 inline\r\n",
        "*0\r\n",
        "\r\n",
        request("GET", "k".repeat(200)),
        request("ECHO", "x".repeat(3000)),
        request("SELECT", "1") + request("GET", "k1") + request("SELECT", "0"),
        request("MULTI") + request("GET", "k3") + request("GET", "k4") + request("EXEC"),
      ),
    },
    fc.constantFrom("*2\r\n$03\r\nGET\r\n$2\r\nk1\r\n", "*2\r\n$3\r\nGET\r\n#2\r\nk1\r\n"),
  );

  it("get the same replies as without the lookahead", async () => {
    const [small, large] = await Promise.all([serverWith(10), serverWith(PREFETCHED_KEYSPACE_MIN)]);
    expect(large.replica.keyspace.prefetcher.isOfUse).toBe(true);
    await fc.assert(
      fc.property(fc.array(one, { maxLength: 60, size: "max" }), async (requests) => {
        const text = requests.join("");
        expect(await replies(large, text)).toBe(await replies(small, text));
      }),
      { numRuns: scaled(40) },
    );
  });

  it("are subject to the limits of an unauthenticated client after RESET", async () => {
    const server = await serverWith(PREFETCHED_KEYSPACE_MIN, "secret");
    const many = request("MGET", ...Array.from({ length: 20 }, () => "k0"));
    const text = request("AUTH", "secret") + request("GET", "k0") + request("RESET") + many;
    expect(await replies(server, text)).toBe(
      "+OK\r\n$1\r\n \r\n+RESET\r\n-ERR Protocol error: unauthenticated multibulk length\r\n",
    );
  });
});

describe("a command that passed the admission checks earlier in its pipeline", () => {
  const GET = request("GET", "k0");
  const VALUE = "$1\r\n \r\n";

  it("is refused after the client has logged out", async () => {
    const server = await serverWith(1, "secret");
    expect(
      await replies(server, request("AUTH", "secret") + GET + GET + request("RESET") + GET),
    ).toBe(`+OK\r\n${VALUE}${VALUE}+RESET\r\n-NOAUTH Authentication required.\r\n+OK\r\n`);
  });

  it.each([
    [["~k0"], request("GET", "other"), "-NOPERM"],
    [["~*", "ops-per-sec=2"], GET, "-ERR this user may run 2 commands"],
  ])("is checked again for a user with the rules %j", async (rules, third, error) => {
    const server = await serverWith(1);
    const client = await server.connect();
    await client.ask("ACL", "SETUSER", "limited", "on", "nopass", "+@all", ...rules);
    expect(await client.ask("AUTH", "limited", "any")).toBe("+OK\r\n");
    client.write(GET + GET + third);
    const expected = VALUE + VALUE + error;
    expect(await client.expectBytes(expected)).toBe(expected);
  });
});
