/**
 * Tests the Helm chart with the real StatefulSet controller and scheduler. No kubelet runs, so the tests set the readiness of pods
 * themselves.
 */
import { execFile, execFileSync } from "node:child_process";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { PlantedTree } from "../planted-tree.ts";
import { ApiServer } from "./api-server.ts";
import { canNotRun, renderChart } from "./programs.ts";

const ROOT = join(import.meta.dirname, "../../..");
const CHART = "deploy/helm/ferrite";
/** The commit of release 0.1.0. */
const RELEASE = "3a89860";
const WAIT = { timeout: 60_000, interval: 100 };

interface Pod {
  readonly spec: { readonly nodeName?: string; readonly containers: [{ readonly image: string }] };
  readonly status: { readonly conditions?: readonly unknown[] };
}

let server: ApiServer;

async function list<T>(namespace: string, kind: string): Promise<readonly T[]> {
  return (await server.call<{ items: T[] }>("GET", `/api/v1/namespaces/${namespace}/${kind}`))
    .items;
}

class Release {
  readonly #namespace: string;

  constructor(namespace: string) {
    this.#namespace = namespace;
  }

  /** Installs three pods with the image tag `old`, of which ferrite-0 is down. */
  async install(root: string, ...values: readonly string[]): Promise<void> {
    await server.makeNamespace(this.#namespace);
    await this.#helm(["install"], root, ["tls.existingSecret=tls", "image.tag=old", ...values]);
    await this.expectTags("old", "old", "old");
    await this.setReady(1);
    await this.setReady(2);
  }

  upgrade(...values: readonly string[]): Promise<void> {
    return this.#helm(["upgrade", "--reuse-values"], ROOT, values);
  }

  async setReady(ordinal: number, isReady = true): Promise<void> {
    const conditions = [{ type: "Ready", status: isReady ? "True" : "False" }];
    await server.call("PATCH", `${this.#pod(ordinal)}/status`, {
      status: { phase: "Running", conditions },
    });
  }

  async deletePod(ordinal: number): Promise<void> {
    await server.call("DELETE", this.#pod(ordinal));
  }

  /**
   * Deletes the pod, but adds a finalizer that keeps it terminating and ready. This imitates a Ferrite node that is still shutting
   * down.
   */
  async beginEviction(ordinal: number): Promise<void> {
    await server.call("PATCH", this.#pod(ordinal), { metadata: { finalizers: ["test/shutdown"] } });
    await this.deletePod(ordinal);
  }

  async endEviction(ordinal: number): Promise<void> {
    await server.call("PATCH", this.#pod(ordinal), { metadata: { finalizers: null } });
  }

  async expectTags(...tags: readonly string[]): Promise<void> {
    await vi.waitFor(async () => {
      const pods = await list<Pod>(this.#namespace, "pods");
      expect(pods.map(({ spec }) => spec.containers[0].image.split(":")[1])).toEqual(tags);
    }, WAIT);
  }

  /** Waits until the controller reports that the rollout guard, an admission policy, has kept it from deleting the pod. */
  async expectRefusal(ordinal: number): Promise<void> {
    await vi.waitFor(async () => {
      const events = await list<{ message: string }>(this.#namespace, "events");
      expect(events.map(({ message }) => message).join("\n")).toMatch(
        new RegExp(`Pod ferrite-${ordinal} .*The rollout waits`),
      );
    }, WAIT);
  }

  #pod(ordinal: number): string {
    return `/api/v1/namespaces/${this.#namespace}/pods/ferrite-${ordinal}`;
  }

  #helm(command: readonly string[], root: string, values: readonly string[]): Promise<void> {
    return server.helm(
      ...command,
      "ferrite",
      join(root, CHART),
      "-n",
      this.#namespace,
      "--set",
      values.join(","),
    );
  }
}

describe.skipIf(canNotRun)("On a real Kubernetes control plane,", () => {
  const guarded = new Release("guarded");
  const evicted = new Release("evicted");
  beforeAll(async () => {
    server = await ApiServer.start();
    server.startControllers();
    // Install these releases well before their tests, because the API server loads new admission policies only once a second.
    await evicted.install(ROOT);
    await guarded.install(ROOT);
    // Create machines without zone labels and of very different sizes, so that the scheduler would put all pods on the large one
    // without anti-affinity.
    for (const [name, size] of Object.entries({ large: 256, small: 4, tiny: 3 })) {
      await server.call("POST", "/api/v1/nodes", {
        metadata: { name, labels: { "kubernetes.io/hostname": name } },
        status: { capacity: { cpu: `${size}`, memory: `${2 * size}Gi`, pods: "100" } },
      });
    }
  });
  afterAll(() => server.close());

  test("the StatefulSet controller deletes a ready pod while another is down, if the chart's rollout guard (an admission policy) is disabled (canary)", async () => {
    const release = new Release("unguarded");
    await release.install(ROOT, "rolloutGuard.enabled=false");
    await server.call("PATCH", "/apis/apps/v1/namespaces/unguarded/statefulsets/ferrite", {
      spec: { template: { metadata: { annotations: { restarted: "now" } } } },
    });
    const readyPods = async (): Promise<number> =>
      (await list<{ status: { phase: string } }>("unguarded", "pods")).filter(
        ({ status }) => status.phase === "Running",
      ).length;
    await expect.poll(readyPods, WAIT).toBe(1);
  });

  test("Helm refuses a rolling upgrade from release 0.1.0 while a pod is down, and the suggested OnDelete procedure works", async () => {
    const { root } = new PlantedTree();
    const input = execFileSync("git", ["archive", RELEASE, CHART, "deploy/prometheus"], {
      cwd: ROOT,
    });
    execFileSync("tar", ["-x", "-C", root], { input });
    const release = new Release("previous");
    await release.install(root);
    await expect(release.upgrade("image.tag=new")).rejects.toThrow("not ready: ferrite-0.");
    await release.upgrade(
      "image.tag=new",
      "updateStrategy=OnDelete",
      "backup.enabled=true",
      "backup.s3Url=s3://bucket",
    );
    await release.deletePod(0);
    await release.expectTags("new", "old", "old");
    await release.setReady(0);
    await release.upgrade("updateStrategy=RollingUpdate");
    await release.expectTags("new", "old", "new");
    // Check that another upgrade can correct a rollout that is stuck at its first replaced pod.
    await release.upgrade("image.tag=fixed");
    await release.expectTags("new", "old", "fixed");
    await release.upgrade("updateStrategy=OnDelete");
  });

  test("the rollout guard (an admission policy) pauses a rollout whenever a pod is down, but allows deleting the broken pod and scaling down", async () => {
    await guarded.upgrade("image.tag=new");
    await guarded.expectRefusal(2);
    await guarded.expectTags("old", "old", "old");
    await guarded.deletePod(0);
    await guarded.expectTags("new", "old", "old");
    await guarded.setReady(0);
    await guarded.expectTags("new", "old", "new");

    // Fail a pod in the middle of the rollout. The controller rate-limits its events, so wait for the StatefulSet's status instead
    // of a refusal event.
    await guarded.setReady(0, false);
    const set = (): Promise<unknown> =>
      server.call("GET", "/apis/apps/v1/namespaces/guarded/statefulsets/ferrite");
    await expect.poll(set, WAIT).toMatchObject({ status: { readyReplicas: 1 } });
    await guarded.setReady(2);
    await expect.poll(set, WAIT).toMatchObject({ status: { readyReplicas: 2 } });
    await guarded.expectTags("new", "old", "new");
    await guarded.setReady(0);
    await guarded.expectTags("new", "new", "new");

    await guarded.upgrade("replicas=0");
    await guarded.expectTags();
  });

  test("the rollout guard pauses a rollout while an evicted pod still counts as ready", async () => {
    const set = (): Promise<unknown> =>
      server.call("GET", "/apis/apps/v1/namespaces/evicted/statefulsets/ferrite");
    await evicted.setReady(0);
    await evicted.beginEviction(0);
    await expect
      .poll(set, WAIT)
      .toMatchObject({ status: { readyReplicas: 3, currentReplicas: 2 } });
    await evicted.upgrade("image.tag=new");
    await evicted.expectRefusal(2);
    await evicted.setReady(0, false);
    await expect.poll(set, WAIT).toMatchObject({ status: { readyReplicas: 2 } });
    await evicted.endEviction(0);
    await evicted.expectTags("new", "old", "old");
    await evicted.setReady(0);
    await evicted.expectTags("new", "old", "new");
  });

  test("raising `shards` keeps the first StatefulSet, and lowering it is refused while a shard is installed", async () => {
    const release = new Release("sharded");
    await release.install(ROOT, "updateStrategy=OnDelete");
    const sets = "/apis/apps/v1/namespaces/sharded/statefulsets";
    const { metadata } = await server.call<{ metadata: { uid: string } }>("GET", `${sets}/ferrite`);
    await release.upgrade("shards=3");
    await release.expectTags(...Array.from({ length: 9 }, () => "old"));
    expect(await server.call("GET", `${sets}/ferrite`)).toMatchObject({
      metadata: { uid: metadata.uid },
    });
    await server.call("DELETE", `${sets}/ferrite-s1`);
    await expect(release.upgrade("shards=1")).rejects.toThrow("ferrite shard remove 2");
    await server.call("DELETE", `${sets}/ferrite-s2`);
    await release.upgrade("shards=2");

    // No kubelet runs the pre-upgrade jobs, so Helm times out at the first job. The test only checks that job's definition.
    const flags = ["-n", "sharded", "--reuse-values", "--set", "replicas=1", "--timeout", "1s"];
    await server.call("PATCH", `${sets}/ferrite`, { spec: { replicas: 1 } });
    await expect(server.helm("upgrade", "ferrite", join(ROOT, CHART), ...flags)).rejects.toThrow(
      "pre-upgrade",
    );
    const job = await server.call(
      "GET",
      "/apis/batch/v1/namespaces/sharded/jobs/ferrite-s1-shrink",
    );
    expect(JSON.stringify(job)).toContain("rediss://default@ferrite-s1:6380");
  });

  test("a Helm release that has joined an existing cluster cannot be changed to form a new cluster", async () => {
    const release = new Release("joined");
    await release.install(ROOT, "updateStrategy=OnDelete", "region=east", "join=ferrite");
    await expect(release.upgrade("join=")).rejects.toThrow("keep join=ferrite");
    await release.upgrade("image.tag=new");
  });

  test("a release records that its cluster exists once a pod is ready, and keeps that and its password until it is uninstalled", async () => {
    const helm = (...words: string[]) => server.helm(...words, "-n", "founded");
    const chart = [
      "ferrite",
      join(ROOT, CHART),
      "--set",
      "tls.existingSecret=tls,updateStrategy=OnDelete",
    ];
    const dataOf = async (path: string): Promise<unknown> =>
      (await server.call<{ data?: unknown }>("GET", `/api/v1/namespaces/founded/${path}`)).data;
    await helm("install", ...chart, "--create-namespace");
    const secret = await dataOf("secrets/ferrite-auth");
    expect(secret).toHaveProperty("password");

    type Container = { command: string[]; args: string[] };
    const { items } = await server.call<{
      items: { spec: { template: { spec: { containers: Container[] } } } }[];
    }>("GET", "/apis/batch/v1/namespaces/founded/jobs");
    const [{ command, args }] = items[0].spec.template.spec.containers;
    const env = await server.environmentOf("founded", "ferrite-founded");
    const job = promisify(execFile)(process.execPath, [...command.slice(1), ...args], {
      env: { ...env, POD_NAMESPACE: "founded" },
      timeout: WAIT.timeout,
    });
    // The job asks every two seconds, and must change nothing while no pod is ready.
    await pause(3000);
    expect(await dataOf("configmaps/ferrite-founded")).toBeUndefined();
    await new Release("founded").setReady(0);
    expect((await job).stderr).toBe("");

    await helm("upgrade", ...chart, "--set", "image.tag=new");
    await helm("rollback", "ferrite");
    expect(await dataOf("configmaps/ferrite-founded")).toEqual({ founded: "yes" });
    expect(await dataOf("secrets/ferrite-auth")).toEqual(secret);
    await helm("uninstall", "ferrite");
    await expect(dataOf("configmaps/ferrite-founded")).rejects.toThrow("not found");
  });

  const oneMachine = { nodeSelector: { "kubernetes.io/hostname": "large" } };
  test.each([
    ["canary-without-affinity", "preferred", { affinity: {} }, ["large", "large", "large"]],
    ["three-machines", "preferred", {}, ["large", "small", "tiny"]],
    ["one-machine", "preferred", oneMachine, ["large", "large", "large"]],
    ["too-few-machines", "required", oneMachine, ["large", "none", "none"]],
  ])(
    "the scheduler places three pods as expected in the case %s, with podAntiAffinity=%s",
    async (namespace, mode, changes, machines) => {
      await server.makeNamespace(namespace);
      const set = renderChart(`podAntiAffinity=${mode}`).find(({ kind }) => kind === "StatefulSet");
      const { metadata, spec } = (
        set!.spec as { template: { metadata: object; spec: { volumes: object[] } } }
      ).template;
      for (const name of ["a", "b", "c"]) {
        await server.call("POST", `/api/v1/namespaces/${namespace}/pods`, {
          metadata: { ...metadata, name },
          spec: { ...spec, ...changes, volumes: [...spec.volumes, { name: "data", emptyDir: {} }] },
        });
      }
      const placed = async (): Promise<string[]> =>
        (await list<Pod>(namespace, "pods"))
          .filter(({ status }) => status.conditions !== undefined)
          .map((pod) => pod.spec.nodeName ?? "none")
          .toSorted();
      await expect.poll(placed, WAIT).toEqual(machines);
    },
  );
});
