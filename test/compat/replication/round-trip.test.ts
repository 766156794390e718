/** Data is imported from one Redis and replicated to a second Redis, while the first keeps changing. */
import { expect, onTestFinished, test } from "vitest";
import { OneNode } from "../../../packages/cli/test/user/one-node.ts";
import { openSession } from "../key-contents.ts";
import { numbered, runImport, Server, startImport } from "../migration/sources.ts";
import { missingRedis } from "../redis-server.ts";
import { expectEqualData, startReplica } from "./replica.ts";

test.skipIf(missingRedis() !== null)(
  "data imported from one Redis into a node with tiering reaches a second Redis that replicates from the node, and --compare verifies that copy",
  async () => {
    const node = await OneNode.start(() => Promise.resolve({ maxmemory: "16mb", maxdisk: "1gb" }));
    onTestFinished(() => node.stop());
    const [ours, replica] = [openSession(Number(node.port)), await startReplica(node.port)];
    onTestFinished(() => ours.close());
    onTestFinished(() => replica.stop());
    const old = await Server.start();
    await old.ask(numbered(1200, (at) => ["SET", `long${at}`, "x".repeat(20_000), "EX", "9000"]));
    await old.ask([["XGROUP", "CREATE", "events", "workers", "0", "MKSTREAM"]]);
    const running = startImport(["--from", old.url, "--port", node.port, "--cutover"]);
    void old.ask(
      numbered(1200, (at) => {
        if (at % 4 === 0) return ["APPEND", `long${at}`, "more"];
        if (at % 4 === 1) return ["XADD", "events", "MAXLEN", "~", "50", "*", "at", String(at)];
        if (at % 4 === 2) return ["HSETEX", `session${at}`, "EX", "9000", "FIELDS", "1", "a", "b"];
        return ["XREADGROUP", "GROUP", "workers", "one", "STREAMS", "events", ">"];
      }),
    );
    await running.prints("Cutover verified");
    expect(await running.stop()).toBe(0);
    expect(await ours.askText("INFO", "tiering")).toMatch(/tiering_cold_keys:[1-9]/);
    await expectEqualData(ours, replica.session);
    expect(await replica.session.askOne("DBSIZE")).toBe(1501);
    const compare = () =>
      runImport("--from", `redis://127.0.0.1:${replica.port}`, "--port", node.port, "--compare");
    expect(await compare()).toMatchObject({ code: 0 });
    await ours.askOne("JSON.SET", "left out", "$", "1");
    expect(await compare()).toMatchObject({ code: 3 });
  },
);
