/** What `ferrite doctor`, `ferrite status` and `/readyz` report about members that run but cannot be queried as usual. */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ensureDevelopmentCertificates } from "@ferrite/cli";
import { expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, until } from "./harness/cluster.ts";
import { freePorts } from "./harness/free-ports.ts";
import { runProgram, type ProgramResult } from "./harness/program.ts";

const RECOVERY = "ferrite recover --from-survivor";
const PASSWORD = "a-long-password-of-the-default-user";

function ferrite(words: readonly (string | number)[], password = ""): Promise<ProgramResult> {
  const environment = { FERRITE_PASSWORD: password };
  return runProgram(process.execPath, [FERRITE, ...words.map(String)], { environment });
}

async function readyz(cluster: TestCluster, index: number): Promise<string> {
  // A node that is starting or restarting refuses or drops the connection, so callers poll.
  const response = await fetch(`http://127.0.0.1:${cluster.nodes[index].httpPort}/readyz`).catch(
    () => null,
  );
  return (await response?.text().catch(() => null)) ?? "";
}

function configFile(cluster: TestCluster, index: number): string {
  const file = join(cluster.directory, `${index}.conf`);
  const settings = cluster.flags(index).filter((word) => word !== "--set");
  writeFileSync(file, settings.map((pair) => pair.replace("=", " ")).join("\n"));
  return file;
}

it.each([
  ["an older copy of their disk", ""],
  ["an older copy of their disk", PASSWORD],
  ["an empty disk", ""],
])(
  "two of three nodes with %s are reported with the recovery (password %j)",
  async (disk, password) => {
    const cluster = await TestCluster.start({
      settings: password === "" ? {} : { requirepass: password },
    });
    onTestFinished(() => cluster.close());
    const [survivor, ...lost] = cluster.nodes;
    const isEmpty = disk === "an empty disk";
    const tokens = (): string[] => {
      const text = readFileSync(join(survivor.dataDir, "disk-history.json"), "utf8");
      return (JSON.parse(text) as { seen: { token: string }[] }).seen.map(({ token }) => token);
    };
    const endLost = () => Promise.all(lost.map(({ index }) => cluster.end(index, "SIGKILL")));
    if (!isEmpty) {
      await until("the first starts are known", () => tokens().length === 2);
      const first = tokens();
      await endLost();
      for (const { index, dataDir } of lost) {
        cpSync(dataDir, `${dataDir}.copy`, { recursive: true });
        cluster.spawn(index);
      }
      await until(
        "the second starts are known",
        () => !tokens().some((one) => first.includes(one)),
      );
    }
    await endLost();
    for (const { index, dataDir } of lost) {
      rmSync(dataDir, { recursive: true });
      if (!isEmpty) renameSync(`${dataDir}.copy`, dataDir);
      cluster.spawn(index);
    }

    for (const { index } of cluster.nodes) {
      const reason = isEmpty && index > 0 ? RECOVERY : "adds them again: node2, node3. ";
      await until(`the reason of node ${index}`, async () =>
        (await readyz(cluster, index)).includes(reason),
      );
      expect(await readyz(cluster, index)).toContain(RECOVERY);
    }
    const ofSurvivor = await ferrite(["doctor", "--port", survivor.port], password);
    expect(ofSurvivor.exitCode).toBe(1);
    // Once its users may be stale, the survivor refuses the login, and only its file leads to the reason.
    expect(ofSurvivor.output).toMatch(
      password !== "" && ofSurvivor.output.includes("cannot authenticate clients")
        ? /run: .* doctor --config FILE/
        : /added again: node2, node3\n.*\n.* recover --from-survivor .* newest disk: node1$/m,
    );
    expect(ofSurvivor.output).not.toMatch(/systemctl start|is down/);
    for (const index of [0, 1]) {
      const ofFile = await ferrite(["doctor", "--config", configFile(cluster, index)]);
      expect(ofFile).toMatchObject({ exitCode: 1, output: expect.stringContaining(RECOVERY) });
    }
    if (!isEmpty) {
      const { output } = await ferrite(["doctor", "--port", lost[0].port], password);
      expect(output).toContain(password === "" ? "recover --from-survivor" : "--config FILE");
      expect(output).not.toContain("systemctl start");
    }
    if (password === "") {
      const { output } = await ferrite(["status", "--port", survivor.port]);
      expect(output).toContain("runs with a new node ID");
    }
  },
);

it("through a plaintext port, members that announce their TLS port count as healthy until they stop", async () => {
  const cluster = await TestCluster.prepare();
  onTestFinished(() => cluster.close());
  const certificates = await ensureDevelopmentCertificates({
    directory: join(cluster.directory, "certs"),
    nodeNames: cluster.nodes.map(({ name }) => name),
  });
  const tlsPorts = await freePorts(3);
  for (const { index, name } of cluster.nodes) {
    const { certFile, keyFile } = certificates.get(name)!;
    cluster.spawn(index, {
      "node-address": "127.0.0.1",
      "tls-port": String(tlsPorts[index]),
      "tls-cert-file": certFile,
      "tls-key-file": keyFile,
    });
  }
  for (const { index } of cluster.nodes) await cluster.ready(index);
  await cluster.newestLevel();
  const leader = await cluster.leader();
  const [follower, other] = [1, 2].map((step) => cluster.nodes[(leader + step) % 3]);
  const to = ["--port", follower.port, "--timeout", 60_000];

  const status = await ferrite(["status", "--json", ...to]);
  expect(JSON.parse(status.output)).toMatchObject({
    healthy: true,
    leader: cluster.nodes[leader].name,
    warnings: Array(2).fill(expect.stringContaining("needs TLS")),
  });
  const { output } = await ferrite(["doctor", ...to]);
  expect(output).toContain(`warning answer  ${other.name} is running, but was not checked`);
  expect(output).toContain(`doctor --host 127.0.0.1 --port ${tlsPorts[other.index]} --cacert`);
  expect(output).not.toMatch(/loopback address|firewall/);
  const ofFile = await ferrite(["doctor", "--config", configFile(cluster, follower.index)]);
  expect(ofFile.output).toContain("this node is running as process");

  await cluster.end(other.index, "SIGKILL");
  expect(await ferrite(["status", ...to])).toMatchObject({
    exitCode: 1,
    output: expect.stringContaining("connection refused"),
  });
});
