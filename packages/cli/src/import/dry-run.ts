/**
 * Sessions for a dry run, which takes the path of a real import. They send only reads to the cluster, and run each write
 * on a private state that holds one key at a time.
 */
import { ScratchState } from "@ferrite/node/backup";
import { Requester } from "../connection/node-session.ts";
import { encodeCommands, RespError, type RespValue, type Word } from "../connection/resp-value.ts";
import type { Sessions } from "./copy-file.ts";
import { ImportReport } from "./import-report.ts";
import { keyOfRequest } from "./key-request.ts";
import { readLibraries } from "./key-writer.ts";

type Request = readonly Word[];

const READS: ReadonlySet<Word> = new Set(["EXISTS", "STRLEN", "PEXPIRETIME", "GET", "DUMP"]);

/** Without a cluster, the sessions behave like those of an empty one. @throws CliError "unreachable" */
export async function dryRunSessions(cluster: Sessions | null): Promise<Sessions> {
  const first = new DryRunSession(cluster?.first ?? null);
  const libraries = cluster === null ? [] : await readLibraries(cluster.first, new ImportReport(0));
  await first.ask(libraries.map((code) => ["FUNCTION", "LOAD", code]));
  return {
    first,
    of: async (database) => new DryRunSession((await cluster?.of(database)) ?? null),
  };
}

class DryRunSession extends Requester {
  readonly where: string;
  readonly #cluster: Requester | null;
  readonly #scratch = new ScratchState();
  #heldKey: Uint8Array = Buffer.alloc(0);

  constructor(cluster: Requester | null) {
    super();
    this.#cluster = cluster;
    this.where = cluster?.where ?? "the dry run";
  }

  async ask(requests: readonly Request[]): Promise<readonly RespValue[]> {
    const reads = requests.map(readFor);
    const sent = reads.filter((read) => read !== null);
    const replies =
      this.#cluster === null || sent.length === 0 ? [] : await this.#cluster.ask(sent);
    let next = 0;
    return requests.map((request, at) => {
      const reply = reads[at] === null || this.#cluster === null ? 0 : replies[next++];
      if (reads[at] === request || reply instanceof RespError) return reply;
      if (reply === 0) return this.#write(request);
      return request[0] === "SET" ? null : new RespError("BUSYKEY");
    });
  }

  #write(request: Request): RespValue {
    const key = keyOfRequest(request);
    if (Buffer.compare(key, this.#heldKey) !== 0) this.#run(["DEL", this.#heldKey]);
    this.#heldKey = key;
    return this.#run(request);
  }

  #run(request: Request): RespValue {
    const error = this.#scratch.write(encodeCommands([request]), Date.now());
    return error === null ? "OK" : new RespError(error);
  }
}

/** The request itself if it is a read, EXISTS for a write that an existing key prevents, and otherwise null. */
function readFor(request: Request): Request | null {
  const [name, second] = request;
  if (READS.has(name)) return request;
  if ((name === "CONFIG" && second === "GET") || (name === "FUNCTION" && second === "LIST"))
    return request;
  const isConditional =
    name === "SET" ? request[3] === "NX" : name === "RESTORE" && request.at(-1) !== "REPLACE";
  return isConditional ? ["EXISTS", second] : null;
}
