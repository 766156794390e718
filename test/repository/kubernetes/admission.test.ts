/** A real API server accepts the manifests. */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ApiServer } from "./api-server.ts";
import { canNotRun, renderChart, renderFolder, type Manifest } from "./programs.ts";
import {
  COMPLETE,
  NAMESPACE,
  OTHER_REGION,
  OWN_SETTINGS,
  STANDARD,
  backupPodOf,
  podOf,
} from "./renderings.ts";

/** API groups of other projects, which a plain API server does not know. */
const THIRD_PARTY_GROUPS = /cert-manager\.io|monitoring\.coreos\.com/;

describe.skipIf(canNotRun)("The Kubernetes manifests on a real API server", () => {
  let server: ApiServer;
  beforeAll(async () => {
    server = await ApiServer.start();
    await server.makeNamespace(NAMESPACE);
  });
  afterAll(() => server.close());

  test.each([
    ["the chart", () => renderChart(...COMPLETE)],
    ["the chart with a load balancer", () => renderChart("service.type=LoadBalancer")],
    ["the chart with overridden settings", () => renderChart(...OWN_SETTINGS)],
    ["the chart without resources", () => renderChart("resources=null")],
    ["the chart with shards", () => renderChart(...STANDARD, "shards=3")],
    ["the chart with another region", () => renderChart(OTHER_REGION, "region=east,join=ferrite")],
    ["the Kustomize folder", () => renderFolder("overlays/complete")],
  ])("are accepted: %s", async (_name, render) => {
    const known = render().filter(({ apiVersion }) => !THIRD_PARTY_GROUPS.test(apiVersion));
    const outputs = await Promise.all(
      known.map(({ metadata, ...rest }) =>
        server.dryRunApply({ ...rest, metadata: { ...metadata, namespace: NAMESPACE } }),
      ),
    );
    for (const output of outputs)
      expect(output).toMatch(/^\S+ serverside-applied \(server dry run\)$/);
  });

  test("define pods that meet the restricted Pod Security Standard", async () => {
    const pod = podOf(renderChart(...COMPLETE));
    expect(await server.dryRunApply(pod)).toBe("pod/ferrite-0 serverside-applied (server dry run)");
    expect(await server.dryRunApply(backupPodOf(renderChart(...COMPLETE)))).toBe(
      "pod/backup serverside-applied (server dry run)",
    );
    const job = renderChart().find(({ kind }) => kind === "Job")!;
    const { template } = job.spec as { template: Manifest };
    expect(await server.dryRunApply({ ...pod, spec: template.spec })).toBe(
      "pod/ferrite-0 serverside-applied (server dry run)",
    );
    const asRoot = { ...pod, spec: { ...pod.spec, securityContext: { runAsUser: 0 } } };
    expect(await server.dryRunApply(asRoot)).toContain('violates PodSecurity "restricted');
  });
});
