/** What `run.sh shards` does: installs the chart, adds a shard, upgrades both and removes one, as the manual says, under load. */
import { Resolver } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { RespClient } from "../../../test/e2e/harness/resp-client.ts";
import { ShardLoad } from "../../try/shard-load.ts";
import { ferrite, kubectl, pods, run, serving, until } from "./kubernetes.ts";
import { prepareSite, readPassword, serviceAddress } from "./site.ts";

/** Both are set in machine.sh. */
const DOMAIN = "try.internal";
const DNS_SERVER = "10.200.0.1";
const SETS = ["ferrite", "ferrite-s1"];

async function helm(...values: readonly string[]): Promise<void> {
  const release = ["ferrite", "deploy/helm/ferrite", "--namespace", "ferrite"];
  await run("helm", "upgrade", "--install", "--reuse-values", ...release, "--set", values.join());
}

async function rolledOut(sets: readonly string[]): Promise<void> {
  try {
    for (const name of sets) await kubectl("rollout", "status", `statefulset/${name}`);
  } catch (error) {
    // The logs are deleted with the cluster.
    console.log(await kubectl("logs", "--prefix", "--selector=app.kubernetes.io/instance=ferrite"));
    throw error;
  }
  await serving(3 * sets.length);
}

/** The manual's recipe, for shard 1 instead of shard 2. */
function removalRecipe(): string {
  const page = readFileSync("docs/operating/kubernetes.md", "utf8");
  const recipe = page.split(/^```\w*$/m).find((block) => block.includes("shard remove 2"));
  if (recipe === undefined) throw new Error("the manual no longer has the recipe");
  return recipe.replaceAll("2", "1");
}

await prepareSite(SETS);
const startMs = performance.now();
await helm(
  "tls.existingSecret=ferrite-tls",
  "resources.requests.cpu=50m",
  "podAntiAffinity=preferred",
  `clusterDomain=${DOMAIN}`,
);
await serving(3);
console.log(`install: ${Math.round((performance.now() - startMs) / 1000)} s`);

const password = await readPassword();
const service = await serviceAddress();
const resolver = new Resolver();
resolver.setServers([DNS_SERVER]);
const load = new ShardLoad(async (address) => {
  const host = address?.split(":")[0] ?? service;
  const [ip] = isIP(host) === 0 ? await resolver.resolve4(host) : [host];
  const client = await RespClient.connect(6379, ip);
  await client.call("AUTH", password);
  return client;
});

await load.step("add a shard", async () => {
  await helm("shards=2");
  await rolledOut(SETS);
  await until("an even division of the slots", async () => {
    const list = await ferrite("ferrite-0", "shard", "list");
    return list.match(/joined +8192 /g)?.length === 2;
  });
});
console.log(await ferrite("ferrite-0", "shard", "list"));
await load.step("upgrade both shards", async () => {
  await helm("image.tag=0.5.1");
  await rolledOut(SETS);
  const old = (await pods()).filter(({ image }) => !image.endsWith("0.5.1"));
  load.problems.push(...old.map(({ name }) => `${name} was not upgraded`));
});
await load.step("remove a shard", async () => {
  await run("bash", "-c", removalRecipe());
  await rolledOut(SETS.slice(0, 1));
});
await load.stop();
console.log(await ferrite("ferrite-0", "shard", "list"));
console.log(load.problems.length === 0 ? "passed" : `PROBLEMS\n${load.problems.join("\n")}`);
process.exit(load.problems.length === 0 ? 0 : 1);
