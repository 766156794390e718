/** `answers-port`, for programs that were made for ferrocache. */
import type { AnswersView } from "../../../search/semantic-cache/answers-view.ts";
import type { NodeConfig } from "../../../config/node-config.ts";
import type { Settings } from "../../../config/settings.ts";
import type { AnswerCounts } from "../../../server/http/semantic-cache/answer-counts.ts";
import type { HandleRequest } from "../../../server/http/api/api-server.ts";
import type { PlacesOptions } from "../../../server/http/connection-places.ts";
import type { HttpServerHandle } from "../../../server/http/listener.ts";
import { httpTls } from "./client-tls.ts";
import type { LiveReplicaView } from "./live-replica-view.ts";
import type { NodeCertificates } from "./node-certificates.ts";
import type { RunningReplica } from "../boot/open-replica.ts";

export interface FerrocachePortParts {
  readonly config: NodeConfig;
  readonly settings: Settings;
  readonly view: LiveReplicaView;
  readonly running: RunningReplica;
  readonly certificates: NodeCertificates;
  readonly answers: AnswersView;
  readonly answerCounts: AnswerCounts;
  readonly places: PlacesOptions;
  readonly loadApi: () => Promise<HandleRequest>;
  readonly onError: (error: Error) => void;
}

/** Loaded where somebody wants it. */
export async function startFerrocache(parts: FerrocachePortParts): Promise<HttpServerHandle> {
  const { config, settings, view, running, answers, answerCounts } = parts;
  const [{ startFerrocacheServer }, { createFerrocacheRegistry }] = await Promise.all([
    import("../../../server/http/ferrocache-server.ts"),
    import("../../../diagnostics/metrics/ferrocache-metrics.ts"),
  ]);
  const entryCount = (): number => answers.count;
  return await startFerrocacheServer({
    host: config.httpBind,
    port: config.answersPort ?? 0,
    tls: httpTls(settings, parts.certificates),
    nodeId: view.nodeId,
    entryCount,
    registry: createFerrocacheRegistry({
      counts: answerCounts,
      entryCount,
      compactions: () => running.replica.snapshots.takenCount,
      members: () => view.members(),
    }),
    places: parts.places,
    loadApi: parts.loadApi,
    onError: parts.onError,
  });
}
