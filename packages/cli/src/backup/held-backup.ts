/** The client side of `FERRITE.BACKUP`: makes a node hold a snapshot, and reads it in parts. */
import { gather, type BackupFacts, type ReadSegment } from "@ferrite/node/backup";
import { unsupportedReply, type NodeSession } from "../connection/node-session.ts";
import { CliError, expected } from "../errors.ts";
import { number, readFields, text } from "../connection/reply-fields.ts";
import type { World } from "../world.ts";

const PART_BYTES: number = 1024 * 1024;

export interface HeldBackup {
  /** The node's handle for the snapshot. */
  readonly name: string;
  readonly clusterId: string;
  readonly node: string;
  readonly index: number;
  readonly term: number;
  readonly sizeBytes: number;
  readonly configuration: BackupFacts["configuration"];
  readonly isEncryptedAtRest: boolean;
}

/** Releases the snapshot. A failure is ignored, because the node releases it by itself after a while. */
export async function releaseBackup(session: NodeSession, name: string): Promise<void> {
  await session.askOne("FERRITE.BACKUP", "END", name).catch(expected);
}

/** Updates the node's backup metric, or with an interval that of the archive. The backup is good even if this fails, so a failure is only a warning. */
export async function reportStored(
  world: World,
  session: NodeSession,
  name: string,
  intervalMs?: number,
): Promise<void> {
  const interval = intervalMs === undefined ? [] : [String(intervalMs)];
  const reply = await session.askOne("FERRITE.BACKUP", "STORED", name, ...interval).catch(expected);
  if (!(reply instanceof CliError)) return;
  world.complain(
    `warning: the backup is stored, but the node's metric does not show it: ${reply.message}`,
  );
}

/** The caller releases the snapshot with `releaseBackup`. @throws CliError refused, with the node's message */
export async function holdBackup(session: NodeSession, isStale: boolean): Promise<HeldBackup> {
  const words = isStale ? ["STALE"] : [];
  const reply = await session.askOne("FERRITE.BACKUP", "BEGIN", ...words, "SEGMENTS");
  const fields = readFields(reply);
  const [name, clusterId, configuration] = ["backup", "cluster_id", "configuration"].map((field) =>
    text(fields, field),
  );
  if (!name || !clusterId || !configuration) throw unsupportedReply(session);
  return {
    name,
    clusterId,
    node: text(fields, "node") ?? "",
    isEncryptedAtRest: number(fields, "encrypted_at_rest") === 1,
    index: number(fields, "index") ?? 0,
    term: number(fields, "term") ?? 0,
    sizeBytes: number(fields, "size_bytes") ?? 0,
    configuration: JSON.parse(configuration) as HeldBackup["configuration"],
  };
}

/** Fetches the next part while the caller processes the current one. The session must use latin1. */
export async function* readHeldBackup(
  session: NodeSession,
  { name, sizeBytes }: Pick<HeldBackup, "name" | "sizeBytes">,
  startBytes = 0,
): AsyncGenerator<Buffer> {
  const ask = (at: number): Promise<Buffer> | null =>
    at >= sizeBytes ? null : readPart(session, name, startBytes + at);
  let next = ask(0);
  for (let at = 0; next !== null;) {
    const part = await next;
    if (part.length === 0)
      throw new CliError("unreachable", `${session.where}: the backup is truncated`);
    at += part.length;
    next = ask(at);
    // The next await rethrows the error, unless the caller has stopped reading.
    next?.catch(() => undefined);
    yield part;
  }
}

export function heldSegmentReader(session: NodeSession, held: HeldBackup): ReadSegment {
  return ({ sizeBytes }, startBytes) => {
    const pieces = readHeldBackup(session, { ...held, sizeBytes }, held.sizeBytes + startBytes);
    return gather(pieces, sizeBytes);
  };
}

async function readPart(session: NodeSession, name: string, at: number): Promise<Buffer> {
  const reply = await session.askOne("FERRITE.BACKUP", "READ", name, `${at}`, `${PART_BYTES}`);
  if (typeof reply === "string") return Buffer.from(reply, "latin1");
  throw unsupportedReply(session);
}
