/** Adds a shard, upgrades both, moves the first to other ports and removes the second, under load. */
import type { ConnectionOptions } from "node:tls";
import { RespClient } from "../../../test/e2e/harness/resp-client.ts";
import { ShardLoad } from "../../try/shard-load.ts";
import { ADDRESS } from "./machine.ts";
import { NODES, type Stage } from "./scenes.ts";
import { Services } from "./services.ts";
import { Site, until } from "./site.ts";

export async function tryShards(
  { site, services, operator, report, machine }: Omit<Stage, "load" | "variables" | "value">,
  credentials: ConnectionOptions,
): Promise<void> {
  let turn = 0;
  const load = new ShardLoad(async (address) => {
    const { places } = services;
    const port = address?.split(":")[1] ?? places.at(turn++ % places.length)?.port;
    if (port === undefined) throw new Error("Nomad lists no node");
    return await RespClient.connectTls(Number(port), { ...credentials, host: ADDRESS });
  });

  await load.step("add a shard", async () => {
    const machines = Array.from({ length: NODES }, () => machine);
    await new Site(site.folder, { SHARD: "1" }).script("create-volumes.sh", ...machines);
    await site.runJob({ shards: "2" });
    await until("the slots are divided evenly", async () => {
      return (await operator.ferrite("shard", "list")).match(/joined +8192 /g)?.length === 2;
    });
  });
  console.log(await operator.ferrite("shard", "list"));

  await load.step("upgrade both shards", async () => {
    const before = await operator.allocations();
    await site.runJob({ shards: "2", memory: "1100" });
    const added = (await operator.allocations()).filter((each) => !before.includes(each));
    report.expect(added.length === 2 * NODES, "all allocations were replaced");
  });

  const replaceFirstShard = async (): Promise<void> => {
    const further = new Services(site.nomadAddress, "ferrite-s1");
    await further.follow();
    const untouched = String(await operator.allocations("ferrite-s1"));
    const stopped = await operator.allocations("ferrite");
    await Promise.all(stopped.map((id) => site.run("nomad", "alloc", "stop", "-detach", id)));
    await until("the first shard serves at its new ports", async () => {
      const added = (await operator.allocations("ferrite")).filter((id) => !stopped.includes(id));
      return added.length === NODES && (await operator.areReady(NODES));
    });
    for (const place of further.places) {
      await until(`${place.node} reaches the first shard`, async () => {
        return (await operator.ask(place, "ACL", "SETUSER", place.node)) === "OK";
      });
    }
    further.close();
    const now = String(await operator.allocations("ferrite-s1"));
    report.expect(now === untouched, "shard 1 kept its allocations");
  };
  await load.step("replace the whole first shard", replaceFirstShard, { isOutage: true });

  await load.step("remove a shard", async () => {
    await operator.ferrite("shard", "remove", "1");
    await site.runJob({ memory: "1100" });
    await until("one shard is left", async () => (await operator.allocations()).length === NODES);
  });
  await load.stop();
  console.log(await operator.ferrite("shard", "list"));
  report.expect(load.problems.length === 0, load.problems.join("\n"));
}
