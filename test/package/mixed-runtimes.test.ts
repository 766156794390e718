/** Node.js releases compute some results differently, such as the last bit of Math.pow. Replicas must still reach the same state. */
import { Redis } from "ioredis";
import { expect, onTestFinished, test } from "vitest";
import { TestCluster } from "../e2e/harness/cluster.ts";
import {
  changeApplications,
  writeApplications,
} from "../promises/stored-data/applications-life.ts";
import { changeCollections, writeCollections } from "../promises/stored-data/collections-life.ts";
import { changeVectors, writeVectors } from "../promises/stored-data/vector-life.ts";
import { Outside } from "./outside.ts";

const VERSIONS = ["26.0.0", "26.8.0", "26.15.1"];

const ARITHMETIC = `
for i = ARGV[1] + 1, ARGV[1] + 50 do
  local x = i / 9.97
  for _, y in ipairs({x ^ (i % 77 / 7.3), 10 ^ (i - 250), math.exp(x), math.log(x), math.sin(x), math.tanh(x), math.random()}) do
    redis.call('RPUSH', 'mixed:numbers', string.format('%.17g', y))
    redis.call('ZINCRBY', 'mixed:scores', y, i)
  end
  redis.call('INCRBYFLOAT', 'mixed:sum', x)
  redis.call('GEOADD', 'mixed:places', x, x / 3, i)
  redis.call('SADD', 'mixed:members', 'm' .. i)
end
redis.call('SPOP', 'mixed:members', 10)
return redis.call('GEOSEARCHSTORE', 'mixed:distances', 'mixed:places', 'FROMLONLAT', 1, 2, 'BYRADIUS', 9000, 'km', 'STOREDIST')`;

test("nodes on three releases of Node.js reach the same state hash", async () => {
  const outside = new Outside();
  onTestFinished(() => outside.remove());
  const binaries = await Promise.all(VERSIONS.map((version) => outside.node(version)));
  const cluster = await TestCluster.start({
    // `shift` drops the Node.js binary that the harness passes, so that the node runs on this release instead.
    launcherOf: (index) => ["sh", "-c", 'shift; exec "$0" "$@"', binaries[index]],
  });
  onTestFinished(() => cluster.close());
  for (const { index, httpPort } of cluster.nodes) {
    const metrics = await fetch(`http://127.0.0.1:${httpPort}/metrics`);
    expect(await metrics.text()).toContain(VERSIONS[index]);
  }
  await cluster.newestLevel();
  const client = new Redis({ port: cluster.nodes[0].port, host: "127.0.0.1" });
  onTestFinished(() => client.disconnect());
  for (const write of [writeCollections, writeApplications, writeVectors]) await write(client);
  for (const change of [changeCollections, changeApplications, changeVectors]) await change(client);
  for (let done = 0; done < 500; done += 50) {
    expect(await client.eval(ARITHMETIC, 0, done)).toBe(done + 50);
  }
  expect(await cluster.stateOutcome(0)).toBe("equal");
});
