/** Declarations and checks that the FT commands share. */
import { Buffer } from "node:buffer";
import type { KeyAccess } from "@ferrite/acl";
import { LEVEL_0_2, LEVEL_0_3 } from "../../engine/feature-level.ts";
import { JsonError } from "../../engine/json/index.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import type { Reply } from "../../engine/resp/reply.ts";
import { SearchError } from "../../engine/search/argument-reader.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import { sharedLevel, SHARDS_NOT_UPGRADED } from "../../engine/commands/shared-level.ts";
import { type SharedFacts } from "../../engine/commands/builders.ts";
import type { CommandFacts, KeyContext, WriteContext } from "../../engine/commands/command.ts";
import type { ParsedQuery } from "../../engine/search/query-parser.ts";
import { QUERY_BYTES_MAX } from "../../engine/search/query-terms.ts";
import { READ_NS } from "../../engine/commands/costs.ts";
import type { Cost } from "../../engine/commands/views/budget-view.ts";
import type {
  DocumentSearchView,
  SearchOutcome,
} from "../../engine/commands/views/document-search-view.ts";

/** Allows for two passes, because a query that is invalid in dialect 1 is parsed again as dialect 2. */
const QUERY_BYTE_NS = 600;
const TERM_NS = 100;
const TERM_BYTES = 96;

type SearchFacts = SharedFacts & Pick<CommandFacts, "since">;

const SEARCH_FACTS: SearchFacts = {
  since: "8.0.0",
  group: "search",
  needsLevel: LEVEL_0_2,
  // Indexes cover only database 0.
  databasesOf: () => 1,
};

export const SEARCH_READ: SearchFacts = { ...SEARCH_FACTS, flags: ["readonly", "noscript"] };
export const SEARCH_WRITE: SearchFacts = {
  ...SEARCH_FACTS,
  flags: ["write", "denyoom", "noscript"],
};

/** Turns a SearchError or JsonError into an error reply. `run` must throw before it replies or changes anything. */
export function refusing<Context extends KeyContext, More extends unknown[], Result>(
  run: (context: Context, ...more: More) => Result,
): (context: Context, ...more: More) => Result | undefined {
  return (context, ...more) => {
    try {
      return run(context, ...more);
    } catch (error) {
      if (error instanceof SearchError) context.reply.error(error.message);
      else if (error instanceof JsonError) context.reply.error(`ERR ${error.message}`);
      else throw error;
      return undefined;
    }
  };
}

/** The cluster may have become sharded while the command was queued in a transaction or waited for its index. */
export function requireUnsharded({ slots }: KeyContext): void {
  if (slots?.isSharded !== true) return;
  throw new SearchError("TRYAGAIN the cluster has just become sharded");
}

/** Each shard tags its partial result with this, so that results from a dropped and recreated index are not mixed. */
export function definitionDigest({ argv, searchIndexes }: KeyContext): string | undefined {
  return searchIndexes.digestOf(argv.latin1(1));
}

/** @throws SearchError unless all parts are well-formed and come from the definition that this node has */
export function checkedParts<Part extends { readonly digest: string | undefined }>(
  context: KeyContext,
  parts: readonly unknown[],
  isWellFormed: (part: Part) => boolean,
): readonly Part[] {
  const digest = definitionDigest(context);
  for (const part of parts as readonly (Part | null)[]) {
    if (part?.digest !== digest) {
      throw new SearchError("TRYAGAIN the shards have different definitions of this index");
    }
    if (!isWellFormed(part!)) throw new SearchError("ERR a shard's reply is malformed");
  }
  return parts as readonly Part[];
}

/** The index that argument 1 names, directly or by an alias. Clients match the exact error text. */
export function namedIndex(
  { argv, keyspace, searchIndexes }: KeyContext,
  errorText = "Unknown index name",
): IndexDefinition {
  const index = keyspace.database === 0 ? searchIndexes.get(argv.latin1(1)) : undefined;
  if (index === undefined) throw new SearchError(errorText);
  return index;
}

