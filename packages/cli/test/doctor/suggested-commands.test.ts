import { expect, it } from "vitest";
import type { ConnectionFlags } from "../../src/connection/connection-options.ts";
import type { Finding } from "../../src/doctor/diagnosis.ts";
import { withWorkingCommand, type ClusterFolder } from "../../src/doctor/examine-cluster.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

const LOGIN = { cacert: "ca.pem", user: "admin", loginPasswordFile: "my secret" };
const FOLDER: ClusterFolder = {
  machines: [
    { name: "a", address: "10.0.0.1", hosts: [], region: "main", shard: 0, isFounder: true },
  ],
  backups: "/backups",
  filledIn: ["host", ...Object.keys(LOGIN)],
};

interface Situation extends Partial<Finding> {
  readonly given?: Partial<ConnectionFlags>;
  readonly folder?: ClusterFolder;
  readonly environment?: Record<string, string>;
}

function suggested(command: string, situation: Situation = {}): string | null {
  const { given, folder = null, environment = {}, ...more } = situation;
  const flags = { host: "10.0.0.1", timeout: 1, json: false, ...given };
  const members = [
    { name: "a", flags },
    { name: "b", flags: { ...flags, host: "10.0.0.2" } },
  ];
  const world = Object.assign(new FakeWorld(), { environment });
  const finding = { node: null, check: "", symptom: "", cause: null, command, ...more };
  return withWorkingCommand({ state: "error", ...finding }, { world, folder, flags, members })
    .command;
}

it("ferrite doctor adds its own connection options to each suggested ferrite command that connects to a node", () => {
  const given = { port: 7000 };
  expect(suggested("ferrite user set a '&*' && ferrite user passwd a   # note", { given })).toBe(
    "ferrite user set a '&*' --host 10.0.0.1 --port 7000 && ferrite user passwd a --host 10.0.0.1 --port 7000   # note",
  );
  expect(suggested("ferrite status", { given: { host: "127.0.0.1" } })).toBe("ferrite status");
  for (const local of ["ferrite certs crl", "ferrite start --port 1"])
    expect(suggested(local, { given })).toBe(local);
  expect(suggested("ferrite doctor --host OTHER", { given: LOGIN })).toBe(
    "ferrite doctor --host OTHER --user admin --login-password-file 'my secret' --cacert ca.pem",
  );
});

it("a suggested command omits the connection options stored in the cluster folder that `ferrite init` created, unless the host is not in that cluster", () => {
  expect(suggested("ferrite status", { given: LOGIN, folder: FOLDER })).toBe(
    "ferrite status --host a",
  );
  expect(suggested("ferrite status", { given: { ...LOGIN, port: 7380 }, folder: FOLDER })).toBe(
    "ferrite status --host a --port 7380",
  );
  const given = { ...LOGIN, host: "10.0.0.9", port: 6380 };
  expect(suggested("ferrite status", { given, folder: FOLDER })).toContain("--user admin");
  const renewal = { folder: FOLDER, node: "a", check: "certificate-peers" };
  expect(suggested("ferrite certs renew /etc/ferrite/peer-cert.pem", renewal)).toMatch(
    /^ferrite certs renew a --out peer-certs && ferrite init {3}# then copy/,
  );
});

it("the suggested `backup verify` uses the backup location from `ferrite init`, and commands that cannot work in the current setup are not suggested", () => {
  const backups = { state: "manual", check: "backups", node: "a" } as const;
  const ofOldNode = "ferrite backup verify FILE";
  expect(suggested(ofOldNode, { ...backups, folder: FOLDER })).toBe(
    "ferrite backup verify /backups/main/ --key-file /etc/ferrite/backup.key   # as root on a",
  );
  expect(suggested(ofOldNode, { ...backups, folder: { ...FOLDER, backups: "s3://b/p" } })).toMatch(
    /^ferrite backup verify s3:\/\/b\/p\/main\/ --key-file secrets\/backup.key /,
  );
  expect(suggested(ofOldNode, backups)).toBeNull();
  const drills = { state: "manual", check: "drills", given: { host: "127.0.0.1" } } as const;
  expect(suggested("ferrite drill rotate-certs", drills)).toBeNull();
});

it("a suggested redis-cli command gets the host and port of each affected node", () => {
  const to = (host: number, words: string): string =>
    `redis-cli -h 10.0.0.${host} -p 6379 ${words}`;
  expect(suggested("redis-cli ferrite.state check")).toBe(to(1, "ferrite.state check"));
  expect(suggested("redis-cli info", { node: "b" })).toBe(to(2, "info"));
  expect(suggested("redis-cli info", { on: ["a", "b"] })).toBe(
    `${to(1, "info")} && ${to(2, "info")}`,
  );
  const clusterWide = "config set maxdisk 1gb";
  expect(suggested(`redis-cli ${clusterWide}`, { node: "b" })).toBe(to(1, clusterWide));
  expect(suggested("dmesg   # errors", { node: "b" })).toBe("dmesg   # on the node's host; errors");
});

it("a suggested redis-cli command reads the password from its file, its variable or a prompt, and never contains the password", () => {
  const command = "redis-cli -h 10.0.0.1 -p 6380 --tls --cacert ca.pem --user admin";
  const info = (loginPasswordFile: string | undefined): string | null =>
    suggested("redis-cli info", {
      given: { cacert: "ca.pem", user: "admin", ...(loginPasswordFile && { loginPasswordFile }) },
      environment: { FERRITE_PASSWORD: "made-up" },
    });
  expect(info("my secret")).toBe(`REDISCLI_AUTH=$(cat 'my secret') ${command} info`);
  expect(info(undefined)).toBe(`REDISCLI_AUTH=$FERRITE_PASSWORD ${command} info`);
  for (const pipe of ["-", "/dev/fd/63"]) expect(info(pipe)).toBe(`${command} --askpass info`);
});
