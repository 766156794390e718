/** What an operator provides before the installation, and looks up after it. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { kubectl, run } from "./kubernetes.ts";

const state = process.env["STATE"] ?? "";
const certificates = join(state, "certificates");

/** Creates the namespace, volumes, and a certificate for the pods of these StatefulSets. */
export async function prepareSite(sets: readonly string[]): Promise<void> {
  await run("kubectl", "create", "namespace", "ferrite");
  await run(
    "kubectl",
    "label",
    "namespace",
    "ferrite",
    "pod-security.kubernetes.io/enforce=restricted",
  );
  // Two of them a second time: a volume that was given back is not used again.
  await provideVolumes(7);
  await run(
    process.execPath,
    "packages/cli/dist/program/bin.js",
    "certs",
    "init",
    "--out",
    certificates,
  );
  const hosts = sets.flatMap((set) => [0, 1, 2, 3, 4].map((number) => `--host=${set}-${number}`));
  await certify("node", "ferrite", ...hosts);
}

/** Without cert-manager: what it would write, by `ferrite certs`. */
export async function certify(...words: readonly string[]): Promise<void> {
  await run(
    process.execPath,
    "packages/cli/dist/program/bin.js",
    "certs",
    ...words,
    "--out",
    certificates,
  );
  const of = (name: string): string => join(certificates, name);
  const files = {
    "tls.crt": of("ferrite.crt"),
    "tls.key": of("ferrite.key"),
    "ca.crt": of("ca.crt"),
  };
  const data = Object.entries(files).map(([name, path]) => [
    name,
    readFileSync(path).toString("base64"),
  ]);
  const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "ferrite-tls" } };
  writeFileSync(
    join(state, "tls.json"),
    JSON.stringify({ ...secret, data: Object.fromEntries(data) }),
  );
  await kubectl("apply", "--filename", join(state, "tls.json"));
}

/** Volumes of this machine, as there is nobody who makes them. */
async function provideVolumes(count: number): Promise<void> {
  const items = Array.from({ length: count }, (_, number) => {
    const path = join(state, `volume-${number}`);
    // What a freshly formatted disk has.
    mkdirSync(join(path, "lost+found"), { recursive: true, mode: 0o700 });
    const terms = [
      {
        matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["machine"] }],
      },
    ];
    return {
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: { name: `volume-${number}` },
      spec: {
        capacity: { storage: "10Gi" },
        accessModes: ["ReadWriteOnce"],
        storageClassName: "local",
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: terms } },
      },
    };
  });
  // With immediate binding, the scheduler can miss that a claim was bound, and then leaves its pod pending for minutes.
  const storageClass = {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: {
      name: "local",
      annotations: { "storageclass.kubernetes.io/is-default-class": "true" },
    },
    provisioner: "kubernetes.io/no-provisioner",
    volumeBindingMode: "WaitForFirstConsumer",
  };
  writeFileSync(
    join(state, "volumes.json"),
    JSON.stringify({ apiVersion: "v1", kind: "List", items: [storageClass, ...items] }),
  );
  await kubectl("apply", "--filename", join(state, "volumes.json"));
}

export async function readPassword(): Promise<string> {
  const encoded = await kubectl(
    "get",
    "secret",
    "ferrite-auth",
    "--output",
    "jsonpath={.data.password}",
  );
  return Buffer.from(encoded, "base64").toString();
}

export function serviceAddress(): Promise<string> {
  return kubectl("get", "service", "ferrite", "--output", "jsonpath={.spec.clusterIP}");
}
