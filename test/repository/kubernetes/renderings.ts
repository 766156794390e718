/** Chart values that several tests render, and the pods of a rendering. */
import type { Manifest } from "./programs.ts";

export const NAMESPACE = "ferrite";

/** Values that use existing Secrets. */
export const BASE = ["auth.existingSecret=ferrite-auth", "tls.existingSecret=ferrite-tls"];
export const STANDARD = ["auth.existingSecret=ferrite-auth"];
export const COMPLETE = [
  ...STANDARD,
  "backup.enabled=true",
  "backup.existingClaim=ferrite-backups",
  "backup.existingSecret=ferrite-backup",
  "auth.aclSecret=ferrite-acl",
  "atRest.existingSecret=ferrite-at-rest",
  "http.tokensSecret=ferrite-http",
  "answers.enabled=true",
  "clusterClients.enabled=true,sentinel.enabled=true",
  "monitoring.enabled=true",
];

export const OTHER_REGION =
  "otherRegions[0].name=ferrite-west,otherRegions[0].domain=west.local,otherRegions[0].cidr=10.1.0.0/16";

/** Values for settings that the chart also sets itself, to test that the user's values override the chart's. */
export const OWN_SETTINGS = ["settings.maxmemory=100mb", "settings.tls-auth-clients=yes"];

export function backupPodOf(manifests: readonly Manifest[]): Manifest {
  const { jobTemplate } = manifests.find(({ kind }) => kind === "CronJob")!.spec as {
    jobTemplate: { spec: { template: { spec: unknown } } };
  };
  const metadata = { name: "backup", namespace: NAMESPACE };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: jobTemplate.spec.template.spec };
}

/** The pod that a StatefulSet would create. */
export function podOf(
  manifests: readonly Manifest[],
): Manifest & { spec: Record<string, unknown> } {
  const set = manifests.find(({ kind }) => kind === "StatefulSet");
  if (set === undefined) throw new Error("there is no StatefulSet");
  const { template } = set.spec as { template: { spec: Record<string, unknown> } };
  const metadata = { name: "ferrite-0", namespace: NAMESPACE };
  const volumes = template.spec["volumes"] as readonly unknown[];
  const data = { name: "data", emptyDir: {} };
  const spec = { ...template.spec, volumes: [...volumes, data] };
  return { apiVersion: "v1", kind: "Pod", metadata, spec };
}
