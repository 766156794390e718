/** How callgrind is started, and how its output is read. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";

export const CALLGRIND: readonly string[] = [
  "valgrind",
  "--quiet",
  "--tool=callgrind",
  "--instr-atstart=no",
];

/**
 * The environment of every counted process. For large copies glibc would use `rep movsb`, which callgrind counts as one instruction for
 * each byte, so that a copy would seem ten times as expensive as it is.
 */
export const ENVIRONMENT: NodeJS.ProcessEnv = {
  PATH: process.env["PATH"],
  GLIBC_TUNABLES: [
    "x86_rep_movsb_threshold",
    "x86_rep_stosb_threshold",
    "x86_non_temporal_threshold",
  ]
    .map((name) => `glibc.cpu.${name}=${2 ** 30}`)
    .join(":"),
};

/** Makes the output list each instruction's address, which `byFunction` needs. */
export const BY_ADDRESS: readonly string[] = [
  "--dump-instr=yes",
  "--dump-line=no",
  "--compress-pos=no",
  "--compress-strings=no",
];

export const RUN_MS_MAX = 1_800_000;

/** Resolves when the child has exited. If this process exits first, it kills the child. */
export async function exitOf(child: ChildProcess): Promise<void> {
  const kill = (): boolean => child.kill("SIGKILL");
  process.prependOnceListener("exit", kill);
  await once(child, "exit");
  process.off("exit", kill);
}

export function totalOf(profile: string): number {
  return Number(/^totals: (\d+)$/m.exec(profile)![1]);
}

/** Callgrind names native functions. Compiled JavaScript has only an address, which V8's map resolves. */
export function byFunction(
  profile: string,
  codeMap: string,
  requests: number,
): Map<string, number> {
  const code = [...codeMap.matchAll(/^(\w+) (\w+) (.+?)(?: \S+:\d+:\d+)?$/gm)].map(
    ([, start, size, name]) => ({
      start: Number.parseInt(start, 16),
      end: Number.parseInt(start, 16) + Number.parseInt(size, 16),
      name,
    }),
  );
  const functions = new Map<string, number>();
  let current = "";
  let compiled: (typeof code)[number] | undefined;
  let isInclusive = false;
  for (const line of profile.split("\n")) {
    if (line.startsWith("fn=")) current = line.slice(3).replace(/'\d+$|\(.*/, "");
    if (line.startsWith("0x") && !isInclusive) {
      const [address, count = 0] = line.split(" ").map(Number);
      const holds = ({ start, end }: (typeof code)[number]): boolean =>
        start <= address && address < end;
      if (compiled === undefined || !holds(compiled))
        compiled = current.startsWith("0x") ? code.findLast(holds) : undefined;
      const name = compiled?.name ?? current;
      functions.set(name, (functions.get(name) ?? 0) + count / requests);
    }
    // The line after a call has the cost of the callee, which is listed on its own too.
    isInclusive = line.startsWith("calls=");
  }
  return functions;
}
