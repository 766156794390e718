/** All checks of one node, in the order in which they are told. */
import type {
  CheckResult,
  CheckupScope,
  CheckupView,
} from "../../engine/commands/views/checkup-view.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { certificateChecks } from "./certificate-checks.ts";
import type { CheckedNode, LiveNode } from "./checked-node.ts";
import { diskChecks } from "./disk-checks.ts";
import { machineChecks } from "./machine-checks.ts";
import { nameChecks } from "./name-checks.ts";
import { unknown } from "./results.ts";
import { securityChecks } from "./security-checks.ts";
import { serviceChecks } from "./service-checks.ts";
import { settingChecks } from "./setting-checks.ts";

type Group = (node: CheckedNode) => readonly CheckResult[] | Promise<readonly CheckResult[]>;

const HEALTH: Readonly<Record<string, Group>> = {
  disk: diskChecks,
  machine: machineChecks,
  certificates: (node) => certificateChecks(node, Date.now()),
  names: nameChecks,
  services: serviceChecks,
  settings: settingChecks,
};

const SECURITY: Readonly<Record<string, Group>> = { security: securityChecks };

/** A disk or a name server can keep a call for ever. */
const GROUP_TIMEOUT_MS = 10_000;

/** A check that fails itself is told as one that could not be made, and keeps none of the others from being made. */
export async function checkNode(
  node: CheckedNode,
  scope: CheckupScope,
): Promise<readonly CheckResult[]> {
  const groups = Object.entries(scope === "security" ? SECURITY : HEALTH);
  const results = groups.map(async ([name, check]) => {
    try {
      return await Promise.race([check(node), tooLate(name)]);
    } catch (error) {
      return [unknown(name, `could not be checked: ${(error as Error).message}`)];
    }
  });
  return (await Promise.all(results)).flat();
}

function tooLate(name: string): Promise<readonly CheckResult[]> {
  const text = `the check timed out after ${GROUP_TIMEOUT_MS / 1000} s`;
  return new Promise((resolve) => {
    setTimeout(() => resolve([unknown(name, text)]), GROUP_TIMEOUT_MS).unref();
  });
}

/** What a running node offers with FERRITE.DOCTOR. */
export class NodeCheckup implements CheckupView {
  readonly #config: () => NodeConfig;
  readonly #live: () => LiveNode;
  /** Who asks while the same is looked for gets that answer: many who ask are no load for the disk. */
  readonly #underWay = new Map<CheckupScope, Promise<readonly CheckResult[]>>();

  constructor(config: () => NodeConfig, live: () => LiveNode) {
    this.#config = config;
    this.#live = live;
  }

  look(scope: CheckupScope): Promise<readonly CheckResult[]> {
    const before = this.#underWay.get(scope);
    if (before !== undefined) return before;
    const node = { config: this.#config(), live: this.#live() };
    const results = checkNode(node, scope).finally(() => this.#underWay.delete(scope));
    this.#underWay.set(scope, results);
    return results;
  }
}
