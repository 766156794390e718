import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import { AclError } from "../src/errors.ts";
import { verifyPassword } from "../src/password.ts";
import { PASSWORD_BYTES_MAX, PASSWORD_RULES_MAX, prepareRules } from "../src/prepare-rules.ts";
import { createUserTable } from "../src/user-table.ts";
import { testCatalogue } from "./support/catalogue.ts";
import { passwordWork, storedForm } from "./support/stored-password.ts";

const NO_SUCH = "The password you are trying to remove from the user does not exist";

function sha256(password: string): string {
  return createHash("sha256").update(password, "latin1").digest("hex");
}

/** Prepares and applies each change in turn, and returns the user's stored passwords. */
async function passwordsAfter(
  ...changes: readonly (readonly string[])[]
): Promise<readonly string[]> {
  const table = createUserTable(testCatalogue());
  const work = passwordWork();
  for (const change of changes) {
    const prepared = await prepareRules(change, table.get("u"), work);
    if (!prepared.ok) throw new Error(prepared.errorText);
    const outcome = table.setUser("u", prepared.rules, 0);
    if (!outcome.ok) throw new Error(outcome.errorText);
  }
  return table.get("u")?.passwords ?? [];
}

async function errorOf(rules: readonly string[], nowMs = 0): Promise<string> {
  const prepared = await prepareRules(rules, undefined, passwordWork(nowMs));
  return prepared.ok ? "" : prepared.errorText;
}

