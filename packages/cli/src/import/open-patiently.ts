/** Connections for an import, which are binary-safe and survive a restart of the server. */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { openSession, type SessionWishes } from "../connection/operator-login.ts";
import { PatientSession } from "../connection/patient-session.ts";
import type { World } from "../world.ts";
import { VALUE_BYTES_MAX } from "./limits.ts";

/** latin1 keeps every byte, and a reply may hold a value of the maximum size. */
export const BYTES: SessionWishes = { encoding: "latin1", answerBytesMax: 2 * VALUE_BYTES_MAX };

/**
 * Selects `database` again after each reconnect. The caller must close the session. @throws CliError if the server is
 * unreachable now
 */
export function openPatiently(
  world: World,
  flags: ConnectionFlags,
  wishes: SessionWishes = {},
  database = 0,
): Promise<PatientSession> {
  return PatientSession.open({
    open: async () => {
      const session = await openSession(world, flags, { ...BYTES, ...wishes });
      if (database !== 0) await session.askOne("SELECT", String(database));
      return session;
    },
    onTrouble: (problem) => world.complain(`ferrite: ${problem}; trying again`),
  });
}
