/** Whether this machine can run the members that the settings put on it. */

import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { open, rm, statfs } from 'node:fs/promises';
import path from 'node:path';
import { silentLog } from '../../base/log.js';
import { memoryThere } from '../../base/memory.js';
import { openFilesLimit } from '../../base/open-files.js';
import { leastNodeVersion } from '../../base/package.js';
import { messageOf } from '../../client/errors.js';
import type { MemberSettings, Settings } from '../../member/settings/settings.js';
import { Credentials } from '../../net/tls/credentials.js';
import { counted, size } from '../table.js';
import { listenFailure } from '../up/taken-address.js';
import {
  type Finding,
  finding,
  judgeCertificate,
  judgeFiles,
  judgeMemory,
  judgePlain,
  judgeSync,
  MiB,
  stateOf,
} from './findings.js';

export const thisMachine = 'this machine';
const memberBytes = 256 * MiB;
const mostSyncs = 50;
const mostSyncingMs = 1_000;

export async function membersHere({ members }: Settings): Promise<MemberSettings[]> {
  const failures = await Promise.all(members.map(({ peerAddress }) => listenFailure(peerAddress)));
  return members.filter((_, i) => [undefined, 'EADDRINUSE', 'EACCES'].includes(failures[i]));
}

/** @param stopped those of its members that do not answer: the others tell of themselves */
export async function examineMachine(settings: Settings, stopped: readonly MemberSettings[]): Promise<Finding[]> {
  let directory = settings.directory;
  while (!existsSync(directory)) directory = path.dirname(directory);
  const space = await judgeSpace(directory);
  if (stopped.length === 0) return [space];
  return [
    space,
    await meanSyncMs(directory).then(
      (ms) => judgeSync(thisMachine, ms),
      ({ code }: NodeJS.ErrnoException) =>
        finding(
          'disk',
          thisMachine,
          'failure',
          `${directory} cannot be written (${code})`,
          'run this as the members\' user, give that user the folder, or change "data"',
        ),
    ),
    judgeFiles(thisMachine, openFilesLimit()),
    judgeMemory(
      thisMachine,
      `${counted(stopped.length, 'member')} should have`,
      stopped.length * memberBytes,
      memoryThere(),
      'give it more memory, or fewer members',
    ),
    judgeNode(),
    ...(await Promise.all(stopped.map(judgePorts))),
    ...stopped.flatMap((member) => judgeCertificates(settings, member)),
  ];
}

async function judgeSpace(directory: string): Promise<Finding> {
  const { bavail, bsize } = await statfs(directory);
  const free = bavail * bsize;
  const advice = 'a member stops when its disk is full: make room, or change "data"';
  return finding(
    'disk',
    thisMachine,
    stateOf(free < 1024 * MiB, free < 128 * MiB),
    `${size(free)} free in ${directory}`,
    advice,
  );
}

/** Appends and syncs, as the log does. */
async function meanSyncMs(directory: string): Promise<number> {
  const name = path.join(directory, `.doctor-${randomUUID()}`);
  const file = await open(name, 'wx', 0o600);
  try {
    const begun = performance.now();
    let syncs = 0;
    do {
      await file.write(Buffer.alloc(4_096, syncs + 1));
      await file.datasync();
    } while (++syncs < mostSyncs && performance.now() - begun < mostSyncingMs);
    return (performance.now() - begun) / syncs;
  } finally {
    await file.close();
    await rm(name);
  }
}

function judgeNode(): Finding {
  const least = leastNodeVersion();
  const isOld = process.versions.node.localeCompare(least, 'en', { numeric: true }) < 0;
  return finding(
    'versions',
    thisMachine,
    stateOf(false, isOld),
    `Node.js ${process.versions.node}`,
    `install ${least} or newer`,
  );
}

async function judgePorts({
  name,
  clientAddress,
  peerAddress,
  dnsAddress,
  probesAddress,
  zookeeperAddress,
}: MemberSettings): Promise<Finding> {
  const addresses = [clientAddress, peerAddress, dnsAddress, probesAddress, zookeeperAddress].filter(
    (each) => each !== undefined,
  );
  for (const address of addresses) {
    const code = await listenFailure(address);
    if (code === 'EADDRINUSE')
      return finding(
        'ports',
        name,
        'failure',
        `${address} is taken, and ${name} does not answer`,
        'stop the process that has it ("ss -ltnp" names it), or change the port in the settings',
      );
    if (code)
      return finding(
        'ports',
        name,
        'failure',
        `${address} cannot be listened on (${code})`,
        'give it an address of this machine, and a port above 1023',
      );
  }
  return finding('ports', name, 'ok', `${addresses.join(', ')} are free`);
}

/** Opens them as the member will. */
function judgeCertificates({ tls }: Settings, { name, clientAddress }: MemberSettings): Finding[] {
  if (!tls) return [judgePlain(name, clientAddress)];
  try {
    const credentials = Credentials.open(tls.credentialsOf(name), silentLog);
    credentials.close();
    const { ends } = credentials;
    return [judgeCertificate(name, 'member', ends.member), judgeCertificate(name, 'ca', ends.ca)];
  } catch (error) {
    return [finding('certificates', name, 'failure', 'it cannot start with these', messageOf(error))];
  }
}
