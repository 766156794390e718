/** Connections for an import: they carry bytes as they are, and outlive a restart of the other side. */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { openSession, type SessionWishes } from "../connection/operator-login.ts";
import { PatientSession } from "../connection/patient-session.ts";
import type { World } from "../world.ts";
import { VALUE_BYTES_MAX } from "./limits.ts";

/** A character for each byte; an answer may hold a value of the greatest length. */
export const BYTES: SessionWishes = { encoding: "latin1", answerBytesMax: 2 * VALUE_BYTES_MAX };

/** It is to be closed, and in `database` also after it was opened anew. @throws CliError when nobody answers now */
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
