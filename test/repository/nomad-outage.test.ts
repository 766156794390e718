/**
 * Real Nomad agents render the job's templates while Vault or the Nomad server is down. One Nomad client uses
 * deploy/nomad/client.hcl, which makes it retry through an outage, and the other does not. Vault is a mock with short leases, and
 * the task only sleeps.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { findProgram, runProgram } from "../e2e/harness/program.ts";

const DEPLOY = join(import.meta.dirname, "../../deploy/nomad");
const WAIT = { timeout: 200_000, interval: 250 };
const CLIENTS = ["plain", "configured"] as const;
/** This log text shows that a client has gone past Nomad's default limit of 12 retries. */
const PAST_THE_LIMIT = "retry attempt 14 ";
const canNotRun = findProgram("nomad") === null && process.env["CI"] !== "true";

let folder = "";
let ports: readonly number[] = [];
const agents = new Map<string, { readonly child: ChildProcess; log: string }>();
/** The CA chain that the mock Vault returns, or null to make Vault reply that it is sealed. */
let chain: string | null = "first";

const vault = createServer(({ url = "" }, response) => {
  if (chain === null) response.writeHead(503).end('{"errors":["Vault is sealed"]}');
  else if (url.includes("/internal/")) response.writeHead(404).end();
  else {
    const reply = url.includes("/auth/")
      ? { auth: { client_token: "made-up", renewable: true, lease_duration: 3600 } }
      : { initialized: true, version: "1.18.0", lease_duration: 1, data: { ca_chain: chain } };
    response.end(JSON.stringify(reply));
  }
});

function startAgent(name: "server" | (typeof CLIENTS)[number]): void {
  const [http, rpc, serf] = ports.slice(3 * ["server", ...CLIENTS].indexOf(name));
  const quickly = `{ backoff = "10ms", max_backoff = "50ms" }`;
  const client = `client {
    enabled = true
    servers = ["127.0.0.1:${ports[1]}"]
    network_interface = "lo"
    cpu_total_compute = 1000
    options = {
      "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul"
      "driver.allowlist" = "raw_exec"
    }
    template {
      block_query_wait = "1s"
      wait { min = "10ms", max = "50ms" }
      vault_retry ${quickly}
      nomad_retry ${quickly}
    }
  }
  plugin "raw_exec" { config { enabled = true } }`;
  const file = join(folder, `${name}.hcl`);
  writeFileSync(
    file,
    `name = "${name}"
    datacenter = "${name}"
    data_dir = "${join(folder, name, "data")}"
    bind_addr = "127.0.0.1"
    advertise { http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }
    ports { http = ${http}, rpc = ${rpc}, serf = ${serf} }
    disable_update_check = true
    consul {
      address = "127.0.0.1:${ports[9]}"
      auto_advertise = false
      client_auto_join = false
      server_auto_join = false
    }
    vault {
      enabled = true
      address = "http://127.0.0.1:${ports[9]}"
      default_identity { aud = ["vault.io"], ttl = "1h" }
    }
    ${name === "server" ? "server { enabled = true, bootstrap_expect = 1 }" : client}`,
  );
  const extra = name === "configured" ? ["-config", join(DEPLOY, "client.hcl")] : [];
  const env = { PATH: process.env["PATH"], VAULT_MAX_RETRIES: "0" };
  const child = spawn("nomad", ["agent", "-config", file, ...extra], { env });
  const agent = { child, log: "" };
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (bytes: Buffer) => (agent.log += bytes.toString()));
  agents.set(name, agent);
}

async function stopAgent(name: string): Promise<void> {
  const { child } = agents.get(name)!;
  if (child.kill("SIGKILL")) await once(child, "exit");
}

async function call<T>(method: string, path: string, body?: object): Promise<T> {
  const response = await fetch(`http://127.0.0.1:${ports[0]}/v1/${path}`, {
    method,
    body: JSON.stringify(body),
  });
  const content = await response.text();
  if (!response.ok) throw new Error(`${path}: ${content}`);
  return JSON.parse(content || "null") as T;
}

interface Allocation {
  readonly ID: string;
  readonly ClientStatus: string;
}

const allocationsOf = (job: string): Promise<Allocation[]> => call("GET", `job/${job}/allocations`);
const logOf = (name: string): string => agents.get(name)!.log;
const UNDISTURBED = [{ ClientStatus: "running", TaskStates: { task: { Restarts: 0 } } }];

/** Runs the job's template for `file` on both clients, as the jobs `plain-FILE` and `configured-FILE`. */
async function runTemplate(file: string): Promise<void> {
  const { output } = await runProgram("nomad", [
    "job",
    "run",
    "-output",
    join(DEPLOY, "ferrite.nomad.hcl"),
  ]);
  const { Job } = JSON.parse(output) as {
    Job: { TaskGroups: [{ Tasks: [{ Vault: object; Templates: { DestPath: string }[] }] }] };
  };
  const { Vault, Templates } = Job.TaskGroups[0].Tasks[0];
  const task = {
    Name: "task",
    Driver: "raw_exec",
    Config: { command: "/bin/sleep", args: ["600"] },
    Vault,
    // Always include ferrite.conf, because its change mode decides whether Nomad reacts to the failure of any template.
    Templates: Templates.filter(({ DestPath }) =>
      [file, "ferrite.conf"].includes(basename(DestPath)),
    ),
  };
  const group = {
    Name: "group",
    Tasks: [task],
    ReschedulePolicy: { Attempts: 0, Unlimited: false },
  };
  for (const client of CLIENTS) {
    const ID = `${client}-${file}`;
    await call("POST", "jobs", { Job: { ID, Datacenters: [client], TaskGroups: [group] } });
    await expect.poll(() => allocationsOf(ID), WAIT).toMatchObject(UNDISTURBED);
  }
}

