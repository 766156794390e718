/**
 * Tests configuration files written for Redis: the redis.conf of Debian and of Redis 7.0, 7.2 and 8.8, and the output of `CONFIG
 * GET *` in 7.0.
 */
import { existsSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { configOf, file, flags, HOST, refusalOf, warningsOf } from "../support/given.ts";

/** The directives that are active (not commented out) in all of these redis.conf files. */
const SHIPPED = `
bind 127.0.0.1 -::1
protected-mode yes
port 6379
tcp-backlog 511
timeout 0
tcp-keepalive 300
daemonize no
pidfile /var/run/redis_6379.pid
loglevel notice
logfile ""
databases 16
always-show-logo no
set-proc-title yes
proc-title-template "{title} {listen-addr} {server-mode}"
stop-writes-on-bgsave-error yes
rdbcompression yes
rdbchecksum yes
dbfilename dump.rdb
rdb-del-sync-files no
dir ./
replica-serve-stale-data yes
replica-read-only yes
repl-diskless-sync yes
repl-diskless-sync-delay 5
repl-diskless-sync-max-replicas 0
repl-diskless-load disabled
repl-disable-tcp-nodelay no
replica-priority 100
acllog-max-len 128
lazyfree-lazy-eviction no
lazyfree-lazy-expire no
lazyfree-lazy-server-del no
replica-lazy-flush no
lazyfree-lazy-user-del no
lazyfree-lazy-user-flush no
oom-score-adj no
oom-score-adj-values 0 200 800
disable-thp yes
appendonly no
appendfilename "appendonly.aof"
appenddirname "appendonlydir"
appendfsync everysec
no-appendfsync-on-rewrite no
auto-aof-rewrite-percentage 100
auto-aof-rewrite-min-size 64mb
aof-load-truncated yes
aof-use-rdb-preamble yes
aof-timestamp-enabled no
slowlog-log-slower-than 10000
slowlog-max-len 128
latency-monitor-threshold 0
notify-keyspace-events ""
hash-max-listpack-entries 512
hash-max-listpack-value 64
list-max-listpack-size -2
list-compress-depth 0
set-max-intset-entries 512
zset-max-listpack-entries 128
zset-max-listpack-value 64
hll-sparse-max-bytes 3000
stream-node-max-bytes 4096
stream-node-max-entries 100
activerehashing yes
client-output-buffer-limit normal 0 0 0
client-output-buffer-limit replica 256mb 64mb 60
client-output-buffer-limit pubsub 32mb 8mb 60
hz 10
dynamic-hz yes
aof-rewrite-incremental-fsync yes
rdb-save-incremental-fsync yes
jemalloc-bg-thread yes
`;
const ONLY_IN_7_2 = 'locale-collate ""\nset-max-listpack-entries 128\nset-max-listpack-value 64\n';
const ONLY_IN_8_8 = "array-slice-size 4096\narray-sparse-kmax 10\narray-sparse-kmin 5\n";
const DEBIAN = `daemonize yes
pidfile /run/redis/redis-server.pid
logfile /var/log/redis/redis-server.log
dir /var/lib/redis
`;

/**
 * The output of `CONFIG GET *` of an unconfigured Redis 7.0.15, without the directives in SHIPPED. It must also load as a
 * configuration file.
 */
const DEFAULTS = `
acl-pubsub-default resetchannels|active-defrag-cycle-max 25|active-defrag-cycle-min 1
active-defrag-ignore-bytes 104857600|active-defrag-max-scan-fields 1000|active-expire-effort 1
active-defrag-threshold-lower 10|active-defrag-threshold-upper 100|activedefrag no|aclfile ""
aof-disable-auto-gc no|aof_rewrite_cpulist ""|bgsave_cpulist ""|bind-source-addr ""|bio_cpulist ""
busy-reply-threshold 5000|client-query-buffer-limit 1073741824|cluster-allow-pubsubshard-when-down yes
client-output-buffer-limit normal 0 0 0 slave 268435456 67108864 60 pubsub 33554432 8388608 60
cluster-allow-reads-when-down no|cluster-allow-replica-migration yes|cluster-announce-bus-port 0
cluster-announce-hostname ""|cluster-announce-ip ""|cluster-announce-port 0|cluster-announce-tls-port 0
cluster-config-file nodes.conf|cluster-enabled no|cluster-link-sendbuf-limit 0|cluster-migration-barrier 1
cluster-node-timeout 15000|cluster-port 0|cluster-preferred-endpoint-type ip|cluster-replica-no-failover no
cluster-replica-validity-factor 10|cluster-require-full-coverage yes|cluster-slave-no-failover no
cluster-slave-validity-factor 10|crash-log-enabled yes|crash-memcheck-enabled yes|enable-debug-command no
enable-module-command no|enable-protected-configs no|hash-max-ziplist-entries 512|hash-max-ziplist-value 64
ignore-warnings ""|io-threads 1|io-threads-do-reads no|latency-tracking yes|lfu-decay-time 1
latency-tracking-info-percentiles 50 99 99.9|lfu-log-factor 10|list-max-ziplist-size -2|lua-time-limit 5000
masterauth ""|masteruser ""|maxclients 10000|maxmemory 0|maxmemory-clients 0|maxmemory-eviction-tenacity 10
maxmemory-policy noeviction|maxmemory-samples 5|min-replicas-max-lag 10|min-replicas-to-write 0
min-slaves-max-lag 10|min-slaves-to-write 0|propagation-error-behavior ignore|proto-max-bulk-len 536870912
repl-backlog-size 1048576|repl-backlog-ttl 3600|repl-ping-replica-period 10|repl-ping-slave-period 10
repl-timeout 60|replica-announce-ip ""|replica-announce-port 0|replica-announced yes|replicaof ""
replica-ignore-disk-write-errors no|replica-ignore-maxmemory yes|requirepass ""|sanitize-dump-payload no
save ""|server_cpulist ""|shutdown-on-sigint default|shutdown-on-sigterm default|shutdown-timeout 10
slave-announce-ip ""|slave-announce-port 0|slave-ignore-maxmemory yes|slave-lazy-flush no|slave-priority 100
slave-read-only yes|slave-serve-stale-data yes|slaveof ""|socket-mark-id 0|supervised no|syslog-enabled no
syslog-facility local0|syslog-ident redis|tls-auth-clients yes|tls-ca-cert-dir ""|tls-ca-cert-file ""
tls-cert-file ""|tls-ciphers ""|tls-ciphersuites ""|tls-client-cert-file ""|tls-client-key-file ""
tls-client-key-file-pass ""|tls-cluster no|tls-dh-params-file ""|tls-key-file ""|tls-key-file-pass ""|tls-port 0
tls-prefer-server-ciphers no|tls-protocols ""|tls-replication no|tls-session-cache-size 20480
tls-session-cache-timeout 300|tls-session-caching yes|tracking-table-max-keys 1000000|unixsocket ""
unixsocketperm 0|zset-max-ziplist-entries 128|zset-max-ziplist-value 64
`.replaceAll("|", "\n");

const MEBIBYTE = 1024 ** 2;

describe("a stock redis.conf", () => {
  it.each([
    ["of Redis 7.0", SHIPPED, "/srv/node"],
    ["of Redis 7.2", SHIPPED + ONLY_IN_7_2, "/srv/node"],
    ["of Redis 8.8", SHIPPED + ONLY_IN_7_2 + ONLY_IN_8_8, "/srv/node"],
    ["of Debian", SHIPPED + DEBIAN, "/var/lib/redis"],
    ["with every default of Redis written out", SHIPPED + DEFAULTS, "/srv/node"],
  ])("%s loads, and the settings that Ferrite supports take effect", (_name, content, dataDir) => {
    const config = configOf({ file: file(content) });
    expect(config).toMatchObject({
      port: 6379,
      bind: ["127.0.0.1", "::1"],
      bindOptional: ["::1"],
      protectedMode: true,
      requirepass: "",
      clientOutputBufferBytesMax: Number.MAX_SAFE_INTEGER,
      dataDir,
      logLevel: "info",
      tlsPort: null,
    });
    expect(config.otherOutputBufferLimits?.pubsub?.hardBytes).toBe(32 * MEBIBYTE);
  });

  it("may contain the retired setting lua-step-limit, which causes a warning that names its replacement", () => {
    expect(warningsOf({ file: file("lua-step-limit 1000") })).toContain(
      "lua-step-limit (see request-work-limit)",
    );
  });

  it("causes a warning that lists each ignored directive once, with Ferrite's equivalent if there is one", () => {
    const warnings = warningsOf({ file: file(SHIPPED + DEBIAN + SHIPPED) });
    for (const name of ["pidfile", "hz", "daemonize", "appendonly", "tcp-backlog"]) {
      expect(warnings.match(new RegExp(`(?<![\\w-])${name}(?![\\w-])`, "g")), name).toHaveLength(1);
    }
    expect(warnings).toContain("replica-priority (see member-priority)");
    expect(warnings).toContain('logfile stays "": logs go to standard output');
    expect(warnings).not.toContain("client-output-buffer-limit");
  });

  it.runIf(existsSync("/etc/redis/redis.conf"))(
    "loads from /etc/redis/redis.conf if Redis is installed on this machine",
    () => {
      const content = readFileSync("/etc/redis/redis.conf", "utf8");
      expect(configOf({ file: file(content) }).port).toBe(6379);
    },
  );
});

describe("a customized redis.conf", () => {
  it("has its users, renamed commands and sizes with Redis units applied", () => {
    const content = `${SHIPPED}
proto-max-bulk-len 512mb
save 900 1
save 300 10
maxmemory 2gb
maxmemory-policy allkeys-lru
user default off
user shop on >hush ~shop:* +@read (+set ~a*)   
rename-command FLUSHALL ""
rename-command CONFIG "#b840" # not for everybody
unixsocketperm 0770`;
    expect(configOf({ file: file(content) })).toMatchObject({
      protoMaxBulkBytes: 512 * MEBIBYTE,
      peerFrameBytesMax: 513 * MEBIBYTE,
      clientQueryBufferBytesMax: 512 * MEBIBYTE,
      maxMemoryBytes: 2048 * MEBIBYTE,
      maxMemoryPolicy: "allkeys-lru",
      unixSocketPermissions: 0o770,
      firstUsers: [
        { name: "default", rules: ["off"] },
        { name: "shop", rules: ["on", ">hush", "~shop:*", "+@read", "(+set", "~a*)"] },
      ],
      renamedCommands: [
        { from: "FLUSHALL", to: "" },
        { from: "CONFIG", to: "#b840" },
      ],
    });
    const warnings = warningsOf({ file: file(content) });
    expect(warnings).toContain("appendonly stays yes: every write is in the log");
    expect(warnings).not.toContain("hush");
  });

  it.each([
    ["replicaof 10.0.0.1 6379", "cluster members are configured with peers"],
    ["cluster-enabled yes", "sharding is configured with shards"],
    ["loadmodule /x.so", "cannot load modules"],
    ["sentinel monitor m h 1 2", "a Redis Sentinel file"],
    ["tls-key-file-pass hush", "set tls-key-passphrase-file"],
    ["min-replicas-to-write 1", "add peers, or remove the setting"],
    ["min-replicas-to-write hush", "takes one number"],
    ["tls-protocols TLSv1.1", "is not supported"],
    ["rename-command FLUSHALL", "rename-command: takes a command and its new name"],
    ["user", "user: takes a name and its rules"],
    ["user a on\naclfile /u", "remove one of them"],
  ])("is refused if a directive is invalid or cannot safely be ignored: %s", (line, words) => {
    const refusal = refusalOf({ file: file(SHIPPED + line) });
    expect(refusal).toContain(words);
    expect(refusal).not.toContain("hush");
  });

  it("causes a warning if the data directory holds Redis data files", () => {
    const host = { ...HOST, exists: (path: string) => path === "/var/lib/redis/dump.rdb" };
    const warnings = warningsOf({ file: file(SHIPPED + DEBIAN) }, host);
    expect(warnings).toContain("/var/lib/redis/dump.rdb is a Redis data file and is not loaded");
  });

  it("may set min-replicas-to-write only to a number that every quorum satisfies", () => {
    const peers = {
      peers: "b=b:1,c=c:1",
      "peer-tls-cert-file": "/c",
      "peer-tls-key-file": "/k",
      "peer-tls-ca-cert-file": "/a",
    };
    const given = (count: number) => ({
      flags: flags(peers),
      file: file(`min-replicas-to-write ${count}`),
    });
    expect(configOf(given(1), HOST).peers).toHaveLength(2);
    expect(refusalOf(given(2))).toContain("which is 1 other node with these peers");
  });
});
