/**
 * Which test file runs in which tier: `npm test` (quick), `npm run test:ci` (ci) or
 * `npm run test:long` (long). The test runner sets `TEST_TIER`; without it a suite runs all its files.
 */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

export type Tier = "quick" | "ci" | "long";

export interface Suite {
  readonly include: readonly string[];
  /** The tier of the suite's files, unless `MOVED` names another. */
  readonly tier: Tier;
}

/** The projects of vitest.config.ts. */
export const SUITES = {
  unit: { include: ["packages/*/test/**"], tier: "quick" },
  repository: { include: ["test/repository/**"], tier: "quick" },
  sim: { include: ["test/sim/**", "test/checkers/**"], tier: "quick" },
  smoke: { include: ["test/smoke/**"], tier: "quick" },
  compat: { include: ["test/compat/**"], tier: "ci" },
  e2e: { include: ["test/e2e/**"], tier: "ci" },
  security: { include: ["test/security/**"], tier: "ci" },
  upgrade: { include: ["test/promises/{stored-*,programs,releases}/**"], tier: "ci" },
  manual: { include: ["test/promises/manual/**"], tier: "long" },
  package: { include: ["test/package/**"], tier: "long" },
  fuzz: { include: ["test/fuzz/**"], tier: "long" },
  chaos: { include: ["test/chaos/**"], tier: "long" },
} as const satisfies Record<string, Suite>;

export type SuiteName = keyof typeof SUITES;

/** Files that run in a later tier than their suite, as globs without `.test.ts`. */
export const MOVED: Readonly<Record<"ci" | "long", readonly string[]>> = {
  ci: [
    // These start processes or wait for real timeouts.
    "packages/cli/test/{audit/audit,export/export,import/write-in-parts}",
    "packages/cli/test/backup/{s3-credentials,s3-faults,cold-backups,cold-recovery,invalid-values}",
    "packages/cli/test/{late-loading,member/change-membership,shard/shard-command}",
    "packages/node/test/{app/startup/node-access,platform/tls/presented-chain}",
    "packages/node/test/cluster/gossip/{libp2p-network,hostile-member}",
    "packages/node/test/server/{http/request-throttle,redis/slow-readers}",
    "packages/node/test/engine/{lua/javascript-stack,state-machine/errors}",
    "packages/node/test/app/startup/progress-recorder",
    "packages/storage/test/disk/worker-log-writer",
    "test/repository/{container,suites}",
    // These need promtool, Helm, Kubernetes or Nomad.
    "test/repository/{alerts,nomad-job,kubernetes/{admission,manifests}}",
    // This test counts objects on the heap, which takes minutes in a process that has run many other files.
    "packages/cli/test/backup/backup-schedule",
  ],
  long: [
    // These have large fixed workloads.
    "packages/node/test/search/worker/{near-vectors,vector-spaces}",
    "packages/node/test/engine/commands/{many-keys,sort-copies,built-collections}",
    "packages/node/test/engine/state-machine/{cold-pages,disk-waits,waiting-service,scripts/limits,scripts/work}",
    "packages/node/test/engine/state-machine/returns-to-disk",
    "packages/node/test/engine/state-machine/budget/declared-costs",
    "packages/node/test/search/vectors/vector-graph",
    "packages/storage/test/keyspace/compaction",
    "packages/node/test/cluster/shards/pending-keys",
    "test/sim/{simulator,canaries,restored-state,shards/{every-step,stopped-moves,independence,newer-state}}",
    "test/sim/{shards/{pipelines,move-cost},tiering/{every-step,corrupt-values,popular-values}}",
    "test/compat/{export-vector-sets,import-from-redis,cluster-tools,libraries/{bullmq,other-languages}}",
    "test/compat/{export-targets,current-servers}",
    "packages/cli/test/import/dry-run",
    "test/{e2e/shards/expiring-members,compat/subkey-events}",
    "test/compat/migration/{cluster,failover,replay,under-load,without-replication,partial-sources}",
    "test/compat/replication/{cluster,effects,round-trip}",
    "test/compat/sentinel/{other-languages,first-reads}",
    "test/compat/ai-libraries/ai-libraries",
    "test/{compat/shards/clients,e2e/shards/topology}",
    "test/e2e/{clients,held-memory,lagging-follower,large-values,long-log,small-heap}",
    "test/security/{three-nodes/auth-flood,tls-rotation/rotation}",
    "test/{sim/mutations/mutations,compat/cluster,security/three-nodes/users-survive}",
    // These wait for timeouts under load.
    "test/{e2e/lease-reads,security/user-recovery}",
    "packages/cli/test/{backup/{archive,safe-defaults,verified-backups},history/history}",
    "test/e2e/clients/cluster-wide",
    "test/e2e/{broken-output,liveness,log-output,idle-memory,slow-writes}",
    "test/security/three-nodes/revocation-partition",
    "test/e2e/shards/{joining,independence,announcing}",
    // These go through every data view in a browser, also with collections of a million elements.
    "test/e2e/{console-data,shards/console}",
    // These wait for the console's polls, and start a browser in a network namespace.
    "test/e2e/{console-access,console-cluster}",
    // These build the older releases. The CI tier builds only the latest one.
    "test/promises/releases/{full-restart,stored-replies/every-release}",
    // These restart a released program many times.
    "test/promises/releases/{chosen-consistency,cluster-clients,sharded-upgrade}",
    // This test needs SeaweedFS.
    "test/e2e/backup-s3",
    // These start or restart many processes.
    "test/repository/{nomad-outage,kubernetes/{controllers,standby}}",
    "test/{e2e/safe-mode,promises/releases/crash-loop}",
    "packages/cli/test/dev/{run-cluster,drill-control}",
    "packages/node/test/cluster/gossip/gossip-service",
    "test/e2e/{archive-partition,backup,cold-backups,disk-corruption,disk-full,disk-stall,drills,membership}",
    "test/e2e/{doctor,edited-configuration,older-copy}",
    "test/compat/migration/complete-copies",
    "test/{e2e/tiering/value-repair,security/at-rest/refusals,compat/migration/cutover}",
    "test/e2e/{bench-leader,planned-stop,refusals,restarts,state-check,embedding/cluster}",
    "test/e2e/shards/{history,large-values,operating,local-clusters,backup,restored-first,semantic-cache,script-messages}",
    "test/e2e/standby/{live-region,one-shard,promotions,shards}",
    "test/e2e/tiering/{bullmq,collections,repair,semantic-cache,shards,spilling}",
    "test/e2e/tenants/*",
    "test/e2e/peers/{discovery,joining-node,peer-rotation}",
    "test/security/at-rest/cold-values",
    "test/security/tls/{bad-files-boot,bad-files-reload,expiry,handshakes}",
    "test/security/{at-rest/rotation,at-rest/canaries,three-nodes/acl-file,three-nodes/canary-passwords}",
  ],
};

