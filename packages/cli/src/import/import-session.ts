/** Connections for an import, which are binary-safe and survive a restart of the server. */
import type { ConnectionFlags } from "../connection/connection-options.ts";
import { openSession, type OpenSessionOptions } from "../connection/operator-login.ts";
import { RetryingSession } from "../connection/retrying-session.ts";
import type { World } from "../world.ts";
import { VALUE_BYTES_MAX } from "./limits.ts";
import type { NodeSession } from "../connection/node-session.ts";

/** latin1 keeps every byte, and a reply may hold a value of the maximum size. */
export const BYTES: OpenSessionOptions = {
  encoding: "latin1",
  answerBytesMax: 2 * VALUE_BYTES_MAX,
};

/**
 * Selects `database` again after each reconnect. The caller must close the session. @throws CliError if the server is
 * unreachable now
 */
export function openImportSession(
  world: World,
  flags: ConnectionFlags,
  sessionOptions: OpenSessionOptions = {},
  database = 0,
): Promise<RetryingSession> {
  return retrying(world, async () => {
    const session = await openSession(world, flags, { ...BYTES, ...sessionOptions });
    if (database !== 0) await session.askOne("SELECT", String(database));
    return session;
  });
}

/** A session that calls `open` again after each outage, and reports the outage. @throws CliError */
export function retrying(world: World, open: () => Promise<NodeSession>): Promise<RetryingSession> {
  const onOutage = (problem: string): void => world.complain(`ferrite: ${problem}; trying again`);
  return RetryingSession.open({ open, onOutage });
}
