/** Tests `ferrite user` against a real node. */
import { writeFileSync } from "node:fs";
import { connect, createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { NodeSession } from "../../src/connection/node-session.ts";
import { OneNode } from "./one-node.ts";

let node: OneNode;

beforeAll(async () => {
  node = await OneNode.start();
});

afterAll(async () => {
  await node.stop();
});

/** Returns whether `user` can authenticate with this password. */
async function canLogIn(user: string, password: string): Promise<boolean> {
  const environment = { FERRITE_PASSWORD: password };
  const { errors } = await node.user(["list", "--user", user], { environment });
  expect(errors).toMatch(/NOPERM|the password of/);
  return errors.includes("NOPERM");
}

describe("ferrite user set", () => {
  it("reports whether it created or changed a user", async () => {
    expect(await node.user(["set", "reader", "on", "~app:*", "+@read", "-mget"])).toMatchObject({
      code: 0,
      printed: ['user "reader" created'],
    });
    const changed = await node.user(["set", "reader", "-get"]);
    expect(changed.printed).toEqual(['user "reader" configured']);
    const { printed } = await node.user(["show", "--json", "reader"]);
    expect(JSON.parse(printed.join("\n"))).toMatchObject({ commands: "-@all +@read -mget -get" });
  });

  it("accepts a first rule that begins with a minus", async () => {
    expect((await node.user(["set", "minus", "-@all"])).errors).toBe("");
  });

  it("fails with the node's error for an invalid rule", async () => {
    expect(await node.user(["set", "reader", "+nonsense"])).toMatchObject({
      code: 1,
      errors:
        "ferrite: Error in ACL SETUSER modifier '+nonsense': Unknown command or category name in ACL",
    });
  });

  it("refuses a password on the command line without --allow-password-arguments", async () => {
    for (const rule of [">sesame", "<sesame"]) {
      const refused = await node.user(["set", "reader", "on", rule]);
      expect(refused.code).toBe(1);
      expect(refused.errors).toContain("use `ferrite user passwd`");
      expect(refused.errors).not.toContain("sesame");
    }
    const allowed = await node.user(["set", "--allow-password-arguments", "insister", ">pw", "on"]);
    expect(allowed.code).toBe(0);
    expect(await canLogIn("insister", "pw")).toBe(true);
  });

  it("refuses an argument that is neither an option nor a rule", async () => {
    const { code, errors } = await node.user(["set", "reader", "on", "--colour"]);
    expect([code, errors]).toEqual([
      1,
      "ferrite: --colour is neither an option nor a rule; `ferrite user set --help` shows both",
    ]);
  });

  it("accepts options after the rules", async () => {
    const result = await node.run(["user", "set", "late", "on", "-@all", "--port", node.port]);
    expect(result).toMatchObject({ code: 0, printed: ['user "late" created'], errors: "" });
  });

  it("supports --json", async () => {
    const { printed } = await node.user(["set", "--json", "robot"]);
    expect(printed.map((line) => JSON.parse(line) as unknown)).toEqual([
      { name: "robot", outcome: "created" },
    ]);
  });
});

describe("ferrite user list", () => {
  it("shows one line per user", async () => {
    await node.user(["set", "listed", "on", "nopass", "~a:*", "&c", "+get"]);
    const { code, printed } = await node.user(["list"]);
    expect(code).toBe(0);
    const rows = printed.map((line) => line.split(/ {2,}/));
    expect(rows[0]?.slice(0, 6)).toEqual([
      "NAME",
      "STATE",
      "PASSWORDS",
      "COMMANDS",
      "KEYS",
      "CHANNELS",
    ]);
    expect(rows).toContainEqual(expect.arrayContaining(["default", "on", "not needed", "+@all"]));
    expect(rows).toContainEqual(
      expect.arrayContaining(["listed", "on", "not needed", "-@all +get", "~a:*", "&c"]),
    );
  });

  it("truncates long cells, and adds the SELECTORS and EXPIRES columns if any user has selectors or an expiry time", async () => {
    const patterns = Array.from({ length: 20 }, (_, index) => `~pattern${index}:*`);
    await node.user(["set", "long", ...patterns, "(+get ~b)", "(+set ~c)", "expire-in=1000"]);
    const { printed } = await node.user(["list"]);
    expect(printed[0]).toMatch(/SELECTORS {2}EXPIRES$/);
    const row = printed.find((line) => line.startsWith("long "));
    expect(row).toMatch(/~pattern0:\* ~pattern1:\* ~pattern2:\* ~\.{3} .* 2 +\d{4}-\d\d-\d\dT/);
    await node.user(["delete", "long"]);
  });

  it("with --json, prints all properties of a user except the password hashes", async () => {
    await node.user(["passwd", "--generate", "listed"]);
    const { printed } = await node.user(["ls", "--json"]);
    const users = JSON.parse(printed.join("\n")) as { name: string }[];
    expect(users.find(({ name }) => name === "listed")).toEqual({
      name: "listed",
      workLimitMs: null,
      workMsPerSec: null,
      enabled: true,
      needsNoPassword: false,
      passwordCount: 1,
      commands: "-@all +get",
      keys: "~a:*",
      channels: "&c",
      selectors: [],
      expiresAt: null,
      maxClients: null,
      opsPerSec: null,
    });
    expect(printed.join("")).not.toContain("pbkdf2");
  });
});

describe("ferrite user show", () => {
  it("shows all details of one user", async () => {
    const rules = ["on", "~a", "+get", "(+set ~c)", "max-clients=3", "ops-per-sec=50"];
    await node.user(["set", "shown", ...rules, "expire-at=4000000000"]);
    const { code, printed } = await node.user(["show", "shown"]);
    expect(code).toBe(0);
    expect(printed).toEqual([
      "Name:        shown",
      "State:       on",
      "Password:    none: password login is not possible",
      "Commands:    -@all +get",
      "Keys:        ~a",
      "Channels:    none",
      "Expires:     2096-10-02T07:06:40.000Z",
      "Connections: at most 3 at a time per node",
      "Rate:        at most 50 commands per second per node",
      "",
      "Selector 1 (additional permissions):",
      "  Commands: -@all +set",
      "  Keys:     ~c",
      "  Channels: none",
    ]);
  });

  it("says when there is no such user", async () => {
    expect(await node.user(["show", "nobody"])).toMatchObject({
      code: 1,
      errors: 'ferrite: there is no user "nobody"; `ferrite user list` lists the users',
    });
  });

  it("replaces control characters in names and patterns", async () => {
    await node.user(["set", "evil\u001b[31m", "on", "~\u0007"]);
    const listed = await node.user(["list"]);
    const shown = await node.user(["show", "evil\u001b[31m"]);
    expect(listed.printed.join("\n")).toContain("evil?[31m");
    const output = [...listed.printed, ...shown.printed].join("\n");
    expect(output).not.toContain("\u001b");
    expect(output).not.toContain("\u0007");
    await node.user(["delete", "evil\u001b[31m"]);
  });
});

describe("ferrite user passwd", () => {
  beforeAll(async () => {
    await node.user(["set", "carol", "on"]);
  });

  it("prompts for the new password and a confirmation on a terminal, without printing the password", async () => {
    const result = await node.user(["passwd", "carol"], { typed: ["öne", "öne"] });
    expect(result).toMatchObject({
      code: 0,
      printed: ['password of "carol" changed'],
      prompts: ["New password of carol: ", "Type it again: "],
      errors: "",
    });
    expect(await canLogIn("carol", "öne")).toBe(true);
  });

  it.each([
    [["one", "other"], "ferrite: the passwords do not match"],
    [[""], "ferrite: the password is empty"],
  ])(
    "keeps the old password if the typed passwords differ or are empty: %j",
    async (typed, message) => {
      await node.user(["passwd", "carol", "--stdin"], { piped: "before" });
      expect(await node.user(["passwd", "carol"], { typed })).toMatchObject({
        code: 1,
        errors: message,
      });
      expect(await canLogIn("carol", "before")).toBe(true);
    },
  );

  it("reads the password from a file or standard input, and strips the line ending", async () => {
    const file = join(node.directory, "new-password");
    writeFileSync(file, "from file\r\n");
    expect((await node.user(["passwd", "carol", "--password-file", file])).code).toBe(0);
    expect(await canLogIn("carol", "from file")).toBe(true);
    await node.user(["passwd", "carol", "--stdin"], { piped: "from stdin\n" });
    expect(await canLogIn("carol", "from stdin")).toBe(true);
    await node.user(["passwd", "carol", "--password-file", "-"], { piped: "dash" });
    expect(await canLogIn("carol", "dash")).toBe(true);
    expect(await canLogIn("carol", "from stdin")).toBe(false);
  });

  it("with --generate, prints only the new password on standard output, or includes that password in the --json output", async () => {
    const { printed, errors } = await node.user(["passwd", "--generate", "carol"]);
    expect(printed).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/)]);
    expect(errors).toBe('The new password of "carol", shown only once:');
    expect(await canLogIn("carol", printed[0] ?? "")).toBe(true);
    const json = await node.user(["passwd", "--generate", "--json", "carol"]);
    expect(JSON.parse(json.printed.join(""))).toEqual({
      name: "carol",
      outcome: "changed",
      password: expect.stringMatching(/^[0-9a-f]{64}$/) as string,
    });
  });

  it("prints the generated password even if the node's reply is lost", async () => {
    const proxy = createServer((near) => {
      const far = connect({ host: "127.0.0.1", port: Number(node.port) });
      let isLost = false;
      for (const socket of [near, far]) socket.on("error", () => undefined);
      near.on("close", () => far.destroy());
      near.on("data", (bytes) => {
        isLost ||= bytes.includes("SETUSER");
        far.write(bytes);
      });
      far.on("data", (bytes) => (isLost ? near.destroy() : near.write(bytes)));
    });
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    onTestFinished(() => void proxy.close());
    const port = String((proxy.address() as AddressInfo).port);
    const { code, printed, errors } = await node.run([
      "user",
      "passwd",
      "--generate",
      "carol",
      "--port",
      port,
    ]);
    expect(code).toBe(1);
    expect(errors).toContain('The new password of "carol", if the cluster accepted it');
    expect(await canLogIn("carol", printed[0] ?? "")).toBe(true);
  });

  it("with --add, keeps the old password valid", async () => {
    await node.user(["passwd", "carol", "--stdin"], { piped: "old" });
    await node.user(["passwd", "carol", "--stdin", "--add"], { piped: "new" });
    expect([await canLogIn("carol", "old"), await canLogIn("carol", "new")]).toEqual([true, true]);
  });

  it("does not create a missing user", async () => {
    expect(await node.user(["passwd", "nobody", "--generate"])).toMatchObject({
      code: 1,
      printed: [],
      errors: expect.stringContaining('there is no user "nobody"') as string,
    });
  });

  it.each([
    [["--stdin", "--generate"], "x", "cannot be used together"],
    [["--stdin", "--login-password-file", "-"], "x", "standard input can supply only one"],
    [["--stdin"], "", "standard input is empty"],
    [["--stdin"], "a\nb\n", "standard input holds more than one line"],
    [["--stdin"], '"quoted"', "standard input holds a secret in quotes"],
    [["--stdin"], "cmd.exe \r\n", "a space at one end"],
    [["--stdin"], "x".repeat(5000), "standard input contains more than 4096 bytes"],
    [["--password-file", "/nonexistent"], "", "/nonexistent cannot be read"],
    [[], "", "there is no terminal to prompt for the new password"],
  ])("refuses the options %j with the standard input %j", async (options, piped, message) => {
    const result = await node.user(["passwd", "carol", ...options], { piped });
    expect([result.code, result.errors]).toEqual([1, expect.stringContaining(message)]);
  });
});

