/** Clients that send blocking commands to simulated nodes. */
import type { BlockedWriteRequest } from "../../../src/cluster/replica/write-path.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import type { TestCluster, TestNode } from "./cluster.ts";

const DEFAULT_USER_ID = 0;

export interface WaitingClient {
  /** The reply, or null while blocked. */
  answer: string | null;
  answeredAtMs: number;
  readonly request: BlockedWriteRequest;
}

/** Sends a blocking request on a new connection. `timeoutMs` is the timeout that the server would parse from it. */
export function waitAt(
  cluster: TestCluster,
  node: TestNode,
  words: readonly string[],
  timeoutMs = Infinity,
  database = 0,
): WaitingClient {
  const reply = new RespReply();
  const state = { answer: null as string | null, answeredAtMs: 0 };
  const end = (): void => {
    if (state.answer !== null) cluster.failures.push(`${words.join(" ")} was answered twice`);
    state.answer = reply.takePending().toString();
    state.answeredAtMs = cluster.nowMs;
  };
  const client = {
    replyForWrite: () => reply,
    writeApplied: end,
    writeFailed: (text: string): void => {
      reply.error(text);
      end();
    },
  };
  const buffer = encodeRequest(words);
  const request = node.replica.submitBlocking({ buffer, start: 0, end: buffer.length }, client, {
    userId: DEFAULT_USER_ID,
    timeoutMs,
    database,
  });
  if (typeof request === "string") throw new Error(request);
  return Object.assign(state, { request });
}

/** The reply for one popped list element. */
export function pair(key: string, element: string): string {
  return `*2\r\n$${key.length}\r\n${key}\r\n$${element.length}\r\n${element}\r\n`;
}
