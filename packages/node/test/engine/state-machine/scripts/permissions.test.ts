import { describe, expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const NOW_MS = 1_800_000_000_000;

function asked(script: string): string {
  const evaluator = new Evaluator({ nowMs: () => NOW_MS });
  const { users } = evaluator;
  users.setUser(
    "reader",
    ["on", "+eval", "+get", "+set", "+publish", "%R~open:*", "&news"],
    NOW_MS,
  );
  evaluator.userId = users.get("reader")!.id;
  const reply = evaluator.run(encodeWords(["EVAL", script, "0"])).toString("latin1");
  return reply.replace(/ script: [\da-f]{40}.*/s, "").trim();
}

describe("A script", () => {
  it("is restricted by its user's ACL rules for commands, keys and channels", () => {
    expect(asked("return redis.call('GET', 'open:1')")).toBe("$-1");
    expect(asked("return redis.call('GET', 'closed')")).toBe(
      "-ERR ACL failure in script: No permissions to access a key",
    );
    expect(asked("return redis.call('SET', 'open:1', 1)")).toContain(
      "No permissions to access a key",
    );
    expect(asked("return redis.call('DEL', 'open:1')")).toMatch(
      /^-ERR ACL failure in script: User \S+ has no permissions to run the 'del' command$/,
    );
    expect(asked("return redis.call('PUBLISH', 'secrets', 1)")).toContain(
      "No permissions to access a channel",
    );
  });

  it("can check its permissions with redis.acl_check_cmd", () => {
    const allowed = (...words: string[]): string =>
      asked(`return redis.acl_check_cmd('${words.join("','")}')`);
    expect(allowed("GET", "open:1")).toBe(":1");
    expect(allowed("GET", "closed")).toBe("$-1");
    expect(allowed("SET", "open:1", "x")).toBe("$-1");
    expect(allowed("DEL", "open:1")).toBe("$-1");
  });

  it("that is read-only cannot call PUBLISH, PFCOUNT or SET, which Redis replicates", () => {
    const evaluator = new Evaluator({ nowMs: () => NOW_MS });
    for (const call of ["'PUBLISH', 'a', 'b'", "'PFCOUNT', 'a'", "'SET', 'a', 'b'"]) {
      const request = encodeWords(["EVAL_RO", `return redis.call(${call})`, "0"]);
      expect(evaluator.run(request).toString()).toMatch(
        /^-ERR Write commands are not allowed from read-only scripts\. script: /,
      );
    }
  });

  it("cannot call commands whose replies differ between nodes", () => {
    const evaluator = new Evaluator({ nowMs: () => NOW_MS });
    const run = (...words: string[]): string =>
      evaluator.run(encodeWords(words)).toString("latin1");
    run("SET", "k", "v");
    for (const what of ["IDLETIME", "FREQ"]) {
      const script = `return redis.call('OBJECT', '${what}', KEYS[1])`;
      expect(run("EVAL", script, "1", "k")).toContain("not allowed from script");
    }
    expect(run("EVAL", "return redis.call('OBJECT', 'ENCODING', KEYS[1])", "1", "k")).toContain(
      "embstr",
    );
  });
});
