/** The peer payloads that each feature level understands. An older version closes a link that carries any other. */
import type { PeerPayload } from "@ferrite/node/simulation";

/** The first feature level at which followers serve snapshots. */
const LENDS_SINCE_LEVEL = 1;
const EVICTS_SINCE_LEVEL = 2;
const RELAYS_MESSAGES_SINCE_LEVEL = 3;
const COMPARES_CLOCKS_SINCE_LEVEL = 7;
export const GRANTS_LEASES_SINCE_LEVEL = 10;

export function lendsSnapshotsAt(level: number | null): boolean {
  return level !== null && level >= LENDS_SINCE_LEVEL;
}

export function relaysMessagesAt(level: number | null): boolean {
  return level !== null && level >= RELAYS_MESSAGES_SINCE_LEVEL;
}

export function comparesClocksAt(level: number | null): boolean {
  return level !== null && level >= COMPARES_CLOCKS_SINCE_LEVEL;
}

export function isKnownAt(level: number, { kind }: PeerPayload): boolean {
  switch (kind) {
    case "snapshotAsk":
    case "snapshotOffer":
    case "chunkNotice":
    case "chunkRead":
    case "chunkBytes":
      return lendsSnapshotsAt(level);
    case "memoryLimit":
    case "useQuestion":
    case "useAnswer":
      return level >= EVICTS_SINCE_LEVEL;
    case "messages":
    case "receivers":
    case "subscriptionsAsk":
    case "subscriptionsTell":
      return relaysMessagesAt(level);
    case "leaseRequest":
    case "leaseGrant":
      return level >= GRANTS_LEASES_SINCE_LEVEL;
    case "wallClock":
      return comparesClocksAt(level);
    default:
      return true;
  }
}
