/** Thresholds and advice, shared by the checks of running members and the checks of the local host. */

import { renewalAdvice } from '../../base/conditions/cluster.js';
import { quotaWarning } from '../../base/conditions/members.js';
import { type CpuReport, cpuAdvice, cpuWaitText, isStarved } from '../../base/cpu-shortage.js';
import { isLoopback, parseAddress } from '../../base/settings/address.js';
import { raiseFileLimitHint } from '../../base/system/open-files.js';
import { dayOf, warnBeforeMs } from '../../net/tls/credentials.js';
import { size } from '../../terminal/output/table.js';

export interface Finding {
  readonly check:
    | 'members'
    | 'disk'
    | 'cpu'
    | 'clock'
    | 'ports'
    | 'files'
    | 'memory'
    | 'versions'
    | 'certificates'
    | 'tokens'
    | 'conditions'
    | 'records'
    | 'regions'
    | 'instances'
    | 'acls'
    | 'freezes'
    | 'quorum'
    | 'auth'
    | 'backups'
    | 'monitoring'
    | 'probes'
    | 'quotas'
    | 'releases';
  /** The subject of the finding: a member, the cluster or the local host. */
  readonly of: string;
  readonly state: 'ok' | 'warning' | 'failure';
  readonly found: string;
  /** Advice for the operator. Absent if the state is ok. */
  readonly advice?: string;
  /** A recommendation despite the state ok. It is not a state of its own, because scripts treat every other as a problem. */
  readonly note?: string;
}

export const MiB = 1024 * 1024;

export function finding(
  check: Finding['check'],
  of: string,
  state: Finding['state'],
  found: string,
  advice = '',
): Finding {
  return { check, of, state, found, ...(state === 'ok' ? {} : { advice }) };
}

export function stateOf(isWarning: boolean, isFailure = false): Finding['state'] {
  if (isFailure) return 'failure';
  return isWarning ? 'warning' : 'ok';
}

export function checkFsync(of: string, ms: number, caveat = ''): Finding {
  const advice = 'every write waits for fsync: put "data" on a dedicated local SSD';
  return finding('disk', of, stateOf(ms > 10, ms > 200), `fsync takes ${ms.toFixed(1)} ms${caveat}`, advice);
}

export function checkCpu(of: string, cpu: CpuReport): Finding {
  return finding(
    'cpu',
    of,
    stateOf(isStarved(cpu)),
    cpuWaitText(cpu),
    `a starved member responds late: ${cpuAdvice(cpu)}`,
  );
}

export function checkOpenFiles(of: string, limit: number): Finding {
  const found = `open file limit: ${Number.isFinite(limit) ? limit : 'unlimited'}`;
  return finding(
    'files',
    of,
    stateOf(limit < 8_192, limit < 256),
    found,
    `each connection uses a file descriptor: ${raiseFileLimitHint}`,
  );
}

export function checkMemory(of: string, what: string, bytes: number, limit: number, advice: string): Finding {
  return finding(
    'memory',
    of,
    stateOf(bytes >= quotaWarning * limit, bytes >= limit),
    `${what} ${size(bytes)} of ${size(limit)}`,
    advice,
  );
}

export function checkCertificate(of: string, owner: 'member' | 'ca' | 'client', endMs: number): Finding {
  const leftMs = endMs - Date.now();
  const [what, advice] = {
    member: ['its certificate', renewalAdvice('member', of)],
    ca: ['its CA', renewalAdvice('ca', of)],
    client: ['your certificate', 'renew it with "quorate certs client NAME"'],
  }[owner];
  const found = `${what} ${leftMs > 0 ? 'is valid until' : 'expired on'} ${dayOf(endMs)}`;
  return finding('certificates', of, stateOf(leftMs < warnBeforeMs, leftMs <= 0), found, advice);
}

export function isOnLoopback(address: string): boolean {
  return isLoopback(parseAddress(address)?.host ?? '');
}

/** @param isRequired true if TLS is expected even on loopback */
export function checkPlaintext(of: string, address: string, isRequired = false): Finding {
  const isLocal = isOnLoopback(address);
  const found = `no TLS; reachable from ${isLocal ? 'this host only' : 'other hosts'}`;
  return finding(
    'certificates',
    of,
    stateOf(isRequired || !isLocal),
    found,
    'traffic is not encrypted: set up TLS, starting with "quorate certs ca" (docs/operations/security.md)',
  );
}
