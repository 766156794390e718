/**
 * Keeps the credentials for one kind of connection (clients, peers or syslog) in step with their files. It reloads them
 * on file events, periodically and on request, and detects changes by content alone.
 */
import { messageOf } from "../os/coded-error.ts";
import { ChainCache } from "./chain-cache.ts";
import { subjectText } from "./chain.ts";
import type {
  CredentialEvent,
  Ending,
  CredentialHealth,
  CredentialUse,
  LiveCredentials,
  LoadedCredentials,
  ReloadCause,
  ReloadOutcome,
} from "./live-credentials.ts";
import { endsSoon, NOTICE_DAYS, ExpiryWatch } from "./expiry-watch.ts";
import { CertificateError, mayBeHalfWritten } from "./errors.ts";
import { CHANGE_SETTLES_MS, EXPIRY_CHECK_MS, HALF_WRITTEN_PAUSES_MS } from "./limits.ts";
import { loadCredentials, type LoadedFiles } from "./load-credentials.ts";
import type { CertificatePorts } from "./ports.ts";
import { readFiles } from "./read-files.ts";
import type { CredentialSource } from "./source.ts";

export interface CredentialOptions {
  readonly source: CredentialSource;
  /** tls-reload-interval in ms; 0: never. */
  readonly reloadIntervalMs: number;
  /** tls-expiry-warning-days */
  readonly warningDays: readonly number[];
}

export interface CredentialEnvironment {
  readonly ports: CertificatePorts;
  /** For the audit log; the event is already in the ordinary log. Must not throw. */
  readonly onEvent: (event: CredentialEvent) => void;
}

type Listener = Parameters<LiveCredentials["onChange"]>[0];

interface Served {
  readonly loaded: LoadedFiles;
  readonly current: LoadedCredentials;
  readonly sourceKey: string;
  readonly staleLists: CredentialSource["staleLists"];
}

/** Loads and validates the files, then watches them until `close`. @throws CertificateError if they are invalid */
export async function openCredentials(
  options: CredentialOptions,
  environment: CredentialEnvironment,
): Promise<WatchedCredentials> {
  const memory = new ChainCache();
  const { clock } = environment.ports;
  const raw = await readFiles(options.source);
  const loaded = await loadCredentials(raw, options.source, memory, clock.nowMs());
  return new WatchedCredentials(options, environment, memory, loaded);
}

export class WatchedCredentials implements LiveCredentials {
  readonly use: CredentialUse;
  readonly #ports: CertificatePorts;
  readonly #onEvent: CredentialEnvironment["onEvent"];
  readonly #memory: ChainCache;
  readonly #listeners = new Set<Listener>();
  readonly #expiry: ExpiryWatch;
  #options: CredentialOptions;
  #served: Served;
  #prepared: { readonly source: CredentialSource; readonly loaded: LoadedFiles } | null = null;
  #refused: CredentialHealth["refused"] = null;
  #reloads = { changed: 0, unchanged: 0, refused: 0 };
  #running: Promise<ReloadOutcome> | null = null;
  #queued: Promise<ReloadOutcome> | null = null;
  #closed = false;
  #endWatching: () => void = () => undefined;
  #endSettling: (() => void) | null = null;
  #endInterval: () => void = () => undefined;
  #endExpiryTimer: () => void = () => undefined;
  /** Cuts the pause between two attempts short. */
  #endPause: (() => void) | null = null;

  constructor(
    options: CredentialOptions,
    environment: CredentialEnvironment,
    memory: ChainCache,
    loaded: LoadedFiles,
  ) {
    this.use = options.source.use;
    this.#options = options;
    this.#ports = environment.ports;
    this.#onEvent = environment.onEvent;
    this.#memory = memory;
    this.#served = serve(loaded, options.source, 1);
    this.#expiry = new ExpiryWatch(this.use, (event) => this.#report(event));
    this.#warn(loaded);
    this.#watch();
    this.#startInterval();
    this.#checkExpiry();
  }

  current(): LoadedCredentials {
    return this.#served.current;
  }

