/**
 * How `ferrite safe-mode` reaches a node: through files in its data directory. A node in safe mode cannot know the current users, so
 * it accepts no password. The operating system authenticates the operator instead, as the owner of the request file.
 */
import { randomUUID } from "node:crypto";
import { constants, open, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import {
  positionText,
  type CommandPosition,
} from "../../../cluster/replica/safe-mode/command-position.ts";

export const POLL_INTERVAL_MS = 50;
const MESSAGE_BYTES_MAX = 4096;
const REQUEST = /^([\w-]{36}) (skip|retry) (\d{1,15})\.(\d{1,9})$/;

type FileName = "notice" | "request" | "reply";

export interface OperatorRequest {
  readonly id: string;
  readonly action: "skip" | "retry";
  readonly place: CommandPosition;
  /** The operating system user. */
  readonly uid: number;
}

/** Why the node in this directory is in safe mode, or null if it is not. */
export async function readSafeModeNotice(dataDir: string): Promise<string | null> {
  return (await read(dataDir, "notice"))?.text ?? null;
}

/** Returns null when the node has carried out the request, or else the reason why it has not. */
export async function requestInSafeMode(
  dataDir: string,
  { action, place }: Pick<OperatorRequest, "action" | "place">,
  timeoutMs: number,
): Promise<string | null> {
  const id = randomUUID();
  await writeMessage(dataDir, "request", `${id} ${action} ${positionText(place)}`);
  for (const endMs = performance.now() + timeoutMs; performance.now() < endMs;) {
    await pause(POLL_INTERVAL_MS);
    const reply = await read(dataDir, "reply");
    if (reply === null || !reply.text.startsWith(id)) continue;
    await removeMessage(dataDir, "reply");
    return reply.text.slice(id.length) || null;
  }
  await removeMessage(dataDir, "request");
  return (
    `no outcome within ${timeoutMs} ms; see the node's log. If the vote has begun, it finishes ` +
    "automatically once all members are running"
  );
}

/** Removes the waiting request and returns it. @throws Error if it is malformed */
export async function takeRequest(dataDir: string): Promise<OperatorRequest | null> {
  const file = await read(dataDir, "request");
  if (file === null) return null;
  await removeMessage(dataDir, "request");
  const [, id, action, index, command] = REQUEST.exec(file.text) ?? [];
  if (action !== "skip" && action !== "retry") throw new Error("the request file is malformed");
  return { id, action, place: { index: Number(index), command: Number(command) }, uid: file.uid };
}

export function replyTo(
  dataDir: string,
  { id }: OperatorRequest,
  refusal: string | null,
): Promise<void> {
  return writeMessage(dataDir, "reply", `${id}${refusal ?? ""}`);
}

export async function writeMessage(dataDir: string, name: FileName, text: string): Promise<void> {
  const temporary = `${pathOf(dataDir, name)}.${randomUUID()}.tmp`;
  const handle = await open(temporary, "wx", 0o600);
  try {
    await handle.writeFile(text);
    // The node must be able to read a request from root, whatever root's umask is.
    if (name === "request") await handle.chmod(0o644);
    await rename(temporary, pathOf(dataDir, name));
  } finally {
    await handle.close();
    await rm(temporary, { force: true });
  }
}

export function removeMessage(dataDir: string, name: FileName): Promise<void> {
  return rm(pathOf(dataDir, name), { force: true });
}

async function read(
  dataDir: string,
  name: FileName,
): Promise<{ text: string; uid: number } | null> {
  const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
  const handle = await open(pathOf(dataDir, name), flags).catch((error: NodeJS.ErrnoException) => {
    if (error.code === "ENOENT") return null;
    throw error;
  });
  if (handle === null) return null;
  try {
    const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(MESSAGE_BYTES_MAX) });
    return { text: buffer.toString("utf8", 0, bytesRead), uid: (await handle.stat()).uid };
  } finally {
    await handle.close();
  }
}

function pathOf(dataDir: string, name: FileName): string {
  return join(dataDir, `safe-mode.${name}`);
}
