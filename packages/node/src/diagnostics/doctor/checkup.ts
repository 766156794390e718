/** Runs all checks of one node. Results are reported in the order of the groups. */
import { setTimeout as sleep } from "node:timers/promises";
import type { CheckResult, CheckupScope, CheckupView } from "../../server/commands/checkup-view.ts";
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
import { tenantChecks } from "./tenant-checks.ts";

type Group = (node: CheckedNode) => readonly CheckResult[] | Promise<readonly CheckResult[]>;

const HEALTH: Readonly<Record<string, Group>> = {
  disk: diskChecks,
  machine: machineChecks,
  certificates: (node) => certificateChecks(node, Date.now()),
  names: nameChecks,
  services: serviceChecks,
  settings: settingChecks,
  tenants: tenantChecks,
};

/** A call to a disk or a DNS server may never return. */
const GROUP_TIMEOUT_MS = 10_000;

/** A group that throws or times out is reported as unknown, and does not affect the others. */
export async function checkNode(
  node: CheckedNode,
  scope: CheckupScope,
): Promise<readonly CheckResult[]> {
  const groups = Object.entries(scope === "security" ? { security: securityChecks } : HEALTH);
  const results = groups.map(async ([name, check]) => {
    const late = [unknown(name, `the check timed out after ${GROUP_TIMEOUT_MS / 1000} s`)];
    try {
      return await Promise.race([check(node), sleep(GROUP_TIMEOUT_MS, late, { ref: false })]);
    } catch (error) {
      return [unknown(name, `could not be checked: ${(error as Error).message}`)];
    }
  });
  return (await Promise.all(results)).flat();
}

/** Implements FERRITE.DOCTOR. */
export class NodeCheckup implements CheckupView {
  readonly linkProblemOf: CheckupView["linkProblemOf"];
  readonly rejoiningNames: CheckupView["rejoiningNames"];
  readonly #config: () => NodeConfig;
  readonly #live: () => LiveNode;
  /** Concurrent requests for one scope share a run, so they add no load to the disk. */
  readonly #underWay = new Map<CheckupScope, Promise<readonly CheckResult[]>>();

  constructor(
    config: () => NodeConfig,
    live: () => LiveNode,
    links: Pick<CheckupView, "linkProblemOf" | "rejoiningNames">,
  ) {
    this.linkProblemOf = (name) => links.linkProblemOf(name);
    this.rejoiningNames = () => links.rejoiningNames();
    this.#config = config;
    this.#live = live;
  }

  look(scope: CheckupScope): Promise<readonly CheckResult[]> {
    return this.#underWay.getOrInsertComputed(scope, () => {
      const node = { config: this.#config(), live: this.#live() };
      return checkNode(node, scope).finally(() => this.#underWay.delete(scope));
    });
  }
}
