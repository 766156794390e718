/** Checks records against the hash chain one at a time, without I/O, and reports the first problem. */
import { algorithmOf, hashBody, type ChainKey } from "../chain-key.ts";
import {
  CHAIN_STARTED,
  NO_HASH,
  readChainFields,
  splitLine,
  type ChainFields,
  type SplitLine,
} from "../record.ts";
import type { SourceLine } from "./audit-files.ts";
import type { ChainStart } from "../chain.ts";
import type { ChainHead } from "../audit-log-view.ts";

/** The results of verification. */
export type ProblemKind =
  /** A record does not match its hash. */
  | "changed"
  /** A line that is no record. */
  | "malformed"
  /** Records are missing before this one. */
  | "gap"
  /** A record stands where an earlier one was, or twice. */
  | "order"
  /** A record does not follow the one before it, which was replaced. */
  | "chain"
  /** The chain was restarted, so the earlier records cannot be proved complete. */
  | "restart"
  /** A record of another node. */
  | "foreign"
  /** The record differs from the anchor: the hash that was committed to the Raft log for this sequence number. */
  | "anchor"
  /** The anchored record is not in the files. */
  | "cut"
  /** The given key, or its absence, does not match the records. */
  | "key";

export interface Problem {
  readonly kind: ProblemKind;
  /** File and line of the first record that is broken; null when it is missing. */
  readonly file: string | null;
  readonly line: number | null;
  readonly sequence: number | null;
  readonly text: string;
}

export interface VerificationReport {
  /** The first problem, or null. Verification stops there, because later records cannot be trusted. */
  readonly problem: Problem | null;
  readonly files: number;
  readonly records: number;
  readonly nodeId: string | null;
  readonly firstSequence: number | null;
  readonly last: { readonly sequence: number; readonly hash: string } | null;
  /** The anchor that was checked, or null. */
  readonly anchor: { readonly sequence: number; readonly hash: string } | null;
  /** Findings that are worth reporting but do not indicate tampering. */
  readonly notices: readonly string[];
}

export type Anchor = ChainHead;

export interface ChainCheckOptions {
  readonly key: ChainKey | null;
  readonly anchor: Anchor | null;
  /** Reports a restarted chain as a notice instead of a problem. */
  readonly allowRestarts: boolean;
}

export class ChainCheck {
  readonly #options: ChainCheckOptions;
  readonly notices: string[] = [];
  records = 0;
  nodeId: string | null = null;
  firstSequence: number | null = null;
  #last: ChainStart | null = null;
  #anchorSeen = false;

  constructor(options: ChainCheckOptions) {
    this.#options = options;
  }

  get last(): Anchor | null {
    return this.#last === null ? null : { sequence: this.#last.sequence, hash: this.#last.hash };
  }

  /** What is wrong with this line, or null. Not to be called again after a problem. */
  add(line: SourceLine): Problem | null {
    const split = line.bytes === null ? null : splitLine(line.bytes);
    const fields = line.bytes === null ? null : readChainFields(line.bytes);
    if (split === null || fields === null) {
      return problem("malformed", line, null, malformedText(line.bytes));
    }
    const wrong =
      this.#checkHash(line, fields, split) ??
      this.#checkPlace(line, fields) ??
      this.#checkAnchor(line, fields.sequence, split.hash);
    if (wrong !== null) return wrong;
    this.records++;
    this.nodeId ??= fields.nodeId;
    this.firstSequence ??= fields.sequence;
    this.#last = { sequence: fields.sequence, hash: split.hash, chain: fields.chain };
    return null;
  }

