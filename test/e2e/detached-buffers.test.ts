/**
 * Checks that a node never detaches an ArrayBuffer (see "No memory is moved" in packages/node/DESIGN.md). V8's optimized code
 * assumes that none has been detached, and tracks such assumptions in flags called protector cells. The test traces the
 * invalidation of those flags.
 */
import { expect, it } from "vitest";
import { TestCluster } from "./harness/cluster.ts";

const TRACE =
  "import{setFlagsFromString}from'node:v8';setFlagsFromString('--trace-protector-invalidation');";
const MOVE = "new(ArrayBuffer)(8).transfer()";
/**
 * Matches V8's trace of an invalidation. TypedArrayLengthLookupChain is excluded, because Node.js 24 itself invalidates it when
 * native code creates the first Buffer.
 */
const INVALIDATION = /Invalidating protector cell (?!TypedArrayLengthLookupChain)\w+/g;
const LARGE_VALUE_BYTES = 3_000_000;

/** Starts a node with `preload`, runs requests that use other threads or WebAssembly, and returns V8's invalidations. */
async function invalidations(preload: string): Promise<readonly string[]> {
  const environment = { NODE_OPTIONS: `--import=data:text/javascript,${preload}` };
  const cluster = await TestCluster.start({ nodes: 1, environment });
  try {
    await cluster.newestLevel();
    expect(await cluster.call(0, "SET", "large", "x".repeat(LARGE_VALUE_BYTES))).toBe("OK");
    expect(await cluster.call(0, "ACL", "SETUSER", "shop", "on", ">a long password")).toBe("OK");
    expect(await cluster.call(0, "AUTH", "shop", "a long password")).toBe("OK");
    await useSemanticCache(`http://${cluster.nodes[0].host}:${cluster.nodes[0].httpPort}`);
    expect(await cluster.end(0, "SIGTERM")).toBe(0);
    return cluster.log(0).match(INVALIDATION) ?? [];
  } finally {
    await cluster.close();
  }
}

/**
 * Fills and queries the semantic cache. It inserts enough embeddings that their compact form exceeds one page of WebAssembly
 * memory.
 */
async function useSemanticCache(address: string): Promise<void> {
  const post = async (path: string, number: number, fields: object): Promise<unknown> => {
    const embedding = Array.from({ length: 4096 }, (_, dimension) =>
      Math.sin(number * dimension + 1),
    );
    const body = JSON.stringify({ embedding, model_id: "m", ...fields });
    const headers = { "content-type": "application/json" };
    return await (await fetch(address + path, { method: "POST", headers, body })).json();
  };
  for (let number = 0; number < 40; number++) {
    await post("/insert", number, { query_text: "?", response: String(number) });
  }
  expect(await post("/query", 7, { threshold: 0.99 })).toMatchObject({ response: "7" });
}

it("password hashing, large values and the semantic cache invalidate no V8 protector cell", async () => {
  expect(await invalidations(TRACE)).toEqual([]);
});

it("a deliberately detached ArrayBuffer shows up in the trace (negative control)", async () => {
  expect(await invalidations(TRACE + MOVE)).toContain(
    "Invalidating protector cell ArrayBufferDetaching",
  );
});
