/** WAIT at a node that a real Redis replica follows. */
import { describe, expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../../e2e/harness/cluster.ts";
import { openSession } from "../key-contents.ts";
import { missingRedis } from "../redis-server.ts";
import { caughtUp, infoOf, startReplica } from "./replica.ts";

describe.skipIf(missingRedis() !== null)("WAIT", () => {
  test.each([1, 3])(
    "in a cluster of %i counts the Redis replica only when it has the write",
    async (nodes) => {
      const cluster = await TestCluster.start({ nodes });
      onTestFinished(() => cluster.close());
      await cluster.newestLevel();
      const { port } = cluster.nodes[((await cluster.leader()) + 1) % nodes];
      const source = openSession(port);
      onTestFinished(() => source.close());
      const replica = await startReplica(port);
      onTestFinished(() => replica.stop());
      await caughtUp(source, replica.session);
      const writeAndWait = async (value: string, timeoutMs: number) => {
        const replies = await source.ask([
          ["SET", "k", value],
          ["WAIT", `${nodes}`, `${timeoutMs}`],
        ]);
        return replies[1];
      };

      expect(await infoOf(source)).toMatchObject({ connected_slaves: "1" });
      for (let round = 0; round < 20; round++) {
        expect(await writeAndWait(`${round}`, 20_000)).toBe(nodes);
        expect(await replica.session.askText("GET", "k")).toBe(`${round}`);
      }

      const pid = Number(
        /process_id:(\d+)/.exec(await replica.session.askText("INFO", "server"))![1],
      );
      process.kill(pid, "SIGSTOP");
      const whilePaused = await writeAndWait("unseen", 300).finally(() =>
        process.kill(pid, "SIGCONT"),
      );
      expect(whilePaused).toBeLessThan(nodes);
    },
  );
});
