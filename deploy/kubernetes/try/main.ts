/** The story that run.sh tells: installs Ferrite, and lets happen to it what happens to it in a year, under load. */
import { connect } from "node:tls";
import { installers } from "./installers.ts";
import { ferrite, kubectl, pods, run, serving, until, type Pod } from "./kubernetes.ts";
import { Load, type Figures } from "./load.ts";
import { certify, prepareSite, readPassword, serviceAddress } from "./site.ts";

const say = (text: string): unknown => process.stdout.write(`${text}\n`);
const state = process.env["STATE"] ?? "";
const names = ["ferrite-0", "ferrite-1", "ferrite-2"] as const;
/** Pods that are there for a while only. */
const guests = ["ferrite-3", "ferrite-4"] as const;
/** Steps whose names have it; empty: all. */
const wantedStep = process.argv[3] ?? "";
const install = installers(state)[process.argv[2] as "helm" | "kustomize"];
if (install === undefined) throw new RangeError("say helm or kustomize");

/** The serial number of the certificate that clients of a node see now. */
function serialOf(address: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: address, port: 6380, rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate()?.serialNumber ?? "");
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

let known: readonly Pod[] = [];
const problems: string[] = [];

function tell(what: string, seconds: number, figures: ReadonlyMap<string, Figures>): void {
  const present = [...figures].filter(
    ([, { answered, errors, lost }]) => answered + errors.length + lost > 0,
  );
  const rows = present.map(([home, { answered, errors, lost, slowestMs }]) => {
    const faults = `${errors.length} errors, ${lost} lost`;
    return `   ${home.padEnd(10)} ${String(answered).padStart(6)} answers, ${faults}, slowest ${Math.round(slowestMs)} ms${errors.length > 0 ? `: ${errors[0]}` : ""}`;
  });
  say([`${what}: ${seconds.toFixed(1)} s`, ...rows].join("\n"));
}

/** Nothing may fail for clients of nodes that nothing happens to. */
async function step(
  what: string,
  affected: readonly string[],
  happen: () => Promise<unknown>,
): Promise<void> {
  if (!what.includes(wantedStep)) return;
  load.take();
  const startMs = performance.now();
  await happen();
  const figures = load.take();
  tell(what, (performance.now() - startMs) / 1000, figures);
  for (const [home, { errors, lost }] of figures) {
    if (errors.length > 0 || (lost > 0 && !affected.includes(home))) {
      problems.push(`${what}: ${errors.length} errors and ${lost} lost requests at ${home}`);
    }
  }
}

await prepareSite(["ferrite"]);
const startMs = performance.now();
let tag = "0.5.0";
await install.apply({ tag, replicas: 3 });
await serving(3);
say(`three nodes from nothing: ${((performance.now() - startMs) / 1000).toFixed(1)} s`);

const password = await readPassword();
process.env["REDISCLI_AUTH"] = password;
known = await pods();
for (const [number, { address }] of known.entries()) {
  await run("redis-cli", "-h", address, "set", `from:${number}`, "hello");
}
for (const { name, address } of known) {
  const answer = await run("redis-cli", "-h", address, "mget", "from:0", "from:1", "from:2");
  say(`redis-cli to ${name}: ${answer.split("\n").join(" ")}`);
}
const service = await serviceAddress();
const watching = setInterval(
  () =>
    void pods().then(
      (now) => (known = now),
      () => undefined,
    ),
  500,
);
const addressOf = (home: string): string | undefined =>
  home === "service" ? service : known.find(({ name }) => name === home)?.address;
const load = new Load([...names, ...guests, "service"], { addressOf, password });

const all = [...names, "service"];
await step("nothing happens", [], () => new Promise((resolve) => setTimeout(resolve, 5000)));
await step("a pod is deleted", ["ferrite-1", "service"], async () => {
  await kubectl("delete", "pod", "ferrite-1");
  await serving(3);
});
await step("all pods are deleted", all, async () => {
  const before = new Map((await pods()).map(({ name, address }) => [name, address]));
  await kubectl("delete", "pod", ...names);
  await serving(3);
  const kept = (await pods()).filter(({ name, address }) => before.get(name) === address);
  say(`   new addresses: ${3 - kept.length} of 3`);
});
await step("the certificate is renewed", [], async () => {
  const before = await serialOf(known[0]?.address ?? "");
  await certify("renew", "ferrite");
  await until("the new certificate at all nodes", async () => {
    const now = await Promise.all((await pods()).map(({ address }) => serialOf(address)));
    return now.every((serial) => serial !== before);
  });
});
await step("another version of the image", all, async () => {
  tag = "0.5.1";
  await install.apply({ tag, replicas: 3 });
  await until("the new image", async () =>
    (await pods()).every(({ image }) => image.endsWith("0.5.1")),
  );
  await serving(3);
});
await step("all are stopped, and started later", all, async () => {
  await install.apply({ tag, replicas: 0 });
  await serving(0);
  await install.apply({ tag, replicas: 3 });
  await serving(3);
});
await step("from three to five", [], async () => {
  await install.apply({ tag, replicas: 5 });
  await serving(5);
  await until("five voters", async () => (await voters()) === 5);
});
await step("from five to three", [...guests, "service"], async () => {
  await install.apply({ tag, replicas: 3 });
  await until("three voters", async () => (await voters()) === 3);
  await serving(3);
});
await step("to five again, with new volumes", [], async () => {
  await kubectl("delete", "pvc", ...guests.map((name) => `data-${name}`));
  await install.apply({ tag, replicas: 5 });
  await serving(5);
  await until("five voters", async () => (await voters()) === 5);
});
await step("all five ask for larger volumes", [], async () => {
  const before = await pods();
  await kubectl("delete", "statefulset", "ferrite", "--cascade=orphan");
  await install.apply({ tag, replicas: 5, storage: "20Gi" });
  const counts = "jsonpath={.status.readyReplicas} {.status.updatedReplicas}";
  await until("five pods that the new StatefulSet takes for its own", async () => {
    return (await kubectl("get", "statefulset", "ferrite", "--output", counts)) === "5 5";
  });
  const uids = new Set((await pods()).map(({ uid }) => uid));
  const gone = before.filter(({ uid }) => !uids.has(uid)).map(({ name }) => name);
  if (gone.length > 0) problems.push(`larger volumes took new pods: ${gone.join(", ")}`);
});

async function voters(): Promise<number> {
  const { members } = JSON.parse(await ferrite("ferrite-0", "member", "list", "--json")) as {
    readonly members: readonly { readonly role: string }[];
  };
  return members.filter(({ role }) => role === "voter").length;
}

clearInterval(watching);
for (const [key, least, most] of await load.stop()) {
  const value = Number(await run("redis-cli", "-h", service, "get", key));
  if (value < least || value > most) problems.push(`${key} is ${value}, not ${least} to ${most}`);
}
say(await ferrite("ferrite-0", "status"));
const restarts = (await pods()).map(({ name, restarts }) => `${name} ${restarts}`);
say(`restarts of containers: ${restarts.join(", ")}`);
say(problems.length === 0 ? "nothing was lost" : `PROBLEMS\n${problems.join("\n")}`);
process.exit(problems.length === 0 ? 0 : 1);
