/**
 * A `TestCluster` with a TLS port and certificate files for each node. One CA signs both nodes and clients, so only a
 * certificate's permitted uses distinguish them.
 *
 *   <directory>/<node>/{tls,peer}.{crt,key}, ca.crt
 */
import { request as requestHttps } from "node:https";
import { join } from "node:path";
import type { ConnectionOptions } from "node:tls";
import type { Made } from "../../../packages/node/test/platform/tls/certificate-maker.ts";
import { TestCluster, until, type TestClusterOptions } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { RespClient, RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { attempt } from "./support/attempt.ts";
import { TestAuthority, writeSecret } from "./support/test-authority.ts";
import type { KeyPairPaths } from "./support/bad-files.ts";
import {
  auditRecords,
  logLines,
  metricIn,
  type AuditRecord,
  type LogLine,
} from "./support/node-facts.ts";

export type Use = "tls" | "peer";

export interface TlsClusterOptions extends TestClusterOptions {
  /** Settings of one node, which override the common ones. */
  readonly settingsOf?: (cluster: TlsCluster, node: number) => Readonly<Record<string, string>>;
  /** Called before any node starts, so that a test can write its own files. */
  readonly before?: (cluster: TlsCluster) => void | Promise<void>;
}

const PASSWORD_ITERATIONS = "1000";
/** A long interval, so that only file watching can trigger a reload. */
const RELOAD_INTERVAL_SECONDS = "3600";

export class TlsCluster {
  readonly base: TestCluster;
  readonly pki: TestAuthority;
  readonly tlsPorts: readonly number[];
  readonly #options: TlsClusterOptions;

  /** Starts all nodes and waits until they are ready. */
  static async start(options: TlsClusterOptions = {}): Promise<TlsCluster> {
    const cluster = await TlsCluster.prepare(options);
    try {
      for (const node of cluster.nodes) cluster.spawn(node);
      await Promise.all(cluster.nodes.map((node) => cluster.ready(node)));
      return cluster;
    } catch (error) {
      await cluster.close();
      throw error;
    }
  }

  /** Creates directories, ports and valid certificates for all nodes, without starting them. */
  static async prepare(options: TlsClusterOptions = {}): Promise<TlsCluster> {
    const base = await TestCluster.prepare(options);
    const cluster = new TlsCluster(base, await freePorts(base.nodes.length), options);
    for (const node of cluster.nodes) {
      cluster.writeCertificate(node, "tls");
      cluster.writeCertificate(node, "peer");
      cluster.write(node, "ca.crt", cluster.pki.authority.pem);
    }
    await options.before?.(cluster);
    return cluster;
  }

  private constructor(base: TestCluster, tlsPorts: readonly number[], options: TlsClusterOptions) {
    this.base = base;
    this.tlsPorts = tlsPorts;
    this.#options = options;
    this.pki = new TestAuthority(join(base.directory, "tls"));
  }

  /** The nodes' indexes. */
  get nodes(): readonly number[] {
    return this.base.nodes.map(({ index }) => index);
  }

  name(node: number): string {
    return this.base.nodes[node].name;
  }

  /** The path of a node's file, which need not exist. */
  path(node: number, file: string): string {
    return join(this.base.directory, "tls", this.name(node), file);
  }

  write(node: number, file: string, content: string | Buffer): string {
    return writeSecret(this.path(node, file), content);
  }

  /** Writes a node's key and then its certificate. The default is a new valid pair. */
  writeCertificate(node: number, use: Use, made: Made = this.pki.node(this.name(node))): Made {
    this.write(node, `${use}.key`, made.keyPem);
    this.write(node, `${use}.crt`, made.pem);
    return made;
  }

  /** The paths of a node's key pair for client or peer connections, as support/bad-files.ts needs them. */
  pairPaths(node: number, use: Use): KeyPairPaths {
    return {
      pki: this.pki,
      name: this.name(node),
      certFile: this.path(node, `${use}.crt`),
      keyFile: this.path(node, `${use}.key`),
      passphraseFile: this.path(node, `${use}.pass`),
    };
  }

  settings(node: number): Readonly<Record<string, string>> {
    return {
      "tls-port": String(this.tlsPorts[node]),
      "tls-cert-file": this.path(node, "tls.crt"),
      "tls-key-file": this.path(node, "tls.key"),
      "tls-ca-cert-file": this.path(node, "ca.crt"),
      ...(this.nodes.length === 1
        ? {}
        : {
            "peer-tls-cert-file": this.path(node, "peer.crt"),
            "peer-tls-key-file": this.path(node, "peer.key"),
            "peer-tls-ca-cert-file": this.path(node, "ca.crt"),
          }),
      "password-hash-iterations": PASSWORD_ITERATIONS,
      "tls-reload-interval": RELOAD_INTERVAL_SECONDS,
      ...this.#options.settings,
      ...this.#options.settingsOf?.(this, node),
    };
  }

  /** Starts a node without waiting for it. `more` overrides all other settings. */
  spawn(
    node: number,
    more: Readonly<Record<string, string>> = {},
  ): ReturnType<TestCluster["spawn"]> {
    return this.base.spawn(node, { ...this.settings(node), ...more });
  }

  /** Waits until `/readyz` succeeds, over HTTPS if that is enabled. */
  async ready(node: number): Promise<void> {
    if (this.#isHttps) {
      await until(`${this.name(node)} is ready`, async () => {
        if (!this.base.isRunning(node)) throw new Error(this.base.log(node));
        return (await this.http(node, "/readyz").catch(() => null))?.status === 200;
      });
      return;
    }
    await this.base.ready(node);
  }

  get #isHttps(): boolean {
    return this.#options.settings?.["http-tls"] === "yes";
  }

  /** Connects over TLS and rejects if the handshake fails. Use `attempt` to see the reason. */
  connect(node: number, options: ConnectionOptions): Promise<RespClient> {
    return RespClient.connectTls(this.tlsPorts[node], options);
  }

  /** Tries one request over TLS (see attempt.ts). */
  attempt(node: number, options: ConnectionOptions, request?: string): Promise<string> {
    return attempt(this.tlsPorts[node], options, request);
  }

  /** Runs a command over the plaintext loopback port. Throws on an error reply. */
  async admin(node: number, ...words: readonly string[]): Promise<RespValue> {
    const response = await this.base.call(node, ...words);
    if (response instanceof RespError) throw new Error(`${words.join(" ")}: ${response.text}`);
    return response;
  }

  /** Runs CONFIG SET on every node. */
  async configureAll(name: string, value: string): Promise<void> {
    await Promise.all(this.nodes.map((node) => this.admin(node, "CONFIG", "SET", name, value)));
  }

  log(node: number): LogLine[] {
    return logLines(this.base, node);
  }

  audit(node: number): AuditRecord[] {
    return auditRecords(this.base, node);
  }

  async metric(node: number, name: string, labels: Record<string, string> = {}): Promise<number> {
    return metricIn((await this.http(node, "/metrics")).text, name, labels);
  }

  /** Sends a GET, over HTTPS if that is enabled. */
  async http(
    node: number,
    path: string,
  ): Promise<{ readonly status: number; readonly text: string }> {
    const { httpPort } = this.base.nodes[node];
    if (this.#isHttps) return await getOverTls(httpPort, path, this.pki.anonymous);
    const response = await fetch(`http://127.0.0.1:${httpPort}${path}`);
    return { status: response.status, text: await response.text() };
  }

  close(): Promise<void> {
    return this.base.close();
  }
}

/** Sends a GET on a new connection, so that it receives the current certificate. */
export function getOverTls(
  port: number,
  path: string,
  options: ConnectionOptions,
): Promise<{ readonly status: number; readonly text: string }> {
  return new Promise((resolve, reject) => {
    const { ca, servername, cert, key } = options;
    const asked = requestHttps(
      { host: "127.0.0.1", port, path, agent: false, ca, servername, cert, key },
      (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (part: string) => (text += part));
        response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
      },
    );
    asked.on("error", reject);
    asked.end();
  });
}