  health(): CredentialHealth {
    const { loaded, current } = this.#served;
    const { certificate } = loaded;
    const validity = {
      validFromMs: certificate.validFromDate.getTime(),
      validUntilMs: certificate.validToDate.getTime(),
    };
    const lists = loaded.lists.toSorted(
      (a, b) => (a.nextUpdateMs ?? Infinity) - (b.nextUpdateMs ?? Infinity),
    );
    return {
      use: this.use,
      certFile: this.#options.source.files.certFile,
      subject: subjectText(certificate),
      serial: certificate.serialNumber,
      fingerprint: certificate.fingerprint256.replaceAll(":", ""),
      ...validity,
      endsSoon: endsSoon(validity, NOTICE_DAYS, this.#ports.clock.nowMs()),
      authoritiesUntilMs: loaded.authorities
        .map((each) => each.validToDate.getTime())
        .sort((a, b) => a - b),
      listsUntilMs: lists.map((list) => list.nextUpdateMs),
      listFromMs: lists.at(0)?.thisUpdateMs ?? null,
      warnings: loaded.warnings(this.#ports.clock.nowMs()),
      refused: this.#refused,
      generation: current.generation,
      reloads: { ...this.#reloads },
    };
  }

  onChange(listener: Listener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Reloads run one at a time. A caller that arrives during one waits for the next, because the files may have changed
   * after they were read.
   */
  reload(cause: ReloadCause): Promise<ReloadOutcome> {
    if (this.#running === null) return this.#start(cause);
    this.#queued ??= this.#running.then(() => {
      this.#queued = null;
      return this.#start(cause);
    });
    return this.#queued;
  }

  /** Validates `source` and keeps the result for `configure`. Returns the problem, or null. */
  async prepare(source: CredentialSource): Promise<string | null> {
    this.#prepared = null;
    // This CONFIG SET leaves the certificate settings unchanged, so it must not fail because the files are currently
    // invalid.
    if (source.key === this.#options.source.key) return null;
    try {
      const loaded = await this.#load(source);
      this.#prepared = { source, loaded };
      return null;
    } catch (error) {
      return messageOf(error);
    }
  }

  /** Applies new settings. Prepared files are active when this returns; otherwise a changed source starts a reload. */
  configure(options: CredentialOptions): void {
    const previous = this.#options;
    this.#options = options;
    const prepared = this.#prepared;
    this.#prepared = null;
    if (options.reloadIntervalMs !== previous.reloadIntervalMs) this.#startInterval();
    if (options.source.key !== previous.source.key) {
      this.#watch();
      if (prepared?.source.key === options.source.key) this.#adopt(prepared.loaded, "config");
      else void this.reload("config");
    }
    this.#checkExpiry();
  }

  close(): void {
    this.#closed = true;
    this.#endWatching();
    this.#endSettling?.();
    this.#endInterval();
    this.#endExpiryTimer();
    this.#endPause?.();
    this.#listeners.clear();
  }

  #start(cause: ReloadCause): Promise<ReloadOutcome> {
    this.#running = this.#reload(cause).finally(() => (this.#running = null));
    return this.#running;
  }

  async #reload(cause: ReloadCause): Promise<ReloadOutcome> {
    for (let attempt = 0; ; attempt++) {
      if (this.#closed) return { result: "unchanged" };
      const { source } = this.#options;
      try {
        // Watch before reading, so that any later change triggers another reload.
        this.#watch();
        const loaded = await this.#load(source);
        // A CONFIG SET came in between.
        if (source.key !== this.#options.source.key) continue;
        return this.#adopt(loaded, cause);
      } catch (error) {
        const pauseMs = HALF_WRITTEN_PAUSES_MS[attempt];
        const mayPass = error instanceof CertificateError && mayBeHalfWritten(error);
        if (!mayPass || pauseMs === undefined) return this.#refuse(messageOf(error), cause);
        await this.#pause(pauseMs);
      }
    }
  }

  /** Returns the active credentials if the files are unchanged. Expiry is checked separately. */
  async #load(source: CredentialSource): Promise<LoadedFiles> {
    const raw = await readFiles(source);
    const { loaded, sourceKey } = this.#served;
    if (raw.digest === loaded.digest && source.key === sourceKey) return loaded;
    return await loadCredentials(raw, source, this.#memory, this.#ports.clock.nowMs());
  }

  #adopt(loaded: LoadedFiles, cause: ReloadCause): ReloadOutcome {
    if (this.#closed) return { result: "unchanged" };
    const before = this.#served;
    const { key: sourceKey, staleLists } = this.#options.source;
    const [old, now] = [before.loaded.contents, loaded.contents];
    const change = {
      identity: old.identity !== now.identity,
      trust: old.trust !== now.trust,
      // A change of `tls-crl-stale` counts as a change of the revocation lists.
      revocations: old.revocations !== now.revocations || before.staleLists !== staleLists,
    };
    const isChanged =
      change.identity || change.trust || change.revocations || before.sourceKey !== sourceKey;
    if (this.#refused !== null)
      this.#ports.logger.info({ use: this.use }, "the certificate files are valid again");
    this.#refused = null;
    if (!isChanged) {
      this.#reloads.unchanged++;
      this.#served = { ...before, loaded };
      return { result: "unchanged" };
    }
    this.#reloads.changed++;
    this.#served = serve(loaded, this.#options.source, before.current.generation + 1);
    this.#warn(loaded);
    this.#report({
      use: this.use,
      kind: "reloaded",
      cause,
      change,
      before: describe(before.loaded),
      after: describe(loaded),
    });
    for (const listener of this.#listeners) listener(this.#served.current, change);
    this.#checkExpiry();
    return { result: "changed", change };
  }

  /** Reports each distinct problem once, not at every reload. */
  #refuse(text: string, cause: ReloadCause): ReloadOutcome {
    this.#reloads.refused++;
    if (this.#refused?.text !== text) {
      this.#refused = { sinceMs: this.#refused?.sinceMs ?? this.#ports.clock.nowMs(), text };
      this.#report({ use: this.use, kind: "refused", cause, text });
    }
    return { result: "refused", text };
  }

  #pause(ms: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const cancel = this.#ports.clock.after(ms, resolve);
    this.#endPause = resolve;
    return promise.finally(cancel);
  }

  /** Recreates the watchers, because links may have new targets. */
  #watch(): void {
    if (this.#closed) return;
    const { files } = this.#options.source;
    const { certFile, keyFile, keyPassphraseFile, caFile, caDirectory, crlFile } = files;
    const paths = [certFile, keyFile, keyPassphraseFile, caFile, crlFile].filter(
      (path) => path !== null,
    );
    if (caDirectory !== null) paths.push(`${caDirectory}/`);
    const end = this.#ports.files.watch(paths, () => this.#changeSeen());
    this.#endWatching();
    this.#endWatching = end;
  }

  /** Debounces file events: the first starts the delay, and later ones share it. */
  #changeSeen(): void {
    if (this.#closed || this.#endSettling !== null) return;
    this.#endSettling = this.#ports.clock.after(CHANGE_SETTLES_MS, () => {
      this.#endSettling = null;
      void this.reload("file");
    });
  }

