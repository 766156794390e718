/** A replica that cannot store some data never looks as if it had everything, unless the operator has accepted that. */
import { describe, expect, onTestFinished, test } from "vitest";
import { OneNode } from "../../../packages/cli/test/user/one-node.ts";
import { eventually } from "../../e2e/harness/eventually.ts";
import { openSession } from "../key-contents.ts";
import { missingRedisOrValkey, REDIS_SERVER, VALKEY_SERVER } from "../redis-server.ts";
import { caughtUp, infoOf, startReplica } from "./replica.ts";

async function startSides(binary: string, before: readonly string[]) {
  const node = await OneNode.start();
  onTestFinished(() => node.stop());
  const source = openSession(Number(node.port));
  onTestFinished(() => source.close());
  const call = (line: string) => source.askOne(...line.split(" "));
  for (const line of before) await call(line);
  const replica = await startReplica(node.port, [], binary);
  onTestFinished(() => replica.stop());
  const isRefused = (reason: string) =>
    eventually(async () => {
      expect(await replica.log()).toContain(`the replica would lack ${reason}`);
      expect(await infoOf(replica.session)).toMatchObject({ master_link_status: "down" });
    });
  return { source, call, replica: replica.session, isRefused };
}

describe.skipIf(missingRedisOrValkey() !== null)("a replica that would lack data", () => {
  test("is refused with the reason, until the operator accepts the omission", async () => {
    const data = ["SET k 1", "JSON.SET doc $ {}", "BF.ADD seen x"];
    const { source, call, replica, isRefused } = await startSides(REDIS_SERVER, data);
    await isRefused("1 Bloom filter, 1 JSON document");
    expect(await replica.askOne("DBSIZE")).toBe(0);
    await call("CONFIG SET repl-allow-incomplete yes");
    await call("BF.ADD seen y");
    await caughtUp(source, replica);
    expect(await replica.askOne("KEYS", "*")).toEqual(["k"]);
    await call("CONFIG SET repl-allow-incomplete no");
    await isRefused("1 Bloom filter");
  });

  test.each([
    ["Redis", "CF.ADD later x", "1 cuckoo filter", REDIS_SERVER],
    [
      "Redis",
      "SADDEX later EX 100 MEMBERS 1 x",
      "the expiry of the members of 1 set",
      REDIS_SERVER,
    ],
    ["Valkey", "VADD later VALUES 2 1 2 x", "1 vector set", VALKEY_SERVER],
  ])(
    "is disconnected if it is %s and the node runs %s, and cannot resume",
    async (_, write, reason, binary) => {
      const { source, call, replica, isRefused } = await startSides(binary, ["SET k 1"]);
      await caughtUp(source, replica);
      await call(write);
      await isRefused(reason);
      const [ours, theirs] = [await infoOf(source), await infoOf(replica)];
      expect(ours["sync_partial_ok"]).toBe("0");
      expect(Number(theirs["master_repl_offset"])).toBeLessThan(Number(ours["master_repl_offset"]));
    },
  );
});
