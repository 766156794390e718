/** Injects defects that tests must detect. Production code never imports this file. */
import { commitRule } from "./commit-rule.ts";

/** Lets leaders commit entries of earlier terms by counting replicas, until the returned function is called. */
export function breakCommitRule(): () => void {
  const kept = commitRule.allows;
  commitRule.allows = () => true;
  return () => {
    commitRule.allows = kept;
  };
}
