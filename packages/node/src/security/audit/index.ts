/** The exports for searching and verifying an audit log without a running node. */
export { AUDIT_CATEGORIES } from "./audit-trail.ts";
export { readChainKey, type ChainKey } from "./chain-key.ts";
export { AuditError, type AuditErrorCode } from "./errors.ts";
export { readableText } from "./readable-text.ts";
export type { Anchor } from "./verify/chain-check.ts";
export type { Problem, ProblemKind, VerificationReport } from "./verify/chain-check.ts";
export { findAuditFiles, nodeOfAuditLog } from "./verify/audit-files.ts";
export { verifyAuditLog, type VerifyOptions } from "./verify/verify-audit-log.ts";
