/** What is good enough, and what to do if it is not: the same for a member that runs and a machine that is to run one. */
import { isLoopback, parseAddress } from '../../base/address.js';
import { moreFiles } from '../../base/open-files.js';
import { dayOf, warnBeforeMs } from '../../net/tls/credentials.js';
import { size } from '../table.js';

export interface Finding {
  readonly check: 'members' | 'disk' | 'clock' | 'ports' | 'files' | 'memory' | 'versions' | 'certificates' | 'records';
  /** A member, the cluster or this machine. */
  readonly of: string;
  readonly state: 'ok' | 'warning' | 'failure';
  readonly found: string;
  /** Unless it is ok. */
  readonly advice?: string;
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

export function judgeSync(of: string, meanMs: number): Finding {
  const advice = 'every write waits for it: put "data" on a local SSD that nothing else keeps busy';
  return finding('disk', of, stateOf(meanMs > 10, meanMs > 200), `a sync takes ${meanMs.toFixed(1)} ms`, advice);
}

export function judgeFiles(of: string, limit: number): Finding {
  const found = `${Number.isFinite(limit) ? limit : 'any number'} may be open`;
  return finding('files', of, stateOf(limit < 8_192, limit < 256), found, `each connection takes one: ${moreFiles}`);
}

export function judgeMemory(of: string, what: string, bytes: number, limit: number, advice: string): Finding {
  return finding(
    'memory',
    of,
    stateOf(bytes > 0.8 * limit, bytes >= limit),
    `${what} ${size(bytes)} of ${size(limit)}`,
    advice,
  );
}

export function judgeCertificate(of: string, whose: 'member' | 'ca' | 'client', endMs: number): Finding {
  const leftMs = endMs - Date.now();
  const [what, advice] = {
    member: [
      'its certificate',
      `renew it with "quorate certs member ${of} ADDRESS", or "quorate invite" if it was invited`,
    ],
    ca: ['its CA', 'replace it with "quorate certs rotate-ca"'],
    client: ['your certificate', 'renew it with "quorate certs client NAME"'],
  }[whose];
  const found = `${what} ${leftMs > 0 ? 'is valid until' : 'has expired on'} ${dayOf(endMs)}`;
  return finding('certificates', of, stateOf(leftMs < warnBeforeMs, leftMs <= 0), found, advice);
}

export function judgePlain(of: string, address: string): Finding {
  const isLocal = isLoopback(parseAddress(address)?.host ?? '');
  const found = `none, and ${isLocal ? 'only this machine' : 'other machines'} can reach it`;
  return finding(
    'certificates',
    of,
    stateOf(!isLocal),
    found,
    'nothing is encrypted: begin with "quorate certs ca" (docs/operations/security.md)',
  );
}
