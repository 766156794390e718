/** Nomad accepts the jobs in deploy/nomad, and the nodes accept the configuration that the jobs render. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseConfig } from "@ferrite/node/config";
import { describe, expect, it, onTestFinished, test } from "vitest";
import { findProgram, runProgram } from "../e2e/harness/program.ts";

const JOB = fileURLToPath(new URL("../../deploy/nomad/ferrite.nomad.hcl", import.meta.url));
const BACKUP_JOB = join(JOB, "../ferrite-backup.nomad.hcl");
const SCRIPTS = ["prepare-vault.sh", "create-volumes.sh"].map((name) =>
  fileURLToPath(new URL(`../../deploy/nomad/${name}`, import.meta.url)),
);
const nomad = findProgram("nomad");

interface Template {
  readonly DestPath: string;
  readonly EmbeddedTmpl: string;
  readonly ChangeMode: string;
}

interface Task {
  readonly KillTimeout: number;
  readonly Templates: readonly Template[];
}

interface Group {
  readonly Name: string;
  readonly Tasks: [Task];
}

async function taskOf(...variables: readonly string[]): Promise<Task> {
  return (await groupsOf(...variables))[0].Tasks[0];
}

/** The job's task groups as they would be submitted to Nomad. No agent is contacted. */
async function groupsOf(...variables: readonly string[]): Promise<readonly Group[]> {
  const words = variables.flatMap((each) => ["-var", each]);
  const { exitCode, output, errorOutput } = await runProgram(nomad!, [
    "job",
    "run",
    "-output",
    ...words,
    JOB,
  ]);
  if (exitCode !== 0) throw new Error(errorOutput);
  const { Job } = JSON.parse(output) as { Job: { TaskGroups: readonly Group[] } };
  return Job.TaskGroups;
}

/** Replaces each `{{ env "NAME" }}` in a template, as Nomad would. */
function filledIn(template: string, values: Readonly<Record<string, string>>): string {
  return template.replaceAll(/\{\{ env "(\w+)" \}\}/g, (_, name: string) => {
    const value = values[name];
    if (value === undefined) throw new Error(`a template asks for ${name}`);
    return value;
  });
}

const TASK_ENVIRONMENT: Readonly<Record<string, string>> = {
  NOMAD_ALLOC_INDEX: "1",
  NOMAD_ALLOC_DIR: "/alloc",
  NOMAD_NAMESPACE: "default",
  NOMAD_JOB_NAME: "ferrite",
  NOMAD_SECRETS_DIR: "/secrets",
  NOMAD_TASK_DIR: "/local",
  NOMAD_ADDR_redis: "10.0.0.2:6380",
  ...Object.fromEntries(
    ["redis", "peer", "gossip", "http"].flatMap((label, at) => [
      [`NOMAD_IP_${label}`, "10.0.0.2"],
      [`NOMAD_PORT_${label}`, String(20_000 + at)],
    ]),
  ),
};

test("Nomad is installed in CI, so that the tests below are not skipped there", () => {
  expect(process.env["CI"] === "true" ? nomad : "").not.toBeNull();
});

