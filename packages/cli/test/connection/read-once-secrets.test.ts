/**
 * Tests that commands that open several connections read each secret only once, because a prompt, standard input or a pipe cannot
 * be read again.
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";
import { OneNode } from "../user/one-node.ts";

let node: OneNode;
const path = (name: string): string => join(node.directory, name);

beforeAll(async () => {
  node = await OneNode.start(async (out) => {
    writeFileSync(join(out, "passphrase"), "of the key\n");
    writeFileSync(join(out, "password"), "of the user\n");
    const locked = ["client", "ops", "--key-passphrase-file", join(out, "passphrase")];
    for (const words of [["init"], ["node", "box"], locked]) {
      const world = new FakeWorld();
      if ((await run(["certs", ...words, "--out", out], world)) !== 0)
        throw new Error(world.errors);
    }
    return {
      requirepass: "of the user",
      "tls-port": "auto",
      "tls-cert-file": join(out, "box.crt"),
      "tls-key-file": join(out, "box.key"),
      "tls-ca-cert-file": join(out, "ca.crt"),
    };
  });
});

afterAll(() => node.stop());

/** Creates a named pipe that gives the file's contents to the first reader, and nothing to later readers. */
function piped(file: string): string {
  const pipe = join(mkdtempSync(path("pipe-")), "pipe");
  execFileSync("mkfifo", [pipe]);
  const script = 'exec 3<"$1"; for _ in 1 2 3; do cat <&3 >"$2"; sleep 0.2; done';
  const writer = spawn("sh", ["-c", script, "sh", file, pipe], { stdio: "ignore", detached: true });
  onTestFinished(() => {
    if (writer.exitCode === null) process.kill(-writer.pid!, "SIGKILL");
  });
  return pipe;
}

describe.each([
  ["backup", () => ["backup", path("backups/")]],
  ["export", () => ["export", path("dump.rdb")]],
  ["audit tail", () => ["audit", "tail"]],
])("ferrite %s", (_, command) => {
  function words(through: (file: string) => string = (file) => file): readonly string[] {
    const files = { "--cacert": "ca.crt", "--cert": "client-ops.crt", "--key": "client-ops.key" };
    const tls = Object.entries(files).flatMap(([option, name]) => [option, through(path(name))]);
    return [...command(), "--port", node.tlsPort, "--sni", "box", ...tls];
  }

  it("prompts only once for the TLS key's passphrase and once for the user's password", async () => {
    const { code, errors, prompts } = await node.run(words(), {
      typed: ["of the key", "of the user"],
    });
    expect({ code, errors }).toEqual({ code: 0, errors: "" });
    expect(prompts.map((prompt) => prompt.split(" ")[0])).toEqual(["Passphrase", "Password"]);
  });

  it.each([
    ["of the user", ["--login-password-file", "-", "--key-passphrase-file"], "passphrase"],
    ["of the key", ["--key-passphrase-file", "-", "--login-password-file"], "password"],
  ])(
    "reads one secret ('%s') from standard input and the other from a file",
    async (secret, options, file) => {
      const result = await node.run([...words(), ...options, path(file)], { piped: `${secret}\n` });
      expect(result).toMatchObject({ code: 0, errors: "" });
    },
  );

  it("reads all certificates and secrets from pipes", async () => {
    const secrets = [
      "--key-passphrase-file",
      piped(path("passphrase")),
      "--login-password-file",
      piped(path("password")),
    ];
    expect(await node.run([...words(piped), ...secrets])).toMatchObject({ code: 0, errors: "" });
  });
});
