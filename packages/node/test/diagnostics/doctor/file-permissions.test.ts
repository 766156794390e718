/** Tests that the doctor reports files that hold secrets and are readable by other users. */
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { fileRightChecks } from "../../../src/diagnostics/doctor/permission-checks.ts";
import { readConfigFile } from "../../../src/config/file/read-config-file.ts";
import type { NodeConfig } from "../../../src/config/node-config.ts";
import { parseConfig } from "../../../src/config/parse-config.ts";

const TOKEN = "t".repeat(32);

/** Writes world-readable files, and returns those that the doctor reports. */
async function reportedFiles(
  files: Readonly<Record<string, string>>,
  changed: (directory: string) => Partial<NodeConfig> = () => ({}),
): Promise<string[]> {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-file-rights-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, content] of Object.entries({ "main.conf": "timeout 0", ...files })) {
    writeFileSync(join(directory, name), content);
    chmodSync(join(directory, name), 0o644);
  }
  const host = { hostname: "box", workingDirectory: directory, isTerminal: false };
  const { config } = parseConfig(
    { file: readConfigFile(join(directory, "main.conf"), host) },
    host,
  );
  const results = await fileRightChecks({
    config: { ...config, ...changed(directory) },
    live: null,
  });
  return results.filter(({ state }) => state === "error").map(({ symptom }) => basename(symptom));
}

it.each([
  ["requirepass sesame", ["main.conf"]],
  [`AUTH-TOKEN ${TOKEN}`, ["main.conf"]],
  ["user alice on >sesame", ["main.conf"]],
  ['requirepass ""', []],
  ["user admin on ~* +@all\ncluster-token shop", []],
  [`# auth-token ${TOKEN}\ntimeout 5`, []],
])(
  "for a world-readable configuration file that contains %j, the doctor reports the files %j",
  async (line, files) => {
    expect(await reportedFiles({ "main.conf": line })).toEqual(files);
  },
);

it("the doctor reports the world-readable included file that holds a secret, but not the file that includes it", async () => {
  const files = { "main.conf": "include more.conf", "more.conf": `auth-token ${TOKEN}` };
  expect(await reportedFiles(files)).toEqual(["more.conf"]);
});

it.each(["atRestVaultTokenFile", "auditSyslogKeyFile", "tlsKeyFile"])(
  "the doctor reports a world-readable file that is named by the setting %s",
  async (field) => {
    const named = (directory: string) => ({ [field]: join(directory, "secret") });
    expect(await reportedFiles({ secret: "x" }, named)).toEqual(["secret"]);
  },
);
