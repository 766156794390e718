/**
 * A record is one line of JSON. The same bytes are hashed, stored, sent and verified.
 *
 *   {"v":1,"seq":7,"ts":"...", ... ,"alg":"sha256","prev":"<64 hex>","hash":"<64 hex>"}\n
 *   |<------------------------ body, which is hashed ------------->||<- 75 bytes ->|
 *
 * `prev` is the hash of the previous record and is part of the hashed body. All fields are always present, in a fixed order, and null if
 * unused. Readers therefore need no special cases, and omitting a field cannot change a record's meaning.
 */
import { Buffer } from "node:buffer";
import type { AuditCategory, AuditClient, AuditSeverity } from "./audit-trail.ts";
import { timestampText } from "./clock.ts";
import { jsonText } from "./readable-text.ts";

export const RECORD_FORMAT_VERSION = 1;

/** The `prev` value of a chain's first record. */
export const NO_HASH: string = "0".repeat(64);

/** The action that starts a chain, at the first startup or when the existing chain cannot be continued. */
export const CHAIN_STARTED = "audit.chain.started";

export type RecordClient = Omit<Required<AuditClient>, "user">;

/** An event with its position in the chain. All texts are decoded and truncated. */
export interface AuditRecord {
  readonly sequence: number;
  readonly timestampNanoseconds: bigint;
  /** The chain ID: 16 random hex digits. Together with the sequence, it identifies a record permanently. */
  readonly chain: string;
  readonly nodeId: string;
  readonly nodeName: string;
  readonly clusterId: string;
  readonly category: AuditCategory;
  readonly severity: AuditSeverity;
  readonly action: string;
  readonly outcome: "success" | "failure";
  readonly user: string | null;
  readonly method: string | null;
  readonly client: RecordClient | null;
  readonly command: string | null;
  readonly keys: readonly string[] | null;
  /** The number of the command's keys that `keys` omits. */
  readonly moreKeys: number;
  readonly reason: string | null;
  readonly index: number | null;
  readonly term: number | null;
  readonly before: string | null;
  readonly after: string | null;
  /** The number of equal events that this record represents. */
  readonly count: number;
}

export type HashAlgorithm = "sha256" | "hmac-sha256";

/** The part of the line that is hashed. */
export function recordBody(record: AuditRecord, algorithm: HashAlgorithm, prev: string): string {
  const { sequence } = record;
  return (
    `{"v":${RECORD_FORMAT_VERSION},"seq":${sequence},"ts":"${timestampText(record.timestampNanoseconds)}"` +
    `,"id":${jsonText(recordId(record))},"chain":${jsonText(record.chain)}` +
    `,"node":{"id":${jsonText(record.nodeId)},"name":${jsonText(record.nodeName)}}` +
    `,"cluster":${jsonText(record.clusterId)},"category":"${record.category}","severity":"${record.severity}"` +
    `,"action":${jsonText(record.action)},"outcome":"${record.outcome}","user":${optional(record.user)}` +
    `,"method":${optional(record.method)},"client":${clientJson(record.client)}` +
    `,"command":${optional(record.command)},"db":${record.client?.database ?? 0},"keys":${keysJson(record.keys)},"more_keys":${record.moreKeys}` +
    `,"reason":${optional(record.reason)},"index":${record.index},"term":${record.term}` +
    `,"before":${optional(record.before)},"after":${optional(record.after)},"count":${record.count}` +
    `,"alg":"${algorithm}","prev":"${prev}"`
  );
}

export function recordId(record: Pick<AuditRecord, "chain" | "sequence">): string {
  return `${record.chain}-${record.sequence}`;
}

function optional(text: string | null): string {
  return text === null ? "null" : jsonText(text);
}

function keysJson(keys: readonly string[] | null): string {
  return keys === null ? "null" : `[${keys.map(jsonText).join(",")}]`;
}

function clientJson(client: RecordClient | null): string {
  if (client === null) return "null";
  return (
    `{"id":${client.id},"addr":${jsonText(client.address)},"laddr":${jsonText(client.localAddress)}` +
    `,"name":${jsonText(client.name)},"tls":${client.isTls},"cert":${optional(client.certificateFingerprint)}` +
    `,"cert_serial":${optional(client.certificateSerial)},"cert_subject":${optional(client.certificateSubject)}}`
  );
}

const SUFFIX_HEAD = ',"hash":"';
const SUFFIX_TAIL = '"}';
const HASH_LENGTH = 64;
/** The length of the text after the body, excluding the newline. */
const SUFFIX_LENGTH = SUFFIX_HEAD.length + HASH_LENGTH + SUFFIX_TAIL.length;

export function recordLine(body: string, hash: string): Buffer {
  return Buffer.from(`${body}${SUFFIX_HEAD}${hash}${SUFFIX_TAIL}\n`);
}

export interface SplitLine {
  readonly body: Buffer;
  readonly hash: string;
}

/** Splits a line, without its newline, into body and hash. Returns null if it has no valid hash suffix. */
export function splitLine(line: Buffer): SplitLine | null {
  const at = line.length - SUFFIX_LENGTH;
  if (at <= 0) return null;
  const suffix = line.toString("latin1", at);
  if (!/^,"hash":"[0-9a-f]{64}"\}$/.test(suffix)) return null;
  const hash = suffix.slice(SUFFIX_HEAD.length, SUFFIX_HEAD.length + HASH_LENGTH);
  return { body: line.subarray(0, at), hash };
}

/** Reads the sequence from the line's first bytes without parsing the JSON. Returns null if the line is not a record. */
export function sequenceOfLine(line: Buffer): number | null {
  const match = /^\{"v":\d{1,4},"seq":(\d{1,16}),/.exec(line.toString("latin1", 0, 64));
  return match === null ? null : Number(match[1]);
}

/** The fields that chain verification needs. */
export interface ChainFields {
  readonly sequence: number;
  readonly chain: string;
  readonly nodeId: string;
  readonly action: string;
  readonly algorithm: string;
  readonly prev: string;
}

/** Parses a line without its newline. Returns null if it is not a record of this format version. */
export function readChainFields(line: Buffer): ChainFields | null {
  let value: unknown;
  try {
    value = JSON.parse(line.toString("utf8"));
  } catch {
    return null;
  }
  if (typeof value !== "object" || value === null) return null;
  const fields = value as Record<string, unknown>;
  const { v, seq, chain, action, alg, prev } = fields;
  const nodeId = (fields["node"] as { readonly id?: unknown } | null | undefined)?.id;
  if (v !== RECORD_FORMAT_VERSION || !Number.isSafeInteger(seq)) return null;
  const texts = { chain, nodeId, action, algorithm: alg, prev };
  if (!Object.values(texts).every((text) => typeof text === "string")) return null;
  return { sequence: seq, ...texts } as ChainFields;
}
