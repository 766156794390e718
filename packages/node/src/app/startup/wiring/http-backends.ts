/** Runs console sessions and semantic cache requests as ordinary clients of the RESP server, so that the same rules apply to them. */
import { Verdict } from "@ferrite/acl";
import { denialText } from "../../../engine/commands/denial.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import { CONSOLE_DATA_CALL, type CallOutcome } from "../../../cluster/shards/shards-view.ts";
import { auditClient, auditEnds } from "../../../security/audit/audit-client.ts";
import { authenticationAccepted, dangerousCommand } from "../../../security/audit/events.ts";
import type { ConsoleBackend, DataBackend } from "../../../server/http/console/console-backend.ts";
import type { DataService } from "../../../server/http/console/data-service.ts";
import { HttpError } from "../../../server/http/http-error.ts";
import type { RespServer } from "../../../server/redis/server.ts";
import { clientsMaxRefusal } from "../../../security/authorization/access-parts.ts";
import { scopedUser } from "../../../security/authorization/scoped-user.ts";
import { CACHE_KEY_PREFIX } from "../../../search/semantic-cache/cache-namespace.ts";
import { needsConfirmation } from "../../../engine/commands/arguments/consistency-levels.ts";
import type { SemanticCacheIndex } from "../../../search/semantic-cache/cache-index.ts";
import type { CacheShardHandler } from "../../../server/http/semantic-cache/shard-handler.ts";
import {
  SEMANTIC_CACHE_CALL,
  type SemanticCacheBackend,
} from "../../../server/http/semantic-cache/semantic-cache-backend.ts";
import type { TokenScope } from "../../../server/http/tokens/token.ts";

export function consoleBackend(server: RespServer): ConsoleBackend {
  return {
    enter(stream, { ends, isTls, mayBeDefault }) {
      return server.acceptor.admit(stream, ends, {
        tls: tlsOf(isTls),
        mayBeDefault,
        isOverHttp: true,
      });
    },
    logIn: (client, name) => logIn(server, client, name, "token"),
  };
}

const dataServices = new WeakMap<RespServer, Promise<DataService>>();

/** The first request of a data view loads the service. */
export function consoleData(server: RespServer): Promise<DataService> {
  return dataServices.getOrInsertComputed(server, async () => {
    const module = await import("../../../server/http/console/data-service.ts");
    return new module.DataService(dataBackend(server));
  });
}

/** Every node serves the data views of other shards, also without an HTTP port. */
export function serveConsoleData(server: RespServer): void {
  const failure = "a request of the console's data views failed";
  serveShardCalls(server, CONSOLE_DATA_CALL, failure, () => consoleData(server));
}

/** Serves one kind of call from other shards. A bug in the handler is logged as `failure`. */
function serveShardCalls(
  server: RespServer,
  kind: string,
  failure: string,
  load: () => Promise<{ handle(body: unknown): Promise<CallOutcome> }>,
): void {
  server.shards.calls.serve(kind, (body, reply) => {
    load()
      .then((handler) => handler.handle(body))
      .then(reply, (error: unknown) => {
        server.logger.error({ err: error }, failure);
        const errorText = "ERR the request failed on a shard; see its log";
        reply({ ok: false, errorText, isSent: true });
      });
  });
}

function dataBackend(server: RespServer): DataBackend {
  return {
    shards: server.shards,
    nodes() {
      const { id: shardId = 0, map } = server.shards.slots.record ?? {};
      const own = server.replica.members().toSorted((a, b) => Number(b.isSelf) - Number(a.isSelf));
      const others = map?.shards.filter(({ id }) => id !== shardId) ?? [];
      return [{ id: shardId, members: own }, ...others].flatMap(({ id, members }) =>
        members.map((member) => ({ ...member, shardId: id })),
      );
    },
    enter(stream, { name, rights, from }) {
      if (rights.kind !== "user") throw new Error("invariant: only users have data views");
      // The session has authenticated, so the limits for unauthenticated clients do not apply.
      const manner = { mayBeDefault: false, hasNamedItself: true, isOverHttp: true };
      const client = server.acceptor.admit(stream, from.ends, {
        ...manner,
        tls: tlsOf(from.isTls),
      });
      if (client === null) return new HttpError(503, "the node accepts no more clients");
      client.name = name;
      // Looking at a key must not keep it from being evicted or moved to disk.
      client.noTouch = true;
      const refusal = logIn(server, client, rights.user, "console");
      return refusal === null ? null : new HttpError(503, refusal);
    },
    clientsMax: () => server.config().maxClients,
    aclRevision: () => server.guard.users().revision,
    denialOf(name, words, database) {
      const user = server.guard.users().get(name);
      if (user === undefined) return "NOPERM the user no longer exists";
      const result = server.access.evaluate(user, words, database);
      if (result.kind !== "judged") return result.errorText;
      const command = words[0].toString("latin1").toLowerCase();
      return result.verdict === Verdict.Allowed ? null : denialText(result.verdict, command, name);
    },
    watchKey(key, database) {
      const { watchedKeys } = server;
      const watch = { keys: [], hasWatchedKeyChanged: false };
      watchedKeys.add(watch, key, database);
      return {
        hasChanged: () => watch.hasWatchedKeyChanged || watchedKeys.hasExpired(watch),
        end: () => watchedKeys.remove(watch),
      };
    },
    auditRefusal: () => server.audit.refusal(),
    recordEdit({ user, from }, edit) {
      const client = { ...auditEnds(from.ends, tlsOf(from.isTls)), name: "console", user };
      server.audit.record(dangerousCommand(client, edit));
    },
  };
}

function logIn(
  server: RespServer,
  client: ClientView,
  name: string,
  method: "token" | "console",
): string | null {
  const users = server.guard.users();
  const user = users.get(name);
  if (user?.isEnabled !== true) {
    return `the ${method === "token" ? "token" : "session"}'s user cannot be used`;
  }
  const full = clientsMaxRefusal({ clients: () => server.clients() }, user, client);
  if (full !== null) return full;
  client.logIn(user, users);
  server.audit.record(authenticationAccepted(auditClient(client), name, method));
  return null;
}

function tlsOf(isTls: boolean): { readonly certificate: null } | null {
  return isTls ? { certificate: null } : null;
}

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
  return {
    enter(stream, { name, rights, from }, conditions) {
      // The HTTP layer has authenticated the request, so the limits for unauthenticated clients do not apply.
      const manner = { tls: tlsOf(from.isTls), hasNamedItself: true, isOverHttp: true };
      const client = server.acceptor.admit(stream, from.ends, manner);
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
      const refusal = logIn(server, client, rights.user, "token");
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
