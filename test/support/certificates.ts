/** Test certificates, created the same way as by `quorate certs`. */

import { silentLog } from '../../src/base/log.js';
import { certifyClient, certifyMember, type KeyPair, makeAuthority } from '../../src/cli/pki/authority.js';
import { Credentials, type CredentialTexts } from '../../src/net/tls/credentials.js';

export interface TestAuthority extends KeyPair {
  readonly cluster: string;
}

export async function authority(cluster = 'test'): Promise<TestAuthority> {
  return { ...(await makeAuthority(cluster)), cluster };
}

export async function memberTexts(ca: TestAuthority, name: string, days?: number): Promise<CredentialTexts> {
  return { ...(await certifyMember(ca, ca.cluster, name, [], days)), ca: ca.cert };
}

export async function clientTexts(ca: TestAuthority, name = 'somebody', days?: number): Promise<CredentialTexts> {
  return { ...(await certifyClient(ca, ca.cluster, name, days)), ca: ca.cert };
}

export function credentialsOf(texts: CredentialTexts, log = silentLog): Credentials {
  return Credentials.open({ read: () => ({ ...texts }), renewal: 'quorate certs member n1 ADDRESS' }, log);
}
