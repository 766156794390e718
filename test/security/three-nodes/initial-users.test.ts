/** A new cluster is never open if one of its founders has the initial users. */
import { expect, it, onTestFinished } from "vitest";
import { TestCluster, until } from "../../e2e/harness/cluster.ts";
import { RespError } from "../../e2e/harness/resp-client.ts";

it("a founder without the initial users serves no client until another founder has committed them", async () => {
  const cluster = await TestCluster.prepare();
  onTestFinished(() => cluster.close());
  cluster.spawn(0);
  cluster.spawn(1);
  // The slow hash keeps the password uncommitted for a while after the election.
  cluster.spawn(2, { requirepass: "the-password", "password-hash-iterations": "3000000" });
  await until("the node requires the password", async () => {
    // The node refuses connections until its port is open.
    const reply = await cluster.call(0, "DBSIZE").catch(() => null);
    expect(reply).not.toBe(0);
    return reply instanceof RespError && reply.text.startsWith("NOAUTH");
  });
});