describe("ferrite user explain", () => {
  beforeAll(async () => {
    await node.user(["set", "dave", "reset", "on", "~app:*", "+@read", "-mget"]);
  });

  it("reports an allowed command with the rules that allow it", async () => {
    expect(await node.user(["explain", "dave", "get", "app:1"])).toMatchObject({
      code: 0,
      printed: [
        "allowed",
        "  own rules: yes: 'get' is allowed by '+@read'",
        "  own rules: yes: to read key 1, 'app:1', is allowed by '~app:*'",
      ],
    });
  });

  it("reports the denied command or key, and exits with 1", async () => {
    const { code, printed } = await node.user(["explain", "dave", "mget", "app:1"]);
    expect([code, printed.slice(0, 2)]).toEqual([
      1,
      ['denied: the command "mget"', "  own rules: no: 'mget' is denied by '-mget'"],
    ]);
    expect((await node.user(["explain", "dave", "get", "other"])).printed[0]).toBe(
      'denied: the key "other"',
    );
  });

  it.each([
    [["get", "other", "--port", "PORT"], "other"],
    [["get", "--port=PORT", "other"], "other"],
    [["--port", "PORT", "get", "-1"], "-1"],
    [["--port", "PORT", "get", "--mine"], "--mine"],
    [["--port", "PORT", "--", "get", "--json"], "--json"],
    [["get", "--port", "PORT", "--", "--"], "--"],
  ])(
    "given the arguments %j, separates the CLI's options from the explained command, whose key is %s",
    async (words, key) => {
      const args = words.map((word) => word.replace("PORT", node.port));
      const { printed, errors } = await node.run(["user", "explain", "dave", ...args]);
      expect([printed[0], errors]).toEqual([`denied: the key "${key}"`, ""]);
    },
  );

  it.each([["--prot"], ["--hots=x"], ["--jsn"]])(
    "refuses %s as a mistyped option, and suggests the right one",
    async (typo) => {
      const result = await node.user(["explain", "dave", "get", "app:1", typo]);
      expect([result.code, result.printed]).toEqual([1, []]);
      expect(result.errors).toMatch(/unknown option '--\w+' \(did you mean --(port|host|json)\?\)/);
      expect(result.errors).toContain("Put -- before a server argument");
    },
  );

  it("reports a missing option value, and accepts --help in any position", async () => {
    const { errors } = await node.run(["user", "explain", "dave", "get", "x", "--port"]);
    expect(errors).toContain("option '--port <port>' argument missing");
    const { code, printed } = await node.run(["user", "explain", "dave", "get", "--help"]);
    expect([code, printed.join("\n")]).toEqual([0, expect.stringContaining("after --")]);
  });

  it("supports --json", async () => {
    const { code, printed } = await node.user(["explain", "--json", "dave", "get", "x"]);
    expect([code, JSON.parse(printed.join("\n"))]).toEqual([
      1,
      {
        allowed: false,
        deniedPart: "key",
        deniedObject: "x",
        findings: [
          {
            selector: 0,
            part: "command",
            allowed: true,
            rule: "+@read",
            text: "'get' is allowed by '+@read'",
          },
          {
            selector: 0,
            part: "key",
            allowed: false,
            rule: null,
            text: "to read key 1, 'x', is allowed by no key pattern",
          },
        ],
      },
    ]);
  });

  it("passes on the node's error for an unknown user or command", async () => {
    expect((await node.user(["explain", "nobody", "get", "x"])).errors).toBe(
      "ferrite: User 'nobody' not found",
    );
    expect((await node.user(["explain", "dave", "nope"])).errors).toBe(
      "ferrite: Command 'nope' not found",
    );
  });
});

