/**
 * Compares Ferrite's Lua engine with redis-server's, using recorded and random scripts. COMPAT_SEEDS=n runs more random scripts,
 * and COMPAT_FIRST_SEED=n sets the first seed. REWRITE=1 records the replies again.
 */
import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import {
  comparable,
  readRecording,
  RECORDING,
  SHOWING,
  ShownScripts,
} from "../../packages/node/test/engine/lua/shown-scripts.ts";
import { ScriptGenerator } from "./lua-generator.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import type { Session } from "./target.ts";

const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(300));
const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const SEEDS_AT_ONCE = 50;

describe.skipIf(missingRedis() !== null)("Lua scripts", () => {
  const ours = new ShownScripts();
  let redis: RedisServer;
  let session: Session;

  beforeAll(async () => {
    redis = await startRedis();
    session = await redis.target.open(2);
  });

  afterAll(async () => {
    await session.close();
    await redis.stop();
  });

  async function runInRedis(scripts: readonly string[]): Promise<readonly string[]> {
    const requests = scripts.map((script) => encodeWords(["EVAL", SHOWING, "0", script]));
    const replies = await session.exchange(requests);
    return replies.map((reply) => {
      const text = reply.toString("latin1");
      return text.startsWith("$") ? text.slice(text.indexOf("\n") + 1, -2) : `raised: ${text}`;
    });
  }

  async function compareRandom(make: (generator: ScriptGenerator) => string): Promise<void> {
    for (let first = FIRST_SEED; first < FIRST_SEED + SEEDS; first += SEEDS_AT_ONCE) {
      const scripts = Array.from({ length: SEEDS_AT_ONCE }, (_, index) =>
        make(new ScriptGenerator(new Prng(first + index))),
      );
      const answers = await runInRedis(scripts);
      for (const [index, script] of scripts.entries()) {
        const about = `seed ${first + index}:\n${script}`;
        expect(comparable(ours.run(script)), about).toBe(comparable(answers[index]));
      }
    }
  }

  test("in the fixture file have recorded replies that match those of a real redis-server", async () => {
    const recorded = readRecording();
    const answers = await runInRedis(recorded.map(({ script }) => script));
    if (process.env["REWRITE"] === "1") {
      const lines = recorded.flatMap(({ script }, index) => [
        script,
        JSON.stringify(answers[index]),
      ]);
      writeFileSync(RECORDING, `${lines.join("\n")}\n`, "latin1");
    }
    for (const [index, { script, answer }] of readRecording().entries()) {
      expect(comparable(answer), script).toBe(comparable(answers[index]));
    }
  });

  test("that are generated at random give the same results in Ferrite and redis-server", async () => {
    await compareRandom((generator) => generator.program());
  });

  test("with random syntax errors get the same error messages from Ferrite and redis-server", async () => {
    await compareRandom((generator) => {
      const text = generator.almostProgram().replaceAll("]====]", "");
      return `return loadstring([====[\n${text}]====], '@made_up')`;
    });
  });
});
