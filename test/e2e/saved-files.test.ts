/** A node whose files were all saved by Windows editors and shells starts, serves, and reopens its data. */
import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createAuthority, issueClientCertificate, issueNodeCertificate } from "@ferrite/cli";
import { afterAll, beforeAll, expect, it } from "vitest";
import { FERRITE, TestCluster } from "./harness/cluster.ts";
import { freePorts } from "./harness/free-ports.ts";
import { runProgram, type ProgramResult } from "./harness/program.ts";

const PASSWORD = "schönes-geheimnis";
let cluster: TestCluster;
let tlsPort = "";

beforeAll(async () => {
  cluster = await TestCluster.prepare({ nodes: 1 });
  tlsPort = String((await freePorts(1))[0]);
});
afterAll(async () => await cluster.close());

const path = (name: string): string => join(cluster.directory, name);

/** Saves a file as `>` does in Windows PowerShell: UTF-16 with a byte order mark. */
function fromPowerShell(name: string, text: string): string {
  const lines = text.replaceAll("\n", "\r\n");
  writeFileSync(path(name), `\ufeff${lines}`, { encoding: "utf16le", mode: 0o600 });
  return path(name);
}

/** Saves a file as Notepad does: UTF-8 with a byte order mark. */
function fromNotepad(name: string, text: string): string {
  const lines = text.replaceAll("\n", "\r\n");
  writeFileSync(path(name), `\ufeff${lines}`, { mode: 0o600 });
  return path(name);
}

/** Converts a certificate to OpenSSL's TRUSTED CERTIFICATE format. */
function trusted(pem: string): string {
  return execFileSync("openssl", ["x509", "-trustout"], { input: pem, encoding: "utf8" });
}

async function writeSettings(): Promise<Record<string, string>> {
  const [authority, other] = [await createAuthority(), await createAuthority()];
  const node = await issueNodeCertificate(authority, { name: "node1" });
  const client = await issueClientCertificate(authority, { name: "ops" });
  fromPowerShell("client.crt", `0 s:CN = ops\n${client.certificatePem}`);
  fromPowerShell("client.key", client.privateKeyPem);
  fromPowerShell("password", `${PASSWORD}\n`);
  fromPowerShell("root.crt", authority.certificatePem);
  const settings = {
    "tls-port": tlsPort,
    "tls-cert-file": fromPowerShell("node.crt", `0 s:CN = node1\n${node.certificatePem}`),
    "tls-key-file": fromNotepad("node.key", `Key of node1\n${node.privateKeyPem}`),
    "tls-ca-cert-file": fromNotepad(
      "ca.crt",
      other.certificatePem + trusted(authority.certificatePem),
    ),
    "audit-key-file": fromNotepad("audit.key", `${randomBytes(32).toString("hex")}\n`),
    "at-rest-encryption": "yes",
    "at-rest-key-file": path("kek"),
    aclfile: fromPowerShell(
      "users.acl",
      "user default on nopass ~* &* +@all\nuser jörg off ~schön:* +get\n",
    ),
  };
  writeFileSync(path("kek"), randomBytes(32).toString("hex"), { mode: 0o600 });
  return settings;
}

function ferrite(...words: readonly string[]): Promise<ProgramResult> {
  return runProgram(process.execPath, [FERRITE, ...words]);
}

it("a node works with certificate, key and ACL files saved on Windows, and still decrypts its data after Notepad has re-saved the encryption key", async () => {
  const settings = await writeSettings();
  cluster.spawn(0, settings);
  await cluster.ready(0);
  await cluster.says(0, "TRUSTED CERTIFICATE");
  expect(await cluster.call(0, "SET", "greeting", "hello")).toBe("OK");

  const tls = ["--port", tlsPort, "--cacert", path("root.crt")];
  const own = ["--cert", path("client.crt"), "--key", path("client.key")];
  const change = ["user", "passwd", "jörg", "--password-file", path("password"), ...tls, ...own];
  expect(await ferrite(...change)).toMatchObject({ exitCode: 0, errorOutput: "" });
  expect(await cluster.call(0, "ACL", "SETUSER", "jörg", "on", "+ping")).toBe("OK");
  expect(await cluster.call(0, "AUTH", "jörg", PASSWORD)).toBe("OK");

  await cluster.end(0, "SIGTERM");
  fromNotepad("kek", `${readFileSync(path("kek"), "utf8")}\n`);
  cluster.spawn(0, settings);
  await cluster.ready(0);
  expect(await cluster.call(0, "GET", "greeting")).toBe("hello");
});
