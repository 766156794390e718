import { expect, it, vi } from "vitest";
import {
  reexecWithRuntimeOptions,
  resetYoungGenerationOption,
  hasToAskForHugePages,
  withHugePages,
  type Replaceable,
} from "../../src/start/runtime.ts";

const MADVISE = { cores: 8, asksForHugePages: hasToAskForHugePages("always [madvise] never\n") };
const YOUNG = "--max-semi-space-size=16";
const NO_SNAPSHOT = "--no-node-snapshot";
const SMALL = { cores: 2, asksForHugePages: false };

function aProcess(
  more: Partial<Replaceable> = {},
): Replaceable & { execve: ReturnType<typeof vi.fn> } {
  return {
    platform: "linux",
    env: { LANG: "C" },
    execPath: "/usr/bin/node",
    execArgv: [YOUNG, NO_SNAPSHOT],
    argv: ["node", "/opt/ferrite/bin.js", "start", "--port", "7000"],
    execve: vi.fn(),
    ...more,
  } as never;
}

it("the node process re-executes itself with the same arguments and with huge pages enabled", () => {
  const process = aProcess();
  reexecWithRuntimeOptions(process, MADVISE);
  expect(process.execve).toHaveBeenCalledExactlyOnceWith(
    "/usr/bin/node",
    ["/usr/bin/node", YOUNG, NO_SNAPSHOT, "/opt/ferrite/bin.js", "start", "--port", "7000"],
    { LANG: "C", GLIBC_TUNABLES: "glibc.malloc.hugetlb=1" },
  );
});

it("the node process does not re-execute itself if GLIBC_TUNABLES already turns huge pages on or off", () => {
  const env = withHugePages({ GLIBC_TUNABLES: "glibc.malloc.check=1" })!;
  expect(env["GLIBC_TUNABLES"]).toBe("glibc.malloc.check=1:glibc.malloc.hugetlb=1");
  const against = { GLIBC_TUNABLES: "glibc.malloc.hugetlb=0" };
  for (const process of [aProcess({ env }), aProcess({ env: against })]) {
    reexecWithRuntimeOptions(process, MADVISE);
    expect(process.execve).not.toHaveBeenCalled();
  }
});

it("the node process does not re-execute itself if no option needs changing, or if that would break the IPC channel to its parent", () => {
  const supervised = aProcess({ connected: true });
  reexecWithRuntimeOptions(supervised, MADVISE);
  reexecWithRuntimeOptions(supervised, SMALL);
  const others = aProcess();
  for (const setting of ["[always] madvise never", "always madvise [never]", ""]) {
    reexecWithRuntimeOptions(others, { cores: 5, asksForHugePages: hasToAskForHugePages(setting) });
  }
  expect([supervised.execve.mock.calls, others.execve.mock.calls]).toEqual([[], []]);
});

it.each([
  [1, 1],
  [2, 1],
  [3, 2],
  [4, 3],
])(
  "on a machine with %i cores, V8 gets %i background threads, which leaves a core for the main thread where possible",
  (cores, threads) => {
    const process = aProcess({ execArgv: [] });
    reexecWithRuntimeOptions(process, { ...SMALL, cores });
    expect(process.execve).toHaveBeenCalledExactlyOnceWith(
      "/usr/bin/node",
      ["/usr/bin/node", `--v8-pool-size=${threads}`, YOUNG, NO_SNAPSHOT, ...process.argv.slice(1)],
      { LANG: "C" },
    );
  },
);

it("the node process does not re-execute itself if the size of V8's thread pool is already set", () => {
  for (const process of [
    aProcess({ execArgv: ["--v8-pool-size=1", YOUNG, NO_SNAPSHOT] }),
    aProcess({ execArgv: ["--v8_pool_size", "6", YOUNG, NO_SNAPSHOT] }),
    aProcess({ env: { NODE_OPTIONS: "--max-old-space-size=512 --v8-pool-size=4" } }),
  ]) {
    reexecWithRuntimeOptions(process, SMALL);
    expect(process.execve).not.toHaveBeenCalled();
  }
});

it("the size of V8's young generation is limited even on a large machine, unless the operator has set a limit", () => {
  const large = { cores: 8, asksForHugePages: false };
  const plain = aProcess({ execArgv: [] });
  const limited = aProcess({
    execArgv: [NO_SNAPSHOT],
    env: { NODE_OPTIONS: "--max_semi_space_size=32" },
  });
  for (const process of [plain, limited]) reexecWithRuntimeOptions(process, large);
  expect(plain.execve.mock.calls[0][1]).toContain(YOUNG);
  expect(limited.execve).not.toHaveBeenCalled();
});

it("the node process is re-executed with --no-node-snapshot, unless the operator has passed --node-snapshot", () => {
  const large = { cores: 8, asksForHugePages: false };
  const plain = aProcess({ execArgv: [YOUNG] });
  const asked = aProcess({ execArgv: [YOUNG], env: { NODE_OPTIONS: "--node-snapshot" } });
  for (const process of [plain, asked]) reexecWithRuntimeOptions(process, large);
  expect(plain.execve.mock.calls[0][1]).toContain(NO_SNAPSHOT);
  expect(asked.execve).not.toHaveBeenCalled();
});

it("the size limit of V8's young generation is reset after startup, so that worker threads do not inherit the limit", () => {
  const setFlags = vi.fn();
  for (const execArgv of [[], [YOUNG]]) resetYoungGenerationOption(execArgv, setFlags);
  expect(setFlags).toHaveBeenCalledExactlyOnceWith("--max-semi-space-size=0");
});

it.each([
  ["on Windows", { platform: "win32" }],
  ["without the permission to start programs", { permission: { has: () => false } }],
])(
  "the node process does not re-execute itself %s, because process.execve would throw",
  (_, facts) => {
    const process = aProcess(facts);
    reexecWithRuntimeOptions(process, SMALL);
    expect(process.execve).not.toHaveBeenCalled();
  },
);
