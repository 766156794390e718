/** Once a node logs that it is ready, a command sent immediately must succeed. */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino, type Logger } from "pino";
import { expect, it, onTestFinished, vi } from "vitest";
import { parseConfig } from "../../../src/config/index.ts";
import { startNode, type NodeHandle } from "../../../src/app/startup/start-node.ts";
import { announceServing } from "../../../src/app/startup/log-notices.ts";
import { request } from "../../server/redis/support/raw-client.ts";

const LINE = "Ready to accept connections";

/** A logger that passes each message to `listener`. */
function listeningLogger(listener: (text: string) => void): Logger {
  return pino(
    {},
    { write: (line) => listener((JSON.parse(line) as { readonly msg: string }).msg) },
  );
}

async function ask(path: string, ...words: readonly string[]): Promise<string> {
  const socket = connect(path);
  socket.write(request(...words));
  const [answer] = (await once(socket, "data")) as [Buffer];
  socket.destroy();
  return answer.toString();
}

it("a node serves reads and writes as soon as it logs that it is ready, both at the first start and after a restart", async () => {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-serving-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const path = join(directory, "socket");
  const given = { dir: join(directory, "data"), port: "0", unixsocket: path, "http-port": "no" };
  const flags = Object.entries(given).map(([name, value]) => ({ name, value, flag: `--${name}` }));
  const host = { hostname: "alone", workingDirectory: directory, isTerminal: false };
  const { config } = parseConfig({ flags }, host);
  const start = async (...words: readonly string[]): Promise<string> => {
    const answer = Promise.withResolvers<string>();
    const logger = listeningLogger((text) => {
      if (text === LINE) ask(path, ...words).then(answer.resolve, answer.reject);
    });
    const node: NodeHandle = await startNode({ config, logger });
    try {
      return await answer.promise;
    } finally {
      await node.stop();
    }
  };
  expect(await start("SET", "greeting", "again")).toBe("+OK\r\n");
  expect(await start("GET", "greeting")).toBe("$5\r\nagain\r\n");
});

it("a node logs that it is ready exactly once, and not before it has stopped refusing clients", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const lines: string[] = [];
  let refusal: string | null = "LOADING";
  const logger = listeningLogger((text) => lines.push(text));
  announceServing({ booted: Promise.resolve(null), refusal: () => refusal, logger });
  await vi.advanceTimersByTimeAsync(1000);
  expect(lines).toEqual([]);
  refusal = null;
  await vi.advanceTimersByTimeAsync(1000);
  expect(lines).toEqual([LINE]);
  expect(vi.getTimerCount()).toBe(0);
});
