/** Decodes a node's report on its certificates, and derives problems and warnings from it. */
import { number, text, texts, type Fields } from "../connection/reply-fields.ts";

export interface CertificateReport {
  /** clients, peers or syslog. */
  readonly use: string;
  readonly subject: string;
  readonly serial: string;
  readonly daysLeft: number | null;
  /** Decided by the node, which knows the certificate's total lifetime. */
  readonly endsSoon: boolean;
  /** Unix ms. */
  readonly validUntilMs: number | null;
  readonly authorityValidUntilMs: number | null;
  readonly listNextUpdateMs: number | null;
  /** Why the node rejected the current files, or null if it uses them. */
  readonly refused: string | null;
  readonly warnings: readonly string[];
}

const DAY_MS = 24 * 60 * 60 * 1000;

/** `ferrite status` warns when fewer days are left. */
export const WARNING_DAYS = 30;

export function decodeCertificate(fields: Fields): CertificateReport | null {
  const use = text(fields, "use");
  if (use === null) return null;
  const daysLeft = number(fields, "days_left");
  return {
    use,
    subject: text(fields, "subject") ?? "",
    serial: text(fields, "serial") ?? "",
    daysLeft,
    endsSoon: (number(fields, "ends_soon") ?? Number(isSoon(daysLeft))) === 1,
    validUntilMs: number(fields, "valid_until_ms"),
    authorityValidUntilMs: number(fields, "authority_valid_until_ms"),
    listNextUpdateMs: number(fields, "revocation_list_next_update_ms"),
    refused: text(fields, "refused"),
    warnings: texts(fields, "warnings"),
  };
}

/** The certificate problem that makes the node unhealthy, or null. */
export function certificateProblem(certificates: readonly CertificateReport[]): string | null {
  const ended = certificates.find(({ daysLeft }) => daysLeft !== null && daysLeft < 0);
  if (ended !== undefined) return `its certificate for ${ended.use} has expired`;
  const refused = certificates.find((certificate) => certificate.refused !== null);
  if (refused === undefined) return null;
  return `new files for ${refused.use} are not used: ${refused.refused ?? ""}`;
}

export function certificateWarnings(certificates: readonly CertificateReport[]): string[] {
  return certificates.flatMap((certificate) => {
    const { use, subject, daysLeft, endsSoon } = certificate;
    const authorityLeft = authorityDaysLeft(certificate);
    return [
      ...(endsSoon ? leftText(`its certificate for ${use} (${subject})`, daysLeft) : []),
      ...(isSoon(authorityLeft) ? leftText(`its CA for ${use}`, authorityLeft) : []),
      ...certificate.warnings.map((warning) => `${use}: ${warning}`),
    ];
  });
}

/** An expired certificate gets no warning, because it is reported as a problem. */
function leftText(what: string, daysLeft: number | null): string[] {
  if (daysLeft === null || daysLeft < 0) return [];
  return [`${what} has ${daysLeft === 1 ? "1 day" : `${daysLeft} days`} left`];
}

function isSoon(daysLeft: number | null): boolean {
  return daysLeft !== null && daysLeft < WARNING_DAYS;
}

/** Derived from the certificate's days left, so that it uses the node's clock. */
function authorityDaysLeft(certificate: CertificateReport): number | null {
  const { daysLeft, validUntilMs, authorityValidUntilMs } = certificate;
  if (daysLeft === null || validUntilMs === null || authorityValidUntilMs === null) return null;
  return daysLeft + Math.floor((authorityValidUntilMs - validUntilMs) / DAY_MS);
}

/** The days until the first certificate expires, or null if there are none. */
export function soonestDaysLeft(certificates: readonly CertificateReport[]): number | null {
  const days = certificates.flatMap(({ daysLeft }) => (daysLeft === null ? [] : [daysLeft]));
  return days.length === 0 ? null : Math.min(...days);
}
