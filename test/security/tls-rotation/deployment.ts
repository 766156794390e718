/**
 * Deploys certificates as an operator would. `ferrite certs` creates them in one directory per CA. They are then copied to each node's
 * files, first the certificate and shortly afterwards its key.
 */
import { copyFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { ConnectionOptions } from "node:tls";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { runProgram } from "../../e2e/harness/program.ts";

/** The delay between the two files of a pair, as with an agent that writes them one by one. */
const HALF_WRITTEN_MS = 150;

export class Deployment {
  readonly directory: string;
  /** The directory of the CA that issues new certificates. */
  #authority = "";
  /** The directories of all currently trusted CAs. */
  #trusted: string[] = [];
  readonly #clients = new Map<string, { readonly cert: Buffer; readonly key: Buffer }>();

  constructor(directory: string) {
    this.directory = directory;
  }

  /** A node's TLS settings. The file names never change, only their contents. */
  settingsOf(node: string): Record<string, string> {
    const live = this.live(node);
    return {
      "tls-cert-file": join(live, "tls.crt"),
      "tls-key-file": join(live, "tls.key"),
      "tls-ca-cert-file": join(live, "ca.crt"),
      "tls-crl-file": join(live, "ca.crl"),
      // The peer certificate settings are left empty, so peer links use the same files.
      "peer-tls-cert-file": "",
      "peer-tls-key-file": "",
      "peer-tls-ca-cert-file": "",
      "tls-auth-clients": "yes",
      "tls-auth-clients-user": "CN",
    };
  }

  live(name: string): string {
    const directory = join(this.directory, "live", name);
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    return directory;
  }

  async certs(...words: readonly string[]): Promise<void> {
    const result = await runProgram(process.execPath, [FERRITE, "certs", ...words]);
    if (result.exitCode !== 0) throw new Error(`ferrite certs ${words[0]}: ${result.errorOutput}`);
  }

  /** Creates a CA that issues all further certificates. It is not trusted yet. */
  async createCa(name: string): Promise<void> {
    this.#authority = join(this.directory, name);
    await this.certs("init", "--out", this.#authority, "--name", name);
    await this.certs("crl", "--out", this.#authority);
  }

  /** Sets the trusted CAs. Nodes get a bundle and its revocation lists, and clients use it from their next connection. */
  trust(authorities: readonly string[], nodes: readonly string[]): void {
    this.#trusted = authorities.map((name) => join(this.directory, name));
    for (const node of nodes) {
      this.#write(join(this.live(node), "ca.crl"), this.#all("ca.crl"));
      this.#write(join(this.live(node), "ca.crt"), this.#all("ca.crt"));
    }
  }

  /** Issues a new key pair for a node, and deploys it in two steps. */
  async deployNode(node: string): Promise<void> {
    const pair = join(this.#authority, node);
    await this.certs("node", node, "--out", this.#authority, "--host", "127.0.0.1", "--force");
    const live = this.live(node);
    this.#copy(`${pair}.crt`, join(live, "tls.crt"));
    await pause(HALF_WRITTEN_MS);
    this.#copy(`${pair}.key`, join(live, "tls.key"));
  }

  /** Issues a new certificate for a client, which presents it from its next connection. */
  async issueClient(user: string): Promise<void> {
    await this.certs("client", user, "--out", this.#authority, "--force");
    const pair = join(this.#authority, `client-${user}`);
    this.#clients.set(user, {
      cert: readFileSync(`${pair}.crt`),
      key: readFileSync(`${pair}.key`),
    });
  }

  async revokeClient(user: string, nodes: readonly string[]): Promise<void> {
    await this.certs("revoke", `client-${user}`, "--out", this.#authority);
    for (const node of nodes) this.#write(join(this.live(node), "ca.crl"), this.#all("ca.crl"));
  }

  /** A client's current TLS options: its newest certificate, and the trusted CAs. */
  connection(user: string, node: string): ConnectionOptions {
    return { ...this.#clients.get(user), ca: this.#all("ca.crt"), servername: node };
  }

  #all(file: string): string {
    return this.#trusted.map((directory) => readFileSync(join(directory, file), "utf8")).join("");
  }

  #copy(from: string, to: string): void {
    copyFileSync(from, `${to}.new`);
    renameSync(`${to}.new`, to);
  }

  #write(path: string, text: string): void {
    writeFileSync(`${path}.new`, text, { mode: 0o600 });
    renameSync(`${path}.new`, path);
  }
}
