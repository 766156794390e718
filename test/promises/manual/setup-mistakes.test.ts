/**
 * Tests how `ferrite member add` and `ferrite doctor` report mistakes in a setup. servers.sh simulates the servers with network
 * namespaces.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { NO_METADATA_LOOKUP } from "../../child-environment.ts";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { pathWithFerrite } from "../ferrite-command.ts";
import { canHaveMachine, Machine } from "./machine.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const TIMEOUT_MS = 300_000;

/**
 * Starts a cluster of two nodes, and defines the shell function `start NAME ADDRESS [OPTION...]`, which runs a node from the folder
 * that `ferrite init` created for it.
 */
const SETUP = `${ROOT}/test/promises/manual/servers.sh create 10.0.0.{1,2} 10.1.0.{1,2,3}
  ferrite init a=10.0.0.1 b=10.0.0.2 && ferrite init w1=10.1.0.1,region=west w2=10.1.0.2,region=west
  start() {
    nsenter "--net=/run/netns/$2" ferrite start --config "$1/ferrite.conf" --dir "$PWD/data/$1" "\${@:3}" >> "$1.log" 2>&1 &
  }
  stop() {
    ip netns pids "$1" | xargs -r kill -KILL
    for _ in {1..100}; do [ -n "$(ip netns pids "$1")" ] || break; sleep 0.1; done
  }
  start a 10.0.0.1 --maxmemory 4000gb --auth-throttle no --acl-new-commands allow
  start b 10.0.0.2 --maxmemory 4000gb --auth-throttle no --acl-new-commands allow --proto-max-bulk-len 2mb
  for _ in {1..60}; do ferrite status && break; sleep 1; done
  ferrite status`;

interface Finding {
  readonly node: string | null;
  readonly check: string;
  readonly state: string;
  readonly symptom: string;
  readonly cause: string | null;
  readonly command: string | null;
}