  #startInterval(): void {
    this.#endInterval();
    const { reloadIntervalMs } = this.#options;
    if (reloadIntervalMs === 0 || this.#closed) return;
    this.#endInterval = this.#ports.clock.after(reloadIntervalMs, () => {
      void this.reload("interval").finally(() => this.#startInterval());
    });
  }

  #checkExpiry(): void {
    if (this.#closed) return;
    this.#endExpiryTimer();
    this.#expiry.check(
      expiringItemsOf(this.#served.loaded),
      this.#options.warningDays,
      this.#ports.clock.nowMs(),
    );
    this.#endExpiryTimer = this.#ports.clock.after(EXPIRY_CHECK_MS, () => this.#checkExpiry());
  }

  #warn({ keyIsReadableByOthers, lastingWarnings }: LoadedFiles): void {
    const { logger } = this.#ports;
    const { use } = this;
    for (const warning of lastingWarnings) {
      logger.warn({ use, warning }, "the certificates are in use, but may be misconfigured");
    }
    if (!keyIsReadableByOthers) return;
    const file = this.#options.source.files.keyFile;
    logger.warn({ use, file }, "every user of this machine may read the key: chmod 600");
  }

  #report(event: CredentialEvent): void {
    logEvent(this.#ports.logger, event);
    this.#onEvent(event);
  }
}

function serve(loaded: LoadedFiles, source: CredentialSource, generation: number): Served {
  const { certificate, contextOptions, hasAuthorities, verify } = loaded;
  const current = { generation, certificate, contextOptions, hasAuthorities, verify };
  return { loaded, current, sourceKey: source.key, staleLists: source.staleLists };
}

/** Identifies a generation in the audit log, without secrets. */
function describe({ certificate, authorities, lists }: LoadedFiles): string {
  return (
    `${subjectText(certificate)}; serial ${certificate.serialNumber}; until ` +
    `${certificate.validToDate.toISOString()}; CAs ${authorities.length}; revocation lists ` +
    `${lists.length}`
  );
}

function expiringItemsOf({ certificate, authorities, lists }: LoadedFiles): readonly Ending[] {
  const endingOf = (kind: "leaf" | "authority", each: typeof certificate): Ending => ({
    kind,
    id: `${kind} ${each.fingerprint256}`,
    name: subjectText(each),
    untilMs: each.validToDate.getTime(),
    fromMs: each.validFromDate.getTime(),
  });
  return [
    endingOf("leaf", certificate),
    ...authorities.map((each) => endingOf("authority", each)),
    ...lists.flatMap(({ fingerprint, number, thisUpdateMs: fromMs, nextUpdateMs: untilMs }) => {
      const list = { id: `list ${fingerprint}`, name: `revocation list number ${number}`, fromMs };
      return untilMs === null ? [] : [{ kind: "revocation_list" as const, ...list, untilMs }];
    }),
  ];
}

function logEvent(logger: CertificatePorts["logger"], event: CredentialEvent): void {
  const { use } = event;
  if (event.kind === "reloaded") {
    const { cause, change, after: certificate } = event;
    logger.info({ use, cause, change, certificate }, "loaded new certificates");
  } else if (event.kind === "refused") {
    const message = "the new certificate files are invalid; the previous ones stay in use";
    logger.error({ use, cause: event.cause, reason: event.text }, message);
  } else {
    const { kind, name } = event.ending;
    if (event.kind === "expired") logger.error({ use, kind, name }, "has expired");
    else logger.warn({ use, kind, name, daysLeft: event.daysLeft }, "will expire soon");
  }
}
