import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../test/depth.ts";
import { createUserTable, type UserTable } from "../src/user-table.ts";
import { parseAclFile, formatAclFile } from "../src/acl-file.ts";
import { formatUserLine } from "../src/user-definition.ts";
import { splitSelectorWords } from "../src/tokens.ts";
import { requests, rules } from "./support/arbitrary-rules.ts";
import { testCatalogue } from "./support/catalogue.ts";
import { redisDecision, type AcceptedRule } from "./support/redis-decision.ts";
import { request } from "./support/requests.ts";

const catalogue = testCatalogue();
const NAME = "u";

/** Applies one rule at a time, so that an invalid rule does not fail the others. Returns the accepted rules. */
function applyAll(table: UserTable, list: readonly string[]): AcceptedRule[] {
  table.setUser(NAME, [], 0);
  return list
    .filter((rule) => table.setUser(NAME, [rule], 0).ok)
    .map((rule) => (rule.startsWith("(") ? (splitSelectorWords(rule.slice(1, -1)) ?? []) : rule));
}

function line(table: UserTable): string {
  return table.get(NAME)?.describe() ?? "";
}

const ruleLists = fc.array(rules(catalogue), { maxLength: 12 });

describe("for random lists of ACL rules", () => {
  it("a user's printed description yields the same user when it is read back as a user line, as SETUSER rules or from an ACL file", async () => {
    const property = fc.property(ruleLists, (list) => {
      const table = createUserTable(catalogue);
      applyAll(table, list);
      const printed = line(table);

      const asLine = createUserTable(catalogue);
      expect(asLine.replaceAll(["user default off", printed], 0).ok).toBe(true);
      expect(line(asLine)).toBe(printed);

      const asRules = createUserTable(catalogue);
      expect(asRules.setUser(NAME, printed.split(" ").slice(2), 0).ok).toBe(true);
      expect(line(asRules)).toBe(printed);

      const file = formatAclFile(table.all(), { generatedAt: "now" });
      const parsed = parseAclFile(file, catalogue);
      if (!parsed.ok) throw new Error(JSON.stringify(parsed.errors));
      const asFile = createUserTable(catalogue);
      const lines = parsed.users.map((user) => formatUserLine(user.name, user.rules));
      expect(asFile.replaceAll(lines, 0).ok).toBe(true);
      expect(line(asFile)).toBe(printed);
    });
    await fc.assert(property, { numRuns: scaled(1_000) });
  });

  it("the permission check agrees with a reference model of Redis, even after the user is restored or is printed and parsed again", async () => {
    const property = fc.property(
      ruleLists,
      fc.array(requests(catalogue), { minLength: 8, maxLength: 8 }),
      (list, all) => {
        const table = createUserTable(catalogue);
        const accepted = applyAll(table, list);
        const restored = createUserTable(catalogue);
        restored.restore(table.record());
        const again = createUserTable(catalogue);
        again.replaceAll(["user default off", line(table)], 0);
        for (const words of all) {
          const expected = redisDecision(catalogue, accepted, words);
          const asked = request(catalogue, words);
          expect(table.get(NAME)?.check(asked)).toBe(expected);
          expect(restored.get(NAME)?.check(asked)).toBe(expected);
          expect(again.get(NAME)?.check(asked)).toBe(expected);
        }
        expect(restored.stateHash()).toBe(table.stateHash());
      },
    );
    await fc.assert(property, { numRuns: scaled(1_500) });
  });

  it("mayRun() is true for the command of every allowed request, and an unrestricted user is allowed every request", async () => {
    const property = fc.property(ruleLists, requests(catalogue), (list, words) => {
      const table = createUserTable(catalogue);
      applyAll(table, list);
      const user = table.get(NAME);
      const asked = request(catalogue, words);
      const isAllowed = user?.check(asked) === 0;
      if (isAllowed) expect(user.mayRun(asked.commandId)).toBe(true);
      if (user?.isUnrestricted === true) expect(isAllowed).toBe(true);
    });
    await fc.assert(property, { numRuns: scaled(1_000) });
  });

  it("two user tables that receive the same changes end up equal, even if some changes are refused", async () => {
    const property = fc.property(fc.array(ruleLists, { maxLength: 4 }), (changes) => {
      const tables = [createUserTable(catalogue), createUserTable(catalogue)];
      for (const [number, list] of changes.entries()) {
        const outcomes = tables.map((table) => table.setUser(`u${number % 2}`, list, 0).ok);
        expect(outcomes[0]).toBe(outcomes[1]);
      }
      expect(tables[0].stateHash()).toBe(tables[1].stateHash());
    });
    await fc.assert(property, { numRuns: scaled(500) });
  });
});

describe("ACL SETUSER with a random name and random strings as rules", () => {
  it("never throws, and either succeeds or returns a one-line error and changes nothing", async () => {
    const words = fc.string({ unit: "binary-ascii", maxLength: 8 });
    const property = fc.property(words, fc.array(words, { maxLength: 4 }), (name, list) => {
      const table = createUserTable(catalogue);
      const before = table.stateHash();
      const outcome = table.setUser(name, list, 0);
      if (!outcome.ok) {
        expect(outcome.errorText).toMatch(/^ERR [^\r\n]+$/);
        expect(table.stateHash()).toBe(before);
      }
    });
    await fc.assert(property, { numRuns: scaled(1_500) });
  });
});
