/** Both ways to install Ferrite, as docs/operating/kubernetes.md has them, made small enough for one machine. */
import { hash, randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ferrite, kubectl, pods, run } from "./kubernetes.ts";

export interface Wanted {
  readonly tag: string;
  readonly replicas: number;
  /** What a node's volume is to hold, 10Gi where nothing is said. */
  readonly storage?: string;
}

export interface Installer {
  apply(wanted: Wanted): Promise<void>;
}

export function installers(state: string): Readonly<Record<"helm" | "kustomize", Installer>> {
  return {
    helm: { apply: withHelm },
    kustomize: { apply: (wanted) => withKustomize(state, wanted) },
  };
}

async function withHelm({ tag, replicas, storage = "10Gi" }: Wanted): Promise<void> {
  const values = {
    "tls.existingSecret": "ferrite-tls",
    "image.tag": tag,
    replicas,
    "storage.size": storage,
    "resources.requests.cpu": "50m",
    podAntiAffinity: "preferred",
  };
  const flags = Object.entries(values).flatMap(([name, value]) => ["--set", `${name}=${value}`]);
  await run(
    "helm",
    "upgrade",
    "--install",
    "ferrite",
    "deploy/helm/ferrite",
    "-n",
    "ferrite",
    ...flags,
  );
}

/** Those that need no other project. */
const COMPONENTS = ["at-rest", "http-tokens", "acl-file"] as const;

async function makeSecrets(): Promise<void> {
  const secret = (): string => randomBytes(16).toString("hex");
  const password = secret();
  const secrets = {
    "ferrite-auth": { password, "join-token": secret() },
    "ferrite-at-rest": { kek: randomBytes(32).toString("base64") },
    "ferrite-http": { tokens: `ops read,admin ${secret()}` },
    "ferrite-acl": { "users.acl": `user default on #${hash("sha256", password)} ~* &* +@all` },
  };
  for (const [name, contents] of Object.entries(secrets)) {
    const values = Object.entries(contents).map(([key, value]) => `--from-literal=${key}=${value}`);
    await kubectl("create", "secret", "generic", name, ...values);
  }
}

async function withKustomize(
  state: string,
  { tag, replicas, storage = "10Gi" }: Wanted,
): Promise<void> {
  const folder = join(state, "site");
  if (!existsSync(folder)) {
    await makeSecrets();
    cpSync("deploy/kubernetes", join(state, "kubernetes"), { recursive: true });
    mkdirSync(folder);
  }
  const wishes = {
    "/spec/template/spec/affinity": {},
    "/spec/template/spec/containers/0/resources/requests/cpu": "50m",
    "/spec/volumeClaimTemplates/0/spec/resources/requests/storage": storage,
  };
  const changes = Object.entries(wishes).map(([path, value]) => ({ op: "replace", path, value }));
  const kustomization = {
    apiVersion: "kustomize.config.k8s.io/v1beta1",
    kind: "Kustomization",
    resources: ["../kubernetes/base"],
    components: COMPONENTS.map((name) => `../kubernetes/components/${name}`),
    images: [{ name: "ferrite", newTag: tag }],
    replicas: [{ name: "ferrite", count: replicas }],
    patches: [{ target: { kind: "StatefulSet" }, patch: JSON.stringify(changes) }],
  };
  writeFileSync(join(folder, "kustomization.yaml"), JSON.stringify(kustomization));
  // The chart does this by itself.
  if (replicas > 0 && replicas < (await pods()).length) {
    await ferrite("ferrite-0", "member", "shrink", String(replicas));
  }
  await kubectl("apply", "--kustomize", folder);
}
