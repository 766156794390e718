/**
 * Runs ferrite.nomad.hcl for real, with Nomad and Vault on a machine of its own, and says what clients noticed:
 *
 *     node deploy/nomad/try/main.ts [stop] [renew] [key] [update] [grow]
 *     node deploy/nomad/try/main.ts shards
 *
 * Without a word it runs all scenes of the first line, which takes about ten minutes. Needs Linux, root, and the programs
 * nomad, vault and redis-cli on the PATH.
 */
import { readFileSync } from "node:fs";
import { findProgram } from "../../../test/e2e/harness/program.ts";
import { Load } from "./load.ts";
import { folderInside, raiseNetwork, runInside } from "./machine.ts";
import { certificateOf, Operator } from "./operator.ts";
import { Report } from "./report.ts";
import * as scenes from "./scenes.ts";
import { Services } from "./services.ts";
import { tryShards } from "./shards.ts";
import { install, Site } from "./site.ts";

const PROGRAMS = 12;
const VALUE = "a-value-that-must-not-be-read-on-a-disk";
const words = process.argv.slice(2);
const wanted = words.length > 0 ? words : Object.keys(scenes.SCENES);
const isSharded = words.join(" ") === "shards";
const variables = isSharded ? {} : { certificate_ttl: scenes.CERTIFICATE_TTL };

/** Both scripts, twice: the second time there is nothing to make. */
async function prepare(site: Site, report: Report): Promise<string> {
  const made = await site.script("prepare-vault.sh", "admin", "shop");
  const again = await site.script("prepare-vault.sh", "admin", "shop");
  const nodes = await site.run("nomad", "node", "status", "-json");
  const [{ ID: machine }] = JSON.parse(nodes) as [{ ID: string }];
  const machines = Array.from({ length: scenes.NODES }, () => machine);
  await site.script("create-volumes.sh", ...machines);
  const volumesAgain = await site.script("create-volumes.sh", ...machines);
  report.say("Vault and volumes", `${made.split("\n").length - 1} steps`);
  report.expect(!/^made /m.test(again + volumesAgain), "a second run makes nothing anew");
  return machine;
}

/** A value that all nodes show, and the user of the programs. */
async function begin(services: Services, operator: Operator, report: Report): Promise<void> {
  const [first] = services.places;
  report.expect((await operator.ask(first, "SET", "shop:value", VALUE)) === "OK", "SET is OK");
  const answers = await operator.askAll("GET", "shop:value");
  report.say("redis-cli", `${answers.length} nodes answer over mutual TLS`);
  const isEverywhere = answers.length === scenes.NODES && answers.every((each) => each === VALUE);
  report.expect(isEverywhere, `each node answers what was written, and not ${answers.join(", ")}`);
  const status = await operator.ferrite("status");
  report.expect(!status.includes("Warning"), `ferrite status warns of nothing:\n${status}`);
  const rules = "on ~shop:* &shop:* +@all -@dangerous +info".split(" ");
  const made = await operator.ask(first, "ACL", "SETUSER", "shop", ...rules);
  report.expect(made === "OK", "there is a user shop");
}

async function trial(folder: string, report: Report): Promise<void> {
  raiseNetwork();
  const site = new Site(folder);
  await site.start();
  const machine = await prepare(site, report);
  const beganMs = performance.now();
  await site.runJob(variables);
  report.say("the job is up", `after ${Math.round((performance.now() - beganMs) / 1000)} s`);

  const services = new Services(site.nomadAddress);
  await services.follow();
  const operator = await Operator.of(site, services);
  await begin(services, operator, report);
  const { pem, ca } = await certificateOf(site, "shop");
  const credentials = { cert: readFileSync(pem), key: readFileSync(pem), ca: readFileSync(ca) };
  if (isSharded) return await tryShards({ site, services, operator, report, machine }, credentials);
  const load = new Load(PROGRAMS, services, credentials);
  const stage = { site, services, operator, load, report, variables, machine, value: VALUE };

  const { refused } = await scenes.revokeOne(stage);
  for (const name of wanted) await scenes.SCENES[name](stage);
  await refused;

  await load.stop();
  for (const [key, least, most] of load.counters()) {
    const value = Number(await operator.ask(services.places[0], "GET", key));
    report.expect(value >= least && value <= most, `${key}: ${value}, not ${least} to ${most}`);
  }
  report.say("data", `${PROGRAMS} counters hold every acknowledged write, once`);
  await scenes.loseAllMachines(stage);
}

const folder = folderInside();
if (folder === null) {
  const programs = ["nomad", "vault", "redis-cli", "unshare", "ip"];
  const missing = programs.filter((name) => findProgram(name) === null);
  const unknown = wanted.filter((name) => !isSharded && !(name in scenes.SCENES));
  if (missing.length > 0) console.error(`Not on the PATH: ${missing.join(", ")}.`);
  if (unknown.length > 0) {
    console.error(
      `No such scene: ${unknown.join(", ")}. There are ${Object.keys(scenes.SCENES).join(", ")}.`,
    );
  }
  process.exitCode = missing.length + unknown.length > 0 ? 2 : await runInside(install);
} else {
  const report = new Report();
  await trial(folder, report).catch((error: unknown) => report.failed(error));
  // Vault, Nomad and the nodes end with the first process.
  process.exit(report.isGood ? 0 : 1);
}
