import { X509Certificate } from "node:crypto";
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { verifyPassword } from "@ferrite/acl";
import { parseConfig, readConfigFile } from "@ferrite/node/config";
import { Command } from "commander";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { withConnection } from "../../src/connection/connection-options.ts";
import { useClusterFolder } from "../../src/init/cluster-connection.ts";
import { nodeUnit } from "../../src/init/machine-files.ts";
import { run } from "../../src/program.ts";
import { hostFacts } from "../../src/start/given-settings.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

const THREE = ["a=10.0.0.1", "b=10.0.0.2,cache.example.org", "c=[fd00::3]"];

let folder = "";
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), "ferrite-init-"))));
afterEach(() => rmSync(folder, { recursive: true }));

function newWorld() {
  return Object.assign(new FakeWorld(), { workingDirectory: folder });
}

async function ferrite(...words: string[]) {
  const world = newWorld();
  const status = await run(words, world);
  return { status, output: world.printed.join("\n"), errors: world.errors };
}

async function init(...words: string[]) {
  const { status, output, errors } = await ferrite("init", ...words);
  expect({ status, errors }).toEqual({ status: 0, errors: "" });
  return output;
}

const read = (path: string) => readFileSync(join(folder, path), "utf8");

function allFiles() {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" });
  const files = paths.filter((path) => statSync(join(folder, path)).isFile());
  return Object.fromEntries(files.map((path) => [path, read(path)]));
}

function configOf(name: string) {
  const file = readConfigFile(join(folder, name, "ferrite.conf"));
  return parseConfig({ file }, hostFacts(newWorld())).config;
}

