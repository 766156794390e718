/** Checks a certificate and key for one role, with the checks and messages of a node. */
import { inspectCredentials, type CredentialInspection } from "@ferrite/node/certificates";
import type { CertificateDescription } from "./describe-files.ts";

export const ROLES = ["client", "peer", "server"] as const;

/** A server certificate is presented to clients, a peer certificate to other nodes, and a client certificate to a node. */
export type Role = (typeof ROLES)[number];

export interface CheckedFiles {
  /** Absolute paths. */
  readonly certFile: string;
  readonly keyFile: string;
  readonly keyPassphraseFile: string | null;
  readonly caFile: string | null;
  readonly crlFile: string | null;
}

export interface CheckOptions {
  readonly nodeName?: string;
  readonly allowedSans: readonly string[];
  readonly nowMs: number;
}

export interface RoleReport {
  readonly role: Role;
  /** Reasons why the certificate would be rejected or unusable. Empty if it is valid. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

/** Messages name these options instead of the node's settings. */
const OPTION_NAMES = {
  cert: "--cert",
  key: "--key",
  passphrase: "--key-passphrase-file",
  authorities: "--ca",
  authorityDirectory: "--ca",
  revocations: "--crl",
};

/** For each role: the node's name for it, the key usage that is verified, and the party that verifies it. */
const MEANINGS = {
  server: { use: "clients", usage: "server", other: "A client" },
  peer: { use: "peers", usage: "both", other: "Another node" },
  client: { use: "syslog", usage: "client", other: "A node" },
} as const;

/** Validates the files as a node does before it uses them, including a test handshake. */
export async function checkRole(
  role: Role,
  files: CheckedFiles,
  options: CheckOptions,
): Promise<RoleReport> {
  const { use, usage, other } = MEANINGS[role];
  const { nodeName, allowedSans, nowMs } = options;
  const inspection = await inspectCredentials({ ...files, caDirectory: null }, use, {
    ...(nodeName === undefined ? {} : { nodeName }),
    allowedSans,
    staleLists: "refuse",
    settings: OPTION_NAMES,
    nowMs,
  });
  const problems = inspection.problems.map(({ text }) => text);
  const verdict = inspection.verdicts?.[usage] ?? null;
  if (verdict !== null && !isReported(inspection, verdict.reason)) {
    problems.push(`${other} that trusts --ca rejects it: ${verdict.text}.`);
  }
  // Drop warnings about the CA if the verdict has already reported that problem.
  const warnings = inspection.warnings.filter((text) => verdict === null || !text.includes("--ca"));
  return { role, problems, warnings };
}

/** Whether the inspection already lists this problem. */
function isReported(inspection: CredentialInspection, reason: string): boolean {
  const codes = inspection.problems.map(({ code }) => code as string);
  return codes.includes(reason) || (reason === "malformed" && codes.length > 0);
}

/** The roles that the certificate's extended key usage allows. */
export function rolesOf(certificate: Pick<CertificateDescription, "uses"> | null): Role[] {
  const uses = certificate?.uses ?? [];
  const [isServer, isClient] = [uses.includes("server"), uses.includes("client")];
  if (isServer && isClient) return ["server", "peer"];
  return isClient ? ["client"] : ["server"];
}