/**
 * Lists the tasks that Nomad has not yet garbage-collected. It looks for their `tmp` folders, because a late template render can
 * recreate `local` or `secrets` after the collection.
 */
const uncollectedTasks = (): string[] => globSync("*/data/alloc/*/task/tmp", { cwd: folder });

/**
 * Purges all jobs before the agents stop. Tasks would outlive their agent, and their secrets directories stay mounted until Nomad
 * garbage-collects them.
 */
async function removeJobs(): Promise<void> {
  for (const { ID } of await call<{ ID: string }[]>("GET", "jobs"))
    await call("DELETE", `job/${ID}?purge=true`);
  await call("PUT", "system/gc");
  expect(uncollectedTasks()).toEqual([]);
}

describe.skipIf(canNotRun)("Real Nomad agents", () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "ferrite-nomad-"));
    ports = await freePorts(11);
    await once(vault.listen(ports[9], "127.0.0.1"), "listening");
    startAgent("server");
    await vi.waitFor(() => expect(logOf("server")).toContain("leadership acquired"), WAIT);
    for (const client of CLIENTS) startAgent(client);
  });

  afterAll(async () => {
    try {
      await vi.waitFor(removeJobs, WAIT);
    } finally {
      for (const name of agents.keys()) await stopAgent(name);
      vault.close();
    }
    rmSync(folder, { recursive: true, force: true });
  });

  test("give the second shard the names and addresses of the first shard's nodes", async () => {
    const words = ["job", "run", "-output", "-var", "shards=2", join(DEPLOY, "ferrite.nomad.hcl")];
    const { Job } = JSON.parse((await runProgram("nomad", words)).output) as {
      Job: {
        TaskGroups: {
          Services: { Name: string }[];
          Tasks: [{ Templates: { DestPath: string }[] }];
        }[];
      };
    };
    const [first, further] = Job.TaskGroups;
    const run = (ID: string, script: string, group: object, task: object): Promise<unknown> => {
      const Config = { command: "/bin/sh", args: ["-c", `${script}; exec sleep 600`] };
      const Tasks = [{ Name: "task", Driver: "raw_exec", Config, ...task }];
      const TaskGroups = [{ Name: "group", Tasks, ...group }];
      return call("POST", "jobs", { Job: { ID, Datacenters: ["plain"], TaskGroups } });
    };
    const Services = first.Services.filter(({ Name }) => Name === "ferrite-peer");
    const Networks = [{ ReservedPorts: [{ Label: "peer", Value: ports[10] }] }];
    await run("first", "true", { Services, Networks }, {});
    await expect.poll(() => call("GET", "service/ferrite-peer"), WAIT).toHaveLength(1);
    const seen = join(folder, "seen");
    const Templates = further.Tasks[0].Templates.filter(({ DestPath }) =>
      DestPath.endsWith("/first-shard"),
    );
    await run("further", `cat local/first-shard > ${seen}`, {}, { Templates });
    await expect
      .poll(() => readFileSync(seen, "utf8").trim(), WAIT)
      .toBe(`ferrite-0=127.0.0.1:${ports[10]}`);
    expect(uncollectedTasks()).toHaveLength(2);
    await vi.waitFor(removeJobs, WAIT);
  });

  test("keep a task running while Vault is sealed only if the Nomad client uses client.hcl", async () => {
    await runTemplate("ca.pem");
    chain = null;
    try {
      await expect.poll(() => logOf("plain"), WAIT).toContain("Template failed: vault.read");
      await expect.poll(() => logOf("configured"), WAIT).toContain(PAST_THE_LIMIT);
    } finally {
      chain = "second";
    }
    const [{ ID }] = await allocationsOf("configured-ca.pem");
    const rendered = join(folder, "configured/data/alloc", ID, "task/secrets/ca.pem");
    await expect.poll(() => readFileSync(rendered, "utf8"), WAIT).toContain("second");
    await expect
      .poll(() => allocationsOf("plain-ca.pem"), WAIT)
      .toMatchObject([{ ClientStatus: "failed" }]);
    expect(await allocationsOf("configured-ca.pem")).toMatchObject(UNDISTURBED);
  });

  test("keep a task running while the Nomad server is down only if the Nomad client uses client.hcl", async () => {
    await runTemplate("seeds");
    agents.get("configured")!.log = "";
    await stopAgent("server");
    try {
      await expect.poll(() => logOf("plain"), WAIT).toContain("Template failed: nomad.service");
      await expect.poll(() => logOf("configured"), WAIT).toContain(PAST_THE_LIMIT);
    } finally {
      startAgent("server");
    }
    await expect
      .poll(() => allocationsOf("plain-seeds"), WAIT)
      .toMatchObject([{ ClientStatus: "failed" }]);
    expect(await allocationsOf("configured-seeds")).toMatchObject(UNDISTURBED);
    expect(logOf("configured")).not.toContain("Killing");
  });
});