describe("ferrite init", () => {
  it("writes a configuration that passes the security checks, and puts each machine's addresses in its configuration and certificate", async () => {
    await init(...THREE);
    const doctor = await ferrite("doctor", "--security", "--strict", "--config", "c/ferrite.conf");
    expect(doctor.output).toContain("0 errors, 0 warnings");
    expect(configOf("c")).toMatchObject({
      peerAnnounce: "[fd00::3]:16379",
      clientAnnounce: "[fd00::3]:6380",
      expectedMembers: ["a", "b", "c"],
    });
    const certificate = new X509Certificate(read("b/cert.pem"));
    expect(certificate.checkIP("10.0.0.2")).toBeDefined();
    expect(certificate.checkHost("cache.example.org")).toBeDefined();
  });

  it("makes secret files readable only by their owner, and gives the machines only a hash of the admin password", async () => {
    const output = await init(...THREE);
    const password = read("secrets/admin.password").trim();
    const files = allFiles();
    expect(Object.keys(files).filter((path) => files[path].includes(password))).toEqual([
      "secrets/admin.password",
    ]);
    expect(output).not.toContain(password);
    const [, hash] = /^user admin on #(\S+)/m.exec(read("a/ferrite.conf"))!;
    expect(await verifyPassword(Buffer.from(password), hash)).toBe(true);
    const open = Object.keys(files).filter(
      (path) => (statSync(join(folder, path)).mode & 0o77) !== 0,
    );
    expect(open.filter((path) => !/(?:cert|ca)\.pem$|\.crl$|ca-index\.json$/.test(path))).toEqual(
      [],
    );
    expect(
      Object.values(files).filter((text) => text === files["peer-certs/ca-key.pem"]),
    ).toHaveLength(1);
  });

  it("adds machines, and changes no existing file except the seed lists, the CA index files and ferrite-cluster.json", async () => {
    await init(...THREE);
    appendFileSync(join(folder, "a/ferrite.conf"), "maxmemory 1gb\n");
    rmSync(join(folder, "secrets/rescue.password"));
    const before = allFiles();
    const output = await init(
      THREE[0],
      "d=10.0.0.4",
      "w1=10.1.0.1,region=west",
      "w2=10.1.0.2,region=west",
    );
    const changed = Object.keys(before).filter((path) => read(path) !== before[path]);
    expect(changed.toSorted()).toEqual([
      "a/seeds",
      "b/seeds",
      "c/seeds",
      "certs/ca-index.json",
      "ferrite-cluster.json",
      "peer-certs/ca-index.json",
    ]);
    expect(output).toContain("ferrite member add d\n  ferrite member add w1 w2 --learner\n");
    expect(configOf("w1")).toMatchObject({ region: "west", expectedMembers: null });
    expect(configOf("d")).toMatchObject({ region: "main", expectedMembers: null });
    const archivers = ["a", "b", "c", "d", "w1", "w2"].filter((name) =>
      read(`${name}/install.sh`).includes("enable ferrite-backup"),
    );
    expect(archivers).toEqual(["c", "w1"]);
  });

  it("adds a shard with separate initial members, and leaves the archiver as it is", async () => {
    await init(...THREE, "--backups", "s3://bucket/shop/");
    expect(read("c/ferrite-backup.service")).toContain("s3://bucket/shop/main/ --archive");
    const output = await init(
      "d=10.0.0.4,shard=1",
      "e=10.0.0.5,shard=1",
      "w=10.1.0.1,shard=1,region=west",
    );
    expect(configOf("d")).toMatchObject({ shardId: 1, expectedMembers: ["d", "e"] });
    expect(read("d/seeds")).toBe("10.0.0.5:16379 # e\n10.1.0.1:16379 # w\n");
    expect(read("c/ferrite-backup.service")).toContain("s3://bucket/shop/main/ --archive");
    expect(output).not.toContain("scp -r c ");
    expect(output).toContain(
      "ferrite shard add 1 d e\n  ferrite member add w --learner --host d\n  ferrite shard rebalance",
    );
  });

  it("changes a machine's address only after that machine's folder has been deleted", async () => {
    await init("a=10.0.0.1", "b=10.0.0.22");
    expect((await ferrite("init", "b=10.0.0.2")).errors).toContain("delete its folder");
    writeFileSync(
      join(folder, "ferrite-cluster.json"),
      read("ferrite-cluster.json").replace(".22", ".2"),
    );
    expect((await ferrite("init")).errors).toContain("does not cover 10.0.0.2");
    rmSync(join(folder, "b"), { recursive: true });
    await init("b=10.0.0.2");
    expect(configOf("b")).toMatchObject({ nodeAddress: "10.0.0.2", expectedMembers: ["a", "b"] });
    expect(new X509Certificate(read("b/cert.pem")).checkIP("10.0.0.2")).toBeDefined();
    expect(read("a/seeds")).toBe("10.0.0.2:16379 # b\n");
  });

  it("lets a single machine found its cluster once, and installs it again when it gets seeds", async () => {
    await init("only=10.0.0.1");
    expect(configOf("only")).toMatchObject({
      seedsFile: join(folder, "only/seeds"),
      expectedMembers: ["only"],
      foundedFile: join(folder, "only/founded"),
    });
    expect(await init("b=10.0.0.2")).toContain("sh only/install.sh");
    expect(await init("c=10.0.0.3")).not.toContain("sh only/install.sh");
  });

  it("copies a renewed certificate to its machine's folder, and needs the CA's passphrase only to sign a new certificate", async () => {
    writeFileSync(join(folder, "ca.pass"), "a made-up passphrase\n", { mode: 0o600 });
    const passphrase = ["--ca-passphrase-file", join(folder, "ca.pass")];
    await init("a=10.0.0.1", ...passphrase);
    const old = read("a/cert.pem");
    expect((await ferrite("certs", "renew", "a", ...passphrase)).status).toBe(0);
    await init();
    expect(read("a/cert.pem")).not.toBe(old);
    expect((await ferrite("init", "b=10.0.0.2")).errors).toContain("is encrypted");
    expect(read("ferrite-cluster.json")).not.toContain("10.0.0.2");
  });

  it("reports a missing encryption key file instead of generating a new key", async () => {
    await init("a=10.0.0.1");
    const key = read("a/at-rest.key");
    rmSync(join(folder, "secrets/at-rest.key"));
    expect((await ferrite("init")).errors).toContain("secrets/at-rest.key is missing");
    expect(read("a/at-rest.key")).toBe(key);
  });

  it.each([
    [[], "name the machines"],
    [["a"], "is not NAME=ADDRESS"],
    [["a=10.0.0.1:6380"], "without port"],
    [["a=0.0.0.0"], "own address"],
    [["../a=10.0.0.1"], "is invalid"],
    [["secrets=10.0.0.1"], "cannot be named"],
    [["ca=10.0.0.1"], "cannot be named"],
    [["a=10.0.0.1", "A=10.0.0.2"], "conflicts with"],
    [["a=10.0.0.1", "b=10.0.0.1"], "conflicts with"],
    [["a=10.0.0.1,zone=x"], "neither region=NAME nor shard=NUMBER"],
    [["a=10.0.0.1,shard=1"], "first shard"],
    [["a=10.0.0.1", "b=10.0.0.2,shard=256"], "shard-id"],
    [Array.from({ length: 17 }, (_, n) => `n${n}=10.0.1.${n}`), "expected-members"],
    [["a=10.0.0.1", "--backups", "/mnt/my backups"], "--backups needs"],
  ])("refuses %j and writes nothing", async (words, message) => {
    const { status, errors } = await ferrite("init", ...words);
    expect(status).toBe(1);
    expect(errors).toContain(message);
    expect(readdirSync(folder)).toEqual([]);
  });

  it("refuses to run in a folder that already contains a certs folder that ferrite init did not create", async () => {
    mkdirSync(join(folder, "certs"));
    expect((await ferrite("init", "a=10.0.0.1")).errors).toContain("already has certs");
  });

  it("reports a corrupt ferrite-cluster.json without quoting the file's contents", async () => {
    writeFileSync(join(folder, "ferrite-cluster.json"), '{"token": confidential');
    expect((await ferrite("init")).errors).toBe(
      "ferrite: ferrite-cluster.json cannot be used: it is not valid JSON",
    );
  });

  it("writes the same systemd unit as deploy/systemd", () => {
    const unit = new URL("../../../../deploy/systemd/ferrite.service", import.meta.url);
    expect(nodeUnit("")).toBe(readFileSync(unit, "utf8"));
  });
});

