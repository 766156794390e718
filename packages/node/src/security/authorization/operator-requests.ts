/**
 * Requests that a command on the node's machine makes without a login. They are files in the data directory, so the operating
 * system authenticates the operator. user-recovery/DESIGN.md has the reasons. Both files exist only while the command runs:
 *
 *   <kind>.<id>.request   written by the command, and removed by whichever side claims it first
 *   <kind>.<id>.reply     JSON, written by the node
 */
import { randomUUID } from "node:crypto";
import { readdir, stat, unlink } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  isThere,
  readFileBytes,
  replaceFile,
  type FileRights,
} from "../../platform/files/index.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { AccessError } from "./errors.ts";
import { readTrustedFile } from "./trusted-file.ts";

/** An older request is refused, so that one left by an interrupted command cannot take effect at a later start. */
export const REQUEST_LIFETIME_MS = 15_000;
/** How long the node has to reply once it has claimed the request. */
export const REPLY_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 50;
const FAILURE_LOG_INTERVAL_MS = 600_000;

export interface RequestChannel {
  /** The prefix of the file names. */
  readonly kind: string;
  /** The command that sends the requests, for messages. */
  readonly command: string;
  /** What a running node needs in order to read them. */
  readonly requirement: string;
  /** The limit for each request and reply. */
  readonly bytesMax: number;
}

export type RequestOutcome<Reply> =
  | { readonly outcome: "replied"; readonly reply: Reply }
  /** "unknown" means that the node may have executed the request. */
  | { readonly outcome: "refused" | "unknown"; readonly reason: string };

export function requestRefused(message: string): AccessError {
  return new AccessError("RECOVERY_REFUSED", message);
}

export function newRequestPath(dataDirectory: string, { kind }: RequestChannel): string {
  return join(dataDirectory, `${kind}.${randomUUID()}.request`);
}

export function isRequestName(fileName: string, { kind }: RequestChannel): boolean {
  return (
    fileName.startsWith(kind) && /^\.[0-9a-f-]{36}\.request$/.test(fileName.slice(kind.length))
  );
}

export function replyPathOf(requestPath: string): string {
  return requestPath.replace(/request$/, "reply");
}

/** @throws AccessError if the request is too old, or from the future */
export function checkRequestAge(path: string, createdAtMs: number): void {
  if (Math.abs(Date.now() - createdAtMs) <= REQUEST_LIFETIME_MS) return;
  throw requestRefused(`${path} was not written within the last ${REQUEST_LIFETIME_MS} ms`);
}

/** The command's side. @throws if the request cannot be written; nothing was changed then */
export async function sendRequest<Reply>(
  dataDirectory: string,
  channel: RequestChannel,
  codec: {
    encode(path: string): Promise<Uint8Array>;
    decode(path: string, bytes: Buffer): Reply;
  },
): Promise<RequestOutcome<Reply>> {
  const rights = await requestRights(dataDirectory);
  const path = newRequestPath(dataDirectory, channel);
  await replaceFile(path, await codec.encode(path), rights);
  try {
    await waitUntil(() => !isThere(path), REQUEST_LIFETIME_MS);
    if (await claimRequest(path)) {
      const reason =
        `no node read the request in ${dataDirectory} within ${REQUEST_LIFETIME_MS / 1000} s; ` +
        `the node must be running, with ${channel.requirement}`;
      return { outcome: "refused", reason };
    }
    const replyPath = replyPathOf(path);
    await waitUntil(() => isThere(replyPath), REPLY_TIMEOUT_MS);
    if (!isThere(replyPath)) {
      const reason = `the node read the request but did not reply within ${REPLY_TIMEOUT_MS / 1000} s`;
      return { outcome: "unknown", reason };
    }
    const options = { bytesMax: channel.bytesMax, followsLinks: false };
    const { bytes } = await readFileBytes(replyPath, options);
    await unlink(replyPath);
    return { outcome: "replied", reply: codec.decode(replyPath, bytes) };
  } catch (error) {
    return { outcome: "unknown", reason: (error as Error).message };
  }
}

export interface RequestHandler<Request> {
  readonly dataDirectory: string;
  readonly logger: Pick<ServerLogger, "warn">;
  /** Throws if the request must not be executed. */
  decode(path: string, bytes: Buffer): Request;
  /** Returns the reply. An error is the reason why the request could not be read. */
  execute(request: Request | Error): Promise<unknown>;
}

/** The node's side. */
export class RequestPoller<Request> {
  readonly #channel: RequestChannel;
  readonly #handler: RequestHandler<Request>;
  readonly #failures = new LogLimiter(FAILURE_LOG_INTERVAL_MS);
  #isPolling = false;

  constructor(channel: RequestChannel, handler: RequestHandler<Request>) {
    this.#channel = channel;
    this.#handler = handler;
  }

  /** Serves the waiting requests one at a time. Never rejects. */
  async poll(): Promise<void> {
    if (this.#isPolling) return;
    this.#isPolling = true;
    const { dataDirectory } = this.#handler;
    try {
      for (const name of await readdir(dataDirectory)) {
        if (!isRequestName(name, this.#channel)) continue;
        await this.#serve(join(dataDirectory, name)).catch((error: Error) => this.#log(error));
      }
    } catch (error) {
      this.#log(error as Error);
    } finally {
      this.#isPolling = false;
    }
  }

  async #serve(path: string): Promise<void> {
    const request = await readTrustedFile(path, this.#channel.bytesMax)
      .then((bytes) => (bytes === null ? null : this.#handler.decode(path, bytes)))
      .catch((error: Error) => error);
    if (request === null || !(await claimRequest(path))) return;
    const reply = await this.#handler.execute(request);
    await replaceFile(replyPathOf(path), Buffer.from(JSON.stringify(reply)));
  }

  #log({ message }: Error): void {
    const passed = this.#failures.pass("poll", performance.now());
    if (passed === null) return;
    this.#handler.logger.warn(
      { reason: message, ...passed },
      `a file operation in the data directory failed; \`${this.#channel.command}\` may not work on ` +
        "this node until the cause is fixed",
    );
  }
}

/** The node removes a request to execute it, and the command to withdraw it. Only the first of them gets true. */
async function claimRequest(path: string): Promise<boolean> {
  try {
    await unlink(path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return false;
    throw error;
  }
}

/** Root must give the request to the node's user, who could not read it otherwise. */
async function requestRights(dataDirectory: string): Promise<FileRights | null> {
  const path = join(dataDirectory, "identity.json");
  if (!isThere(path)) {
    throw requestRefused(
      `${dataDirectory} is not the data directory of a node; run this command on a member's ` +
        "machine, with that node's --config or --data-dir",
    );
  }
  const advice = "run this command as the user that runs the node, or as root";
  const { uid, gid } = await stat(path).catch((error: NodeJS.ErrnoException) => {
    throw requestRefused(`${path} cannot be read (${error.code}); ${advice}`);
  });
  const self = process.geteuid?.() ?? uid;
  if (self === uid) return null;
  if (self !== 0) throw requestRefused(`${path} belongs to user ${uid}; ${advice}`);
  return { mode: 0o600, uid, gid };
}

async function waitUntil(condition: () => boolean, timeoutMs: number): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!condition() && performance.now() < deadlineMs) await sleep(POLL_INTERVAL_MS);
}
