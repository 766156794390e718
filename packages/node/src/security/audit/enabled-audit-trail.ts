/**
 * The enabled audit log. An event is chained in memory immediately, so its order does not depend on disk speed. The record then goes
 * to the ring buffer, the files and the other sinks, each at its own pace.
 */
import { auditClient } from "./audit-client.ts";
import type { AuditAnchors } from "../access-state.ts";
import type { ClientView } from "../client/client-view.ts";
import { Anchoring } from "./anchoring.ts";
import type { AuditLogView, AuditPage, AuditStatus, ChainHead } from "./audit-log-view.ts";
import type { AuditSettings } from "../../config/table/audit-settings.ts";
import type { AuditClient, AuditEvent, AuditTrail } from "./audit-trail.ts";
import { Chain, type ChainIdentity } from "./chain.ts";
import { readChainKey } from "./chain-key.ts";
import { FileReader } from "./files/file-reader.ts";
import { FileSink, type FileSinkParts } from "./files/file-sink.ts";
import {
  recoverAuditLog,
  chainStarted,
  newChainId,
  openingEvents,
  startOf,
} from "./files/recovery.ts";
import { KeyNames } from "./key-names.ts";
import {
  CLOSE_TIMEOUT_MS,
  EARLY_EVENTS_MAX,
  HOUSEKEEPING_INTERVAL_MS,
  SYNC_INTERVAL_MS,
} from "./limits.ts";
import { auditFailure, auditEvent } from "./events.ts";
import { PageReader, Ring } from "./page-reader.ts";
import { NO_HASH, splitLine } from "./record.ts";
import { Readers } from "./readers.ts";
import { RepeatLimiter } from "./repeat-limiter.ts";
import type { SinkQueue } from "./sinks/sink-queue.ts";
import { msToSharedWake } from "../../platform/os/shared-wakes.ts";

export interface EnabledAuditTrailParts extends FileSinkParts, ChainIdentity {
  readonly sinks: readonly SinkQueue[];
}

export class EnabledAuditTrail implements AuditTrail, AuditLogView {
  readonly log: AuditLogView = this;
  readonly #parts: EnabledAuditTrailParts;
  readonly #ring: Ring;
  readonly #files: FileSink;
  readonly #pages: PageReader;
  readonly #repeats: RepeatLimiter;
  readonly #anchoring: Anchoring;
  readonly #readers = new Readers();
  #onFailure: AuditSettings["auditOnFailure"];
  #keyNames: KeyNames | null = null;
  #anchors: AuditAnchors | null = null;
  /** Null before the start. */
  #chain: Chain | null = null;
  readonly #early: AuditEvent[] = [];
  #isClosed = false;
  #records = 0;
  #dropped = 0;
  #untoldDrops = 0;
  #repeated = 0;
  #nextSyncMs = 0;
  #cancelHousekeeping: () => void = () => undefined;

