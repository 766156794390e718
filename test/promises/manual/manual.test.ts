/** Every command in the README and under docs/ runs verbatim and behaves as its page says. */
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { NO_METADATA_LOOKUP } from "../../child-environment.ts";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { Outside } from "../../package/outside.ts";
import { pathWithFerrite } from "../ferrite-command.ts";
import { canHaveMachine, Machine } from "./machine.ts";
import { readPage, type Reader } from "./read-page.ts";
import { READERS } from "./readers.ts";
import { shownCommands } from "./shown-commands.ts";

const ROOT = resolve(import.meta.dirname, "../../..");
const PAGES = [
  "README.md",
  ...readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => `docs/${name}`),
];

const programs = mkdtempSync(join(tmpdir(), "ferrite-manual-"));
const path = pathWithFerrite(programs, FERRITE);
afterAll(() => rmSync(programs, { recursive: true, force: true }));

/** Installs the package in a folder that every system user can read, and returns the path of `ferrite`. */
async function installedProgram(): Promise<string> {
  const outside = new Outside();
  onTestFinished(() => outside.remove());
  chmodSync(outside.root, 0o755);
  const prefix = outside.folder("global");
  await outside.run(prefix, "npm", "install", "--global", "--prefix", prefix, await outside.pack());
  return join(prefix, "bin/ferrite");
}

async function problemsOf(text: string, reader: Reader, page = ""): Promise<string[]> {
  const machine = new Machine(ROOT, {
    ...NO_METADATA_LOOKUP,
    PATH: path,
    HOME: "/srv/reader",
    CHECKOUT: ROOT,
    PAGE: join(ROOT, page),
    ...(reader.needsPackage === true && { INSTALLED: await installedProgram() }),
  });
  try {
    return await readPage(machine, text, reader);
  } finally {
    await machine.close();
  }
}

describe.skipIf(!canHaveMachine())("The manual", () => {
  it.each(PAGES)("shows commands that behave as described: %s", async (page) => {
    const text = readFileSync(join(ROOT, page), "utf8");
    const problems = await problemsOf(text, READERS[page] ?? {}, page);
    // Vitest abbreviates an array in its report but prints the message in full, so pass the problems as the message too.
    expect(problems, problems.join("\n")).toEqual([]);
  });

  it("is run by a checker that reports every mistake on a deliberately wrong page (canary)", async () => {
    const page = [
      "# Planted",
      "```sh",
      'cd /etc && pwd            # "/etc": holds for the next line',
      "pwd                       # /etc",
      'pwd                       # "/srv"',
      "for each in 1 2; do",
      '  echo "$each"            # as it is',
      "done",
      "ferrite certs shwo",
      "echo ERR no such thing    # what redis-cli prints and ends well",
      "echo WRONGPASS it is      # WRONGPASS",
      "echo yes                  # denied",
      `echo '{"error":"no"}'      # {"error":"no"}`,
      `echo '{"error":"no"}'      # what curl prints and ends well`,
      "```",
      "",
      "1. indented:",
      "",
      "   ```sh",
      "   cat <<'END' && false",
      "   two lines",
      "   END",
      "   ```",
      "```",
      "not a command",
      "```",
      "```sh",
      "kubectl get pods",
      "true",
      "```",
    ];
    const scenes = {
      "ferrite gone": { notRun: "was taken off the page" },
      true: { after: "echo broken; false" },
    };
    const lacks = { kubectl: "no cluster", nomad: "was taken off the page" };
    const problems = await problemsOf(page.join("\n"), { scenes, lacks });
    expect(problems).toEqual([
      'line 5: pwd: printed "/etc" instead of "/srv"',
      expect.stringMatching(/^line 9: ferrite certs shwo: exited with 1: error: unknown command/),
      expect.stringMatching(/^line 10: echo ERR no such thing: was refused/),
      "line 12: echo yes: was not denied: yes",
      `line 14: echo '{"error":"no"}': was refused: {"error":"no"}`,
      expect.stringMatching(/^line 20: cat <<'END' && false\ntwo lines\nEND: exited with 1/),
      'line 29: true: its "after" command failed: broken\n',
      "listed in readers.ts but no longer on the page: ferrite gone",
      "listed in readers.ts but no longer on the page: nomad",
    ]);
  });

  it.each(PAGES)("shows shard commands only in code blocks that this test runs: %s", (page) => {
    const text = readFileSync(join(ROOT, page), "utf8");
    const run = shownCommands(text).map((command) => command.text);
    const shown = text.match(/(?<=^ *)ferrite (?:shard |.*--shard).*?(?= +#|$)/gm) ?? [];
    expect(shown.filter((line) => !run.some((command) => command.includes(line)))).toEqual([]);
  });

  it("contains every page for which readers.ts defines a test setup", () => {
    expect(Object.keys(READERS).filter((page) => !PAGES.includes(page))).toEqual([]);
  });
});
