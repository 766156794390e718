/** The command-line options of a chaos run. */
import { parseArgs } from "node:util";
import { ChaosError } from "./errors.ts";
import { CANARIES, type Canary } from "./canary.ts";
import { ALL_FAULTS, faultsNamed } from "./faults/all-faults.ts";
import type { FaultKind } from "./faults/fault.ts";

export const USAGE = `usage: pnpm chaos [options]
  --minutes N       how long faults are injected (default 1)
  --nodes 3|5       how many nodes (default 3)
  --seed S          seed of the fault schedule and the requests (default: random, and printed)
  --faults A,B      only these kinds, or only these families (partition, line, pause, kill, disk ...)
  --network KIND    proxy (default) or namespaces
  --clients N       clients per node (default 10)
  --think MS        a client's mean pause between two requests (default 30)
  --canary NAME     inject a violation, so that the run must fail: ${Object.keys(CANARIES).join(", ")}
  --reads LEVEL     set default-read-consistency to linearizable or session (default: not set, which gives lease)
  --keep            keep logs and data even if the run finds no violation
  --list            print the kinds of faults and exit`;

export interface ChaosOptions {
  readonly minutes: number;
  readonly nodes: number;
  readonly seed: number;
  readonly kinds: readonly FaultKind[];
  readonly network: "proxy" | "namespaces";
  readonly clientsPerNode: number;
  readonly thinkMs: number;
  readonly canary: Canary | null;
  /** Null leaves the nodes at their default. */
  readonly reads: "linearizable" | "session" | null;
  readonly keep: boolean;
}

/** Returns null after printing the help or the list of faults. */
export function parseOptions(
  words: readonly string[],
  print: (line: string) => void,
): ChaosOptions | null {
  const { values } = parseArgs({
    args: [...words],
    options: {
      minutes: { type: "string", default: "1" },
      nodes: { type: "string", default: "3" },
      seed: { type: "string" },
      faults: { type: "string" },
      network: { type: "string", default: "proxy" },
      clients: { type: "string", default: "10" },
      think: { type: "string", default: "30" },
      canary: { type: "string" },
      reads: { type: "string" },
      keep: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) print(USAGE);
  if (values.list) for (const { name } of ALL_FAULTS) print(name);
  if (values.help || values.list) return null;
  return {
    minutes: number("minutes", values.minutes, { above: 0 }),
    nodes: oneOf("nodes", values.nodes, ["3", "5"]) === "3" ? 3 : 5,
    seed: values.seed === undefined ? drawSeed() : number("seed", values.seed, { above: -1 }),
    kinds: values.faults === undefined ? ALL_FAULTS : faultsNamed(values.faults.split(",")),
    network: oneOf("network", values.network, ["proxy", "namespaces"]),
    clientsPerNode: number("clients", values.clients, { above: 0 }),
    thinkMs: number("think", values.think, { above: -1 }),
    canary: canaryNamed(values.canary),
    reads:
      values.reads === undefined
        ? null
        : oneOf("reads", values.reads, ["linearizable", "session"] as const),
    keep: values.keep,
  };
}

function number(name: string, text: string, { above }: { readonly above: number }): number {
  const value = Number(text);
  if (text.trim() !== "" && value > above && Number.isFinite(value)) return value;
  throw new ChaosError("badArgument", `--${name} takes a number above ${above}, not "${text}"`);
}

function oneOf<Word extends string>(name: string, text: string, words: readonly Word[]): Word {
  const word = words.find((each) => each === text);
  if (word !== undefined) return word;
  throw new ChaosError("badArgument", `--${name} is one of ${words.join(", ")}, not "${text}"`);
}

function canaryNamed(name: string | undefined): Canary | null {
  if (name === undefined) return null;
  const canary = CANARIES[name];
  if (canary !== undefined) return canary;
  const known = Object.keys(CANARIES).join(", ");
  throw new ChaosError("badArgument", `no canary is called "${name}"; there are ${known}`);
}

/** The default seed is short enough to be typed. */
function drawSeed(): number {
  return Math.floor(Math.random() * 1_000_000);
}
