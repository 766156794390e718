/** OpenSSL as an independent check of our certificates. If it is missing, its tests are skipped, except in CI. */
import { spawnSync } from "node:child_process";

export const hasOpenssl: boolean = spawnSync("openssl", ["version"]).status === 0;
if (!hasOpenssl && process.env["CI"] === "true") {
  throw new Error("openssl is not installed, and CI must not skip what it verifies");
}

export interface OpensslResult {
  readonly status: number | null;
  /** Combined stdout and stderr, because versions differ in which they use. */
  readonly text: string;
}

export function openssl(...args: readonly string[]): OpensslResult {
  const { status, stdout, stderr } = spawnSync("openssl", args, { encoding: "utf8" });
  return { status, text: `${stdout}${stderr}` };
}
