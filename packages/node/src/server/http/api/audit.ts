import { z } from "zod";
import type { AuditPage } from "../../../security/audit/audit-log-view.ts";
import { HttpError } from "../http-error.ts";
import { Encoded, route, wholeNumber, type Call, type HttpRoute } from "./route.ts";

const COUNT_DEFAULT = 100;
const COUNT_MAX = 1000;
/** Shorter than the idle timeout of a connection. */
const WAIT_MS_MAX = 10_000;
/** More records than any audit log holds. */
const SEQUENCE_MAX = 1e15;

const TEXT = z.string().nullable();

/** A record as stored in the file; see security/audit/record.ts. */
const RECORD = z.object({
  v: z.int(),
  seq: z.int(),
  ts: z.string(),
  id: z.string(),
  chain: z.string(),
  node: z.object({ id: z.string(), name: z.string() }),
  cluster: z.string(),
  category: z.string(),
  severity: z.enum(["info", "notice", "warning", "alert"]),
  action: z.string(),
  outcome: z.enum(["success", "failure"]),
  user: TEXT,
  method: TEXT,
  client: z.record(z.string(), z.unknown()).nullable(),
  command: TEXT,
  db: z.int(),
  keys: z.array(z.string()).nullable(),
  more_keys: z.int(),
  reason: TEXT,
  index: z.int().nullable(),
  term: z.int().nullable(),
  before: TEXT,
  after: TEXT,
  count: z.int(),
  alg: z.string(),
  prev: z.string(),
  hash: z.string(),
});

const QUERY = z.strictObject({
  since: wholeNumber({ min: 0, max: SEQUENCE_MAX })
    .optional()
    .describe(
      "Return only records after this sequence number, oldest first. By default, the most " +
        "recent records are returned, newest first.",
    ),
  count: wholeNumber({ min: 1, max: COUNT_MAX })
    .optional()
    .describe(
      `Maximum number of records, by default ${COUNT_DEFAULT}. Fewer are returned if they are ` +
        "large.",
    ),
  wait_ms: wholeNumber({ min: 0, max: WAIT_MS_MAX })
    .optional()
    .describe("With since: how long to wait for a record if there is none yet."),
});

export const auditRoute: HttpRoute = route({
  method: "GET",
  path: "/audit",
  summary: "Read this node's audit log",
  description:
    "Equivalent to FERRITE.AUDIT. To follow the log, repeat the request with the highest `seq` " +
    "received and `wait_ms`. Each record is the exact line from the file, so its hash can be " +
    "verified.",
  scopes: ["admin"],
  command: "ferrite.audit|since",
  query: QUERY,
  answer: z.object({ records: z.array(RECORD) }),
  run: async (call) => {
    const { node, caller } = call;
    node.audit.readAs(caller.client);
    const page = await new Promise<AuditPage>((resolve) => ask(call, resolve));
    if (!page.ok) throw new HttpError(503, page.errorText.replace(/^ERR /, ""));
    return new Encoded(recordsJson(page.lines));
  },
});

function ask(call: Call<z.infer<typeof QUERY>, undefined>, done: (page: AuditPage) => void): void {
  const { audit } = call.node;
  const { since: after, count = COUNT_DEFAULT, wait_ms: timeoutMs = 0 } = call.query;
  if (after === undefined) audit.newest(count, done);
  else if (timeoutMs === 0) audit.since(after, count, done);
  else call.onGone(audit.follow({ after, count, timeoutMs }, done));
}

/** The lines are JSON already. */
function recordsJson(lines: readonly Buffer[]): Buffer {
  const parts = lines.flatMap((line, index) => [
    Buffer.from(index === 0 ? "" : ","),
    line.subarray(0, -1),
  ]);
  return Buffer.concat([Buffer.from('{"records":['), ...parts, Buffer.from("]}")]);
}
