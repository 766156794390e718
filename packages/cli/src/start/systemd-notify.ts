/**
 * Sends notifications through the `systemd-notify` program, because Node.js has no Unix datagram sockets. systemd
 * accepts them from a child process only with NotifyAccess=all.
 */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/** The program waits until systemd has processed the message. */
const NOTIFY_TIMEOUT_MS = 5_000;

export async function systemdNotify(
  assignments: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const { PATH, NOTIFY_SOCKET } = environment;
  // Pass a minimal environment, because the node's may contain passwords.
  const env = { PATH: PATH ?? "/usr/bin:/bin", NOTIFY_SOCKET };
  await promisify(execFile)("systemd-notify", [...assignments], {
    env,
    timeout: NOTIFY_TIMEOUT_MS,
  });
}
