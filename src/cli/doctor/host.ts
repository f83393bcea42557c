/** Checks whether this host can run the members that the settings assign to it. */

import { randomUUID } from 'node:crypto';
import { existsSync, fdatasyncSync, writeSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import path from 'node:path';
import { silentLog } from '../../base/log.js';
import { minMemoryBytes } from '../../base/memory/budgets.js';
import { minNodeVersion } from '../../base/package.js';
import { formatAddress, parseAddress } from '../../base/settings/address.js';
import { nacosGrpcAddress } from '../../base/settings/nacos-ports.js';
import { SystemCpu } from '../../base/system/cpu.js';
import { describeFileError, volumeProblemOf } from '../../base/system/file-errors.js';
import { availableMemory } from '../../base/system/memory.js';
import { openFilesLimit } from '../../base/system/open-files.js';
import { spaceOf } from '../../base/system/volume.js';
import { errorMessage } from '../../base/thrown.js';
import type { MemberSettings, Settings } from '../../member/settings/settings.js';
import { Credentials } from '../../net/tls/credentials.js';
import { counted, size } from '../../terminal/output/table.js';
import { listenFailure } from '../up/taken-address.js';
import {
  checkCertificate,
  checkFsync,
  checkMemory,
  checkOpenFiles,
  checkPlaintext,
  type Finding,
  finding,
  MiB,
  stateOf,
} from './findings.js';

/** Names the local host in the `of` field of the JSON output. Scripts may match on this string. */
export const thisHost = 'this machine';
const maxSyncs = 50;
const maxSyncTestMs = 1_000;

export async function membersHere({ members }: Settings): Promise<MemberSettings[]> {
  const failures = await Promise.all(members.map(({ peerAddress }) => listenFailure(peerAddress)));
  return members.filter((_, i) => [undefined, 'EADDRINUSE', 'EACCES'].includes(failures[i]));
}

/** @param stopped the local members that do not respond; running members report their own state */
export async function examineHost(settings: Settings, stopped: readonly MemberSettings[]): Promise<Finding[]> {
  let directory = settings.directory;
  while (!existsSync(directory)) directory = path.dirname(directory);
  const space = await checkDiskSpace(directory);
  if (stopped.length === 0) return [space];
  return [
    space,
    await meanSyncMs(directory).then(
      (ms) => checkFsync(thisHost, ms),
      (error: unknown) =>
        finding(
          'disk',
          thisHost,
          'failure',
          `cannot write to ${directory} (${describeFileError(error)})`,
          `${volumeProblemOf(error)?.remedy ?? "run this command as the members' user, make that user the owner of the directory"}, or change "data"`,
        ),
    ),
    checkOpenFiles(thisHost, openFilesLimit()),
    checkMemory(
      thisHost,
      `${counted(stopped.length, 'member')} would need`,
      stopped.length * minMemoryBytes,
      availableMemory(),
      'add memory, or run fewer members on this host',
    ),
    checkNodeVersion(),
    ...(await Promise.all(stopped.map(checkPorts))),
    ...stopped.flatMap((member) => checkCertificates(settings, member)),
  ];
}

async function checkDiskSpace(directory: string): Promise<Finding> {
  const free = (await spaceOf(directory).catch(() => undefined))?.freeBytes;
  if (free === undefined)
    return finding(
      'disk',
      thisHost,
      'warning',
      `the file system of ${directory} does not report its free space`,
      'a member cannot raise the disk alarms there, and stops when the disk is full: change "data" to a local disk',
    );
  const advice = 'a member rejects writes when its disk is almost full: free up space, or change "data"';
  return finding(
    'disk',
    thisHost,
    stateOf(free < 1024 * MiB, free < 128 * MiB),
    `${size(free)} free in ${directory}`,
    advice,
  );
}

/**
 * Measures fsync latency by appending and syncing, as the Raft log does. The calls block the main thread, because only its
 * wait for a CPU is known, and that is not the disk's time.
 */
async function meanSyncMs(directory: string): Promise<number> {
  const name = path.join(directory, `.doctor-${randomUUID()}`);
  const file = await open(name, 'wx', 0o600);
  try {
    const cpu = new SystemCpu();
    const [startedAt, waitedMs] = [performance.now(), cpu.waitedMs()];
    let syncs = 0;
    do {
      writeSync(file.fd, Buffer.alloc(4_096, syncs + 1));
      fdatasyncSync(file.fd);
    } while (++syncs < maxSyncs && performance.now() - startedAt < maxSyncTestMs);
    const starvedMs = waitedMs === undefined ? 0 : (cpu.waitedMs() ?? waitedMs) - waitedMs;
    return (performance.now() - startedAt - starvedMs) / syncs;
  } finally {
    await file.close();
    await rm(name);
  }
}

function checkNodeVersion(): Finding {
  const minimum = minNodeVersion();
  const isOld = process.versions.node.localeCompare(minimum, 'en', { numeric: true }) < 0;
  return finding(
    'versions',
    thisHost,
    stateOf(false, isOld),
    `Node.js ${process.versions.node}`,
    `install ${minimum} or newer`,
  );
}

async function checkPorts({
  name,
  clientAddress,
  peerAddress,
  dnsAddress,
  probesAddress,
  zookeeperAddress,
  nacosAddress,
  xdsAddress,
}: MemberSettings): Promise<Finding> {
  const nacos = parseAddress(nacosAddress ?? '');
  const nacosAddresses = nacos ? [nacos, nacosGrpcAddress(nacos)].map(formatAddress) : [];
  const addresses = [
    clientAddress,
    peerAddress,
    dnsAddress,
    probesAddress,
    zookeeperAddress,
    xdsAddress,
    ...nacosAddresses,
  ].filter((each) => each !== undefined);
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
function checkCertificates({ tls }: Settings, { name, clientAddress }: MemberSettings): Finding[] {
  if (!tls) return [checkPlaintext(name, clientAddress)];
  try {
    const credentials = Credentials.open(tls.credentialsOf(name), silentLog);
    credentials.close();
    const { expiresAt } = credentials;
    return [checkCertificate(name, 'member', expiresAt.member), checkCertificate(name, 'ca', expiresAt.ca)];
  } catch (error) {
    return [
      finding('certificates', name, 'failure', 'the member cannot start with these certificates', errorMessage(error)),
    ];
  }
}
