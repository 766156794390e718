import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { ClientView } from "../../../src/security/client/client-view.ts";
import { Invalidation, Prefixes } from "../../../src/server/tracking/tracking.ts";

const text = fc.string({ unit: fc.constantFrom("a", "b", "\xff"), maxLength: 3 });
const newClient = (): ClientView => ({ tracking: { isNoLoop: true } }) as ClientView;

function invalidationsOf(prefixes: Prefixes): Map<ClientView, Invalidation> {
  const reported = new Map<ClientView, Invalidation>();
  prefixes.notify((client, invalidation) => reported.set(client, invalidation));
  return reported;
}

it("each client that still tracks a prefix gets one invalidation with exactly the changed keys that have that prefix", async () => {
  const tenant = fc.record({ prefix: text, stays: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(tenant), fc.uniqueArray(text), (tenants, keys) => {
      const prefixes = new Prefixes();
      const all = tenants.map(({ prefix, stays }) => ({ prefix, stays, client: newClient() }));
      for (const { client, prefix } of all) prefixes.add(client, prefix);
      for (const { client, prefix, stays } of all) if (!stays) prefixes.remove(client, [prefix]);
      for (const key of keys) prefixes.changed(key, null);
      const reported = invalidationsOf(prefixes);
      for (const { client, prefix, stays } of all) {
        const own = keys.filter((key) => stays && key.startsWith(prefix)).toSorted();
        const expected = own.length === 0 ? undefined : new Invalidation(own);
        expect(reported.get(client)?.push).toEqual(expected?.push);
      }
      const kept = new Set(all.filter(({ stays }) => stays).map(({ prefix }) => prefix));
      expect(prefixes.count).toBe(kept.size);
      expect(invalidationsOf(prefixes).size).toBe(0);
    }),
  );
});

it("NOLOOP clients that wrote none of the changed keys share one invalidation message", () => {
  const prefixes = new Prefixes();
  const [writer, one, other] = [newClient(), newClient(), newClient()];
  for (const client of [writer, one, other]) prefixes.add(client, "");
  prefixes.changed("a", writer);
  prefixes.changed("b", null);
  const reported = invalidationsOf(prefixes);
  expect(reported.get(writer)?.push).toEqual(new Invalidation(["b"]).push);
  expect(reported.get(one)?.push).toEqual(new Invalidation(["a", "b"]).push);
  expect(reported.get(other)).toBe(reported.get(one));
});