describe("ferrite user delete", () => {
  it("deletes the existing users, reports any user that does not exist, and then exits with 1", async () => {
    await node.user(["set", "gone1"]);
    await node.user(["set", "gone2"]);
    expect(await node.user(["delete", "gone1", "never", "gone2", "gone1"])).toMatchObject({
      code: 1,
      printed: ['user "gone1" deleted', 'user "gone2" deleted'],
      errors: 'ferrite: there is no user "never"; `ferrite user list` lists the users',
    });
  });

  it("with --ignore-not-found, succeeds even if the user does not exist", async () => {
    const { code, printed, errors } = await node.user(["rm", "--ignore-not-found", "--json", "x"]);
    expect([code, errors, JSON.parse(printed.join(""))]).toEqual([
      0,
      "",
      { deleted: [], notFound: ["x"] },
    ]);
  });

  it("deletes no user if one of the named users is the default user", async () => {
    await node.user(["set", "kept"]);
    expect(await node.user(["delete", "kept", "default"])).toMatchObject({
      code: 1,
      errors: "ferrite: The 'default' user cannot be removed",
    });
    expect((await node.user(["show", "kept"])).code).toBe(0);
  });

  it("reports success when a user deletes itself", async () => {
    await node.user(["set", "self", "on", "nopass", "+acl"]);
    const environment = { FERRITE_PASSWORD: "any" };
    expect(await node.user(["delete", "--user", "self", "self"], { environment })).toMatchObject({
      code: 0,
      printed: ['user "self" deleted'],
    });
  });
});