  constructor(parts: EnabledAuditTrailParts) {
    const { settings, directory, fileSystem, clock } = parts;
    this.#parts = parts;
    this.#onFailure = settings.auditOnFailure;
    this.#ring = new Ring(settings.auditRingEntries);
    this.#pages = new PageReader(this.#ring, new FileReader(fileSystem, directory), clock);
    this.#repeats = new RepeatLimiter(settings.auditRepeatLimit, (event, count) =>
      this.#admit(event, count),
    );
    this.#files = new FileSink(parts, (event) => this.#admit(event));
    this.#anchoring = new Anchoring({
      nodeId: parts.nodeId,
      intervalMs: settings.auditAnchorIntervalMs,
      // Only durable records may be anchored. Otherwise a power loss would look like tampering.
      makeDurable: () => this.#files.sync().then(() => this.#files.durable),
      hashAt: (sequence) => this.#hashAt(sequence),
      mismatch: (anchor, found) => this.#anchorMismatch(anchor, found),
      failed: (error) => parts.logger.error({ err: error }, "the audit log could not be anchored"),
    });
  }

  /**
   * Opens the files and resumes the chain. Events recorded before this call are buffered until then.
   * @throws AuditError if the files or settings are unusable, because a node must not start without a working audit log
   */
  async start(): Promise<void> {
    const { settings, directory, fileSystem } = this.#parts;
    const key = settings.auditKeyFile === null ? null : await readChainKey(settings.auditKeyFile);
    await fileSystem.prepareDirectory(directory);
    const recovered = await recoverAuditLog(fileSystem, directory, key);
    if (recovered.kind === "resumed") await this.#files.resume(recovered.file, recovered.start);
    this.#keyNames = new KeyNames(settings.auditKeys, key, () => this.#anchors?.nameKey?.());
    const { nodeId, nodeName, clusterId, clock } = this.#parts;
    const identity = { nodeId, nodeName, clusterId };
    const keyNames = this.#keyNames;
    this.#chain = new Chain({ identity, key, clock, keyNames, start: startOf(recovered) });
    for (const event of openingEvents(recovered)) this.#admit(event);
    if (recovered.kind === "damaged") {
      this.#parts.logger.error(
        { problem: recovered.problem },
        "the audit log started a new hash chain",
      );
    }
    for (const event of this.#early.splice(0)) this.record(event);
    this.#runMaintenance();
  }

  /** Starts committing the chain's head to the Raft log, once `isCaughtUp` reports that the node has applied its earlier proposals. */
  attachAnchors(anchors: AuditAnchors, isCaughtUp: () => boolean): void {
    this.#anchors = anchors;
    this.#anchoring.attach(anchors, isCaughtUp);
  }

  applySettings(settings: Pick<AuditSettings, "auditKeys" | "auditOnFailure">): void {
    this.#onFailure = settings.auditOnFailure;
    if (this.#keyNames !== null) this.#keyNames.policy = settings.auditKeys;
  }

  record(event: AuditEvent): void {
    try {
      if (this.#isClosed || this.#early.length >= EARLY_EVENTS_MAX) this.#drop();
      else if (this.#chain === null) this.#early.push(event);
      else if (this.#repeats.admit(event, this.#parts.clock.monotonicMs())) this.#admit(event);
      else this.#repeated++;
    } catch (error) {
      // A bug in the audit log must not fail the caller's operation.
      this.#drop();
      this.#parts.logger.error({ err: error }, "an event could not be recorded: this is a defect");
    }
  }

  refusal(): string | null {
    if (this.#onFailure !== "block") return null;
    const reason = this.#obstacle();
    return reason === null
      ? null
      : `AUDITFAIL ${reason}; commands that have to be in the audit log are refused ` +
          "(audit-on-failure block)";
  }

  status(): AuditStatus {
    const head = this.#chain?.head ?? { sequence: 0, hash: NO_HASH };
    return {
      enabled: true,
      head: { sequence: head.sequence, hash: head.hash },
      chain: this.#chain?.chain ?? "",
      anchored: this.#anchoring.anchored(),
      anchors: this.#anchoring.all(),
      records: this.#records,
      dropped: this.#dropped,
      repeated: this.#repeated,
      sinks: [
        {
          name: "file",
          delivered: this.#files.records,
          failures: this.#files.failures,
          dropped: this.#dropped,
          queuedRecords: this.#files.queuedRecords,
          queuedBytes: this.#files.queuedBytes,
          failure: this.#files.failure?.message ?? null,
        },
        ...this.#parts.sinks.map((sink) => ({
          name: sink.name,
          ...sink.counters,
          queuedRecords: sink.queuedRecords,
          queuedBytes: sink.queuedBytes,
          failure: sink.failure?.message ?? null,
        })),
      ],
      refusal: this.refusal(),
    };
  }

  readBy(reader: ClientView): void {
    this.readAs(auditClient(reader));
  }

  /** Like `readBy`, for a reader that is not a RESP connection. */
  readAs(reader: AuditClient): void {
    if (!this.#readers.isNew(reader)) return;
    this.record({ ...auditEvent("audit", "audit.read", "notice"), client: reader });
  }

  newest(count: number, done: (page: AuditPage) => void): void {
    this.#pages.newest(this.#chain?.head.sequence ?? 0, count, done);
  }

  since(after: number, count: number, done: (page: AuditPage) => void): void {
    this.#pages.since(after, count, done);
  }

  follow(...[query, done]: Parameters<AuditLogView["follow"]>): () => void {
    return this.#pages.follow({ ...query, head: this.#chain?.head.sequence ?? 0 }, done);
  }

  /** Flushes queued records for at most a few seconds. Later events are dropped. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#cancelHousekeeping();
    if (this.#chain !== null) {
      this.#repeats.expire(Number.POSITIVE_INFINITY);
      this.#recordDrops();
    }
    this.#isClosed = true;
    this.#pages.close();
    const [left] = await Promise.all([
      this.#files.close(CLOSE_TIMEOUT_MS),
      ...this.#parts.sinks.map((sink) => sink.close(CLOSE_TIMEOUT_MS)),
    ]);
    if (left > 0) this.#parts.logger.error({ records: left }, "audit records could not be written");
  }

  #drop(): void {
    this.#dropped++;
    this.#untoldDrops++;
  }

  /** Records the event, or drops it if the file queue is full. It must be dropped before chaining, or the files would have a gap. */
  #admit(event: AuditEvent, count = 1): void {
    const chain = this.#chain;
    if (chain === null || this.#isClosed) return;
    if (this.#files.queuedBytes >= this.#parts.settings.auditQueueBytesMax) {
      this.#drop();
      return;
    }
    this.#recordDrops();
    this.#seal(chain, event, count);
  }

  #seal(chain: Chain, event: AuditEvent, count: number): void {
    const sealed = chain.seal(event, count);
    this.#records++;
    this.#ring.push({ sequence: sealed.record.sequence, line: sealed.line });
    this.#files.enqueue(sealed);
    for (const sink of this.#parts.sinks) sink.enqueue(sealed);
    this.#pages.added(sealed.record.sequence);
  }

  /** Records the number of dropped events, once half of the queue is free again. */
  #recordDrops(): void {
    const { settings } = this.#parts;
    if (this.#chain === null || this.#untoldDrops === 0) return;
    if (this.#files.queuedBytes > settings.auditQueueBytesMax / 2) return;
    const count = this.#untoldDrops;
    this.#untoldDrops = 0;
    const reason = `${count} events were not recorded: the queue was full`;
    this.#seal(this.#chain, auditFailure("audit.dropped", "alert", reason), count);
  }

  /** Blocking starts at half of the queue. The rest is reserved for events that cannot be refused, such as failed logins. */
  #obstacle(): string | null {
    const full = this.#parts.settings.auditQueueBytesMax / 2;
    if (this.#files.failure !== null) {
      return `the audit log cannot be written (${this.#files.failure.message})`;
    }
    if (this.#files.queuedBytes > full) return "the disk is too slow for the audit log";
    const stuck = this.#parts.sinks.find((sink) => sink.queuedBytes > full);
    return stuck === undefined ? null : `the audit sink ${stuck.name} does not keep up`;
  }

  #runMaintenance(): void {
    const delayMs = msToSharedWake(HOUSEKEEPING_INTERVAL_MS, this.#parts.clock.monotonicMs());
    this.#cancelHousekeeping = this.#parts.clock.after(delayMs, () => {
      const nowMs = this.#parts.clock.monotonicMs();
      this.#repeats.expire(nowMs);
      this.#recordDrops();
      for (const sink of this.#parts.sinks) {
        const drops = sink.takeDrops();
        const reason = `${drops} records did not reach ${sink.name}`;
        if (drops > 0) this.#admit(auditFailure("audit.sink.dropped", "warning", reason), drops);
      }
      if (this.#parts.settings.auditFsync === "interval" && nowMs >= this.#nextSyncMs) {
        this.#nextSyncMs = nowMs + SYNC_INTERVAL_MS;
        void this.#files.sync();
      }
      this.#anchoring.tick(nowMs);
      this.#runMaintenance();
    });
  }

  #hashAt(sequence: number): Promise<string | null | undefined> {
    return new Promise((resolve) => {
      this.#pages.since(sequence - 1, 1, (page) => {
        if (!page.ok) return resolve(undefined);
        const line = page.lines[0];
        const fits = line?.includes(`"seq":${sequence},`);
        return resolve(fits ? (splitLine(line.subarray(0, -1))?.hash ?? null) : null);
      });
    });
  }

  #anchorMismatch(anchor: ChainHead, found: string | null): void {
    const chain = this.#chain;
    if (chain === null) return;
    this.#parts.logger.error(
      { sequence: anchor.sequence },
      "the audit log does not match the anchor that the cluster has committed",
    );
    const reason =
      "the cluster anchored a different record than the one in the files, which were changed or truncated";
    this.#admit({
      ...auditFailure("audit.anchor.mismatch", "alert", reason),
      before: `${anchor.sequence}:${anchor.hash}`,
      after: `${anchor.sequence}:${found ?? "missing"}`,
    });
    if (chain.head.sequence > anchor.sequence) return;
    // The new chain starts above the anchor, so that no sequence number is used twice.
    const before = chain.head;
    chain.restart(newChainId(), anchor.sequence);
    this.#admit(
      chainStarted("records that the cluster has anchored are missing on this node", before),
    );
  }
}
