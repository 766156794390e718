/** Helpers that run the Kubernetes tools. CI requires the tools, so that these tests are not always skipped. */
import { execFileSync, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { parseAllDocuments } from "yaml";

const PROGRAMS = ["etcd", "helm", "kube-apiserver", "kubectl"] as const;
const root = fileURLToPath(new URL("../../..", import.meta.url));

const missing = PROGRAMS.filter((name) => spawnSync(name, ["--help"]).error !== undefined);
export const canNotRun: boolean = missing.length > 0 && process.env["CI"] !== "true";

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly spec?: unknown;
}

function print(program: string, args: readonly string[]): string {
  return execFileSync(program, args, { cwd: root, encoding: "utf8", stdio: "pipe" });
}

function manifestsIn(text: string): readonly Manifest[] {
  // Kubernetes reads YAML 1.1, in which 0440 is an octal number.
  return parseAllDocuments(text, { version: "1.1" })
    .map((document) => document.toJS() as Manifest | null)
    .filter((manifest) => manifest !== null);
}

/** @param values each in the form `name=value`. `auth.existingSecret` has a default, because rendering requires it. */
export function renderChart(...values: readonly string[]): readonly Manifest[] {
  return renderRelease("ferrite", ...values);
}

export function renderRelease(name: string, ...values: readonly string[]): readonly Manifest[] {
  const flags = ["auth.existingSecret=ferrite-auth", ...values].flatMap((value) => [
    "--set",
    value,
  ]);
  const release = [name, "deploy/helm/ferrite", "--namespace", "ferrite"];
  return manifestsIn(print("helm", ["template", ...release, ...flags]));
}

/** The environment of a StatefulSet's pod, with the variables filled in as the kubelet would. */
export function environmentOf(set: Manifest, pod: string, address: string): Record<string, string> {
  const known: Record<string, string> = {
    POD_IP: address,
    POD_NAME: pod,
    POD_NAMESPACE: "ferrite",
    FERRITE_NODE_NAME: pod,
  };
  const { template } = set.spec as {
    template: { spec: { containers: [{ env: { name: string; value?: string }[] }] } };
  };
  return Object.fromEntries(
    template.spec.containers[0].env.map(({ name, value }) => [
      name,
      value?.replaceAll(/\$\((\w+)\)/g, (_, used: string) => known[used]) ??
        known[name] ??
        "a-value-from-the-secret-of-the-release",
    ]),
  );
}

/** @param folder relative to deploy/kubernetes */
export function renderFolder(folder: string): readonly Manifest[] {
  return manifestsIn(print("kubectl", ["kustomize", `deploy/kubernetes/${folder}`]));
}
