/** The tools that people use, run as they run them. */
import { execFile } from "node:child_process";
import { setTimeout as pause } from "node:timers/promises";
import { promisify } from "node:util";

const runFile = promisify(execFile);
export const NAMESPACE = "ferrite";
const TIMEOUT_MS = 240_000;

/** What a program prints. @throws with its last lines when it fails */
export async function run(program: string, ...args: readonly string[]): Promise<string> {
  try {
    const options = { timeout: TIMEOUT_MS, maxBuffer: 64 * 1024 * 1024 };
    return (await runFile(program, args, options)).stdout.trim();
  } catch (error) {
    const { stderr = "", stdout = "" } = error as { stderr?: string; stdout?: string };
    const said = `${stdout}\n${stderr}`.trim().split("\n").slice(-20).join("\n");
    throw new Error(`${[program, ...args].join(" ").slice(0, 200)}: ${said}`, { cause: error });
  }
}

export function kubectl(...args: readonly string[]): Promise<string> {
  return run("kubectl", "--namespace", NAMESPACE, ...args);
}

/** `ferrite ...` in a node's container. */
export function ferrite(pod: string, ...args: readonly string[]): Promise<string> {
  return kubectl("exec", pod, "--", "ferrite", ...args);
}

export interface Pod {
  readonly name: string;
  readonly uid: string;
  readonly address: string;
  readonly isReady: boolean;
  readonly image: string;
  readonly restarts: number;
}

interface PodObject {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly spec: { readonly containers: readonly { readonly image: string }[] };
  readonly status: {
    readonly podIP?: string;
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly containerStatuses?: readonly { readonly restartCount: number }[];
  };
}

export async function pods(): Promise<readonly Pod[]> {
  const selector = "app.kubernetes.io/name in (ferrite, ferrite-s1)";
  const text = await kubectl("get", "pods", "--selector", selector, "--output", "json");
  return (JSON.parse(text) as { readonly items: readonly PodObject[] }).items.map((pod) => ({
    name: pod.metadata.name,
    uid: pod.metadata.uid,
    address: pod.status.podIP ?? "",
    isReady: (pod.status.conditions ?? []).some(
      ({ type, status }) => type === "Ready" && status === "True",
    ),
    image: pod.spec.containers[0]?.image ?? "",
    restarts: pod.status.containerStatuses?.[0]?.restartCount ?? 0,
  }));
}

/** Looks until it is so. @throws with the pods as they are then */
export async function until(what: string, isSo: () => Promise<boolean>): Promise<void> {
  for (const endMs = Date.now() + TIMEOUT_MS; Date.now() < endMs;) {
    if (await isSo()) return;
    await pause(250);
  }
  const objects = await kubectl("get", "pods,pvc,jobs");
  const warnings = await kubectl("events", "--types=Warning");
  throw new Error(`${what} did not come about:\n${objects}\n${warnings}`);
}

/** So many pods that serve, and no other. */
export async function serving(count: number): Promise<void> {
  await until(`${count} nodes that serve`, async () => {
    const now = await pods();
    return now.length === count && now.every(({ isReady }) => isReady);
  });
}
