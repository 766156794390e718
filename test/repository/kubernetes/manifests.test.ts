/** The Helm chart and the Kustomize folders render the same manifests. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parseConfig, type NodeConfig } from "@ferrite/node/config";
import { describe, expect, test } from "vitest";
import { PlantedTree } from "../planted-tree.ts";
import { canNotRun, environmentOf, renderChart, renderFolder, type Manifest } from "./programs.ts";
import {
  BASE,
  COMPLETE,
  NAMESPACE,
  OTHER_REGION,
  OWN_SETTINGS,
  STANDARD,
  backupPodOf,
  podOf,
} from "./renderings.ts";

/** The labels that Helm adds to every object. */
const HELMS_LABELS = ["app.kubernetes.io/managed-by", "app.kubernetes.io/version", "helm.sh/chart"];

/** Indexes the manifests by kind and name, and normalizes irrelevant differences: the order of lists, and Helm's labels. */
function comparable(manifests: readonly Manifest[]): Readonly<Record<string, unknown>> {
  const entries = manifests.map((manifest) => {
    const { kind, metadata } = manifest;
    const labels = Object.entries(metadata.labels ?? {}).filter(
      ([name]) => !HELMS_LABELS.includes(name),
    );
    const named = { ...metadata, namespace: NAMESPACE, labels: Object.fromEntries(labels) };
    return [`${kind} ${metadata.name}`, sorted({ ...manifest, metadata: named })] as const;
  });
  return Object.fromEntries(entries);
}

/**
 * Removes the namespace selector and the annotations from the rollout guard (the admission policy that pauses rollouts), so that it
 * can be compared with the Kustomize version. Only Helm knows the namespace, and only Helm needs an annotation to keep the guard.
 */
function withoutReleaseScope(manifest: Manifest): Manifest {
  if (!manifest.kind.startsWith("ValidatingAdmissionPolicy")) return manifest;
  return JSON.parse(JSON.stringify(manifest), (key, value: unknown) =>
    key === "namespaceSelector" || key === "annotations" ? undefined : value,
  ) as Manifest;
}

/** Kustomize cannot rename a Job when its image changes, so it runs the pod that records the founding without one. */
function withPodForJob(manifest: Manifest): Manifest {
  if (manifest.kind !== "Job") return manifest;
  const { metadata, spec } = (manifest.spec as { template: Manifest }).template;
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { ...metadata, name: "ferrite-founded" },
    spec,
  };
}

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) {
    const key = (item: unknown): string =>
      (item as { readonly name?: string } | null)?.name ?? JSON.stringify(item);
    return value.map(sorted).toSorted((a, b) => (key(a) < key(b) ? -1 : 1));
  }
  if (value === null || typeof value !== "object") return value;
  const entries = Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return Object.fromEntries(entries.map(([name, each]) => [name, sorted(each)]));
}

interface Container {
  readonly env: readonly { readonly name: string; readonly value?: string }[];
}

function containerOf(manifests: readonly Manifest[]): Container {
  return (podOf(manifests).spec["containers"] as [Container])[0];
}

/** The settings of a StatefulSet's first pod. */
function configOf(set: Manifest): NodeConfig {
  const pod = `${set.metadata.name}-0`;
  const host = { hostname: pod, workingDirectory: "/", isTerminal: false };
  return parseConfig({ environment: environmentOf(set, pod, "10.0.0.1") }, host).config;
}

