/** Runs semantic cache requests as ordinary clients of the RESP server, so that the same rules apply to them. */
import { Verdict } from "@ferrite/acl";
import { scopedUser } from "../../../security/authorization/scoped-user.ts";
import { CACHE_KEY_PREFIX } from "../../../search/semantic-cache/cache-namespace.ts";
import { needsConfirmation } from "../../../engine/commands/arguments/consistency-levels.ts";
import type { SemanticCacheIndex } from "../../../search/semantic-cache/cache-index.ts";
import type { CacheShardHandler } from "../../../server/http/semantic-cache/shard-handler.ts";
import {
  SEMANTIC_CACHE_CALL,
  type SemanticCacheBackend,
} from "../../../server/http/semantic-cache/semantic-cache-backend.ts";
import { HttpError } from "../../../server/http/http-error.ts";
import type { TokenScope } from "../../../server/http/tokens/token.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import { consoleBackend, serveShardCalls } from "./console-backend.ts";

const READS = [`%R~${CACHE_KEY_PREFIX}*`, "+get"];
/**
 * The ACL rules of each scope. Reading and writing use separate key permissions, so combined scopes grant exactly their
 * union.
 */
const RULES: Readonly<Record<TokenScope, readonly string[]>> = {
  read: READS,
  write: [`%W~${CACHE_KEY_PREFIX}*`, "+set", "+del"],
  // Administrators invalidate entries and list the most frequent questions.
  admin: [...READS, `%W~${CACHE_KEY_PREFIX}*`, "+del"],
};

export function semanticCacheBackend(server: RespServer): SemanticCacheBackend {
  const backend = consoleBackend(server);
  return {
    enter(stream, { name, rights, from }, conditions) {
      const tls = from.isTls ? { certificate: null } : null;
      // The HTTP layer has authenticated the request, so the limits for unauthenticated clients do not apply.
      const client = server.admit(stream, from.ends, {
        tls,
        hasNamedItself: true,
        isOverHttp: true,
      });
      if (client === null) return new HttpError(503, "the node accepts no more clients");
      client.name = name === "" ? "answers" : name;
      client.conditions = conditions;
      if (rights.kind === "scopes") {
        const rules = [...rights.scopes].flatMap((scope) => RULES[scope]);
        client.grantRights(
          scopedUser(server.access.catalogue, `token:${name}`, rules),
          server.guard.users(),
        );
        return null;
      }
      if (client.user === rights.user) return null;
      const isThere = server.guard.users().get(rights.user)?.isEnabled === true;
      if (!isThere) return new HttpError(401, "unauthorized");
      const refusal = backend.logIn(client, rights.user);
      return refusal === null ? null : new HttpError(503, refusal);
    },
    clientsMax: () => server.config().maxClients,
    keyChanges: () => server.replica.keyChanges(),
    mayRead(name, key) {
      const user = server.guard.users().get(name);
      if (user === undefined) return false;
      const judgement = server.access.evaluate(user, [Buffer.from("get"), Buffer.from(key)]);
      return judgement.kind === "judged" && judgement.verdict === Verdict.Allowed;
    },
    isCatchingUp: () => server.replica.isCatchingUp(),
    get confirmsReads() {
      return needsConfirmation(server.defaultConsistency);
    },
    confirm(isQuery = false) {
      const { defaultConsistency: level, defaultReadBoundMs, writePath } = server;
      const maySkipLeader = level === "lease" || (level === "bounded" && isQuery);
      if (maySkipLeader && writePath.mayReadNow(level, defaultReadBoundMs))
        return Promise.resolve(null);
      return new Promise((resolve) => writePath.confirmRead(resolve, level));
    },
    mayCatchUp: () => server.defaultConsistency !== "local" && server.replica.leaderId() !== null,
    spread: () =>
      new Promise((resolve) => server.pubsub.whenOthersApplied(null, Infinity, resolve)),
    shards: server.shards,
    isLocal: () => server.defaultConsistency === "local",
  };
}

/** Every node serves the semantic cache requests of other shards, also without an HTTP port. The first request loads the handler. */
export function serveAnswerParts(server: RespServer, index: SemanticCacheIndex): void {
  let handler: Promise<CacheShardHandler> | null = null;
  const load = async (): Promise<CacheShardHandler> => {
    const module = await import("../../../server/http/semantic-cache/shard-handler.ts");
    return new module.CacheShardHandler(index, semanticCacheBackend(server), server.shards);
  };
  const failure = "a semantic cache request of another shard failed";
  serveShardCalls(server, SEMANTIC_CACHE_CALL, failure, () => (handler ??= load()));
}
