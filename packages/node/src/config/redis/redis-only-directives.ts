/**
 * Handles redis.conf directives that are not Ferrite settings. None is ignored silently: those without effect are
 * logged once, and those that would leave the node less safe than the file says fail the start.
 */
import { FIXED_SETTINGS, fixedSetting, shownFixed, type FixedSetting } from "./fixed-settings.ts";

/** The equivalent Ferrite setting, or null if there is none. */
type Instead = string | null;

const IGNORED_GROUPS: readonly (readonly [Instead, string])[] = [
  // A setting of earlier Ferrite releases.
  ["request-work-limit", "lua-step-limit"],
  // Persistence.
  [null, "rdbcompression rdbchecksum dbfilename rdb-del-sync-files rdb-save-incremental-fsync"],
  [null, "appendfilename appenddirname auto-aof-rewrite-percentage auto-aof-rewrite-min-size"],
  [null, "aof-load-truncated aof-use-rdb-preamble aof-timestamp-enabled aof-disable-auto-gc"],
  [null, "aof-rewrite-incremental-fsync sanitize-dump-payload rdb-key-save-delay key-load-delay"],
  [null, "loading-process-events-interval-bytes aof-load-corrupt-tail-max-size rdb-version-check"],
  // Replication.
  [null, "repl-diskless-sync repl-diskless-sync-delay repl-diskless-sync-max-replicas"],
  [null, "repl-diskless-load repl-disable-tcp-nodelay repl-ping-replica-period"],
  [null, "repl-ping-slave-period repl-timeout repl-backlog-ttl replica-read-only slave-read-only"],
  [null, "replica-lazy-flush slave-lazy-flush replica-ignore-maxmemory slave-ignore-maxmemory"],
  [null, "replica-announced replica-ignore-disk-write-errors propagation-error-behavior"],
  [null, "min-replicas-max-lag min-slaves-max-lag tls-replication tls-cluster"],
  [null, "dual-channel-replication-enabled replica-full-sync-buffer-limit repl-mptcp import-mode"],
  ["member-priority", "replica-priority slave-priority"],
  ["client-announce", "replica-announce-ip replica-announce-port slave-announce-ip"],
  ["client-announce", "slave-announce-port"],
  ["peer-tls-cert-file", "masterauth masteruser primaryauth primaryuser tls-client-cert-file"],
  ["peer-tls-key-file", "tls-client-key-file"],
  // Redis Cluster.
  [null, "cluster-config-file cluster-replica-validity-factor cluster-slave-validity-factor"],
  [null, "cluster-migration-barrier cluster-allow-replica-migration cluster-replica-no-failover"],
  [null, "cluster-slave-no-failover cluster-require-full-coverage cluster-link-sendbuf-limit"],
  [null, "cluster-allow-pubsubshard-when-down cluster-preferred-endpoint-type"],
  ["client-announce", "cluster-announce-ip cluster-announce-port cluster-announce-tls-port"],
  ["client-announce", "cluster-announce-hostname"],
  ["client-announce", "cluster-announce-client-ipv4 cluster-announce-client-ipv6"],
  ["client-announce", "cluster-announce-client-port cluster-announce-client-tls-port"],
  [null, "cluster-blacklist-ttl cluster-compatibility-sample-ratio cluster-config-save-behavior"],
  [null, "cluster-databases cluster-manual-failover-timeout cluster-slot-stats-enabled"],
  [null, "cluster-slot-migration-handoff-max-lag-bytes cluster-slot-migration-log-max-len"],
  [null, "cluster-slot-migration-write-pause-timeout slot-migration-max-failover-repl-bytes"],
  ["peer-announce", "cluster-announce-bus-port"],
  ["peer-port", "cluster-port"],
  ["node-name", "cluster-announce-human-nodename"],
  ["election-timeout-ms", "cluster-node-timeout"],
  ["replica-serve-stale-data", "cluster-allow-reads-when-down"],
  // Encodings and memory.
  [null, "list-max-ziplist-entries list-max-ziplist-value activerehashing"],
  [null, "active-defrag-cycle-us key-memory-histograms hash-seed"],
  [null, "array-slice-size array-sparse-kmax array-sparse-kmin"],
  [null, "hash-min-template-entries hash-max-template-entries hash-rdb-load-min-template-entries"],
  [null, "hash-rdb-load-max-template-entries hash-rdb-load-template-disassembly-threshold"],
  [null, "activedefrag active-defrag-ignore-bytes active-defrag-threshold-lower"],
  [null, "active-defrag-threshold-upper active-defrag-cycle-min active-defrag-cycle-max"],
  [null, "active-defrag-max-scan-fields jemalloc-bg-thread"],
  [null, "maxmemory-eviction-tenacity lazyfree-lazy-eviction"],
  [null, "lazyfree-lazy-expire lazyfree-lazy-server-del lazyfree-lazy-user-del"],
  [null, "lazyfree-lazy-user-flush active-expire-effort"],
  ["client-output-buffer-limit", "maxmemory-clients"],
  // Process and operating system.
  [null, "always-show-logo set-proc-title proc-title-template pidfile hz dynamic-hz io-threads"],
  [null, "io-threads-do-reads server_cpulist bio_cpulist aof_rewrite_cpulist bgsave_cpulist"],
  [null, "oom-score-adj oom-score-adj-values disable-thp ignore-warnings crash-log-enabled"],
  [null, "crash-memcheck-enabled use-exit-on-panic watchdog-period shutdown-timeout"],
  [null, "shutdown-on-sigint shutdown-on-sigterm locale-collate"],
  [null, "server-cpulist bio-cpulist aof-rewrite-cpulist bgsave-cpulist"],
  [null, "lookahead prefetch-batch-max-size vset-force-single-threaded-execution mptcp"],
  [null, "hide-user-data-from-log log-timestamp-format extended-redis-compatibility"],
  ["audit-syslog", "syslog-enabled syslog-ident syslog-facility"],
  // Connections.
  [null, "tcp-backlog bind-source-addr socket-mark-id max-new-connections-per-cycle"],
  [null, "max-new-tls-connections-per-cycle tls-session-cache-size tls-dh-params-file"],
  [null, "unixsocketgroup rdma-bind rdma-port rdma-rx-size rdma-completion-vector"],
  ["tls-reload-interval", "tls-auto-reload-interval"],
  // ACLs, scripts, modules and the command log.
  [null, "acl-pubsub-default"],
  [null, "lua-replicate-commands enable-protected-configs"],
  [null, "enable-module-command"],
  ["slowlog-log-slower-than", "commandlog-execution-slower-than"],
  ["slowlog-max-len", "commandlog-slow-execution-max-len"],
  [null, "commandlog-request-larger-than commandlog-large-request-max-len"],
  [null, "commandlog-reply-larger-than commandlog-large-reply-max-len"],
  [null, "backupdirname backup-sealed-ttl off-cpu-tracking"],
];

