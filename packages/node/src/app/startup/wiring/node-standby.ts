/** Connects the promotion of a standby to the node's links, its data directory and the operator's requests. */
import { z } from "zod";
import {
  requestSchema,
  surveySchema,
  type PromotionRequest,
  type Survey,
} from "../../../cluster/standby/promotion-messages.ts";
import { Promotion } from "../../../cluster/standby/promotion.ts";
import { checkStandby, type StandbyCheckPorts } from "../../../cluster/standby/standby-check.ts";
import { everyInterval } from "../../../platform/os/shared-wakes.ts";
import {
  checkRequestAge,
  RequestPoller,
  sendRequest,
  type RequestChannel,
} from "../../../security/authorization/operator-requests.ts";
import { StartError } from "../errors.ts";
import * as files from "../identity/promotion-files.ts";
import type { RunningNode } from "./running-node.ts";

const LAG_SAMPLE_MS = 100;
const POLL_MS = 500;
/** The time in which the reply to an order leaves the node, before it restarts. */
const RESTART_DELAY_MS = 250;
const CHANNEL: RequestChannel = {
  kind: "promotion",
  command: "ferrite standby promote",
  requirement: "version 0.4.0 or later and the region setting",
  // Enough for the states of three nodes in each of 256 shards, each with the whole plan.
  bytesMax: 128 * 1024 * 1024,
};

const datedSchema = z.object({ request: requestSchema, createdAtMs: z.number() });
const replySchema = z.union([surveySchema, z.string()]);

/** Until a node has a `region`, it only replies to the requests of others and runs no timer, unless it has been promoted. */
export function runStandby(node: RunningNode, lostKeyList: string): Promotion {
  const { settings, fileSystem, links, replica, view, ending, logger, parts } = node;
  const { dataDir, nodeName } = settings.current();
  const promoted = files.loadFormer(fileSystem, dataDir);
  const promotion = new Promotion(
    {
      view,
      genesis: links.genesis,
      get region() {
        return settings.current().region;
      },
      peerAddress: links.self.peerAddress,
      links: links.shards,
      machine: () => replica.machine,
      lastTerm: () => replica.core.lastTerm(),
      storedLearners: () => replica.core.status().configuration.learners,
      lacksKeys: () => replica.service.lacksKeys,
      nowMs: Date.now,
      store: (order) => files.storeOrder(fileSystem, dataDir, order),
      storeFormer: (former) => files.storeFormer(fileSystem, dataDir, former),
      supersede: (by) => {
        try {
          files.storeSuperseded(fileSystem, dataDir, { clusterId: links.genesis.clusterId, by });
        } catch (err) {
          logger.error(
            { err },
            "the standby's promotion cannot be recorded; keep this node stopped",
          );
        }
        ending.fail(files.supersededError(by));
      },
      lostKeyList,
      repairColdValues: (done) => {
        if (replica.tiering?.isInUse !== true) return done(null);
        logger.info("verifying the cold values before this standby node is promoted");
        // Without a snapshot, the recovery would replay commands whose former values have not been verified.
        replica.tiering.tier.verifyAll((error) =>
          error === null ? replica.snapshots.ask(() => done(null)) : done(error),
        );
      },
      restart: () => {
        const cause = new StartError(
          "PROMOTED",
          "the standby is being promoted; start the node again",
        );
        setTimeout(() => ending.stopFor(cause), RESTART_DELAY_MS);
      },
    },
    files.loadOrder(fileSystem, dataDir, nodeName),
    promoted,
  );
  settings.checkBefore(["region"], () =>
    Promise.resolve(promotion.isUnderWay ? "the node takes part in a standby's promotion" : null),
  );
  const stopping = new AbortController();
  const checked: StandbyCheckPorts = {
    members: () => view.members(),
    ask: (member) => promotion.askStandby(member),
    logger,
    signal: stopping.signal,
  };
  replica.access.checkStandby = (done) => checkStandby(checked, done);
  const requests = new RequestPoller(CHANNEL, {
    dataDirectory: dataDir,
    logger,
    decode: (path, bytes) => {
      const { request, createdAtMs } = datedSchema.parse(JSON.parse(String(bytes)));
      checkRequestAge(path, createdAtMs);
      return request;
    },
    execute: (request) =>
      request instanceof Error ? Promise.resolve(request.message) : promotion.relay(request),
  });
  const poll = (): void => {
    void requests.poll();
    promotion.tick().catch((err: Error) => logger.error({ err }, "the promotion cannot continue"));
  };
  const stops: (() => void)[] = [];
  const startTimers = (): void => {
    if (stops.length > 0 || (settings.current().region === "" && promoted === null)) return;
    stops.push(
      everyInterval(POLL_MS, poll),
      everyInterval(LAG_SAMPLE_MS, () => links.network.setStandbys(view.sampleStandbyLag())),
    );
  };
  startTimers();
  const stopListening = settings.onChange(startTimers);
  parts.add("standby", () => {
    stopping.abort();
    stopListening();
    for (const stop of stops) stop();
  });
  return promotion;
}

/**
 * Has the running node with this data directory pass a request to the other nodes. Returns their states, or the reason why the
 * node gave none. @throws AccessError if the request cannot be written
 */
export async function requestPromotion(
  dataDir: string,
  request: PromotionRequest,
): Promise<Survey | string> {
  const sent = await sendRequest(dataDir, CHANNEL, {
    encode: () =>
      Promise.resolve(Buffer.from(JSON.stringify({ request, createdAtMs: Date.now() }))),
    decode: (_path, bytes) => replySchema.parse(JSON.parse(String(bytes))),
  });
  return sent.outcome === "replied" ? sent.reply : sent.reason;
}
