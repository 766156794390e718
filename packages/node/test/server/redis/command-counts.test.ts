import { expect, it } from "vitest";
import { startTestServer } from "./support/test-server.ts";

/** Returns the number of calls of each command. */
async function calls(client: {
  ask(...words: string[]): Promise<string>;
}): Promise<Record<string, number>> {
  const text = await client.ask("INFO", "commandstats");
  const found = text.matchAll(/cmdstat_([^:]+):calls=(\d+)/gu);
  return Object.fromEntries([...found].map(([, name, count]) => [name, Number(count)]));
}

it("commands in scripts are counted like direct calls", async () => {
  const client = await (await startTestServer()).connect();
  await client.ask("SET", "k", "1");
  const script = "redis.call('set', KEYS[1], 2) return redis.call('get', KEYS[1])";
  expect(await client.ask("EVAL", script, "1", "k")).toBe("$1\r\n2\r\n");
  expect(await calls(client)).toMatchObject({ set: 2, get: 1, eval: 1 });
});

it("commands in scripts are counted in rejected_calls or failed_calls, as in Redis", async () => {
  const client = await (await startTestServer()).connect();
  await client.ask("SET", "k", "x");
  const given = ["'set','a'", "'nosuch'", "'subscribe','a'", "'incr','k'", "'get','k'"];
  for (const one of given) await client.ask("EVAL", `redis.pcall(${one})`, "0");
  await client.ask("EVAL_RO", "redis.pcall('del', 'k')", "0");
  await client.ask("EVAL", "redis.call('lpush', 'k', 'x')", "0");
  const text = await client.ask("INFO", "commandstats");
  const counted = (name: string): string =>
    new RegExp(`cmdstat_${name}:(calls=\\d+),.*,(rejected_calls=\\d+,failed_calls=\\d+)`)
      .exec(text)!
      .slice(1)
      .join();
  expect(counted("set")).toBe("calls=1,rejected_calls=1,failed_calls=0");
  expect(counted("subscribe")).toBe("calls=0,rejected_calls=1,failed_calls=0");
  expect(counted("incr")).toBe("calls=1,rejected_calls=0,failed_calls=1");
  expect(counted("get")).toBe("calls=1,rejected_calls=0,failed_calls=0");
  expect(counted("del")).toBe("calls=0,rejected_calls=1,failed_calls=0");
  expect(counted("lpush")).toBe("calls=1,rejected_calls=0,failed_calls=1");
  expect(text).not.toContain("nosuch");
});

it("a command whose error reply is produced asynchronously, such as AUTH, counts in failed_calls", async () => {
  const client = await (await startTestServer()).connect();
  await client.ask("AUTH", "nobody", "x");
  await client.ask("HELLO", "3", "AUTH", "nobody", "x");
  const text = await client.ask("INFO", "commandstats");
  expect(text).toMatch(/cmdstat_auth:calls=1,.*,rejected_calls=0,failed_calls=1\r/);
  expect(text).toMatch(/cmdstat_hello:calls=1,.*,rejected_calls=0,failed_calls=1\r/);
});

it("CONFIG RESETSTAT is the first command counted after the reset", async () => {
  const client = await (await startTestServer()).connect();
  await client.ask("SET", "k", "1");
  await client.ask("CONFIG", "RESETSTAT");
  const { info: _itself, ...others } = await calls(client);
  expect(others).toEqual({ "config|resetstat": 1 });
});

it("a dangerous command is audited once per script run, however often the script calls it", async () => {
  const test = await startTestServer();
  const client = await test.connect();
  const script = "for i = 1, 100 do redis.call('keys', 'x') end";
  for (let count = 0; count < 2; count++) await client.ask("EVAL", script, "0");
  expect(await calls(client)).toMatchObject({ keys: 200, eval: 2 });
  const reported = test.access.events.filter((event) => JSON.stringify(event).includes('"keys"'));
  expect(reported).toHaveLength(2);
});
