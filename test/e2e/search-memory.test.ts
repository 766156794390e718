/** Search indexes count towards maxmemory on a real node. */
import { expect, it, onTestFinished } from "vitest";
import { TestCluster, until } from "./harness/cluster.ts";

const DOCUMENTS = 4000;

it("a search index's memory is reported and counts towards maxmemory, so it can cause OOM errors, or the eviction of less than half of the keys", async () => {
  const cluster = await TestCluster.start({ nodes: 1 });
  onTestFinished(() => cluster.close());
  await cluster.newestLevel();
  const client = await cluster.client(0);
  onTestFinished(() => client.close());
  const memory = async (): Promise<{ counted: number; indexes: number }> => {
    const info = await cluster.info(0, "memory");
    return {
      counted: Number(info.get("used_memory")),
      indexes: Number(info.get("used_memory_search_indexes")),
    };
  };

  expect(await client.call("FT.CREATE", "index", "SCHEMA", "words", "TEXT")).toBe("OK");
  const writes = Array.from({ length: DOCUMENTS }, (_, at) => {
    return ["HSET", `key:${at}`, "words", `one${at} two${at} three${at} four${at}`];
  });
  await Promise.all(client.pipeline(writes));
  expect(await client.call("FT.SEARCH", "index", "*", "LIMIT", "0", "0")).toEqual([DOCUMENTS]);
  const { counted, indexes } = await memory();
  const metrics = await fetch(`http://127.0.0.1:${cluster.nodes[0].httpPort}/metrics`);
  expect((await metrics.text()).split("\n")).toEqual(
    expect.arrayContaining([
      "ferrite_search_indexes 1",
      `ferrite_search_documents ${DOCUMENTS}`,
      `ferrite_search_index_bytes ${indexes}`,
      "ferrite_search_duration_seconds_count 1",
    ]),
  );

  // Without the index, the keys would fit in maxmemory.
  const limit = Math.floor(counted - indexes / 4);
  expect(await client.call("CONFIG", "SET", "maxmemory", String(limit))).toBe("OK");
  expect(await client.call("SET", "other", "1")).toMatchObject({
    text: expect.stringMatching(/^OOM/) as string,
  });

  expect(await client.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")).toBe("OK");
  await until("eviction", async () => (await memory()).counted <= limit);
  expect(await client.call("SET", "other", "1")).toBe("OK");
  expect(await client.call("DBSIZE")).toBeGreaterThan(DOCUMENTS / 2);
});
