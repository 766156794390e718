/** Runs `openssl verify -crl_check`, as an independent check of revocation lists. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Made } from "./certificate-maker.ts";

export const hasOpenssl: boolean = spawnSync("openssl", ["version"]).status === 0;
if (!hasOpenssl && process.env["CI"] === "true") {
  throw new Error("openssl is not installed, and CI must not skip what it verifies");
}

/** Encodes the CRL number extension of a revocation list. */
export function opensslListNumber(list: string): bigint {
  const words = ["crl", "-noout", "-crlnumber"];
  const { stdout } = spawnSync("openssl", words, { encoding: "utf8", input: list });
  return BigInt(stdout.trim().replace("crlNumber=", ""));
}

/** `refused` means that the list is unusable, so every certificate is rejected. */
export type ListVerdict = "good" | "revoked" | "refused";

export function opensslVerdict(authority: Made, leaf: Made, list: string): ListVerdict {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-crl-check-"));
  try {
    const write = (name: string, text: string): string => {
      const path = join(directory, name);
      writeFileSync(path, text);
      return path;
    };
    const authorities = ["-CAfile", write("ca.crt", authority.pem)];
    const lists = ["-crl_check", "-CRLfile", write("ca.crl", list)];
    const words = ["verify", ...authorities, ...lists, write("leaf.crt", leaf.pem)];
    const { status, stdout, stderr } = spawnSync("openssl", words, { encoding: "utf8" });
    if (status === 0) return "good";
    return `${stdout}${stderr}`.includes("certificate revoked") ? "revoked" : "refused";
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
