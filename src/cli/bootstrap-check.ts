/**
 * The first member's join file lists no members to contact. Reusing it on an empty disk would bootstrap a second
 * cluster with the same identity as the first.
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { createServer } from 'node:tls';
import { present } from '../base/assert.js';
import { within } from '../base/async/timers.js';
import { ExitCode, FatalError } from '../base/errors.js';
import { limits } from '../base/limits.js';
import { parseAddress } from '../base/settings/address.js';
import { portError } from '../base/system/port-error.js';
import type { JoinFile } from '../member/settings/join-file.js';
import { assertNotRunning } from './join.js';

/** @throws FatalError if the cluster already exists, or the peer address cannot be bound */
export async function assertNotBootstrapped(invitation: JoinFile, file: string, listen?: string): Promise<void> {
  const { name, client, peer, cert, key, ca } = invitation;
  await assertNotRunning({ tls: { cert, key, ca }, anonymous: true }, { name, clientAddress: client });
  if (!(await receivesPeerConnection(invitation, listen))) return;
  throw new FatalError(
    `${file} has already bootstrapped its cluster: other members are connecting to ${name}, but its data directory is empty. Restore the directory. If it is lost, run "quorate cluster replace ${name} ${name} --client ${client} --peer ${peer}" and start ${name} with a new file from "quorate invite"`,
    ExitCode.DATA,
  );
}

/** Listens on the peer address. Members of an existing cluster keep reconnecting to it, which reveals the cluster. */
async function receivesPeerConnection({ peer, cert, key, ca }: JoinFile, listen: string | undefined): Promise<boolean> {
  const server = createServer({ cert, key, ca, requestCert: true, rejectUnauthorized: true });
  const sockets: Socket[] = [];
  server.on('connection', (socket: Socket) => sockets.push(socket));
  server.on('secureConnection', (socket) => socket.on('error', () => {}));
  const { host, port } = present(parseAddress(peer), 'the settings were validated');
  server.listen(port, listen ?? host);
  await once(server, 'listening').catch((error: NodeJS.ErrnoException) => {
    throw portError('peer', peer, error);
  });
  try {
    return await within(once(server, 'secureConnection'), limits.bootstrapWaitMs);
  } finally {
    for (const socket of sockets) socket.destroy();
    await once(server.close(), 'close');
  }
}
