/** Logs once when members have working links but their datagrams do not arrive, and once when that ends. */
import type { NodeId } from "@ferrite/raft";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { BLOCKED_AFTER_MS } from "./limits.ts";
import type { WatchedMember } from "./watched-member.ts";

const BLOCKED =
  "Members do not respond to UDP pings on their gossip ports; check the firewall. Without " +
  "pings, a hung member is detected later";

export class BlockedMembers {
  readonly #logger: ServerLogger;
  #isReported = false;

  constructor(logger: ServerLogger) {
    this.#logger = logger;
  }

  /** `isLinked` says whether the member has a link and has announced a UDP address. */
  look(
    members: Iterable<WatchedMember>,
    ports: { isLinked(id: NodeId): boolean; nameOf(id: NodeId): string },
    nowMs: number,
  ): void {
    const blocked = [...members].filter(({ id, health, unansweredSinceMs }) => {
      const isSilent = unansweredSinceMs !== null && nowMs - unansweredSinceMs >= BLOCKED_AFTER_MS;
      return isSilent && (health === "alive" || health === "unknown") && ports.isLinked(id);
    });
    if (blocked.length > 0 === this.#isReported) return;
    this.#isReported = !this.#isReported;
    if (this.#isReported)
      this.#logger.warn({ members: blocked.map(({ id }) => ports.nameOf(id)) }, BLOCKED);
    else this.#logger.info({}, "All members respond to pings again");
  }
}
