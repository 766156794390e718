/** Tests the file and port settings whose effect can be seen only by starting a node. */
import { randomBytes } from "node:crypto";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { parseConfig } from "../../../src/config/parse-config.ts";
import { PATH_FIELDS } from "../../../src/config/resolve-paths.ts";
import { SETTINGS } from "../../../src/config/schema.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { CredentialWorld, NODE_NAME } from "../../platform/tls/credential-world.ts";
import { RawClient } from "../../server/redis/support/raw-client.ts";

const NOWHERE = "/nowhere/file";

async function start(
  world: CredentialWorld,
  values: Readonly<Record<string, string>>,
): Promise<NodeHandle> {
  const dir = join(world.directory, "data");
  const all = { dir, port: "auto", "http-port": "no", "peer-port": "auto", ...values };
  const flags = Object.entries(all).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: NODE_NAME, workingDirectory: world.directory, isTerminal: false };
  const node = await startNode({ config: parseConfig({ flags }, host).config });
  onTestFinished(() => node.stop());
  return node;
}

/** Returns the other settings that are needed for the setting `name` to take effect. */
function requiredSettings(world: CredentialWorld, name: string): Record<string, string> {
  const [cert, key, ca] = ["node.crt", "node.key", "ca.crt"].map((file) => world.path(file));
  const [prefix = ""] = /^(?:peer-)?tls-/.exec(name) ?? [];
  if (prefix !== "") {
    return {
      [`${prefix}cert-file`]: cert,
      [`${prefix}key-file`]: key,
      [`${prefix}ca-cert-file`]: ca,
    };
  }
  if (name === "auth-token-file") return { "http-port": "auto" };
  if (name.startsWith("audit-syslog-")) {
    const pair = { "audit-syslog-cert-file": cert, "audit-syslog-key-file": key };
    return { "audit-syslog": "tls://127.0.0.1:1", ...pair };
  }
  const atRest = name.startsWith("at-rest-") ? { "at-rest-encryption": "yes" } : {};
  if (!name.startsWith("at-rest-vault-")) return atRest;
  const vault = { "at-rest-vault-address": "http://127.0.0.1:1", "at-rest-vault-wait-ms": "0" };
  const token = { "at-rest-vault-token-file": NOWHERE, "at-rest-vault-transit-key": "k" };
  return { ...atRest, ...vault, ...token };
}

describe("a setting that names a missing file", () => {
  // These paths need not exist at startup: the node creates the first two, and the others may appear while it runs.
  const later = ["unixsocket", "founded-file", "seeds-file", "first-shard-file"];
  const names = PATH_FIELDS.map((field) => SETTINGS[field].name);

  it.each(names.filter((name) => !later.includes(name)))(
    "makes the start fail with an error that gives the path: %s",
    async (name) => {
      const world = new CredentialWorld();
      const values = { ...requiredSettings(world, name), "tls-port": "auto", [name]: NOWHERE };
      if (values["tls-cert-file"] === undefined) values["tls-port"] = "no";
      await expect(start(world, values)).rejects.toThrow(`${NOWHERE} `);
    },
  );
});

describe("files behind symlinks, as Kubernetes mounts them", () => {
  it("can be used as the ACL file, the encryption key file and the HTTP token file", async () => {
    const world = new CredentialWorld();
    const mounted = (name: string, text: string): string => {
      const folder = join(world.directory, name);
      mkdirSync(join(folder, "..2026_01_01"), { recursive: true });
      writeFileSync(join(folder, "..2026_01_01", name), text, { mode: 0o440 });
      symlinkSync("..2026_01_01", join(folder, "..data"));
      symlinkSync(join("..data", name), join(folder, name));
      return join(folder, name);
    };
    const node = await start(world, {
      aclfile: mounted("users.acl", "user default off\nuser probe on nopass +ferrite.atrest\n"),
      "at-rest-encryption": "yes",
      "at-rest-key-file": mounted("kek", `${randomBytes(32).toString("base64")}\n`),
      "auth-token-file": mounted("tokens", "ops read 0123456789abcdef0123\n"),
      "http-port": "auto",
    });
    const client = await RawClient.connect(Number(node.addresses.resp[0].split(":").at(-1)));
    onTestFinished(() => client.destroy());
    expect(await client.ask("AUTH", "probe", "any")).toBe("+OK\r\n");
    expect(await client.ask("FERRITE.ATREST", "STATUS")).toContain("plain_files\r\n:0\r\n");
    const headers = { authorization: "Bearer 0123456789abcdef0123" };
    const answer = await fetch(`http://${node.addresses.http}/stats`, { headers });
    expect(answer.status).toBe(200);
  });
});

describe("port 0 with a TLS port", () => {
  it("opens no plaintext port, and INFO reports the TLS port", async () => {
    const world = new CredentialWorld();
    const tls = { ...requiredSettings(world, "tls-cert-file"), "tls-auth-clients": "no" };
    const node = await start(world, { ...tls, port: "0", "tls-port": "auto" });
    expect(node.addresses.resp).toEqual([]);
    const port = Number(node.addresses.tls[0].split(":").at(-1));
    const ca = world.authority.pem;
    const client = await RawClient.connectTls(port, { ca, servername: NODE_NAME });
    onTestFinished(() => client.destroy());
    expect(await client.ask("INFO", "server")).toContain(`tcp_port:${port}\r\n`);
    expect(await client.ask("CONFIG", "GET", "port")).toBe("*2\r\n$4\r\nport\r\n$1\r\n0\r\n");
  });
});
