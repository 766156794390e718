/** "No memory is moved" (packages/node/DESIGN.md). V8 tells when it gives up an assumption that its compiled code has relied on. */
import { expect, it } from "vitest";
import { TestCluster } from "./harness/cluster.ts";

const TELL =
  "import{setFlagsFromString}from'node:v8';setFlagsFromString('--trace-protector-invalidation');";
const MOVE = "new(ArrayBuffer)(8).transfer()";
/** Node.js 24 itself invalidates the excluded cell with the first Buffer that its native code creates, such as a hash digest. */
const GIVEN_UP = /Invalidating protector cell (?!TypedArrayLengthLookupChain)\w+/g;
const LARGE_VALUE_BYTES = 3_000_000;

/** What V8 has given up in a node that ran `preload`, and was asked what goes through other threads or WebAssembly. */
async function givenUp(preload: string): Promise<readonly string[]> {
  const environment = { NODE_OPTIONS: `--import=data:text/javascript,${preload}` };
  const cluster = await TestCluster.start({ nodes: 1, environment });
  try {
    await cluster.newestLevel();
    expect(await cluster.call(0, "SET", "large", "x".repeat(LARGE_VALUE_BYTES))).toBe("OK");
    expect(await cluster.call(0, "ACL", "SETUSER", "shop", "on", ">a long password")).toBe("OK");
    expect(await cluster.call(0, "AUTH", "shop", "a long password")).toBe("OK");
    await askAnswers(`http://${cluster.nodes[0].host}:${cluster.nodes[0].httpPort}`);
    expect(await cluster.end(0, "SIGTERM")).toBe(0);
    return cluster.log(0).match(GIVEN_UP) ?? [];
  } finally {
    await cluster.close();
  }
}

/** So many that their compact form needs more than a page of WebAssembly. */
async function askAnswers(address: string): Promise<void> {
  const post = async (path: string, number: number, fields: object): Promise<unknown> => {
    const embedding = Array.from({ length: 4096 }, (_, place) => Math.sin(number * place + 1));
    const body = JSON.stringify({ embedding, model_id: "m", ...fields });
    const headers = { "content-type": "application/json" };
    return await (await fetch(address + path, { method: "POST", headers, body })).json();
  };
  for (let number = 0; number < 40; number++) {
    await post("/insert", number, { query_text: "?", response: String(number) });
  }
  expect(await post("/query", 7, { threshold: 0.99 })).toMatchObject({ response: "7" });
}

it("V8 gives up nothing for passwords, large values and answers", async () => {
  expect(await givenUp(TELL)).toEqual([]);
});

it("canary: memory that is moved is seen", async () => {
  expect(await givenUp(TELL + MOVE)).toContain("Invalidating protector cell ArrayBufferDetaching");
});
