/**
 * Records data directories in a given version's format. It needs GNU tar.
 *
 *     node --conditions=@ferrite/source test/promises/stored-data/record.ts FOLDER [PROGRAM]
 *
 * FOLDER is named after the commit. PROGRAM is that commit's compiled `packages/cli/dist/bin.js` (default: this
 * checkout's).
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Redis } from "ioredis";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { askQuestions } from "./answers-life.ts";
import { readContents, type RecordedContents } from "./contents.ts";
import { httpAccess, KINDS, passwordOfDefault, type Kind } from "./kinds.ts";
import { freeClusterPorts, LaunchedFerrite } from "../launch.ts";
import { liveOn, liveUntilSnapshot } from "./life.ts";
import { pack } from "./pack.ts";

/** These files are regenerated or unused, and contain paths of the recording machine. */
const LEFT_OUT = ["output.txt", ".ferrite/node?.log", ".ferrite/node?.conf"];

const [name = "", program = FERRITE] = process.argv.slice(2);
if (!/^[\w.-]+$/.test(name)) throw new Error("name the commit: record.ts FOLDER [PROGRAM]");
const target = join(import.meta.dirname, name);
mkdirSync(target, { recursive: true });
for (const kind of KINDS) {
  const folder = mkdtempSync(join(tmpdir(), "ferrite-record-"));
  try {
    const contents = await live(kind, folder);
    writeFileSync(join(target, `${kind.name}.json`), `${JSON.stringify(contents, null, 2)}\n`);
    pack(folder, join(target, `${kind.name}.tar.gz`), LEFT_OUT);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function live(kind: Kind, folder: string): Promise<RecordedContents> {
  for (const [path, text] of Object.entries(kind.files)) {
    writeFileSync(join(folder, path), text, { mode: 0o600 });
  }
  const ports = await freeClusterPorts(kind.nodeCount);
  const ferrite = await LaunchedFerrite.start({
    program: resolve(program),
    folder,
    words: kind.words(ports),
    httpPorts: ports.http,
  });
  const login = passwordOfDefault(kind);
  const clients = ports.clients.map((port) => new Redis({ port, ...login }));
  try {
    await liveUntilSnapshot(clients[0], httpAccess(kind, ports.http[0]));
    await liveOn(clients.at(-1)!, httpAccess(kind, ports.http.at(-1)!));
    return {
      ...(await readContents(clients[0])),
      answers: await askQuestions(httpAccess(kind, ports.http[0])),
    };
  } finally {
    for (const client of clients) client.disconnect();
    await ferrite.end(kind.end);
  }
}
