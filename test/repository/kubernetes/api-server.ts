/** A real Kubernetes API server, optionally with the StatefulSet controller and the scheduler. No kubelet runs the pods. */
import { execFile, spawn, type ChildProcess } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import type { Manifest } from "./programs.ts";

const START_TIMEOUT_MS = 250_000;

export class ApiServer {
  readonly #folder = mkdtempSync(join(tmpdir(), "ferrite-kubernetes-"));
  readonly #processes: ChildProcess[] = [];
  readonly #token = randomBytes(16).toString("hex");
  #url = "";

  /** Resolves when the server is ready. */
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

  /** Dry-runs a server-side apply, as Helm 4 uses it, and returns the output. Nothing is stored. */
  async dryRunApply(manifest: Manifest): Promise<string> {
    const file = join(this.#folder, `${randomBytes(6).toString("hex")}.json`);
    writeFileSync(file, JSON.stringify(manifest));
    return await this.#kubectl("apply", "--server-side", "--dry-run=server", "--filename", file);
  }

  /** Creates a namespace that enforces the restricted Pod Security Standard. */
  async makeNamespace(name: string): Promise<void> {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const file = join(this.#folder, "namespace.json");
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
    writeFileSync(file, JSON.stringify(namespace));
    await this.#kubectl("create", "--filename", file);
  }

  startControllers(): void {
    const flags = {
      kubeconfig: join(this.#folder, "kubeconfig"),
      "leader-elect": "false",
      "secure-port": "0",
    };
    this.#run("kube-scheduler", flags);
    this.#run("kube-controller-manager", {
      ...flags,
      controllers: "statefulset",
      "use-service-account-credentials": "true",
    });
  }

  /** Rejects with Helm's error output. */
  async helm(...args: readonly string[]): Promise<void> {
    await promisify(execFile)("helm", ["--kubeconfig", join(this.#folder, "kubeconfig"), ...args]);
  }

  /** The variables with which a program in a pod would reach this server as the service account. */
  async environmentOf(namespace: string, account: string): Promise<Record<string, string>> {
    const tokenFile = join(this.#folder, `${namespace}.${account}.token`);
    writeFileSync(tokenFile, await this.#kubectl("create", "token", account, "-n", namespace), {
      mode: 0o600,
    });
    const { hostname, port } = new URL(this.#url);
    return {
      KUBERNETES_SERVICE_HOST: hostname,
      KUBERNETES_SERVICE_PORT: port,
      TOKEN_FILE: tokenFile,
      NODE_EXTRA_CA_CERTS: join(this.#folder, "api/apiserver.crt"),
    };
  }

  /** Calls the API directly, because polling with kubectl is expensive. Rejects unless the call succeeds. */
  async call<T>(method: string, path: string, body?: object): Promise<T> {
    const headers = {
      authorization: `Bearer ${this.#token}`,
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
    };
    const ca = readFileSync(join(this.#folder, "api/apiserver.crt"));
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(this.#url + path, { method, headers, ca }, resolve)
        .on("error", reject)
        .end(JSON.stringify(body));
    });
    const content = await text(response);
    if (response.statusCode! >= 300) throw new Error(`${method} ${path}: ${content}`);
    return JSON.parse(content) as T;
  }

  async close(): Promise<void> {
    for (const child of this.#processes.toReversed()) {
      const exited = new Promise((resolve) => child.once("exit", resolve));
      if (child.exitCode === null && child.kill("SIGKILL")) await exited;
    }
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 10 });
  }

  async #start(): Promise<void> {
    const [clients, peers, port] = await freePorts(3);
    const at = (name: string): string => join(this.#folder, name);
    const token = this.#token;
    writeFileSync(at("tokens.csv"), `${token},test,test,system:masters\n`, { mode: 0o600 });
    const server = `https://127.0.0.1:${port}`;
    this.#url = server;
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
    // The server generates its own TLS certificate. It requires a key for service accounts, so that certificate's key is reused.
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
      // No controller creates service accounts or removes the taint of a new machine.
      "disable-admission-plugins": "ServiceAccount,TaintNodesByCondition",
    });
    await this.#ready();
  }

  #run(program: string, flags: Readonly<Record<string, string>>): void {
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    this.#processes.push(spawn(program, args, { stdio: "ignore", cwd: this.#folder }));
  }

  async #ready(): Promise<void> {
    for (const deadlineMs = Date.now() + START_TIMEOUT_MS; ;) {
      const answer = await this.#kubectl("get", "--raw", "/readyz");
      if (answer === "ok") return;
      const hasExited = this.#processes.some(({ exitCode }) => exitCode !== null);
      if (hasExited || Date.now() > deadlineMs)
        throw new Error(`the API server did not come up: ${answer}`);
      await pause(100);
    }
  }

  /** Returns kubectl's stdout and stderr, even if it fails. */
  #kubectl(...args: readonly string[]): Promise<string> {
    const config = ["--kubeconfig", join(this.#folder, "kubeconfig")];
    return new Promise((resolve) => {
      execFile("kubectl", [...config, ...args], (_error, stdout, stderr) => {
        resolve(`${stdout}${stderr}`.trim());
      });
    });
  }
}