describe("a CLI command that runs in the folder created by ferrite init", () => {
  async function optionsOf(...words: string[]) {
    const command = withConnection(new Command()).parse(words, { from: "user" });
    return (await useClusterFolder(command, newWorld())) ? command.opts() : null;
  }

  it("sends the administrator's credentials only to the cluster's machines", async () => {
    await init(...THREE);
    expect(await optionsOf("--host", "b")).toMatchObject({
      host: "10.0.0.2",
      user: "admin",
      cacert: "certs/ca.pem",
      loginPasswordFile: "secrets/admin.password",
    });
    expect(await optionsOf("--host", "b", "--user", "app")).not.toHaveProperty("loginPasswordFile");
    expect(await optionsOf("--host", "10.9.9.9")).toBeNull();
    expect(await optionsOf("--port", "6379")).toBeNull();
  });

  it("keeps the machine names and the login for another TLS port of a machine", async () => {
    await init(...THREE);
    const expected = { host: "10.0.0.2", port: 7380, user: "admin", cacert: "certs/ca.pem" };
    for (const words of ["b --port 7380", "10.0.0.2 --port 7380", "b:7380", "rediss://b:7380"])
      expect(await optionsOf("--host", ...words.split(" ")), words).toMatchObject(expected);
    for (const words of ["10.9.9.9 --port 7380", "10.9.9.9:7380", "b:6379", "redis://b:7379"])
      expect(await optionsOf("--host", ...words.split(" ")), words).toBeNull();
    expect(await optionsOf("--port", "7380")).toBeNull();
    await expect(optionsOf("--host", "b:7380", "--port", "1")).rejects.toThrow("is not the port");
  });
});
