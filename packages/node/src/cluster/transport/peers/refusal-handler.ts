/** The single place that counts, logs and audits refusals, so that the three stay consistent. */
import type { X509Certificate } from "node:crypto";
import {
  PEER_REFUSAL_REASONS,
  shownCertificate,
  type PeerRefusal,
  type PeerRefusalReason,
} from "../connection-refusal.ts";
import { LogLimiter } from "../../../platform/logging/log-limiter.ts";
import type { PeerPorts } from "../ports.ts";
import { RecentRefusals } from "./recent-refusals.ts";
import { zeroFor } from "../counters.ts";

export interface RefusedPeer {
  readonly side: PeerRefusal["side"];
  readonly remote: string;
  readonly peer: string | null;
  readonly certificate: X509Certificate | null;
}

export class RefusalHandler {
  /** Counts every refusal, including those whose report was suppressed. */
  readonly counts: Record<PeerRefusalReason, number> = zeroFor(PEER_REFUSAL_REASONS);
  readonly recent: RecentRefusals = new RecentRefusals();
  readonly #ports: PeerPorts;
  readonly #limiter: LogLimiter;

  constructor(ports: PeerPorts, repeatedLogIntervalMs: number) {
    this.#ports = ports;
    this.#limiter = new LogLimiter(repeatedLogIntervalMs);
  }

  /** Counts the refusal, and reports it unless the same host was recently refused for the same reason. */
  notify(refusal: Pick<PeerRefusal, "reason" | "text">, who: RefusedPeer): void {
    const { reason, text } = refusal;
    this.counts[reason]++;
    const caller = who.side === "accepted" ? (who.peer ?? who.certificate) : null;
    if (caller !== null) {
      const what = who.peer === null ? "its certificate" : "it";
      const cause = `it connects from ${hostOf(who.remote)}, but ${what} is refused: ${text}`;
      this.recent.record(caller, cause, this.#ports.clock.nowMs());
    }
    const key = `${reason} ${who.side} ${hostOf(who.remote)}`;
    const passed = this.#limiter.pass(key, this.#ports.clock.nowMs());
    if (passed === null) return;
    const certificate = who.certificate === null ? null : shownCertificate(who.certificate);
    const { side, remote, peer } = who;
    const reported = { reason, text, side, remote, peer, certificate, ...passed };
    const level = reason === "ownExpired" ? "error" : "warn";
    this.#ports.logger[level](reported, "A peer was refused");
    this.#ports.onRefused(reported);
  }
}

/** Drops the port, which differs for each connection. */
export function hostOf(remote: string): string {
  const colon = remote.lastIndexOf(":");
  return colon < 0 ? remote : remote.slice(0, colon);
}
