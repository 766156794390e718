/**
 * A fake of Vault's transit engine, with key versions, associated data, tokens and namespaces. It can be sealed, slow
 * or redirecting. Errors use Vault's statuses and texts.
 */
import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";

export interface FakeVaultOptions {
  readonly mount?: string;
  readonly key?: string;
  readonly token?: string;
  readonly namespace?: string;
  /** If set, the server uses TLS. */
  readonly tls?: { readonly cert: Buffer; readonly key: Buffer };
  /** The port to listen on. It defaults to a free port. */
  readonly port?: number;
}

interface HttpResponse {
  readonly status: number;
  readonly body: object;
  readonly headers?: Readonly<Record<string, string>>;
}

export class FakeVault {
  readonly mount: string;
  readonly key: string;
  token: string;
  isSealed = false;
  /** If set, every request fails with this status. */
  failsWith: { readonly status: number; readonly errors: readonly string[] } | null = null;
  latencyMs = 0;
  redirectsTo: string | null = null;
  /** Ciphertexts of key versions below this one are rejected. */
  minDecryptionVersion = 1;
  /** Whether the token's policy allows decryption. */
  mayDecrypt = true;
  requests = 0;
  readonly #namespace: string;
  readonly #versions: Buffer[] = [randomBytes(32)];
  readonly #server: Server;
  readonly #tls: boolean;

  static async start(options: FakeVaultOptions = {}): Promise<FakeVault> {
    const vault = new FakeVault(options);
    await new Promise<void>((resolve) => {
      vault.#server.listen(options.port ?? 0, "127.0.0.1", resolve);
    });
    return vault;
  }

  private constructor(options: FakeVaultOptions) {
    this.mount = options.mount ?? "transit";
    this.key = options.key ?? "ferrite";
    this.token = options.token ?? `hvs.${randomBytes(12).toString("hex")}`;
    this.#namespace = options.namespace ?? "";
    this.#tls = options.tls !== undefined;
    const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
      void this.#serve(request, response);
    };
    this.#server =
      options.tls === undefined ? createServer(onRequest) : createTlsServer(options.tls, onRequest);
  }

  get port(): number {
    return (this.#server.address() as { port: number }).port;
  }

  get address(): string {
    return this.#tls ? `https://localhost:${this.port}` : `http://127.0.0.1:${this.port}`;
  }

  /** Rotates the key, like `vault write -f transit/keys/<key>/rotate`. */
  rotate(): number {
    return this.#versions.push(randomBytes(32));
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.requests += 1;
    const pieces: Buffer[] = [];
    for await (const piece of request) pieces.push(piece as Buffer);
    if (this.latencyMs > 0) await new Promise((resolve) => setTimeout(resolve, this.latencyMs));
    const answer = this.#answer(request, Buffer.concat(pieces).toString("utf8"));
    response.writeHead(answer.status, { "content-type": "application/json", ...answer.headers });
    response.end(JSON.stringify(answer.body));
  }

  #answer(request: IncomingMessage, text: string): HttpResponse {
    if (this.redirectsTo !== null) {
      return { status: 307, body: {}, headers: { location: this.redirectsTo + request.url } };
    }
    if (this.failsWith !== null) return refuse(this.failsWith.status, ...this.failsWith.errors);
    if (this.isSealed) return refuse(503, "Vault is sealed");
    const namespace = request.headers["x-vault-namespace"] ?? "";
    if (request.headers["x-vault-token"] !== this.token || namespace !== this.#namespace) {
      return refuse(403, "permission denied");
    }
    const match = /^\/v1\/(.+)\/(encrypt|decrypt|rewrap)\/([^/]+)$/.exec(request.url ?? "");
    if (match === null || match[1] !== this.mount) {
      return refuse(404, `no handler for route "${request.url?.slice(4)}". route entry not found.`);
    }
    // Encrypting with a missing key would create it, which the policy forbids.
    if (match[3] !== this.key) {
      return match[2] === "encrypt"
        ? refuse(403, "1 error occurred:\n\t* permission denied\n\n")
        : refuse(400, "encryption key not found");
    }
    if (match[2] === "decrypt" && !this.mayDecrypt) return refuse(403, "permission denied");
    return this.#transit(match[2] ?? "", JSON.parse(text) as Readonly<Record<string, string>>);
  }

  #transit(operation: string, body: Readonly<Record<string, string>>): HttpResponse {
    const associated = Buffer.from(body["associated_data"] ?? "", "base64");
    if (operation === "encrypt") {
      const plaintext = Buffer.from(body["plaintext"] ?? "", "base64");
      if (plaintext.toString("base64") !== body["plaintext"]) {
        return refuse(400, "failed to base64-decode plaintext");
      }
      return this.#encrypted(plaintext, associated);
    }
    // As in Vault, rewrap takes no associated data, so it fails for a ciphertext that has some.
    const opened = this.#decrypted(
      body["ciphertext"] ?? "",
      operation === "rewrap" ? Buffer.alloc(0) : associated,
    );
    if (!Buffer.isBuffer(opened)) return opened;
    if (operation === "rewrap") return this.#encrypted(opened, Buffer.alloc(0));
    return { status: 200, body: { data: { plaintext: opened.toString("base64") } } };
  }

  #encrypted(plaintext: Buffer, associated: Buffer): HttpResponse {
    const version = this.#versions.length;
    const nonce = randomBytes(12);
    const cipher = createCipheriv("aes-256-gcm", this.#versions[version - 1], nonce);
    cipher.setAAD(associated);
    const bytes = [nonce, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()];
    const ciphertext = `vault:v${version}:${Buffer.concat(bytes).toString("base64")}`;
    return { status: 200, body: { data: { ciphertext, key_version: version } } };
  }

  #decrypted(ciphertext: string, associated: Buffer): Buffer | HttpResponse {
    const match = /^vault:v(\d+):(.+)$/.exec(ciphertext);
    if (match === null) return refuse(400, "invalid ciphertext: no prefix");
    const version = Number(match[1]);
    const key = this.#versions[version - 1];
    if (key === undefined) return refuse(400, "invalid ciphertext: version is too new");
    if (version < this.minDecryptionVersion) {
      return refuse(400, "ciphertext or signature version is disallowed by policy (too old)");
    }
    const bytes = Buffer.from(match[2] ?? "", "base64");
    const decipher = createDecipheriv("aes-256-gcm", key, bytes.subarray(0, 12));
    decipher.setAAD(associated);
    decipher.setAuthTag(bytes.subarray(bytes.length - 16));
    try {
      return Buffer.concat([
        decipher.update(bytes.subarray(12, bytes.length - 16)),
        decipher.final(),
      ]);
    } catch {
      return refuse(400, "cipher: message authentication failed");
    }
  }
}

function refuse(status: number, ...errors: readonly string[]): HttpResponse {
  return { status, body: { errors } };
}