it("a user whose name is not UTF-8 is listed, and can be deleted by the displayed name", async () => {
  const address = { host: "127.0.0.1", port: Number(node.port) };
  const session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
  onTestFinished(() => session.close());
  const [name, rule] = ["J\xfcrgen", "~M\xfcller:*"].map((text) => Buffer.from(text, "latin1"));
  await session.askOne("ACL", "SETUSER", name, rule);
  await session.askOne("ACL", "SETUSER", "Jürgen", "~Müller:*");
  const listed = async (): Promise<string[]> => {
    const { printed } = await node.user(["list", "--json"]);
    const users = JSON.parse(printed.join("\n")) as { name: string; keys: string }[];
    return users.map((user) => `${user.name} ${user.keys}`).filter((line) => line.startsWith("J"));
  };
  expect(await listed()).toEqual(["Jürgen ~Müller:*", "J\\xfcrgen ~M\\xfcller:*"]);
  expect(await node.user(["delete", "J\\xfcrgen"])).toMatchObject({ code: 0, errors: "" });
  expect(await listed()).toEqual(["Jürgen ~Müller:*"]);
  expect(await node.user(["delete", "Jürgen"])).toMatchObject({ code: 0, errors: "" });
  expect(await listed()).toEqual([]);
});

it("`user delete` deletes no user if one of the given names matches the displayed name of two users", async () => {
  const address = { host: "127.0.0.1", port: Number(node.port) };
  const session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
  onTestFinished(() => session.close());
  const names = [Buffer.from("twin\xff", "latin1"), "twin\\xff", "bystander"];
  for (const name of names) await session.askOne("ACL", "SETUSER", name);
  const { code, errors } = await node.user(["delete", "bystander", "twin\\xff"]);
  expect(errors).toContain('2 users are displayed as "twin\\xff", so none was deleted');
  expect(code).not.toBe(0);
  expect(await session.askOne("ACL", "DELUSER", ...names)).toBe(3);
});
