/**
 * Runs real nodes with the environment variables that two Helm releases would give them. Each release has two shards of two pods.
 * Free loopback ports replace the pods' addresses and DNS names, and local files replace the volumes.
 */
import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ensureDevelopmentCertificates } from "@ferrite/cli";
import { expect, onTestFinished, test } from "vitest";
import { CHILD_ENVIRONMENT } from "../../child-environment.ts";
import { ENDS_WITH_PARENT, FERRITE, until } from "../../e2e/harness/cluster.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { runProgram } from "../../e2e/harness/program.ts";
import { RespClient, RespError } from "../../e2e/harness/resp-client.ts";
import { canNotRun, environmentOf, renderRelease } from "./programs.ts";

const COMMON =
  "shards=2,replicas=2,foundingMembers=2,auth.existingSecret=auth,tls.existingSecret=tls";
const EAST = ["ferrite-0", "ferrite-1", "ferrite-s1-0", "ferrite-s1-1"];
const WEST = EAST.map((name) => name.replace("ferrite", "ferrite-west"));
const PODS = [...EAST, ...WEST];
const PORTS = ["PORT", "TLS_PORT", "PEER_PORT", "HTTP_PORT"] as const;
const WAIT = { timeout: 120_000, interval: 250 };

const regionValues = (region: string, other: string): string =>
  `region=${region},join=ferrite,otherRegions[0].name=${other},otherRegions[0].domain=other.local,otherRegions[0].cidr=10.0.0.0/8`;

