/** A node's hash chain. It gives each event a sequence number, links it to the previous record and hashes it. */
import type { AuditEvent } from "./audit-trail.ts";
import type { ChainHead } from "./audit-log-view.ts";
import { algorithmOf, hashBody, type ChainKey } from "./chain-key.ts";
import type { AuditClock } from "./clock.ts";
import type { KeyNames } from "./key-names.ts";
import { TEXT_LIMITS } from "./limits.ts";
import { readableText } from "./readable-text.ts";
import { NO_HASH, recordBody, recordLine, type AuditRecord, type RecordClient } from "./record.ts";

/** A record that has been hashed and can no longer change. */
export interface SealedRecord {
  readonly record: AuditRecord;
  readonly hash: string;
  /** Includes the trailing newline. */
  readonly line: Buffer;
}

export interface ChainIdentity {
  readonly nodeId: string;
  readonly nodeName: string;
  readonly clusterId: string;
}

export interface ChainStart extends ChainHead {
  readonly chain: string;
}

interface ChainParts {
  readonly identity: ChainIdentity;
  readonly key: ChainKey | null;
  readonly clock: AuditClock;
  readonly keyNames: KeyNames;
  /** The head that the next record links to. */
  readonly start: ChainStart;
}

export class Chain {
  readonly #parts: ChainParts;
  /** The ID of the current chain. */
  chain: string;
  head: ChainHead;

  constructor(parts: ChainParts) {
    this.#parts = parts;
    this.chain = parts.start.chain;
    this.head = parts.start;
  }

  /** Starts a new chain whose sequence numbers continue above both `sequence` and the current head. */
  restart(chain: string, sequence: number): void {
    this.chain = chain;
    this.head = { sequence: Math.max(sequence, this.head.sequence), hash: NO_HASH };
  }

  /** `count` is the number of equal events that the record represents. */
  seal(event: AuditEvent, count = 1): SealedRecord {
    const record = this.#toRecord(event, count);
    const body = recordBody(record, algorithmOf(this.#parts.key), this.head.hash);
    const hash = hashBody(body, this.#parts.key);
    this.head = { sequence: record.sequence, hash };
    return { record, hash, line: recordLine(body, hash) };
  }

  #toRecord(event: AuditEvent, count: number): AuditRecord {
    const { client } = event;
    return {
      ...this.#parts.identity,
      sequence: this.head.sequence + 1,
      timestampNanoseconds: this.#parts.clock.nowNanoseconds(),
      chain: this.chain,
      category: event.category,
      severity: event.severity,
      action: readableText(event.action, TEXT_LIMITS.action),
      outcome: event.outcome,
      user: capped(event.user ?? client?.user, TEXT_LIMITS.user),
      method: capped(event.method, TEXT_LIMITS.method),
      client: client === undefined ? null : toClient(client),
      command: capped(event.command, TEXT_LIMITS.command),
      ...this.#parts.keyNames.show(event.keys),
      reason: capped(event.reason, TEXT_LIMITS.reason),
      index: wholeNumber(event.index),
      term: wholeNumber(event.term),
      before: capped(event.before, TEXT_LIMITS.change),
      after: capped(event.after, TEXT_LIMITS.change),
      count,
    };
  }
}

function toClient(client: NonNullable<AuditEvent["client"]>): RecordClient {
  return {
    id: wholeNumber(client.id) ?? 0,
    address: readableText(client.address, TEXT_LIMITS.address),
    localAddress: readableText(client.localAddress, TEXT_LIMITS.address),
    name: readableText(client.name, TEXT_LIMITS.clientName),
    database: client.database ?? 0,
    isTls: client.isTls,
    certificateFingerprint: capped(client.certificateFingerprint, TEXT_LIMITS.fingerprint),
    certificateSerial: capped(client.certificateSerial, TEXT_LIMITS.serial),
    certificateSubject: capped(client.certificateSubject, TEXT_LIMITS.subject),
  };
}

function capped(text: string | null | undefined, unitsMax: number): string | null {
  return text === undefined || text === null ? null : readableText(text, unitsMax);
}

/** JSON has no NaN and no Infinity. */
function wholeNumber(value: number | undefined): number | null {
  return value !== undefined && Number.isSafeInteger(value) ? value : null;
}
