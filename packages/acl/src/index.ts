/**
 * This package's interface to the server. Names, patterns and rules are byte strings (latin1, one character per byte), so that any
 * bytes a client sends are preserved.
 */
export type { CommandCatalogue, CommandEntry } from "./catalogue.ts";
export { ALL_DATABASES, KeyAccess, Verdict, type AccessRequest } from "./access-request.ts";
export type { KeyFilter, User } from "./compiled-user.ts";
export type { SelectorDescription } from "./selector-definition.ts";
export { createUserTable, DEFAULT_USER_RULES } from "./user-table.ts";
export type { ApplyOutcome, UserTable, UsersChange } from "./user-table.ts";
export type { NewCommandsPolicy, UserTableRecord } from "./user-table.ts";
export {
  DEFAULT_ITERATIONS,
  fastDigest,
  formatStoredPassword,
  hashDigestSync,
  hashPassword,
  parseStoredPassword,
  verifyDigestSync,
  verifyPassword,
} from "./password.ts";
export type { StoredPassword } from "./password.ts";
export { Glob, GLOB_BYTES_MAX, PATTERN_TOO_LONG } from "./glob.ts";
export { escapeBytes } from "./tokens.ts";
export { formatUserLine } from "./user-definition.ts";
export { DEFAULT_ACL_LIMITS } from "./limits.ts";
export { prepareRules, type PasswordWork } from "./prepare-rules.ts";
export {
  ACL_FILE_BYTES_MAX,
  ACL_LINE_BYTES_MAX,
  parseAclFile,
  parseAclUsers,
  formatAclFile,
} from "./acl-file.ts";
export type { AclFileError, AclFileUser, ParsedAclFile } from "./acl-file.ts";
export { lockoutOf } from "./lockout.ts";
export { explainAccess, type AccessExplanation } from "./explain.ts";
export { splitFileWords } from "./tokens.ts";
