/** Tests searches of a large vector set on a running node, which runs such searches on a worker thread. */
import { beforeEach, expect, it } from "vitest";
import { type RawClient, request } from "../../server/redis/support/raw-client.ts";
import { clientsOfLoneNode } from "./lone-node.ts";

/** A vector set of this size is too large to be searched synchronously. */
const ELEMENTS = 6000;

let client: RawClient;
let other: RawClient;

beforeEach(async () => {
  [client, other] = await clientsOfLoneNode(2);
});

function add(x: number, y: number, name: string): string {
  return request("VADD", "set", "VALUES", "2", String(x), String(y), name, "NOQUANT");
}

it("a node replies to pipelined vector searches in order, and each search sees earlier writes but not later writes", async () => {
  const elements = Array.from({ length: ELEMENTS }, (_, place) => {
    const angle = 0.1 + (3 * place) / ELEMENTS;
    return add(Math.cos(angle), Math.sin(angle), `e${place}`);
  });
  client.write(elements.join(""));
  const added = ":1\r\n".repeat(ELEMENTS);
  expect((await client.expectBytes(added)) === added).toBe(true);

  const search = request("VSIM", "set", "VALUES", "2", "1", "0", "COUNT", "1");
  const pipeline = [
    search,
    add(1, 0, "new"),
    search,
    request("VREM", "set", "new"),
    search,
    request("PING"),
    request("MULTI"),
    search,
    request("EXEC"),
    request("EVAL", "return redis.call('VSIM', 'set', 'ELE', 'e7', 'COUNT', 1)", "1", "set"),
  ];
  client.write(pipeline.join(""));
  const first = "*1\r\n$2\r\ne0\r\n";
  const expected = [
    first,
    ":1\r\n",
    "*1\r\n$3\r\nnew\r\n",
    ":1\r\n",
    first,
    "+PONG\r\n",
    "+OK\r\n",
    "+QUEUED\r\n",
    `*1\r\n${first}`,
    "*1\r\n$2\r\ne7\r\n",
  ];
  for (const reply of expected) expect(await client.reply()).toBe(reply);

  // A client that disconnects during a search does not affect others.
  other.write(search.repeat(3));
  expect(await other.reply()).toBe(first);
  other.destroy();
  client.write(search);
  expect(await client.reply()).toBe(first);
});