test.skipIf(canNotRun)(
  "a standby Helm release waits to be added, is promoted, and then takes the former primary release as its standby",
  { timeout: 600_000 },
  async () => {
    const directory = mkdtempSync(join(tmpdir(), "ferrite-releases-"));
    const certificates = await ensureDevelopmentCertificates({ directory, nodeNames: PODS });
    const ports = await freePorts(PODS.length * PORTS.length);
    const portOf = (pod: string, kind: (typeof PORTS)[number]): number =>
      ports[PODS.indexOf(pod) * PORTS.length + PORTS.indexOf(kind)];
    const peerOf = (pod: string): string => `127.0.0.1:${portOf(pod, "PEER_PORT")}`;
    const resolve = (names: string): string =>
      names
        .replaceAll(/([\w-]+)\.[\w-]+-nodes:16379/g, (_, pod: string) => peerOf(pod))
        .replaceAll(/([\w-]+)-nodes[\w.]*:16379/g, (_, set: string) =>
          [0, 1].map((ordinal) => peerOf(`${set}-${ordinal}`)).join(","),
        );
    const pods = new Map<
      string,
      { env: Record<string, string>; child: ChildProcess; log: string }
    >();

    const install = (release: string, ...values: readonly string[]): void => {
      const sets = renderRelease(release, COMMON, ...values).filter(
        ({ kind }) => kind === "StatefulSet",
      );
      for (const set of sets) {
        for (const name of [0, 1].map((ordinal) => `${set.metadata.name}-${ordinal}`)) {
          const rendered = Object.entries(environmentOf(set, name, "127.0.0.1"));
          const { certFile, keyFile, caFile } = certificates.get(name)!;
          const env = {
            ...Object.fromEntries(rendered.map(([key, value]) => [key, resolve(value)])),
            ...Object.fromEntries(
              PORTS.map((kind) => [`FERRITE_${kind}`, `${portOf(name, kind)}`]),
            ),
            FERRITE_CLIENT_ANNOUNCE: `127.0.0.1:${portOf(name, "PORT")}`,
            FERRITE_DIR: join(directory, "data", name),
            FERRITE_FOUNDED_FILE: join(directory, `${name}.founded`),
            FERRITE_TLS_CERT_FILE: certFile,
            FERRITE_TLS_KEY_FILE: keyFile,
            FERRITE_TLS_CA_CERT_FILE: caFile,
            // A long election timeout, no gossip and cheap password hashes keep the test stable on a busy machine.
            FERRITE_ELECTION_TIMEOUT_MS: "2000",
            FERRITE_GOSSIP_PORT: "no",
            FERRITE_PASSWORD_HASH_ITERATIONS: "1000",
          };
          const child = spawn(process.execPath, [...ENDS_WITH_PARENT, FERRITE, "start"], {
            cwd: directory,
            stdio: ["ignore", "pipe", "pipe", "ipc"],
            env: { ...CHILD_ENVIRONMENT, ...env },
          });
          const pod = { env, child, log: "" };
          for (const stream of [child.stdout, child.stderr])
            stream!.on("data", (bytes: Buffer) => (pod.log += bytes.toString()));
          pods.set(name, pod);
        }
      }
    };
    const kill = async (names: Iterable<string>): Promise<void> => {
      for (const name of names) {
        const { child } = pods.get(name)!;
        if (child.kill("SIGKILL")) await once(child, "exit");
      }
    };
    onTestFinished(async () => {
      await kill(pods.keys());
      rmSync(directory, { recursive: true });
    });
    const probe = (pod: string, path: string): Promise<number> =>
      fetch(`http://127.0.0.1:${portOf(pod, "HTTP_PORT")}/${path}`).then(
        ({ status }) => status,
        () => 0,
      );
    const ready = async (names: readonly string[]): Promise<void> => {
      for (const pod of names) {
        await until(`${pod} is ready`, async () => (await probe(pod, "readyz")) === 200).catch(
          (cause: Error) => {
            throw new Error(pods.get(pod)!.log.slice(-2000), { cause });
          },
        );
      }
    };
    /** Runs `ferrite` with the pod's environment, as `kubectl exec` would. */
    const exec = async (pod: string, ...words: readonly string[]): Promise<string> => {
      const environment = pods.get(pod)!.env;
      const result = await runProgram(process.execPath, [FERRITE, ...words], { environment });
      expect(result.exitCode, result.errorOutput).toBe(0);
      return result.output;
    };
    const call = async (pod: string, ...words: readonly string[]): Promise<unknown> => {
      const client = await RespClient.connect(portOf(pod, "PORT"));
      try {
        await client.call("AUTH", pods.get(pod)!.env["FERRITE_PASSWORD"]);
        return await client.call(...words);
      } finally {
        client.close();
      }
    };
    const expectWaiting = async (names: readonly string[], reason: string): Promise<void> => {
      for (const pod of names) {
        await until(`${pod} waits`, () => pods.get(pod)!.log.includes(reason));
        await expect
          .poll(
            () => Promise.all(["startupz", "livez", "readyz"].map((path) => probe(pod, path))),
            WAIT,
          )
          .toEqual([200, 200, 503]);
      }
    };
    const invite = async (names: readonly string[], hosts: readonly string[]): Promise<void> => {
      await expectWaiting(names, "Asking to join");
      for (const [at, pod] of names.entries()) {
        const words = ["FERRITE.MEMBER", "ADD", pod, "LEARNER", "WAIT", "100000"];
        expect(await call(hosts[at], ...words)).not.toBeInstanceOf(RespError);
      }
      await ready(names);
    };

    install("ferrite-west", regionValues("west", "ferrite"));
    await expectWaiting(WEST, "Looking for a cluster to join");
    install("ferrite");
    await ready(EAST);
    await until("the slots are divided", async () => {
      return (await call(EAST[2], "SET", "foo", "in the second shard")) === "OK";
    });
    await kill(EAST);
    install("ferrite", regionValues("east", "ferrite-west"));
    await ready(EAST);
    await invite(WEST, EAST);
    await expect
      .poll(() => call(EAST[0], "FERRITE.SHARD", "LIST").then(JSON.stringify), WAIT)
      .toContain(WEST[3]);
    await expect
      .poll(() => call(WEST[0], "FERRITE.SHARD", "LIST").then(JSON.stringify), WAIT)
      .toContain(WEST[3]);

    const status = (await call(WEST[0], "FERRITE.STATUS")) as readonly string[];
    const clusterId = status[status.indexOf("cluster_id") + 1];
    await kill(EAST);
    expect(
      await exec(WEST[0], "standby", "promote", "--yes-i-give-up-the-other-members", clusterId),
    ).toContain(`with the voters ${WEST.join(", ")}`);

    await kill(WEST);
    for (const pod of EAST) rmSync(join(directory, "data", pod), { recursive: true });
    install("ferrite", regionValues("east", "ferrite-west"));
    await expectWaiting(EAST, "has been in a cluster, so it waits to join that one");
    install("ferrite-west", regionValues("west", "ferrite"));
    await ready(WEST);
    await invite(EAST, WEST);
    await expect.poll(() => call(EAST[2], "GET", "foo"), WAIT).toBe("in the second shard");
  },
);
