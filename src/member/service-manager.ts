import type { Log } from '../base/log.js';

/**
 * Tells systemd that a unit of `Type=notify` has started. Its socket takes datagrams, which Node.js cannot send to a Unix socket: so systemd's own
 * program does it, and the unit needs `NotifyAccess=all`.
 */
export async function notifyReady(status: string, log: Log, env = process.env): Promise<void> {
  if (!env.NOTIFY_SOCKET) return;
  const { execFile } = await import('node:child_process');
  const error = await new Promise<Error | null>((resolve) =>
    execFile('systemd-notify', ['--ready', `--status=${status}`], { env }, resolve),
  );
  if (error)
    log.warn(
      { error: error.message },
      'systemd was not told that this member is up: put systemd-notify on its PATH, or use Type=exec in the unit',
    );
}
