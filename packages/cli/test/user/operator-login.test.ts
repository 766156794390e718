/** Tests which user `ferrite user` authenticates as, and where the command gets that user's password. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { OneNode } from "./one-node.ts";

let node: OneNode;

beforeAll(async () => {
  node = await OneNode.start();
});

afterAll(async () => {
  await node.stop();
});

describe("ferrite user, when it connects and authenticates,", () => {
  it("accepts a Unix socket instead of host and port", async () => {
    expect((await node.run(["user", "list", "--unixsocket", node.socketPath])).code).toBe(0);
    const nowhere = join(node.directory, "nothing");
    expect((await node.run(["user", "list", "--unixsocket", nowhere])).errors).toBe(
      `ferrite: ${nowhere}: connection refused`,
    );
  });

  it("names the address when the connection is refused", async () => {
    expect((await node.run(["user", "list", "--port", "1"])).errors).toBe(
      "ferrite: 127.0.0.1:1: connection refused",
    );
  });

  it("prompts for the password of --user on a terminal, and without a terminal explains how to supply the password", async () => {
    await node.user(["set", "operator", "reset", "on", "+acl"]);
    await node.user(["passwd", "operator", "--stdin"], { piped: "pw" });
    const prompted = await node.user(["list", "--user", "operator"], { typed: ["pw"] });
    expect(prompted).toMatchObject({
      code: 0,
      prompts: [`Password of operator on 127.0.0.1:${node.port}: `],
    });
    expect(await node.user(["list", "--user", "operator"])).toMatchObject({
      code: 1,
      errors: expect.stringContaining(
        "a password is needed: supply it in FERRITE_PASSWORD",
      ) as string,
    });
  });

  it("reads the password from a file, standard input, FERRITE_PASSWORD or REDISCLI_AUTH", async () => {
    const file = join(node.directory, "login-password");
    writeFileSync(file, "pw\n");
    const login = ["list", "--user", "operator"];
    expect((await node.user([...login, "--login-password-file", file])).code).toBe(0);
    writeFileSync(file, "\ufeffpw\r\n", "utf16le");
    expect((await node.user([...login, "--login-password-file", file])).code).toBe(0);
    const dash = await node.user([...login, "--login-password-file", "-"], { piped: "pw" });
    expect(dash.code).toBe(0);
    for (const name of ["FERRITE_PASSWORD", "REDISCLI_AUTH"]) {
      expect((await node.user(login, { environment: { [name]: "pw" } })).code).toBe(0);
    }
    // Both values occur in practice: `${FERRITE_PASSWORD:-}` in a Compose file yields an empty variable, and a shell may leave a
    // trailing newline. The CLI must ignore the empty variable and strip the newline.
    const environment = { FERRITE_PASSWORD: "", REDISCLI_AUTH: "pw\n" };
    expect((await node.user(login, { environment })).code).toBe(0);
  });

  it("reports a wrong password without echoing it", async () => {
    const environment = { FERRITE_PASSWORD: "sesame" };
    const { code, errors } = await node.user(["list", "--user", "operator"], { environment });
    expect([code, errors]).toEqual([
      1,
      `ferrite: 127.0.0.1:${node.port}: the password of operator is wrong, or there is no such user, or it is disabled`,
    ]);
  });

  it("suggests removing the quotes if a wrong password is enclosed in quotes", async () => {
    const environment = { FERRITE_PASSWORD: '"pw"' };
    const { errors } = await node.user(["list", "--user", "operator"], { environment });
    expect(errors).toMatch(/is wrong, .*in quotes.*: remove the quotes/);
  });

  it("reports that the default user has no password if a password is supplied anyway", async () => {
    const environment = { FERRITE_PASSWORD: "pw" };
    expect((await node.user(["list"], { environment })).errors).toContain(
      "the default user has no password on this node",
    );
  });

  it("passes on the node's NOPERM error", async () => {
    await node.user(["set", "weak", "on", "nopass"]);
    const environment = { FERRITE_PASSWORD: "x" };
    expect((await node.user(["list", "--user", "weak"], { environment })).errors).toBe(
      "ferrite: NOPERM User weak has no permissions to run the 'acl|users' command",
    );
  });

  it("prompts for a password if the default user has a password", async () => {
    await node.user(["passwd", "default", "--stdin"], { piped: "pw" });
    const prompted = await node.user(["list"], { typed: ["pw"] });
    expect([prompted.code, prompted.prompts]).toEqual([
      0,
      [`Password of default on 127.0.0.1:${node.port}: `],
    ]);
    const back = await node.user(["set", "default", "nopass"], { typed: ["pw"] });
    expect(back.code).toBe(0);
  });

  it.each(["list", "show", "set", "passwd", "explain", "delete"])(
    "documents --login-password-file in the help of the subcommand %s",
    async (name) => {
      const { code, printed } = await node.run(["user", name, "--help"]);
      expect(code).toBe(0);
      expect(printed.join("\n")).toContain("--login-password-file");
    },
  );
});