describe.skipIf(canNotRun)("The Kubernetes manifests", () => {
  test.each([
    ["base", BASE],
    ["overlays/standard", STANDARD],
    ["overlays/openshift", [...STANDARD, "arbitraryUser=true"]],
    ["overlays/complete", COMPLETE],
  ])("are the same from Kustomize and from Helm: %s", (folder, values) => {
    const fromFolder = comparable(renderFolder(folder));
    expect(Object.keys(fromFolder).length).toBeGreaterThan(7);
    const chart = renderChart(...values).map(withPodForJob);
    expect(comparable(chart.map(withoutReleaseScope))).toEqual(fromFolder);
  });

  test("are the same at every rendering, so that Argo CD changes no secret", () => {
    expect(renderChart("shards=2")).toEqual(renderChart("shards=2"));
  });

  test("put monitoring.labels on the objects that Prometheus selects", () => {
    const chart = renderChart("monitoring.enabled=true", "monitoring.labels.release=stack");
    const selected = chart.filter(({ metadata }) => metadata.labels?.["release"] === "stack");
    expect(selected.map(({ kind }) => kind).toSorted()).toEqual([
      "PrometheusRule",
      "ServiceMonitor",
    ]);
  });

  test.each(["shards=2", "sentinel.enabled=true", "clusterClients.enabled=true"])(
    "use clusterDomain in every DNS name: %s",
    (value) => {
      const chart = JSON.stringify(renderChart(value, "clusterDomain=example.org"));
      expect(chart).toContain("svc.example.org:6379");
      expect(chart).not.toContain("cluster.local");
      expect(renderChart(...BASE, value, "clusterDomain=null")).toEqual(
        renderChart(...BASE, value),
      );
    },
  );

  test("have a valid chart label if the chart version has build metadata, which Flux adds", () => {
    const { root } = new PlantedTree();
    const chart = join(import.meta.dirname, "../../../deploy/helm/ferrite");
    const version = `1.0.0+${"a".repeat(48)}.1`;
    execFileSync("helm", ["package", chart, "--version", version, "-d", root], { stdio: "pipe" });
    const text = execFileSync("helm", [
      "template",
      join(root, `ferrite-${version}.tgz`),
      "--set",
      ...STANDARD,
    ]);
    expect(text.toString()).toMatch(/helm\.sh\/chart: ferrite-1\.0\.0_a{48}\n/);
  });

  test("leave every user and group ID to the platform if arbitraryUser is set", () => {
    const ids = /"(?:runAsUser|runAsGroup|fsGroup)"/;
    expect(JSON.stringify(renderChart(...COMPLETE))).toMatch(ids);
    expect(JSON.stringify(renderChart(...COMPLETE, "arbitraryUser=true"))).not.toMatch(ids);
  });

  test("by default keep the pods on separate machines, and bind the admission policies that guard rollouts", () => {
    for (const manifests of [renderChart(), renderFolder("base")]) {
      expect(podOf(manifests).spec["affinity"]).toMatchObject({
        podAntiAffinity: {
          requiredDuringSchedulingIgnoredDuringExecution: [
            { topologyKey: "kubernetes.io/hostname" },
          ],
        },
      });
      const bindings = manifests.filter(({ kind }) => kind === "ValidatingAdmissionPolicyBinding");
      expect(bindings).toHaveLength(2);
    }
  });

  test("add the chart's anti-affinity rule to the user's rules in `affinity`", () => {
    const key = "requiredDuringSchedulingIgnoredDuringExecution";
    const chart = renderChart(
      "podAntiAffinity=required",
      `affinity.podAntiAffinity.${key}[0].topologyKey=rack`,
    );
    expect(podOf(chart).spec["affinity"]).toMatchObject({
      podAntiAffinity: {
        [key]: [{ topologyKey: "rack" }, { topologyKey: "kubernetes.io/hostname" }],
      },
    });
  });

  test("pass the password in an environment variable, so the guide restarts the pods after a password change", () => {
    expect(containerOf(renderChart()).env).toContainEqual({
      name: "FERRITE_PASSWORD",
      valueFrom: { secretKeyRef: { name: "ferrite-auth", key: "password" } },
    });
    const guide = readFileSync(
      new URL("../../../docs/operating/kubernetes.md", import.meta.url),
      "utf8",
    );
    expect(guide).toMatch(/### Changing the password[\s\S]*rollout restart[\s\S]*## Upgrading/);
  });

  test("give a backup job with its own user neither the main password nor the nodes' private key", () => {
    const values = ["enabled=true", "s3Url=s3://bucket/shop", "user=backup", "existingSecret=own"];
    const { spec } = backupPodOf(renderChart(...values.map((value) => `backup.${value}`)));
    expect(spec).toMatchObject({
      containers: [
        {
          args: expect.arrayContaining([
            "s3://bucket/shop/",
            "--host=rediss://backup@ferrite:6380",
          ]),
          envFrom: [{ secretRef: { name: "own" } }],
        },
      ],
      volumes: [{ secret: { items: [{ key: "ca.crt" }] } }, { emptyDir: {} }],
    });
    expect(JSON.stringify(spec)).not.toContain("ferrite-auth");
  });

  test("let the backup job write an unencrypted backup of an encrypted cluster only if backup.allowPlaintext is set", () => {
    const jobOf = (...values: string[]) => JSON.stringify(backupPodOf(renderChart(...values)));
    expect(jobOf(...COMPLETE)).not.toContain("--allow-plaintext");
    expect(jobOf(...COMPLETE, "backup.allowPlaintext=true")).toContain("--allow-plaintext");
  });

  test("define POD_NAME and POD_NAMESPACE before the announced address that uses them, in the overlay with Sentinel", () => {
    const names = containerOf(renderFolder("overlays/complete")).env.map(({ name }) => name);
    expect(names.slice(0, names.indexOf("FERRITE_CLIENT_ANNOUNCE"))).toEqual(
      expect.arrayContaining(["POD_NAME", "POD_NAMESPACE"]),
    );
  });

  test("pass YAML booleans and large numbers in `settings` to the node in the syntax that the node expects", () => {
    const chart = renderChart("settings.lease-reads=true", "settings.log-cache-bytes=134217728");
    const container = containerOf(chart);
    expect(container.env).toContainEqual({ name: "FERRITE_LEASE_READS", value: "yes" });
    expect(container.env).toContainEqual({ name: "FERRITE_LOG_CACHE_BYTES", value: "134217728" });
  });

  test("let a value in `settings` override the chart's own value, without defining the variable twice", () => {
    const { env } = containerOf(renderChart(...OWN_SETTINGS));
    const named = (name: string): readonly unknown[] => env.filter((each) => each.name === name);
    expect(named("FERRITE_MAXMEMORY")).toEqual([{ name: "FERRITE_MAXMEMORY", value: "100mb" }]);
    expect(named("FERRITE_TLS_AUTH_CLIENTS")).toMatchObject([{ value: "yes" }]);
    // POD_IP must stay first, because Kubernetes expands only variables that are defined earlier.
    expect(env[0].name).toBe("POD_IP");
  });

  test.each([
    ["4gb", "10Gi"],
    ["5gb", "11Gi"],
    ["600g", "1T"],
  ])("pass maxdisk %s to the nodes if the volume size is %s", (value, size) => {
    const { env } = containerOf(renderChart(`maxdisk=${value}`, `storage.size=${size}`));
    expect(env).toContainEqual({ name: "FERRITE_MAXDISK", value });
    expect(renderChart(...BASE, "maxdisk=null")).toEqual(renderChart(...BASE));
  });

  test.each(["yes", "true"])("use TLS for probes and metrics if http-tls is %s", (value) => {
    const chart = renderChart(`settings.http-tls=${value}`, "monitoring.enabled=true");
    const probe = { httpGet: { scheme: "HTTPS" } };
    expect(containerOf(chart)).toMatchObject({
      startupProbe: probe,
      livenessProbe: probe,
      readinessProbe: probe,
    });
    expect(chart.find(({ kind }) => kind === "ServiceMonitor")?.spec).toMatchObject({
      endpoints: [{ scheme: "https", tlsConfig: { ca: { secret: { name: "ferrite-tls" } } } }],
    });
  });

  test("expose the semantic cache's port in the Service and the network policy", () => {
    const chart = renderChart("answers.enabled=true", "http.tokensSecret=ferrite-http");
    expect(containerOf(chart)).toMatchObject({
      env: expect.arrayContaining([{ name: "FERRITE_ANSWERS_PORT", value: "3000" }]),
      ports: expect.arrayContaining([{ name: "answers", containerPort: 3000 }]),
    });
    expect(comparable(chart)).toMatchObject({
      "Service ferrite": { spec: { ports: [{ port: 3000, targetPort: "answers" }, {}, {}] } },
      "NetworkPolicy ferrite-clients": {
        spec: { ingress: [{ ports: [{ port: "answers" }, {}, {}] }] },
      },
    });
  });

  test("are the same with `semanticCache.enabled` as with its alias `answers.enabled`, also if the other key is missing", () => {
    const tokens = "http.tokensSecret=ferrite-http";
    const wanted = renderChart(...BASE, tokens, "answers.enabled=true");
    expect(wanted).not.toEqual(renderChart(...BASE, tokens));
    expect(renderChart(...BASE, tokens, "semanticCache.enabled=true")).toEqual(wanted);
    expect(renderChart(...BASE, tokens, "semanticCache.enabled=true", "answers=null")).toEqual(
      wanted,
    );
    expect(renderChart(...BASE, tokens, "answers.enabled=true", "semanticCache=null")).toEqual(
      wanted,
    );
  });

  test.each([
    { values: [], affinity: "None" },
    { values: ["service.sessionAffinity=null"], affinity: "None" },
    { values: ["service.sessionAffinity=ClientIP"], affinity: "ClientIP" },
    { values: ["service.type=LoadBalancer"], affinity: "None" },
    { values: ["service.type=NodePort", "service.sessionAffinity=ClientIP"], affinity: "ClientIP" },
  ])("set the Service's affinity to $affinity with $values", ({ values, affinity }) => {
    const { spec } = comparable(renderChart(...values))["Service ferrite"] as Manifest;
    expect(spec).toMatchObject({ sessionAffinity: affinity });
    expect(Object.hasOwn(spec as object, "sessionAffinityConfig")).toBe(affinity === "ClientIP");
  });

  test("are unchanged if the semantic cache's values are missing, as in an upgrade from an older chart", () => {
    expect(renderChart(...BASE, "answers=null", "semanticCache=null")).toEqual(
      renderChart(...BASE),
    );
  });

  test.each([
    "metricsNamespaces=null",
    String.raw`metricsNamespaces.kubernetes\.io/metadata\.name=null`,
  ])(
    "admit no namespace to the metrics port, rather than all, if the namespace selector is empty: %s",
    (value) => {
      const policies = renderChart(`networkPolicy.${value}`).filter(
        ({ kind }) => kind === "NetworkPolicy",
      );
      expect(policies.map(({ metadata }) => metadata.name)).toEqual([
        "ferrite-clients",
        "ferrite-peers",
      ]);
    },
  );

  test.each([
    ["answers.enabled=true", "needs http.tokensSecret"],
    ["semanticCache.enabled=true", "needs http.tokensSecret"],
    ["backup.enabled=true", "exactly one of"],
    ["backup.enabled=true,backup.s3Url=s3://b,backup.user=backup", "needs backup.existingSecret"],
    ["backup.enabled=true,backup.s3Url=s3://b,atRest.existingSecret=kek", "FERRITE_BACKUP_KEY"],
    ["backup.s3Url=/backups", "s3Url"],
    ["shards=0", "shards"],
    ["shards=2,sentinel.enabled=true", "cannot be combined with shards"],
    ["settings.shard-id=1", "use the value shards"],
    [`${OTHER_REGION},region=east`, "otherRegions needs join"],
    [`${OTHER_REGION},otherRegions[0].name=ferrite,region=west,join=ferrite`, "must be unique"],
    [`${OTHER_REGION},otherRegions[0].cidr=all,region=east,join=ferrite`, "cidr"],
    ["join=ferrite", "join needs region"],
    ["join=shop,region=west,auth.existingSecret=auth", "password and CA"],
    ["join=shop,region=west,tls.existingSecret=tls,auth.existingSecret=", "password and CA"],
    ["auth.existingSecret=", "every rendering would generate a new password"],
    ["maxdisk=plenty", "maxdisk"],
    ["maxdisk=5gb", "maxdisk 5gb needs a storage.size of at least 11Gi, but it is 10Gi"],
    ["maxdisk=5gb,storage.size=11G", "at least 11Gi"],
    ["maxdisk=1gb,maxmemory=3gb", "at least 13Gi"],
    ["replica=5", "replica"],
    ["replicas=many", "replicas"],
    ["resources.limits.memory=plenty", "specify it in Gi or Mi"],
  ])("are not rendered from invalid values, and the error names the problem: %s", (value, name) => {
    expect(() => renderChart(value)).toThrow(name);
  });

  test("admit another region in the network policies, and cover the announced DNS name in the certificate", () => {
    const byName = comparable(renderChart(OTHER_REGION, "region=east,join=ferrite"));
    const from = expect.arrayContaining([{ ipBlock: { cidr: "10.1.0.0/16" } }]);
    const domain = "ferrite-nodes.ferrite.svc.cluster.local";
    expect(byName).toMatchObject({
      "NetworkPolicy ferrite-peers": { spec: { ingress: [{ from }] } },
      "NetworkPolicy ferrite-clients": { spec: { ingress: [{ from }] } },
      "Certificate ferrite": { spec: { dnsNames: expect.arrayContaining([`*.${domain}`]) } },
    });
    expect(configOf(byName["StatefulSet ferrite"] as Manifest)).toMatchObject({
      region: "east",
      expectedMembers: null,
      seeds: [{ host: "ferrite-nodes" }, { host: "ferrite-west-nodes.west.local" }],
      clientAnnounce: `ferrite-0.${domain}:6379`,
    });
    expect(renderChart(...BASE, "region=null,join=null,otherRegions=null")).toEqual(
      renderChart(...BASE),
    );
  });

  describe("with shards", () => {
    const values = [...STANDARD, "monitoring.enabled=true"];

    test("make each shard's objects select only that shard's pods, but let all shards reach each other", () => {
      const chart = renderChart(...values, "shards=2");
      const byName = comparable(chart);
      for (const name of ["ferrite", "ferrite-s1"]) {
        const matchLabels = { "app.kubernetes.io/name": name };
        const set = { selector: { matchLabels }, template: { metadata: { labels: matchLabels } } };
        expect(byName).toMatchObject({
          [`StatefulSet ${name}`]: { spec: { ...set, serviceName: `${name}-nodes` } },
          [`PodDisruptionBudget ${name}`]: { spec: { selector: { matchLabels } } },
          [`NetworkPolicy ${name}-clients`]: { spec: { podSelector: { matchLabels } } },
          [`NetworkPolicy ${name}-metrics`]: { spec: { podSelector: { matchLabels } } },
          [`ServiceMonitor ${name}`]: { spec: { selector: { matchLabels } } },
          [`Certificate ${name}`]: {
            spec: {
              secretName: `${name}-tls`,
              dnsNames: expect.arrayContaining([
                "ferrite",
                "ferrite-s1-4",
                "*.ferrite-s1-nodes.ferrite.svc.cluster.local",
              ]),
            },
          },
          [`Service ${name}`]: { spec: { selector: matchLabels } },
          // A shard other than the first becomes ready only after it has found its peers and the first shard, so unready pods need
          // DNS names.
          [`Service ${name}-nodes`]: {
            spec: { selector: matchLabels, publishNotReadyAddresses: true },
          },
          [`ValidatingAdmissionPolicyBinding ${name}-rollout.ferrite`]: {
            spec: { paramRef: { name } },
          },
        });
      }
      const all = { matchExpressions: [{ values: ["ferrite", "ferrite-s1"] }] };
      expect(byName).toMatchObject({
        "NetworkPolicy ferrite-s1-peers": {
          spec: { podSelector: all, ingress: [{ from: [{ podSelector: all }] }] },
        },
      });
      expect(JSON.stringify(byName["StatefulSet ferrite-s1"])).toContain('"ferrite-s1-tls"');
    });

    test.each([1, 2])(
      "keep Argo CD from deleting the objects of removed shards when `shards` is lowered to %i",
      (count) => {
        const before = comparable(renderChart(...values, "shards=3"));
        const after = comparable(renderChart(...values, `shards=${count}`));
        for (const name of Object.keys(before).filter((each) => !(each in after))) {
          expect(before[name], name).toMatchObject({
            metadata: { annotations: { "argocd.argoproj.io/sync-options": "Prune=false" } },
          });
        }
        // Of the remaining objects, only the first shard's may change, so that the other shards do not restart.
        const changed = Object.keys(after).filter(
          (name) => !isDeepStrictEqual(before[name], after[name]),
        );
        expect(changed.toSorted()).toEqual(["Certificate ferrite", "StatefulSet ferrite"]);
      },
    );

    test("give the nodes valid settings, and leave the second shard's StatefulSet unchanged when a third shard is added", () => {
      const setsOf = (count: number): Manifest[] =>
        renderChart(...values, `shards=${count}`).filter(({ kind }) => kind === "StatefulSet");
      const [first, further] = setsOf(2);
      expect(configOf(first)).toMatchObject({ shards: 2, shardId: 0, clusterToken: "ferrite" });
      expect(configOf(further)).toMatchObject({
        shardId: 1,
        clusterToken: "ferrite",
        seeds: [{ host: "ferrite-s1-nodes" }],
        clientAnnounce: "ferrite-s1-0.ferrite-s1-nodes.ferrite.svc.cluster.local:6379",
        firstShard: [{ name: "ferrite-0", address: "ferrite-0.ferrite-nodes:16379" }, {}, {}],
      });
      expect(setsOf(3)[1]).toEqual(further);
    });

    test("have one shard if the value `shards` is missing, as in an upgrade from an older chart", () => {
      expect(renderChart(...BASE, "shards=null")).toEqual(renderChart(...BASE));
    });
  });
});
