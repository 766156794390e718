/** Tests who may query, insert and delete cache entries, as decided by a user's ACL rules or by a token's permissions. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { HTTP_LIMITS } from "../../../../src/server/http/limits.ts";
import { ApiFixture } from "../api/api-fixture.ts";
import { SemanticCacheClient, newEntry, question } from "./cache-client.ts";

const TOKENS = {
  root: "token-of-the-settings-01",
  reader: "token-of-the-reader-0123",
  writer: "token-of-the-writer-0123",
  admin: "token-of-the-admin-01234",
  shop: "token-of-the-user-shop-0",
};
const FILE = `reader read ${TOKENS.reader}
writer write ${TOKENS.writer}
admin admin ${TOKENS.admin}
shop user=shop ${TOKENS.shop}
`;
const REMOTE_ADDRESS = "203.0.113.7";

let directory: string;
let api: ApiFixture;
let root: SemanticCacheClient;
beforeEach(async () => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-answers-"));
  const authTokenFile = join(directory, "tokens");
  writeFileSync(authTokenFile, FILE, { mode: 0o600 });
  api = await ApiFixture.open({ authToken: TOKENS.root, authTokenFile });
  root = new SemanticCacheClient(api, TOKENS.root);
});
afterEach(async () => {
  await api.close();
  rmSync(directory, { recursive: true, force: true });
});

function setUser(name: string, ...rules: readonly string[]): void {
  const outcome = api.resp.access.state.apply({ kind: "set", name, rules });
  if (!outcome.ok) throw new Error(outcome.errorText);
}

async function statuses(client: SemanticCacheClient, id: string): Promise<readonly string[]> {
  const near = { embedding: [0, 1], threshold: 1, model_id: "m" };
  const answers = [
    await client.query(),
    await client.send("POST /insert", newEntry()),
    await client.send(`DELETE /entry/${id}`),
    await client.send("POST /admin/invalidate", near),
    await client.send("GET /admin/entry-stats"),
    await client.send("GET /admin/threshold-report"),
  ];
  return answers.map((answer) => answer.slice(0, 3));
}

describe("a token with read, write or admin permission", () => {
  it("can use exactly the routes that its permission covers, even remotely and with the default user disabled", async () => {
    setUser("default", "off");
    api.address = REMOTE_ADDRESS;
    const id = await root.insert();
    expect(await statuses(root.as(TOKENS.reader), id)).toEqual([
      "200",
      "403",
      "403",
      "403",
      "403",
      "403",
    ]);
    expect(await statuses(root.as(TOKENS.admin), id)).toEqual([
      "403",
      "403",
      "403",
      "200",
      "200",
      "200",
    ]);
    expect(await statuses(root.as(TOKENS.writer), id)).toEqual([
      "403",
      "200",
      "200",
      "403",
      "403",
      "403",
    ]);
    expect(await statuses(root.as("token-that-was-guessed"), id)).toEqual(Array(6).fill("401"));
  });

  it("is rate-limited on /admin/entry-stats, because that route reads very many entries", async () => {
    const admin = root.as(TOKENS.admin);
    const ask = (): Promise<string> => admin.send("GET /admin/entry-stats");
    const answers: string[] = [];
    for (let count = 0; count <= HTTP_LIMITS.requestsPerSecondMax; count++) {
      answers.push((await ask()).slice(0, 3));
    }
    expect(new Set(answers.slice(0, -1))).toEqual(new Set(["200"]));
    expect(answers.at(-1)).toBe("429");
    api.nowMs += 1000;
    expect(await ask()).toMatch(/^200 /);
  });

  it("can access only cache keys, and appears in the client list under its name", async () => {
    await root.as(TOKENS.reader).query();
    const [client] = [...api.resp.server.clients()].filter(({ name }) => name === "reader");
    const may = (...words: readonly string[]): unknown => {
      const user = api.resp.server.clientById(client.id) as unknown as {
        readonly access: { readonly user: Parameters<typeof api.resp.access.view.evaluate>[0] };
      };
      const request = words.map((word) => Buffer.from(word));
      return (api.resp.access.view.evaluate(user.access.user, request) as { verdict: number })
        .verdict;
    };
    expect(client.user).toBe("token:reader");
    const allowed = may("get", "answer:m:::x");
    for (const words of [
      ["get", "k"],
      ["del", "answer:m:::x"],
      ["keys", "*"],
      ["acl", "list"],
    ]) {
      expect(may(...words), words.join(" ")).not.toBe(allowed);
    }
  });

  it("has its write retried if the ACL users change after the permission check and before the write is applied", async () => {
    const { replica } = api.resp;
    const text =
      "NOPERM this user was deleted or disabled before the command was applied; it was not applied";
    replica.autoCommit = false;
    let writes = 0;
    replica.onSubmit = () => {
      writes++;
      setImmediate(() => (writes === 1 ? replica.fail(text) : replica.commit()));
    };
    await root.as(TOKENS.writer).insert();
    expect(writes).toBe(2);
  });
});

describe("a token that is bound to an ACL user", () => {
  it("can access only the namespaces that the user's key patterns allow", async () => {
    setUser("shop", "on", "nopass", "%R~answer:m:shop:*", "%W~answer:m:shop:c1:*", "+get", "+set");
    const shop = root.as(TOKENS.shop);
    const own = { cache_scope: "shop" };
    expect(await shop.query(own)).toBe('200 {"hit":false}');
    await root.insert(own);
    expect(await shop.query(own)).toContain('"hit":true');
    await shop.insert({ ...own, conversation_id: "c1" });
    expect(await shop.send("POST /insert", newEntry(own))).toMatch(/^403 \{"error":"NOPERM /);
    await root.insert();
    const [, stats] = await api.ask("/admin/entry-stats", { token: TOKENS.shop });
    const { namespaces } = stats as { readonly namespaces: object };
    expect(Object.keys(namespaces).toSorted()).toEqual(["m::shop", "m::shop::conv_c1"]);
  });

  it("is denied access to a forbidden namespace whether or not the namespace has entries, and the denial is audited", async () => {
    setUser("shop", "on", "nopass", "%R~answer:m:shop:*", "+get", "+set", "+del");
    const shop = root.as(TOKENS.shop);
    const refused = /^403 \{"error":"NOPERM /;
    const wrong = { embedding: [1, 2, 3] };
    const asked = async (): Promise<void> => {
      expect(await shop.query()).toMatch(refused);
      expect(await shop.query({ query_text: "How do I return it?" })).toMatch(refused);
      expect(await shop.query({ cache_scope: "other", conversation_id: "c" })).toMatch(refused);
      expect(await shop.query(wrong)).toMatch(refused);
      expect(await shop.send("POST /insert", newEntry(wrong))).toMatch(refused);
      expect(await shop.send("POST /admin/invalidate", question(wrong))).toMatch(refused);
    };
    await asked();
    const id = await root.insert();
    await asked();
    expect(await shop.send(`DELETE /entry/${id}`)).toMatch(refused);
    expect(api.answers.count).toBe(1);
    const denied = api.resp.access.events.filter(({ action }) => action === "denied.key");
    expect(denied.at(-1)?.client).toMatchObject({ name: "shop", user: "shop" });
  });

  it("gets threshold reports only for readable namespaces, and denials are audited", async () => {
    setUser("shop", "on", "nopass", "%R~answer:m:shop:*", "+get");
    for (const cache_scope of ["shop", "bank"]) {
      await root.insert({ cache_scope });
      await root.insert({ cache_scope, embedding: [0.8, 0.6], response: "?", query_text: "Why?" });
      await root.query({ cache_scope });
    }
    const report = (token: string, query = ""): Promise<[number, unknown]> =>
      api.ask(`/admin/threshold-report${query}`, { token });
    const ofShop = {
      queries: 1,
      stored_answers: { count: 2 },
      places: [{ model_id: "m", cache_scope: "shop", conversation_id: "", queries: 1, hits: 1 }],
    };
    expect(await report(TOKENS.shop)).toMatchObject([200, ofShop]);
    expect(await report(TOKENS.shop, "?model_id=m&cache_scope=shop")).toMatchObject([200, ofShop]);
    expect(await report(TOKENS.root)).toMatchObject([200, { queries: 2 }]);
    const denied = (): number =>
      api.resp.access.events.filter(({ action }) => action === "denied.key").length;
    expect(denied()).toBe(0);
    // The request is denied whether or not the namespace has entries.
    for (const place of ["?model_id=m&cache_scope=bank", "?model_id=m", "?model_id=none"]) {
      const refusal = { error: expect.stringMatching(/^NOPERM /) as unknown };
      expect(await report(TOKENS.shop, place)).toEqual([403, refusal]);
    }
    expect(denied()).toBe(3);
  });

  it("reflects changes to the user at once, and stops working when the user can no longer log in", async () => {
    const shop = root.as(TOKENS.shop);
    expect(await shop.query()).toBe('401 {"error":"unauthorized"}');
    setUser("shop", "on", "nopass", "~*", "+get");
    expect(await shop.query()).toBe('200 {"hit":false}');
    setUser("shop", "-get");
    expect(await shop.query()).toMatch(/^403 .*NOPERM/);
    setUser("shop", "off");
    expect(await shop.query()).toBe('401 {"error":"unauthorized"}');
  });

  it("is subject to the user's ops-per-sec limit, and not to the rate limit of the admin routes", async () => {
    const many = HTTP_LIMITS.requestsPerSecondMax + 5;
    const ask = async (): Promise<ReadonlySet<string>> => {
      const answers = Array.from({ length: many }, () => root.as(TOKENS.shop).query());
      return new Set((await Promise.all(answers)).map((answer) => answer.slice(0, 3)));
    };
    setUser("shop", "on", "nopass", "~*", "+get");
    expect(await ask()).toEqual(new Set(["200"]));
    setUser("shop", "ops-per-sec=3");
    api.resp.clock.time += 1000;
    expect(await ask()).toEqual(new Set(["200", "429"]));
  });
});