describe.skipIf(!canHaveMachine())("A cluster with TLS and users", { timeout: TIMEOUT_MS }, () => {
  let programs = "";
  let machine: Machine;

  async function shell(command: string): Promise<{ exitCode: number; text: string }> {
    const { exitCode, output, errorOutput } = await machine.run(command, TIMEOUT_MS);
    return { exitCode, text: output + errorOutput };
  }

  async function succeeds(command: string): Promise<string> {
    const { exitCode, text } = await shell(command);
    expect(exitCode, `${command}\n${text}`).toBe(0);
    return text;
  }

  async function fails(command: string): Promise<string> {
    const { exitCode, text } = await shell(command);
    expect(exitCode, `${command}\n${text}`).toBe(1);
    expect(text).not.toContain(": done");
    return text.trimEnd().split("\n").at(-1)!;
  }

  async function doctor(options = ""): Promise<Finding[]> {
    const { output } = await machine.run(`ferrite doctor --json ${options}`, TIMEOUT_MS);
    return (JSON.parse(output) as { results: Finding[] }).results.filter(
      ({ state }) => state !== "good",
    );
  }

  beforeAll(async () => {
    programs = mkdtempSync(join(tmpdir(), "ferrite-mistakes-"));
    const PATH = pathWithFerrite(programs, FERRITE);
    machine = new Machine(ROOT, { ...NO_METADATA_LOOKUP, PATH, HOME: "/srv/reader" });
    await succeeds(SETUP);
  }, TIMEOUT_MS);

  afterAll(async () => {
    await machine.close();
    rmSync(programs, { recursive: true });
  });

  /**
   * Runs the commands that `ferrite doctor` suggests for the given checks, verifies that they fix the findings, and returns the
   * commands.
   */
  async function followAdvice(options: string, checks: readonly string[]): Promise<string[]> {
    const password = (await succeeds("cat ~/secrets/admin.password")).trim();
    const found = (await doctor(options)).filter(({ check }) => checks.includes(check));
    expect(new Set(found.map(({ check }) => check))).toEqual(new Set(checks));
    const commands = [...new Set(found.map(({ command }) => command!))];
    for (const command of commands) {
      expect(command).not.toContain(password);
      expect(await succeeds(command)).not.toMatch(/ERR|NOAUTH|WRONGPASS|NOPERM/);
    }
    const left = (await doctor(options)).filter(({ state }) => state !== "manual");
    expect(left.filter(({ check }) => checks.includes(check))).toEqual([]);
    return commands;
  }

  it("is repaired by the commands that `ferrite doctor` suggests when run in the folder of `ferrite init`", async () => {
    await succeeds("ferrite user delete rescue");
    const checks = ["users-administrators", "users-applications", "brakes", "new-commands"];
    const commands = await followAdvice("--security", checks);
    expect(commands).toContain("ferrite user list --host a");
    expect(commands.filter((command) => command.includes("acl-new-commands"))).toHaveLength(1);
  });

  it("is repaired by the commands that `ferrite doctor` suggests when run in another folder", async () => {
    await succeeds("export FERRITE_PASSWORD=$(cat secrets/admin.password); cd certs");
    const login =
      "--user admin --cacert ca.pem --cert client-admin/cert.pem --key client-admin/key.pem";
    await followAdvice(`--host 10.0.0.2 ${login}`, ["memory", "settings-alike"]);
    await succeeds("unset FERRITE_PASSWORD; cd");
  });

  it("reports why a new node cannot join or be reached, and adds the node once its address is fixed", async () => {
    const add = "ferrite member add w1 w2 --learner --wait-timeout 60";
    expect(await fails(`${add} --wait-timeout 2`)).toContain(
      "w1: it has not contacted the cluster",
    );

    await succeeds(`start w1 10.1.0.1 --node-address ""`);
    await expect
      .poll(() => fails(add), { timeout: TIMEOUT_MS })
      .toContain("it announces the loopback address 127.0.0.1:16379");
    expect(await succeeds("ferrite member list")).not.toMatch(/^w1 /m);

    await succeeds("stop 10.1.0.1; start w1 10.1.0.1; start w2 10.1.0.2 --peer-bind 127.0.0.1");
    const { exitCode, text } = await shell(add);
    expect([exitCode, text.match(/add w.: done/g)]).toEqual([1, ["add w1: done"]]);
    expect(text).toMatch(/w2 is a member, but .* cannot connect to it at 10\.1\.0\.2:16379 /);
  });

  it("gets no advice from `ferrite doctor` to start a member that is running but unreachable", async () => {
    await succeeds(`stop 10.1.0.2; start w2 10.1.0.2 --node-address ""`);
    await expect
      .poll(async () => (await doctor()).filter(({ state }) => state === "error"), {
        timeout: 60_000,
      })
      .toMatchObject([
        {
          symptom: "w2 is running, but has no link to the cluster",
          cause: expect.stringContaining("loopback address 127.0.0.1:16379"),
        },
      ]);
    await succeeds("stop 10.1.0.2");
    expect((await doctor()).find(({ check }) => check === "answer")?.command).toContain(
      "systemctl start",
    );
    await succeeds("start w2 10.1.0.2");
    expect(await succeeds("ferrite member add w1 w2 --learner")).toContain("add w2: done");
  });

  it("gets a report from `ferrite doctor` if a standby node's certificate does not cover that node's address", async () => {
    const uncovered = async (options = ""): Promise<Finding[]> =>
      (await doctor(options)).filter(({ check }) => check === "certificate-address");
    const expected = [{ symptom: expect.stringContaining("of w1 does not cover 10.1.0.1") }];
    // The second certificate does not even cover the node's name, so the doctor cannot connect.
    for (const name of ["w1", "unrelated"]) {
      await succeeds(
        `ferrite certs node ${name} --host cache.example.org --force && cp certs/${name}/{cert,key}.pem w1/`,
      );
      expect(await uncovered("--config w1/ferrite.conf")).toMatchObject(expected);
      await expect
        .poll(
          async () =>
            (await uncovered()).filter(
              ({ command }) => command!.includes("unrelated") === (name !== "w1"),
            ),
          { timeout: 60_000 },
        )
        .toMatchObject(expected);
    }
    const [{ command }] = await uncovered();
    expect(command).toContain("--host cache.example.org");
    await succeeds(command!);
    await expect.poll(() => uncovered(), { timeout: 60_000 }).toEqual([]);
  });

  it("reports that the certificate of a new node is refused", async () => {
    // The first machine of a folder would found a cluster instead of joining one.
    await succeeds(`mkdir other && (cd other && ferrite init first=10.1.0.9 && ferrite init w3=10.1.0.3)
      cp w1/seeds other/w3/
      for file in peer-ca.pem peer-ca.crl; do cat w1/$file >> other/w3/$file; done
      start other/w3 10.1.0.3 --seeds-file other/w3/seeds`);
    expect(await fails("ferrite member add w3 --learner --wait-timeout 40")).toMatch(
      /w3: it connects from 10\.1\.0\.3, but its certificate is refused/,
    );
  });
});