const ROOT = join(import.meta.dirname, "..");
const USES_DEPTH = /from "(?:fast-check|[./]+(?:test\/)?depth\.ts)"/;

const STARTS_PROCESSES = /\/harness\/cluster\.ts"/;
/** These files start nodes without the end-to-end harness. */
const REAL_TIME_UNITS = /^packages\/cli\/|\/gossip-service\./;

/** The test files that match globs without `.test.ts`. Paths are relative to the root. */
export function findTests(globs: readonly string[]): string[] {
  return globSync(
    globs.map((glob) => `${glob}.test.ts`),
    { cwd: ROOT },
  );
}

const movedTo = new Map<string, Tier>(
  (["ci", "long"] as const).flatMap((tier) =>
    findTests(MOVED[tier]).map((file) => [file, tier] as const),
  ),
);

/** The files of a suite that run in a tier, or all of them. */
export function testFiles(name: SuiteName, tier?: string): string[] {
  const suite: Suite = SUITES[name];
  return findTests(suite.include.map((folder) => `${folder}/*`)).filter(
    (file) =>
      tier === undefined ||
      tier === (movedTo.get(file) ?? suite.tier) ||
      (tier === "long" && USES_DEPTH.test(sourceOf(file))),
  );
}

/** Whether a file needs only CPU time, so that no timeout of a real node can fail it on a busy machine. */
export function onlyComputes(file: string): boolean {
  const source = sourceOf(file);
  if (STARTS_PROCESSES.test(source) || REAL_TIME_UNITS.test(file)) return false;
  if (/^test\/compat\/[^/]+$|\.property\.test\.ts$/.test(file)) return USES_DEPTH.test(source);
  return /^(?:packages|test\/(?:sim|checkers|fuzz))\//.test(file);
}

function sourceOf(file: string): string {
  return readFileSync(join(ROOT, file), "utf8");
}