describe.skipIf(nomad === null)("The Nomad job", () => {
  it.each([
    [null, 7380],
    [26_380, null],
  ])(
    "renders valid node settings if the Sentinel port is %s and the cluster port is %s",
    async (port, clusterPort) => {
      const { Templates } = await taskOf(
        "vault_address=https://vault.example.org:8200",
        `sentinel_port=${port ?? 0}`,
        `cluster_client_port=${clusterPort ?? 0}`,
        `announce_cluster_mode=${clusterPort !== null}`,
      );
      const template = Templates.find(({ DestPath }) => DestPath.endsWith("/ferrite.conf"));
      const content = filledIn(template?.EmbeddedTmpl ?? "", TASK_ENVIRONMENT);
      const host = { hostname: "n", workingDirectory: "/", isTerminal: false };
      const { config, warnings } = parseConfig({ file: { path: "ferrite.conf", content } }, host);
      expect(config).toMatchObject({
        nodeName: "ferrite-1",
        atRestEncryption: true,
        tlsPort: 20_000,
        sentinelTlsPort: port,
        clusterClientTlsPort: clusterPort,
        announcesClusterMode: clusterPort !== null,
        maxMemoryBytes: 512 * 1024 * 1024,
      });
      expect(warnings).toEqual([]);
    },
  );

  it.each([
    ["", 0],
    ["20gb", 20 * 1024 ** 3],
  ])("passes maxdisk=%s to the nodes", async (maxdisk, maxDiskBytes) => {
    const { Templates } = await taskOf(`maxdisk=${maxdisk}`);
    const template = Templates.find(({ DestPath }) => DestPath.endsWith("/ferrite.conf"));
    const file = {
      path: "ferrite.conf",
      content: filledIn(template!.EmbeddedTmpl, TASK_ENVIRONMENT),
    };
    const host = { hostname: "n", workingDirectory: "/", isTerminal: false };
    expect(parseConfig({ file }, host).config).toMatchObject({ maxDiskBytes });
  });

  it("gives each shard its own group, volumes, ports, names and peers", async () => {
    const groups = await groupsOf("shards=2");
    const ports = (redis: number, peer: number): unknown => [
      { ReservedPorts: [{ Value: redis }, { Value: peer }] },
    ];
    expect(groups).toMatchObject([
      {
        Name: "ferrite",
        Volumes: { data: { Source: "ferrite-data" } },
        Networks: ports(6380, 16_380),
      },
      {
        Name: "ferrite-s1",
        Volumes: { data: { Source: "ferrite-data-s1" } },
        Networks: ports(6381, 16_381),
      },
    ]);
    const template = (id: number, file: string): Template | undefined =>
      groups[id].Tasks[0].Templates.find(({ DestPath }) => DestPath.endsWith(file));
    const configOf = (id: number): unknown => {
      const content = filledIn(template(id, "/ferrite.conf")!.EmbeddedTmpl, TASK_ENVIRONMENT);
      const host = { hostname: "n", workingDirectory: "/", isTerminal: false };
      return parseConfig({ file: { path: "ferrite.conf", content } }, host).config;
    };
    expect(configOf(0)).toMatchObject({ nodeName: "ferrite-1", shardId: 0, shards: 2 });
    expect(configOf(1)).toMatchObject({
      nodeName: "ferrite-s1-1",
      shardId: 1,
      firstShardFile: "/local/first-shard",
    });
    expect(template(1, "/node.pem")?.EmbeddedTmpl).toContain("common_name=ferrite-s1-%s");
    expect(template(1, "/seeds")?.EmbeddedTmpl).toContain('"ferrite-s1-peer"');
    // The list of the first shard's addresses must not trigger restarts. Otherwise one restart in the first shard would restart all
    // nodes of the other shards at once.
    expect(template(1, "/first-shard")).toMatchObject({ ChangeMode: "noop" });
    await expect(groupsOf("shards=0")).rejects.toThrow("from 1 to 256");
  });

  it("can run a standby region, in which a shard with seed addresses joins the other region instead of forming a new cluster", async () => {
    const standby = ["shards=2", "region=west", "node_prefix=ferrite-west"];
    const groups = await groupsOf(...standby, 'seeds=["10.9.0.1:16380,10.9.0.2:16380",""]');
    const textOf = (id: number, file: string): string =>
      groups[id].Tasks[0].Templates.find(({ DestPath }) => DestPath.endsWith(file))!.EmbeddedTmpl;
    const configOf = (id: number): unknown => {
      const file = {
        path: "ferrite.conf",
        content: filledIn(textOf(id, "/ferrite.conf"), TASK_ENVIRONMENT),
      };
      const host = { hostname: "n", workingDirectory: "/", isTerminal: false };
      return parseConfig({ file }, host).config;
    };
    expect(configOf(0)).toMatchObject({
      nodeName: "ferrite-west-1",
      region: "west",
      seeds: [{ host: "10.9.0.1" }, { host: "10.9.0.2" }],
      expectedMembers: null,
      clusterToken: "default/ferrite",
    });
    // The second shard's entry in `seeds` is empty, so that shard forms a new Raft group of three members.
    expect(configOf(1)).toMatchObject({ nodeName: "ferrite-west-s1-1", expectedMembers: 3 });
    expect(textOf(1, "/node.pem")).toContain("common_name=ferrite-west-s1-%s");
    expect(textOf(1, "/first-shard")).toContain("ferrite-west-{{ . }}=");
    await expect(groupsOf(...standby, 'seeds=["10.9.0.1:16380"]')).rejects.toThrow("Invalid index");
    await expect(groupsOf("node_prefix=west")).rejects.toThrow("must start with ferrite-");
  });

  it("records each shard in Vault under the name that its nodes look for", async () => {
    const groups = await groupsOf("shards=2", "vault_address=https://vault.example.org:8200");
    for (const [id, name] of ["ferrite", "ferrite-s1"].entries()) {
      const [{ Templates }] = groups[id].Tasks;
      const template = Templates.find(({ DestPath }) => DestPath.endsWith("/founded"));
      expect(template).toMatchObject({ Envvars: true, ChangeMode: "noop" });
      expect(template?.EmbeddedTmpl).toContain(`secrets "ferrite-founded" | contains "${name}"`);
      const RECORD_URL = `https://vault.example.org:8200/v1/ferrite-founded/${name}`;
      expect(groups[id].Tasks).toMatchObject([{}, { Env: { RECORD_URL } }]);
    }
  });

  it("gives the nodes of a region a fixed peer port", async () => {
    expect(await groupsOf("region=east")).toMatchObject([
      { Networks: [{ ReservedPorts: [{ Value: 6380 }, { Value: 16_380 }] }] },
    ]);
  });

  it("restarts no node when a certificate changes, and takes certificate and key from one Vault response", async () => {
    const { Templates } = await taskOf();
    const secrets = Templates.filter(({ DestPath }) => DestPath.includes("SECRETS"));
    expect(new Set(secrets.map(({ ChangeMode }) => ChangeMode))).toEqual(new Set(["noop"]));
    const withKey = Templates.filter(({ EmbeddedTmpl }) => EmbeddedTmpl.includes(".Key"));
    expect(withKey.map(({ EmbeddedTmpl }) => EmbeddedTmpl)).toEqual([
      expect.stringMatching(/^\{\{ with pkiCert [^}]*\}\}\s+\{\{ \.Cert \}\}/),
    ]);
  });

  it("fetches the revocation list of every CA, not only of the current issuer", async () => {
    const { Templates } = await taskOf();
    const lists = Templates.find(({ DestPath }) => DestPath.endsWith("/crl.pem"));
    expect(lists?.EmbeddedTmpl).toMatch(/range secrets "ferrite-pki\/issuers"/);
  });

  it("schedules backups to S3, and refuses a local backup path, whose files would be lost when Nomad removes the allocation", async () => {
    const words = ["job", "run", "-output", "-var"];
    const { output } = await runProgram(nomad!, [...words, "s3_url=s3://bucket/", BACKUP_JOB]);
    const args: unknown = expect.arrayContaining(["backup", "s3://bucket/", "--keep=28"]);
    expect(JSON.parse(output)).toMatchObject({
      Job: {
        Periodic: { Specs: ["0 */6 * * *"], ProhibitOverlap: true },
        TaskGroups: [{ Tasks: [{ Config: { args } }] }],
      },
    });
    expect(output).not.toContain("--allow-plaintext");
    const allowing = [...words, "s3_url=s3://bucket/", "-var", "allow_plaintext=true", BACKUP_JOB];
    expect((await runProgram(nomad!, allowing)).output).toContain("--allow-plaintext");
    const { errorOutput } = await runProgram(nomad!, [...words, "s3_url=/backups/", BACKUP_JOB]);
    expect(errorOutput).toContain("must start with s3://");
  });

  it("is formatted as `nomad fmt` requires", async () => {
    expect(await runProgram(nomad!, ["fmt", "-check", JOB, BACKUP_JOB])).toMatchObject({
      exitCode: 0,
    });
  });
});

