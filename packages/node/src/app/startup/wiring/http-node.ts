/** Connects the HTTP API to the components of a running node. */
import type { SemanticCacheView } from "../../../search/semantic-cache/cache-view.ts";
import type { AtRestService } from "../../../security/encryption-at-rest/at-rest-service.ts";
import type { AuditService } from "../../../security/audit/audit-service.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { SemanticCacheCounts } from "../../../server/http/semantic-cache/cache-counts.ts";
import { SemanticCacheService } from "../../../server/http/semantic-cache/cache-service.ts";
import type { DrainControl, HttpNode, ReloadedFiles } from "../../../server/http/api/http-node.ts";
import type { TokenRegistry } from "../../../server/http/tokens/token-registry.ts";
import type { Replica } from "../../../cluster/replica/replica.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import type { ConsoleSessions } from "../../../server/http/console/sessions.ts";
import { semanticCacheBackend } from "./semantic-cache-backend.ts";
import { consoleBackend, consoleData } from "./console-backend.ts";
import type { Draining } from "../shutdown/draining.ts";
import type { NodeCertificates } from "./node-certificates.ts";

export interface HttpNodeParts {
  readonly config: NodeConfig;
  readonly replica: Replica;
  readonly server: RespServer;
  readonly audit: AuditService;
  readonly certificates: NodeCertificates;
  readonly atRest: AtRestService | null;
  readonly tokens: TokenRegistry;
  readonly draining: Draining;
  readonly sessions: ConsoleSessions;
  readonly answers: SemanticCacheView;
  readonly answerCounts: SemanticCacheCounts;
}

export function httpNode(parts: HttpNodeParts): HttpNode {
  const { config, replica, server, audit } = parts;
  return {
    server,
    audit,
    dataDirectory: config.dataDir,
    snapshotsTaken: () => replica.snapshots.takenCount,
    takeSnapshot: (done) => replica.snapshots.ask(done),
    reloadFiles: () => reloadFiles(parts),
    drain: drainControl(parts),
    answers: new SemanticCacheService({
      view: parts.answers,
      backend: semanticCacheBackend(server),
      nowMs: () => server.nowMs(),
      counts: parts.answerCounts,
    }),
    console: {
      backend: consoleBackend(server),
      sessions: parts.sessions,
      data: () => consoleData(server),
    },
  };
}

/** An invalid file does not keep the others from being reloaded. */
async function reloadFiles({
  tokens,
  atRest,
  certificates,
}: HttpNodeParts): Promise<ReloadedFiles> {
  await tokens.look();
  const keyRefusal = await atRest?.lookAtKey().then(
    () => null,
    (error: unknown) => (error as Error).message,
  );
  const outcomes = await certificates.reload("request");
  const health = certificates.health();
  const refused = outcomes.map((outcome) => (outcome.result === "refused" ? outcome.text : null));
  return {
    certificates: outcomes.map(({ result }, index) => ({
      hasChanged: result === "changed",
      health: health[index],
    })),
    refusals: [tokens.refusal, keyRefusal ?? null, ...refused].filter((text) => text !== null),
  };
}

function drainControl({ config, replica, draining }: HttpNodeParts): DrainControl {
  return {
    get isDraining() {
      return draining.isDraining || draining.isDrained;
    },
    begin() {
      draining.drain(true);
      return draining.handOver(replica, config);
    },
    end: () => draining.drain(false),
  };
}
