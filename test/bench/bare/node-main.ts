/**
 * A bare node: only the work that Node.js must do for Ferrite's durability guarantee. A write is acknowledged when two
 * of three nodes have synced its bytes, which travel over mutual TLS. There is no parsing, validation, state, checksum
 * or election, so its speed is an upper bound for Ferrite's.
 */
import { readFileSync } from "node:fs";
import { connect, createServer, type TLSSocket } from "node:tls";
import type { CertificateFiles } from "../peers/make-certificate.ts";
import { serveClients } from "./clients.ts";
import { Frame, Link } from "./link.ts";
import { BareLog } from "./log.ts";
import { OwnWrites } from "./own-writes.ts";

export interface BareNode {
  readonly isLeader: boolean;
  readonly port: number;
  readonly leaderPeerPort: number;
  readonly logPath: string;
  readonly certificates: CertificateFiles;
}

/** As in Ferrite, the follower that the quorum does not need gets this many batches at a time. */
const SPARE_BATCHES = 8;
const FOLLOWER_COUNT = 2;

const node: BareNode = JSON.parse(process.argv[2]);
const credentials = {
  ca: readFileSync(node.certificates.authority),
  cert: readFileSync(node.certificates.certificate),
  key: readFileSync(node.certificates.key),
};
const own = new OwnWrites();

/** Returns a function that schedules one run of `work` after the pending I/O. */
function rounds(work: () => void): () => void {
  let isPlanned = false;
  const run = (): void => {
    isPlanned = false;
    work();
  };
  return () => {
    if (!isPlanned) setImmediate(run);
    isPlanned = true;
  };
}

function serve(planRound: () => void): void {
  serveClients(node.port, (waiting, bytes, length) => {
    own.add(waiting, bytes, length);
    planRound();
  });
}

interface Follower {
  readonly link: Link;
  durable: number;
  unsentCount: number;
  /** The index of the last batch from this follower's clients, and the last commit index sent to it. */
  awaited: number;
  commitSent: number;
}

function lead(): void {
  const followers: Follower[] = [];
  let appended = 0;
  let durable = 0;
  let prompt: Follower | undefined;
  const append = (batch: Buffer, from: Follower | null): void => {
    appended += 1;
    log.append(batch);
    for (const follower of followers) {
      follower.link.addBatch(batch, follower === from);
      follower.unsentCount += 1;
    }
  };
  const planRound = rounds(() => {
    if (own.isGathered) {
      append(own.seal(), null);
      own.placed(appended);
    }
    const [one, other] = followers;
    const committed = Math.max(
      Math.min(one.durable, other.durable),
      Math.min(durable, Math.max(one.durable, other.durable)),
    );
    for (const follower of followers) {
      if (follower.commitSent < Math.min(committed, follower.awaited)) {
        follower.link.addCount(Frame.committed, committed);
        follower.commitSent = committed;
      }
      if (follower === (prompt ?? one) || follower.unsentCount >= SPARE_BATCHES) {
        follower.link.flush();
        follower.unsentCount = 0;
      }
    }
    log.flush();
    own.answerUpTo(committed);
    if (own.isGathered) planRound();
  });
  const log = new BareLog(node.logPath, (count) => {
    durable = count;
    planRound();
  });
  const acceptFollower = (socket: TLSSocket): void => {
    const link = new Link(socket, {
      batch(bytes) {
        append(bytes, follower);
        follower.awaited = appended;
        prompt = follower;
        planRound();
      },
      count(_, count) {
        follower.durable = count;
        planRound();
      },
    });
    const follower: Follower = { link, durable: 0, unsentCount: 0, awaited: 0, commitSent: 0 };
    if (followers.push(follower) === FOLLOWER_COUNT) serve(planRound);
  };
  createServer({ ...credentials, requestCert: true }, acceptFollower).listen(
    node.leaderPeerPort,
    "127.0.0.1",
    () => console.log("listening"),
  );
}

function follow(socket: TLSSocket): void {
  let appended = 0;
  let committed = 0;
  const planRound = rounds(() => {
    if (own.isGathered) link.addBatch(own.seal(), false);
    link.flush();
    log.flush();
    own.answerUpTo(committed);
    if (own.isGathered) planRound();
  });
  const log = new BareLog(node.logPath, (count) => {
    link.addCount(Frame.durable, count);
    link.flush();
  });
  const link = new Link(socket, {
    batch(bytes, isOwn) {
      appended += 1;
      log.append(bytes);
      if (isOwn) own.placed(appended);
      planRound();
    },
    count(_, count) {
      committed = count;
      planRound();
    },
  });
  serve(planRound);
}

if (node.isLeader) lead();
else {
  const socket = connect({ ...credentials, host: "127.0.0.1", port: node.leaderPeerPort }, () =>
    follow(socket),
  );
}
