import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { ferriteProgram } from "../../e2e/harness/ferrite-program.ts";

const program = await ferriteProgram();

export interface CertificateFiles {
  readonly authority: string;
  readonly certificate: string;
  readonly key: string;
}

/** Creates a CA and a server certificate for this machine with `ferrite certs gen`. */
export function makeCertificate(directory: string): CertificateFiles {
  const args = [program, "certs", "gen", "server", "--out", directory];
  execFileSync(process.execPath, args, { stdio: ["ignore", "ignore", "inherit"] });
  return {
    authority: join(directory, "ca.pem"),
    certificate: join(directory, "server", "cert.pem"),
    key: join(directory, "server", "key.pem"),
  };
}