  /**
   * Call this after the last line. It reports a problem if the anchored record, whose hash is in the Raft log, was not
   * found.
   */
  finish(): Problem | null {
    const { anchor } = this.#options;
    if (anchor === null || this.#anchorSeen) return null;
    const end = this.#last?.sequence ?? 0;
    const text =
      end < anchor.sequence
        ? `the audit log ends at record ${end}, but the cluster has anchored record ` +
          `${anchor.sequence}`
        : `record ${anchor.sequence}, which the cluster has anchored, is not in these files`;
    return { kind: "cut", file: null, line: null, sequence: end, text };
  }

  #checkHash(line: SourceLine, fields: ChainFields, split: SplitLine): Problem | null {
    const { key } = this.#options;
    const algorithm = algorithmOf(key);
    if (fields.algorithm !== algorithm) {
      const text =
        key === null
          ? `the record is sealed by ${fields.algorithm}: give the key of audit-key-file`
          : "the record is sealed without a key, but a key was given";
      return problem("key", line, fields, text);
    }
    if (hashBody(split.body, key) === split.hash) return null;
    const isFirstOfKey = key !== null && this.records === 0;
    return isFirstOfKey
      ? problem("key", line, fields, "the record was changed, or the key is another one")
      : problem("changed", line, fields, "the record was changed: it does not match its hash");
  }

  #checkPlace(line: SourceLine, fields: ChainFields): Problem | null {
    if (this.nodeId !== null && this.nodeId !== fields.nodeId) {
      return problem("foreign", line, fields, `the record is of another node (${fields.nodeId})`);
    }
    const last = this.#last;
    if (last === null) return this.#checkFirst(line, fields);
    const expected = last.sequence + 1;
    if (fields.sequence < expected) {
      const text = `record ${fields.sequence} follows record ${last.sequence}`;
      return problem("order", line, fields, text);
    }
    if (fields.chain !== last.chain) {
      return fields.action === CHAIN_STARTED && fields.prev === NO_HASH
        ? this.#restarted(line, fields, `record ${last.sequence}`)
        : problem("chain", line, fields, "the record belongs to another chain");
    }
    if (fields.sequence > expected) {
      const missing = fields.sequence - expected;
      const which =
        missing === 1
          ? `record ${expected} is`
          : `records ${expected} to ${fields.sequence - 1} are`;
      return problem("gap", line, fields, `${which} missing before this one`);
    }
    if (fields.prev === last.hash) return null;
    const text = "it does not follow the record before it, which was replaced";
    return problem("chain", line, fields, text);
  }

  /** The first record need not start the chain, because retention deletes old files. */
  #checkFirst(line: SourceLine, fields: ChainFields): Problem | null {
    const isBeginning = fields.action === CHAIN_STARTED && fields.prev === NO_HASH;
    if (isBeginning && fields.sequence === 1) return null;
    if (isBeginning)
      return this.#restarted(line, fields, "an earlier chain that is not in these files");
    if (fields.prev === NO_HASH || fields.sequence === 1) {
      return problem("chain", line, fields, "the first record does not begin a chain");
    }
    this.notices.push(`records before ${fields.sequence} are not in these files`);
    return null;
  }

  #restarted(line: SourceLine, fields: ChainFields, after: string): Problem | null {
    const text = `a new chain was started after ${after}; the record says why`;
    if (!this.#options.allowRestarts) return problem("restart", line, fields, text);
    this.notices.push(`${line.file}:${line.number}: ${text}`);
    return null;
  }

  #checkAnchor(line: SourceLine, sequence: number, hash: string): Problem | null {
    const { anchor } = this.#options;
    if (anchor === null || anchor.sequence !== sequence) return null;
    this.#anchorSeen = true;
    if (anchor.hash === hash) return null;
    const text =
      "the cluster anchored a different record at this position: the audit log was rewritten";
    return problem("anchor", line, { sequence }, text);
  }
}

const CARRIAGE_RETURN = 0x0d;

/** Hashes cover exact bytes, so a file that an editor has re-encoded fails verification even if its text is intact. */
function malformedText(bytes: Buffer | null): string {
  const start = bytes?.toString("hex", 0, 3) ?? "";
  const isSaved = bytes?.at(-1) === CARRIAGE_RETURN || /^(?:efbbbf|fffe|feff)/.test(start);
  return isSaved
    ? "the line is not an audit record as a node writes it: an editor or a text-mode copy has " +
        "changed the file's encoding; verify the original file"
    : "the line is not an audit record";
}

function problem(
  kind: ProblemKind,
  line: SourceLine,
  fields: { readonly sequence: number } | null,
  text: string,
): Problem {
  return { kind, file: line.file, line: line.number, sequence: fields?.sequence ?? null, text };
}
