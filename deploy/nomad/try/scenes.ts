/** What is done to the cluster while programs use it, in this order. */
import { readFileSync, rmSync } from "node:fs";
import type { Load } from "./load.ts";
import { askAs, certificateOf, type Operator } from "./operator.ts";
import type { Report } from "./report.ts";
import type { Services } from "./services.ts";
import { until, type Site } from "./site.ts";

export const NODES = 3;
/** Vault dates certificates half a minute back, and a new one comes when a tenth is left. */
export const CERTIFICATE_TTL = "60s";
const RENEWALS = 2;

export interface Stage {
  readonly site: Site;
  readonly services: Services;
  readonly operator: Operator;
  readonly load: Load;
  readonly report: Report;
  /** Settings of the job. */
  readonly variables: Readonly<Record<string, string>>;
  /** Id of the machine that all run on. */
  readonly machine: string;
  /** Was written, and must not be readable on a disk. */
  readonly value: string;
}

export interface Revocation {
  readonly refused: Promise<void>;
}

async function renewCertificates({ operator, report, load }: Stage): Promise<void> {
  await report.under(load, "certificates renewed", async () => {
    const seen = new Set<string>(await operator.serials());
    await until(`${RENEWALS} new certificates on each node`, async () => {
      for (const serial of await operator.serials()) seen.add(serial);
      return seen.size >= NODES * (RENEWALS + 1);
    });
    return `${seen.size - NODES} new ones, each good for ${CERTIFICATE_TTL}`;
  });
}

async function rotateKey({ site, operator, report, load, value }: Stage): Promise<void> {
  await report.under(load, "key at rest rotated", async () => {
    await site.run("vault", "write", "-f", "transit/keys/ferrite/rotate");
    await operator.askAll("FERRITE.ATREST", "REWRAP");
    const states = await operator.askAll("FERRITE.ATREST", "STATUS");
    const haveIt = states.every((state) => state.includes("transit/ferrite:v2"));
    report.expect(haveIt, "each node uses the new key");
    return "in Vault, and taken by each node";
  });
  const files = operator.dataFiles();
  const plain = files.filter((file) => readFileSync(file).includes(value));
  report.say(
    "data at rest",
    `${files.length} files of ${NODES} nodes, ${plain.length} show a value`,
  );
  report.expect(files.length >= NODES * 4 && plain.length === 0, "no value can be read on a disk");
}

async function stopOne({ site, operator, report, load }: Stage): Promise<void> {
  await report.under(load, "allocation stopped", async () => {
    const [stopped] = await operator.allocations();
    await site.run("nomad", "alloc", "stop", stopped);
    await until("its successor serves", async () => {
      const now = await operator.allocations();
      return now.length === NODES && !now.includes(stopped) && (await operator.areReady(NODES));
    });
    return "its successor has its data and serves";
  });
}

async function update({ site, operator, report, load, variables }: Stage): Promise<void> {
  await report.under(load, "rolling update", async () => {
    const before = await operator.allocations();
    await site.runJob({ ...variables, memory: "1100" });
    const now = await operator.allocations();
    const areNew = now.length === NODES && now.every((each) => !before.includes(each));
    report.expect(areNew, "all were replaced");
    return "all replaced, one after the other";
  });
}

/** By the names under which they can be asked for. */
export const SCENES: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  stop: stopOne,
  renew: renewCertificates,
  key: rotateKey,
  update,
  grow: growAndShrink,
};

async function growAndShrink(stage: Stage): Promise<void> {
  const { site, operator, report, load, machine } = stage;
  const variables = { ...stage.variables, memory: "1100" };
  await report.under(load, "grown to five", async () => {
    await site.script("create-volumes.sh", ...Array.from({ length: 5 }, () => machine));
    await site.runJob({ ...variables, count: "5" });
    await until("there are five voters", async () => (await operator.voterCount()) === 5);
    return "two more have joined by themselves";
  });
  await report.under(load, "shrunk to three", async () => {
    for (const name of ["ferrite-4", "ferrite-3"]) await operator.ferrite("member", "remove", name);
    await site.runJob(variables);
    await until("three are left and serve", async () => {
      return (await operator.voterCount()) === NODES && (await operator.areReady(NODES));
    });
    return "two removed, and their allocations stopped";
  });
}

/** Replaces all allocations and empties all volumes. Nothing can follow this, because the data is gone. */
export async function loseAllMachines({ site, operator, report, variables }: Stage): Promise<void> {
  const rerun = async (): Promise<void> => {
    await site.run("nomad", "job", "stop", "-purge", "ferrite");
    await until("the nodes have exited", async () => {
      const states = await site.run("nomad", "operator", "api", "/v1/allocations");
      return !states.includes('"ClientStatus":"running"');
    });
    for (const file of operator.dataFiles()) rmSync(file);
    await site.runJob(variables, "-detach");
  };
  await rerun();
  await until("all nodes say that they wait for their cluster", async () => {
    const ids = await operator.allocations();
    const logs = ids.map((id) => site.run("nomad", "alloc", "logs", id, "ferrite").catch(() => ""));
    const waiting = (await Promise.all(logs)).filter((log) => log.includes("so it waits to join"));
    return waiting.length === NODES;
  });
  report.expect(!(await operator.areReady(NODES)), "the nodes form no empty cluster");
  await site.run("vault", "delete", "ferrite-founded/ferrite");
  await rerun();
  await until("the nodes form a new cluster", () => operator.areReady(NODES));
  report.say("all machines lost", "the nodes waited until the record in Vault was deleted");
}

/** Nomad fetches lists every few minutes: whoever calls this does other things until `refused` says that it is over. */
export async function revokeOne({ site, services, report }: Stage): Promise<Revocation> {
  const files = await certificateOf(site, "shop", "revoked");
  const answers = (): Promise<string[]> =>
    Promise.all(
      services.places.map((place) => askAs(site, files, place, "PING").catch(() => "refused")),
    );
  report.expect((await answers()).includes("PONG"), "a client is served before it is revoked");
  await site.run("vault", "write", "ferrite-pki/revoke", `serial_number=${files.serial}`);
  await site.run("vault", "read", "ferrite-pki/crl/rotate");
  const beganMs = performance.now();
  const refused = until("the revoked client is refused by all nodes", async () => {
    return !(await answers()).includes("PONG");
  }).then(() => {
    const seconds = Math.round((performance.now() - beganMs) / 1000);
    report.say("client revoked", `refused by all nodes ${seconds} s later`);
  });
  // Seen by who waits for it.
  refused.catch(() => undefined);
  return { refused };
}