/** Maps each directive to its equivalent setting. */
export const IGNORED_DIRECTIVES: ReadonlyMap<string, Instead> = new Map(
  IGNORED_GROUPS.flatMap(([instead, names]) => names.split(" ").map((name) => [name, instead])),
);

export interface RedisDirective {
  readonly name: string;
  readonly words: readonly string[];
  readonly source: string;
}

/** `name` is the setting concerned, or null if Ferrite has no such setting. */
type Refusal = { readonly refusal: string; readonly name: string | null };

/** Directives that cannot be ignored, with advice. */
const REFUSED_DIRECTIVES: ReadonlyMap<string, string> = new Map([
  ["loadmodule", "Ferrite cannot load modules; remove the line if nothing depends on it"],
  [
    "sentinel",
    "this is a Redis Sentinel file; Ferrite has built-in failover, see peers and sentinel-port",
  ],
  ["tls-key-file-pass", "a passphrase is read from a separate file; set tls-key-passphrase-file"],
  [
    "tls-client-key-file-pass",
    "a passphrase is read from a separate file; set peer-tls-key-passphrase-file",
  ],
]);

const REPLICAS_TO_WRITE: ReadonlySet<string> = new Set([
  "min-replicas-to-write",
  "min-slaves-to-write",
]);

export class RedisOnlyDirectives {
  replicasToWrite: { readonly count: number; readonly source: string } = {
    count: 0,
    source: "default",
  };
  readonly #idle = new Set<string>();
  readonly #otherwise = new Map<FixedSetting, string>();

  take(directive: RedisDirective): "taken" | "unknown" | Refusal {
    const name = directive.name.toLowerCase();
    const fixed = fixedSetting(name);
    if (fixed !== undefined) return this.#takeFixed(fixed, directive);
    if (REPLICAS_TO_WRITE.has(name)) return this.#takeReplicas(directive);
    const refusal = REFUSED_DIRECTIVES.get(name);
    if (refusal !== undefined) {
      const saysNothing = name !== "loadmodule" && directive.words.join("") === "";
      return saysNothing ? "taken" : { refusal: `${name}: ${refusal}`, name: null };
    }
    if (!IGNORED_DIRECTIVES.has(name)) return "unknown";
    this.#idle.add(name);
    return "taken";
  }

  /** One warning for each overridden fixed setting, and one for all ignored directives. */
  warnings(): readonly string[] {
    const otherwise = [...this.#otherwise].map(
      ([fixed, source]) => `${source}: ${fixed.name} stays ${shownFixed(fixed)}: ${fixed.reason}`,
    );
    if (this.#idle.size === 0) return otherwise;
    const idle = [...this.#idle].map((name) => {
      const instead = IGNORED_DIRECTIVES.get(name) ?? null;
      return instead === null ? name : `${name} (see ${instead})`;
    });
    return [
      ...otherwise,
      `ignoring Redis settings that have no effect in Ferrite: ${idle.join(", ")}`,
    ];
  }

  #takeFixed(fixed: FixedSetting, { words, source }: RedisDirective): "taken" | Refusal {
    const value = words.join(" ").trim().toLowerCase();
    if (value === fixed.value) return "taken";
    // Only `save` takes several words, so as a flag it could have swallowed a following file name.
    if (fixed.name === "save" && !/^\d+(?: \d+)+$/.test(value)) {
      return { refusal: "save: takes pairs of numbers (seconds and changes)", name: null };
    }
    if (fixed.isRequired) {
      const refusal = `${fixed.name} is always ${shownFixed(fixed)}: ${fixed.reason}`;
      return { refusal, name: fixed.name };
    }
    this.#otherwise.set(fixed, source);
    return "taken";
  }

  #takeReplicas({ name, words, source }: RedisDirective): "taken" | Refusal {
    const [text = ""] = words;
    if (words.length !== 1 || !/^\d{1,9}$/.test(text)) {
      return { refusal: `${name}: takes one number`, name: null };
    }
    this.replicasToWrite = { count: Number(text), source };
    return "taken";
  }
}

export const REDIS_DIRECTIVES: readonly string[] = [
  ...FIXED_SETTINGS.map(({ name }) => name),
  ...REPLICAS_TO_WRITE,
  ...REFUSED_DIRECTIVES.keys(),
  ...IGNORED_DIRECTIVES.keys(),
];
