/** The command's end of the socket for `quorate auth reset`. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { QuorateError } from '../../base/errors.js';
import { isReason } from '../../client/errors.js';
import { readMessage, withSocketPath } from '../../member/reset-socket.js';
import { CommandError, CommandExit } from '../exit-codes.js';

/** The member gives up sooner by itself. */
const answerMs = 30_000;

/** The first of the data directories whose member listens. */
export async function findListening(directories: readonly string[], where: string): Promise<string> {
  let refusal: CommandError | undefined;
  for (const directory of directories) {
    try {
      (await open(directory)).destroy();
      return directory;
    } catch (error) {
      const { code = '', message } = error as NodeJS.ErrnoException;
      if (code === 'EACCES')
        refusal = new CommandError(
          `${directory} is another user's: run this as the member's user, or as root`,
          CommandExit.DENIED,
        );
      else if (!['ENOENT', 'ENOTDIR', 'ECONNREFUSED'].includes(code)) refusal ??= new CommandError(message);
    }
  }
  throw (
    refusal ??
    new CommandError(
      `no member of ${where} listens: it must run on this machine, with users on; name its directory with --data, and see its log`,
      CommandExit.UNAVAILABLE,
    )
  );
}

/** @returns the name of the member */
export async function askForReset(directory: string, user: string, password: string): Promise<string> {
  const socket = await open(directory);
  socket.setTimeout(answerMs, () => socket.destroy());
  const { member, reason = '', message } = await readMessage(socket.end(JSON.stringify({ user, password })));
  if (member !== undefined) return member;
  throw new QuorateError(
    isReason(reason) ? reason : 'OUTCOME_UNKNOWN',
    message ?? 'the member did not answer; the password may have been set',
  );
}

function open(directory: string): Promise<Socket> {
  return withSocketPath(directory, async (path) => {
    const socket = connect({ path });
    await once(socket, 'connect');
    return socket;
  });
}
