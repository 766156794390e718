/** Values that move in chunks while a client changes them. One script changes all of them, so they must agree in the end. */
import { Violation } from "../invariants/observer.ts";
import { ClusterClient } from "./cluster-client.ts";
import type { SimShards } from "./sim-shards.ts";

export const CHUNK_BYTES = 4096;
const ELEMENTS = 150;

/** Change number n adds the element n to each collection and removes the element n - ELEMENTS. */
const PRELUDE = `
local count, list, hash, text, stream = unpack(KEYS)
local function element(n) return string.format('%060d', n) end
local function offset(n) return 60 * (n % ${ELEMENTS}) end`;
const CHANGE = `
for _ = 1, ARGV[1] do
  local n = redis.call('INCR', count)
  redis.call('RPUSH', list, element(n))
  redis.call('HSET', hash, element(n), n)
  redis.call('SETRANGE', text, offset(n), element(n))
  redis.call('XADD', stream, 'MAXLEN', ${ELEMENTS}, n, 'n', 'x' .. element(n))
  if n == 1 then redis.call('XGROUP', 'CREATE', stream, 'group', 0) end
  redis.call('XREADGROUP', 'GROUP', 'group', 'reader', 'STREAMS', stream, '>')
  if n > ${ELEMENTS} then
    redis.call('LPOP', list)
    redis.call('HDEL', hash, element(n - ${ELEMENTS}))
    redis.call('XACK', stream, 'group', n - ${ELEMENTS})
  end
end`;
const CHECK = `
local last = tonumber(redis.call('GET', count))
local elements = redis.call('LRANGE', list, 0, -1)
local entries = redis.call('XRANGE', stream, '-', '+')
local pending = redis.call('XPENDING', stream, 'group', '-', '+', 1000)
for _, length in ipairs({#elements, #entries, #pending, redis.call('HLEN', hash)}) do
  if length ~= ${ELEMENTS} then return 'a collection has ' .. length .. ' elements' end
end
for i = 1, ${ELEMENTS} do
  local n = last - ${ELEMENTS} + i
  if elements[i] ~= element(n) then return 'the list differs' end
  if redis.call('HGET', hash, element(n)) ~= tostring(n) then return 'the hash differs' end
  if redis.call('GETRANGE', text, offset(n), offset(n) + 59) ~= element(n) then return 'the string differs' end
  if entries[i][2][2] ~= 'x' .. element(n) or pending[i][1] ~= n .. '-0' then return 'the stream differs' end
end
return 'intact'`;

export class LargeValues {
  readonly #client: ClusterClient;
  readonly #tag: string;

  constructor(shards: SimShards, tag: string) {
    this.#client = new ClusterClient(shards);
    this.#tag = tag;
  }

  store(): void {
    this.#client.ask(...this.#request(CHANGE, String(ELEMENTS)));
  }

  change(done: () => void): void {
    this.#client.send(this.#request(CHANGE, "1"), done);
  }

  /** @throws Violation */
  check(): void {
    const reply = this.#client.ask(...this.#request(CHECK));
    const text = reply.kind === "bulk" ? reply.text : reply.kind;
    if (text !== "intact") throw new Violation("large values", String(text));
  }

  /** The client routes by the second word, which therefore begins with the hash tag. */
  #request(body: string, ...values: string[]): string[] {
    const keys = ["count", "list", "hash", "text", "stream"].map((key) => `{${this.#tag}}${key}`);
    return ["EVAL", `--{${this.#tag}}${PRELUDE}${body}`, String(keys.length), ...keys, ...values];
  }
}
