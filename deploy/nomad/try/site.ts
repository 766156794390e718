/** Vault and Nomad, as real programs on the trial's machine. */
import { spawn } from "node:child_process";
import { copyFileSync, mkdirSync, openSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { runProgram } from "../../../test/e2e/harness/program.ts";
import { ADDRESS } from "./machine.ts";

const SCRIPTS = join(import.meta.dirname, "..");
/** As tasks see it. */
const VAULT_CA_IN_TASKS = "/etc/vault-ca.pem";

const LOOKS_EVERY_MS = 500;
const WAITS_MS = 400_000;

/** Until it is so; throws when it is not in time. */
export async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  const endMs = performance.now() + WAITS_MS;
  while (!(await isSo())) {
    if (performance.now() > endMs) throw new Error(`not within ${WAITS_MS / 1000} s: ${what}`);
    await pause(LOOKS_EVERY_MS);
  }
}

export class Site {
  readonly folder: string;
  readonly nomadAddress: string = `http://${ADDRESS}:4646`;
  readonly vaultAddress: string = `https://${ADDRESS}:8200`;
  readonly #environment: Record<string, string>;

  constructor(folder: string, environment: Readonly<Record<string, string>> = {}) {
    this.folder = folder;
    this.#environment = {
      HOME: folder,
      NOMAD_ADDR: this.nomadAddress,
      VAULT_ADDR: this.vaultAddress,
      VAULT_CACERT: join(folder, "vault", "vault-ca.pem"),
      VAULT_TOKEN: "trial",
      ...environment,
    };
  }

  async start(): Promise<void> {
    mkdirSync(join(this.folder, "vault"));
    const listen = `-dev-listen-address=${ADDRESS}:8200 -dev-tls-san=${ADDRESS}`.split(" ");
    const dev = ["-dev", "-dev-tls", "-dev-no-store-token", "-dev-root-token-id=trial"];
    const certs = `-dev-tls-cert-dir=${join(this.folder, "vault")}`;
    this.#begin("vault", ["server", ...dev, certs, ...listen]);
    await until("Vault answers", async () => (await this.#try("vault", ["status"])) !== null);
    const config = join(this.folder, "agent.hcl");
    writeFileSync(config, this.#agentConfig());
    this.#begin("nomad", ["agent", "-config", config, "-config", join(SCRIPTS, "client.hcl")]);
    await until("Nomad is ready", async () => {
      const nodes = await this.#try("nomad", ["node", "status", "-json"]);
      return nodes !== null && /"Status": "ready"/.test(nodes);
    });
  }

  /** What it prints. Throws with what it said when it fails. */
  async run(program: string, ...words: readonly string[]): Promise<string> {
    const timeoutMs = 400_000;
    const environment = this.#environment;
    const result = await runProgram(program, words, { environment, timeoutMs });
    if (result.exitCode === 0) return result.output;
    throw new Error(`${program} ${words.join(" ")}:\n${result.output}${result.errorOutput}`);
  }

  async script(name: string, ...words: readonly string[]): Promise<string> {
    return await this.run(join(SCRIPTS, name), ...words);
  }

  /** Runs the job and waits until its deployment has succeeded, unless `flags` has -detach. */
  async runJob(variables: Readonly<Record<string, string>>, ...flags: string[]): Promise<void> {
    const all = {
      ...variables,
      one_node_per_machine: "false",
      port: "0",
      vault_address: this.vaultAddress,
      vault_ca_file: VAULT_CA_IN_TASKS,
    };
    const words = Object.entries(all).flatMap(([name, value]) => ["-var", `${name}=${value}`]);
    await this.run("nomad", "job", "run", ...flags, ...words, join(SCRIPTS, "ferrite.nomad.hcl"));
  }

  async #try(program: string, words: readonly string[]): Promise<string | null> {
    const result = await runProgram(program, words, { environment: this.#environment });
    return result.exitCode === 0 ? result.output : null;
  }

  /** It ends with the machine. */
  #begin(program: string, words: readonly string[]): void {
    const log = openSync(join(this.folder, `${program}.log`), "w");
    const environment = { ...this.#environment, PATH: process.env["PATH"] };
    const child = spawn(program, words, { stdio: ["ignore", log, log], env: environment });
    child.once("error", (error) => {
      throw error;
    });
  }

  /** Tasks see little of the system, so that a task's folder is made in a moment. */
  #agentConfig(): string {
    return `
data_dir             = "${join(this.folder, "nomad")}"
bind_addr            = "${ADDRESS}"
disable_update_check = true
server {
  enabled          = true
  bootstrap_expect = 1
}
client {
  enabled           = true
  network_interface = "site"
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul"
    "driver.denylist"      = "docker,java,qemu"
  }
  chroot_env = {
    "${join(this.folder, "usr-local")}" = "/usr/local"
    "${join(this.folder, "vault", "vault-ca.pem")}" = "${VAULT_CA_IN_TASKS}"
    "/bin/bash" = "/bin/bash"
    "/usr/bin/env" = "/usr/bin/env"
    "/lib64" = "/lib64"
    "/lib/x86_64-linux-gnu" = "/lib/x86_64-linux-gnu"
    "/etc/passwd" = "/etc/passwd"
    "/etc/hosts" = "/etc/hosts"
  }
}
vault {
  enabled               = true
  address               = "${this.vaultAddress}"
  ca_file               = "${join(this.folder, "vault", "vault-ca.pem")}"
  jwt_auth_backend_path = "jwt-nomad"
  default_identity {
    aud = ["vault.io"]
    ttl = "1h"
  }
}
`;
  }
}

/** Installs the package as users do, below `folder`, with the Node.js that runs this. */
export async function install(folder: string): Promise<void> {
  const root = join(SCRIPTS, "../..");
  const run = async (words: readonly string[]): Promise<string> => {
    // What this user has set for npm counts.
    const environment = process.env as Record<string, string>;
    const options = { directory: root, timeoutMs: 120_000, environment };
    const result = await runProgram("npm", words, options);
    if (result.exitCode !== 0) {
      throw new Error(`npm ${words[0]} ended with ${result.exitCode}: ${result.errorOutput}`);
    }
    return result.output.trim();
  };
  const file = await run(["run", "--silent", "package"]);
  const prefix = join(folder, "usr-local");
  await run(["install", "--global", "--prefix", prefix, "--ignore-scripts", "--no-audit", file]);
  copyFileSync(process.execPath, join(prefix, "bin", "node"));
}
