/** An API server of Kubernetes with nothing behind it: it says of each manifest whether a cluster would take it. */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import type { Manifest } from "./programs.ts";

const START_TIMEOUT_MS = 250_000;

export class ApiServer {
  readonly #folder = mkdtempSync(join(tmpdir(), "ferrite-kubernetes-"));
  readonly #processes: ChildProcess[] = [];

  /** Resolves when it answers. */
  static async start(): Promise<ApiServer> {
    const server = new ApiServer();
    try {
      await server.#start();
      return server;
    } catch (error) {
      await server.close();
      throw error;
    }
  }

  /** What the server says of an object that it would create or change, asked as Helm 4 does; nothing is stored. */
  async judge(manifest: Manifest): Promise<string> {
    const file = join(this.#folder, `${randomBytes(6).toString("hex")}.json`);
    writeFileSync(file, JSON.stringify(manifest));
    return await this.#kubectl("apply", "--server-side", "--dry-run=server", "--filename", file);
  }

  /** Makes a namespace whose pods have to keep to the restricted standard. */
  async makeNamespace(name: string): Promise<void> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const file = join(this.#folder, "namespace.json");
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
    writeFileSync(file, JSON.stringify(namespace));
    await this.#kubectl("create", "--filename", file);
  }

  async close(): Promise<void> {
    for (const child of this.#processes.toReversed()) {
      const ended = new Promise((resolve) => child.once("exit", resolve));
      if (child.exitCode === null && child.kill("SIGKILL")) await ended;
    }
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 10 });
  }

  async #start(): Promise<void> {
    const [clients, peers, port] = await freePorts(3);
    const at = (name: string): string => join(this.#folder, name);
    const token = randomBytes(16).toString("hex");
    writeFileSync(at("tokens.csv"), `${token},test,test,system:masters\n`, { mode: 0o600 });
    const server = `https://127.0.0.1:${port}`;
    const name = "test";
    const kubeconfig = {
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name, cluster: { server, "insecure-skip-tls-verify": true } }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      "current-context": name,
    };
    writeFileSync(at("kubeconfig"), JSON.stringify(kubeconfig), { mode: 0o600 });
    const store = `http://127.0.0.1:${clients}`;
    const peer = `http://127.0.0.1:${peers}`;
    this.#run("etcd", {
      "data-dir": at("etcd"),
      "listen-client-urls": store,
      "advertise-client-urls": store,
      "listen-peer-urls": peer,
      "initial-advertise-peer-urls": peer,
      "initial-cluster": `default=${peer}`,
    });
    // It makes the certificate of its port by itself; a key is needed for the accounts of services, which nobody asks for.
    const key = at("api/apiserver.key");
    const issuer = "https://kubernetes.default.svc";
    this.#run("kube-apiserver", {
      "etcd-servers": store,
      "bind-address": "127.0.0.1",
      "advertise-address": "127.0.0.1",
      "secure-port": `${port}`,
      "cert-dir": at("api"),
      "token-auth-file": at("tokens.csv"),
      "authorization-mode": "RBAC",
      "service-cluster-ip-range": "10.96.0.0/16",
      "service-account-issuer": issuer,
      "service-account-key-file": key,
      "service-account-signing-key-file": key,
      "endpoint-reconciler-type": "none",
      // Nobody makes the accounts that it would look up.
      "disable-admission-plugins": "ServiceAccount",
    });
    await this.#ready();
  }

  #run(program: string, flags: Readonly<Record<string, string>>): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    this.#processes.push(spawn(program, args, { stdio: "ignore", cwd: this.#folder }));
  }

  async #ready(): Promise<void> {
    for (const endMs = Date.now() + START_TIMEOUT_MS; ;) {
      const answer = await this.#kubectl("get", "--raw", "/readyz");
      if (answer === "ok") return;
      const isOver = this.#processes.some(({ exitCode }) => exitCode !== null);
      if (isOver || Date.now() > endMs)
        throw new Error(`the API server did not come up: ${answer}`);
      await pause(100);
    }
  }

  /** What it prints, on either output: refusals too. */
  #kubectl(...args: readonly string[]): Promise<string> {
    const config = ["--kubeconfig", join(this.#folder, "kubeconfig")];
    return new Promise((resolve) => {
      execFile("kubectl", [...config, ...args], (_error, stdout, stderr) => {
        resolve(`${stdout}${stderr}`.trim());
      });
    });
  }
}
