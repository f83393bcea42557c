/** Checks whether this host can run the members that the settings assign to it. */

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

/** Appears in the `of` field of the JSON output, which scripts may match on. */
export const thisMachine = 'this machine';
const memberBytes = 256 * MiB;
const mostSyncs = 50;
const mostSyncingMs = 1_000;

export async function membersHere({ members }: Settings): Promise<MemberSettings[]> {
  const failures = await Promise.all(members.map(({ peerAddress }) => listenFailure(peerAddress)));
  return members.filter((_, i) => [undefined, 'EADDRINUSE', 'EACCES'].includes(failures[i]));
}

/** @param stopped the local members that do not respond; running members report their own state */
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
          `cannot write to ${directory} (${code})`,
          'run this command as the members\' user, make that user the owner of the directory, or change "data"',
        ),
    ),
    judgeFiles(thisMachine, openFilesLimit()),
    judgeMemory(
      thisMachine,
      `${counted(stopped.length, 'member')} would need`,
      stopped.length * memberBytes,
      memoryThere(),
      'add memory, or run fewer members on this host',
    ),
    judgeNode(),
    ...(await Promise.all(stopped.map(judgePorts))),
    ...stopped.flatMap((member) => judgeCertificates(settings, member)),
  ];
}

async function judgeSpace(directory: string): Promise<Finding> {
  const { bavail, bsize } = await statfs(directory);
  const free = bavail * bsize;
  const advice = 'a member stops when its disk is full: free up space, or change "data"';
  return finding(
    'disk',
    thisMachine,
    stateOf(free < 1024 * MiB, free < 128 * MiB),
    `${size(free)} free in ${directory}`,
    advice,
  );
}

/** Measures fsync latency by appending and syncing, as the Raft log does. */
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
        `${address} is in use, but ${name} does not respond`,
        'stop the process that uses the port ("ss -ltnp" shows it), or change the port in the settings',
      );
    if (code)
      return finding(
        'ports',
        name,
        'failure',
        `cannot listen on ${address} (${code})`,
        'use an address of this host and a port above 1023',
      );
  }
  return finding('ports', name, 'ok', `${addresses.join(', ')} are free`);
}

/** Loads the certificates the same way as the member does at startup. */
function judgeCertificates({ tls }: Settings, { name, clientAddress }: MemberSettings): Finding[] {
  if (!tls) return [judgePlain(name, clientAddress)];
  try {
    const credentials = Credentials.open(tls.credentialsOf(name), silentLog);
    credentials.close();
    const { ends } = credentials;
    return [judgeCertificate(name, 'member', ends.member), judgeCertificate(name, 'ca', ends.ca)];
  } catch (error) {
    return [
      finding('certificates', name, 'failure', 'the member cannot start with these certificates', messageOf(error)),
    ];
  }
}