describe("passwords in ACL SETUSER rules", () => {
  it("are replaced by PBKDF2 hashes, each with its own salt, so that no plaintext remains (S13, F19, D2)", async () => {
    const prepared = await prepareRules([">secret", "on", ">other"], undefined, passwordWork());
    if (!prepared.ok) throw new Error(prepared.errorText);
    expect(prepared.rules).toEqual([
      expect.stringMatching(/^#pbkdf2-sha256\$1\$(01){8}\$[0-9a-f]{64}$/),
      "on",
      expect.stringMatching(/^#pbkdf2-sha256\$1\$(02){8}\$[0-9a-f]{64}$/),
    ]);
    expect(prepared.rules.join(" ")).not.toMatch(/secret|other/);
  });

  it("can be given as a Redis SHA-256 hash, after which the password authenticates but the hash does not (S15, S13)", async () => {
    const [stored] = await passwordsAfter([`#${sha256("secret")}`]);
    expect(await verifyPassword(Buffer.from("secret"), stored)).toBe(true);
    for (const stolen of [sha256("secret"), `#${sha256("secret")}`, stored, `#${stored}`]) {
      expect(await verifyPassword(Buffer.from(stolen), stored)).toBe(false);
    }
    expect(await verifyPassword(Buffer.from(sha256("secret"), "hex"), stored)).toBe(false);
  });

  it("keep their stored hash when they are added again (S15)", async () => {
    const once = await passwordsAfter([">a", ">b"]);
    const again = await passwordsAfter([">a", ">b"], [">b", `#${sha256("a")}`, ">a"]);
    expect(again).toEqual(once);
    const work = passwordWork();
    await prepareRules([">a", ">a", `#${sha256("a")}`], undefined, work);
    expect(work.hashed).toBe(1);
  });

  it.each([
    [["<a"]],
    [[`!${sha256("a")}`]],
    [[">c", "<c", "<a"]],
    [["resetpass", ">b"]],
    [["nopass", "resetpass", ">b"]],
    [["reset", ">b"]],
  ])(
    "can be removed with %j, which leaves the user with only the second of two passwords (S15, F30)",
    async (change) => {
      const [only, ...more] = await passwordsAfter([">a", ">b"], change);
      expect(more).toEqual([]);
      expect(await verifyPassword(Buffer.from("b"), only)).toBe(true);
    },
  );

  it("can be removed only if the user has them at that point in the list of rules", async () => {
    for (const rules of [
      ["<a"],
      [">a", "resetpass", "<a"],
      [`!${sha256("a")}`],
      [`!${storedForm(1)}`],
    ]) {
      const sign = rules.at(-1)?.[0] ?? "";
      expect(await errorOf(rules)).toBe(
        `ERR Error in ACL SETUSER modifier '${sign}(redacted)': ${NO_SUCH}`,
      );
    }
    expect(await errorOf([">a", "<a"])).toBe("");
    expect(await errorOf([`#${storedForm(1)}`, `!${storedForm(1)}`])).toBe("");
  });

  it.each([
    "#abc",
    "!abc",
    `#${"A".repeat(64)}`,
    "#pbkdf2-sha256$x",
    ">".padEnd(PASSWORD_BYTES_MAX + 2, "x"),
  ])(
    "are refused if the hash is malformed or the password is too long, and are not echoed in the error (case %#)",
    async (rule) => {
      const error = await errorOf([rule]);
      expect(error).toContain(`'${rule[0]}(redacted)'`);
      expect(error).not.toContain(rule.slice(1, 20));
    },
  );

  it("may be up to PASSWORD_BYTES_MAX bytes long and may contain any byte (F16)", async () => {
    const password = "\0\xff ".repeat(1_000);
    const [stored] = await passwordsAfter([`>${password}`]);
    expect(await verifyPassword(Buffer.from(password, "latin1"), stored)).toBe(true);
    expect(await errorOf([`>${"x".repeat(PASSWORD_BYTES_MAX)}`])).toBe("");
  });

  it("are limited to 16 per user, and more than PASSWORD_RULES_MAX password rules are refused before any hashing", async () => {
    const many = Array.from({ length: PASSWORD_RULES_MAX + 1 }, (_, number) => `>${number}`);
    const work = passwordWork();
    expect(await prepareRules(many, undefined, work)).toMatchObject({
      errorText: `ERR At most ${PASSWORD_RULES_MAX} password rules at once`,
    });
    expect(work.hashed).toBe(0);
    expect(await errorOf(many.slice(0, 17))).toContain("A user has at most 16 passwords");
    expect(await errorOf(many.slice(0, 16))).toBe("");
  });

  it("are refused when they appear inside a malformed rule, so they are never replicated (S13)", async () => {
    for (const rule of [
      "secret",
      "(>secret)",
      "(~a secret)",
      '(~a "secret)',
      "(>secret",
      "pass=secret",
      "+get >secret",
      "+get'>secret",
      "-@all\n>secret",
      "~a >secret",
      "&a >secret",
      "max-clients=5 >secret",
      "(+get'>secret')",
      "(~a '>secret')",
      "(allkeyssecret)",
    ]) {
      const prepared = await prepareRules(["on", rule], undefined, passwordWork());
      expect(prepared.ok, rule).toBe(false);
    }
    expect(await errorOf(["(>secret +get)"])).not.toContain("secret");
  });

  it("make prepareRules() reject with the hash function's error if hashing fails", async () => {
    const busy = { ...passwordWork(), hash: () => Promise.reject(new Error("busy")) };
    await expect(prepareRules([">a"], undefined, busy)).rejects.toThrow("busy");
    const malformed = {
      ...passwordWork(),
      hash: () => Promise.reject(new AclError("MALFORMED_PASSWORD_HASH", "x")),
    };
    await expect(prepareRules([">a"], undefined, malformed)).rejects.toThrow("x");
  });
});

describe("expiry times in ACL SETUSER rules", () => {
  it.each([
    [["expire-at", "90"], ["expire-at=90"]],
    [["expire-at=90"], ["expire-at=90"]],
    [
      ["EXPIRE-IN", "10", "on"],
      ["expire-at=15", "on"],
    ],
    [["expire-in=10"], ["expire-at=15"]],
    [["expire-in", "0"], ["expire-at=0"]],
    [["max-clients=5"], ["max-clients=5"]],
  ])(
    "given as %j are normalized to %j, so that no rule depends on the clock of the node that applies it",
    async (rules, expected) => {
      const prepared = await prepareRules(rules, undefined, passwordWork(4_500));
      expect(prepared).toEqual({ ok: true, rules: expected });
    },
  );

  it.each([["expire-at"], ["expire-in", "on"], ["expire-in=-5"], ["expire-at", "1.5"]])(
    "given as %j are refused as invalid",
    async (...rules) => {
      expect(await errorOf(rules)).toContain("A whole number is required, 0 for none");
    },
  );
});

describe("ACL SETUSER rules other than passwords and expiry times", () => {
  it("pass through prepareRules() unchanged, except that a selector split over several arguments is joined into one rule", async () => {
    const rules = [
      "on",
      "RESETKEYS",
      "~a'>b",
      "%R~b",
      "&c",
      "+get",
      "-@all",
      "",
      "(~a",
      "+get)",
      "(allkeys)",
    ];
    const prepared = await prepareRules(rules, undefined, passwordWork());
    expect(prepared).toEqual({
      ok: true,
      rules: [...rules.slice(0, 8), "(~a +get)", "(allkeys)"],
    });
  });

  it("are refused if they leave a selector unclosed", async () => {
    expect(await errorOf(["(~a"])).toBe(
      "ERR Unmatched parenthesis in acl selector starting at '(~a'.",
    );
  });
});