describe("The scripts that prepare Vault and the volumes", () => {
  it.each(SCRIPTS)(
    "print their usage for --help and when run without arguments: %s",
    async (script) => {
      const asked = await runProgram(script, ["--help"]);
      expect(asked).toMatchObject({ exitCode: 0, output: expect.stringContaining("Usage:") });
      expect(await runProgram(script, [])).toMatchObject({ exitCode: 1, output: asked.output });
    },
  );

  it.each(["ferrite-1", "ferrite-s1-0", "ferrite-west-0"])(
    "refuse a client name that could be mistaken for a node name (prepare-vault.sh only): %s",
    async (name) => {
      const environment = { VAULT_ADDR: "https://vault.example.org:8200" };
      const { exitCode, errorOutput } = await runProgram(SCRIPTS[0], [name], { environment });
      expect(exitCode).toBe(1);
      expect(errorOutput).toContain(`"${name}" can not be the name of a client`);
    },
  );
});

/** A fake `vault` command that lists and tunes mounts, and fails every other call with a connection error. */
const UNREACHABLE_VAULT = `#!/bin/sh
echo "$*" >> "$0.calls"
case "$2" in
  list) echo '{ "ferrite-pki/": {} }' ;;
  tune) ;;
  *) echo "connection refused" >&2; exit 2 ;;
esac
`;

test("prepare-vault.sh fails if Vault is unreachable, instead of generating a new CA", async () => {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-vault-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const vault = join(folder, "vault");
  writeFileSync(vault, UNREACHABLE_VAULT, { mode: 0o755 });
  const environment = {
    VAULT_ADDR: "https://vault.example.org:8200",
    PATH: `${folder}:${process.env["PATH"]}`,
  };
  const { exitCode, errorOutput } = await runProgram(SCRIPTS[0], ["admin"], { environment });
  expect([exitCode, errorOutput]).toEqual([1, "connection refused\n"]);
  expect(readFileSync(`${vault}.calls`, "utf8")).not.toContain("generate");
});

test("the Nomad job file contains no password or token", () => {
  expect(readFileSync(JOB, "utf8")).not.toMatch(/requirepass|auth-token|>\w/);
});
