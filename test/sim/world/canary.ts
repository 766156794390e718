/** Defects that can be planted in a simulated cluster, to show that the checks detect them. */
import type { AccessPorts, PeerPayload, Transport } from "@ferrite/node/simulation";

export interface Canary {
  /** A leader commits an entry of an earlier term by counting replicas (figure 8 of the paper). */
  readonly commitOldTerm: boolean;
  /** The term is persisted without the vote. */
  readonly loseVote: boolean;
  /** Writes are reported durable when they are not. */
  readonly ackBeforeSync: boolean;
  /** An ACL change is acknowledged without waiting for the other nodes. */
  readonly settleEarly: boolean;
  /** A node accepts credentials although its ACL state is stale. */
  readonly honourStale: boolean;
  /** Apply trusts the server's permission check, even if the user has changed since. */
  readonly applyUnchecked: boolean;
  /** Every opening of an encrypted segment draws the same salt for its nonces. */
  readonly reuseNonces: boolean;
  /** The node has encryption keys but writes plaintext. */
  readonly inTheClear: boolean;
  /** Corruption silently truncates the file. */
  readonly cutDamage: boolean;
}

export const NO_CANARY: Canary = {
  commitOldTerm: false,
  loseVote: false,
  ackBeforeSync: false,
  settleEarly: false,
  honourStale: false,
  applyUnchecked: false,
  reuseNonces: false,
  inTheClear: false,
  cutDamage: false,
};

export const CANARIES: Readonly<Record<string, Canary>> = {
  "commit-old-term": { ...NO_CANARY, commitOldTerm: true },
  "lose-vote": { ...NO_CANARY, loseVote: true },
  "ack-before-sync": { ...NO_CANARY, ackBeforeSync: true },
  "settle-early": { ...NO_CANARY, settleEarly: true },
  "honour-stale": { ...NO_CANARY, honourStale: true },
  "apply-unchecked": { ...NO_CANARY, applyUnchecked: true },
  "reuse-nonces": { ...NO_CANARY, reuseNonces: true },
  "in-the-clear": { ...NO_CANARY, inTheClear: true },
  "cut-damage": { ...NO_CANARY, cutDamage: true },
};

/** Access ports that resolve every user id to the default user, so that apply refuses nothing. */
export function uncheckedAccess(access: AccessPorts): AccessPorts {
  return {
    ...access,
    newUsers: () => {
      const users = access.newUsers();
      const anybody = users.get("default");
      users.byId = () => anybody;
      return users;
    },
  };
}

/** A transport that fakes the peers' confirmations of an ACL change. */
export function settlingEarly<Given extends Transport>(
  transport: Given,
  receive: (from: string, payload: PeerPayload) => void,
): Given {
  return {
    ...transport,
    send: (to, payload) => {
      if (payload.kind !== "settleQuery") return transport.send(to, payload);
      const { requestId } = payload;
      receive(to, { kind: "settleAnswer", requestId });
      return true;
    },
  };
}