/** Like `namedIndex`, for a read. The schema of an index is hidden from a user who may read none of its keys. */
export function readableIndex(context: KeyContext, command: string): IndexDefinition {
  const index = namedIndex(context);
  if (isVisible(context, command, index)) return index;
  throw new SearchError(
    "NOPERM this user has no permissions to read any key with the prefixes of the index",
  );
}

export function isVisible(
  { reader }: KeyContext,
  command: string,
  { name, prefixes }: IndexDefinition,
): boolean {
  return reader?.searchablePrefixes?.(command, name, prefixes)?.length !== 0;
}

/**
 * Whether index definitions must stay readable by release 0.2.0, because a member of this shard, or of a shard that
 * copies the definitions, may still run that release.
 */
export function isLegacyCluster({ featureLevel, slots }: WriteContext): boolean {
  const map = slots?.record?.map;
  return Math.min(featureLevel, map === undefined ? Infinity : sharedLevel(map)) < LEVEL_0_3;
}

export function requireUpgraded(context: WriteContext): void {
  if (isLegacyCluster(context)) throw new SearchError(SHARDS_NOT_UPGRADED);
}

export function documentsOf({ documents }: KeyContext): DocumentSearchView {
  if (documents !== undefined) return documents;
  throw new SearchError("ERR search indexes are not available on this node");
}

/** Returns undefined if the index is not ready; the command then runs again later. @throws SearchError */
export function resultOf<Result extends object>(
  outcome: SearchOutcome<Result>,
): Result | undefined {
  if (outcome === "later") return undefined;
  if ("errorText" in outcome) throw new SearchError(outcome.errorText);
  return outcome;
}

/** Charges for the terms of a parsed query. */
export function chargeQuery({ budget }: KeyContext, { termCount, bytes }: ParsedQuery): void {
  budget?.require(termCount * TERM_NS + bytes * 4 * READ_NS, termCount * TERM_BYTES + bytes * 2);
}

/** The cost of a command that parses queries of a given size. Their terms, the search and the reply are charged while it runs. */
export function costOfQueries(queryBytesOf: (argv: Argv) => number): Cost {
  return (estimate) => {
    const { argv } = estimate;
    const queryBytes = queryBytesOf(argv);
    const bytes = argumentBytes(argv);
    estimate.work(20_000 + argv.count * 300 + bytes * READ_NS + queryBytes * QUERY_BYTE_NS);
    estimate.temporary(bytes + argv.count * 96 + queryBytes * 16);
  };
}

/** The cost of a command whose argument 2 is a query. */
export const queryCost: Cost = costOfQueries((argv) =>
  argv.count > 2 ? Math.min(argv.length(2), QUERY_BYTES_MAX) : 0,
);

export function requireAccess(
  { unnamedKeys }: WriteContext,
  { prefixes }: IndexDefinition,
  access: KeyAccess,
): void {
  if (unnamedKeys === undefined) throw new Error("invariant: scripts cannot call FT commands");
  const refusal = unnamedKeys.refusal(prefixes, access);
  if (refusal !== null) throw new SearchError(refusal);
}

/** Returns the arguments as latin1 strings. */
export function argumentsFrom(argv: Argv, first: number): string[] {
  const words: string[] = [];
  for (let index = first; index < argv.count; index++) words.push(argv.latin1(index));
  return words;
}

export function argumentBytes({ starts, ends, count }: Argv): number {
  return ends[count - 1] - starts[0];
}

export function replyBytes(reply: Reply, text: string): void {
  reply.bulk(Buffer.from(text, "latin1"));
}

/** Writes the RESP3 reply of FT.SEARCH and FT.AGGREGATE. `writeRow` writes `partCount` names, each with its value. */
export function writeResultMap<Row>(
  reply: Reply,
  total: number,
  rows: readonly Row[],
  partCount: number,
  writeRow: (row: Row, at: number) => void,
): void {
  reply.map(5);
  reply.simple("attributes");
  reply.array(0);
  reply.simple("format");
  reply.simple("STRING");
  reply.simple("results");
  reply.array(rows.length);
  for (const [at, row] of rows.entries()) {
    reply.map(partCount + 1);
    writeRow(row, at);
    reply.simple("values");
    reply.array(0);
  }
  reply.simple("total_results");
  reply.integer(total);
  reply.simple("warning");
  reply.array(0);
}
