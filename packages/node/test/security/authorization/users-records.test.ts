import { expect, it } from "vitest";
import { recordsOfProposal } from "../../../src/security/authorization/users-records.ts";

const UNKNOWN = { ok: false, errorText: "UNKNOWNOUTCOME maybe" } as const;

it.each([
  [{ kind: "set", name: "mallory", rules: ["on", "a-password"] }, " (about mallory)"],
  [{ kind: "set", name: ">a-password", rules: [] }, " (about >(redacted)"],
  [{ kind: "delete", names: ["alice", "bob"] }, " (about alice bob)"],
  [{ kind: "replace", lines: ["user default off"] }, ""],
] as const)(
  "the audit record of a failed user change names the users, but none of their rules: %j",
  (proposal, about) => {
    const records = recordsOfProposal(proposal, null, UNKNOWN);
    expect(records).toMatchObject([{ outcome: "failure", reason: UNKNOWN.errorText + about }]);
    expect(JSON.stringify(records)).not.toContain("a-password");
  },
);
