/** The TLS of a member, from its settings: one certificate for both ports. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { isLoopback } from '../../base/address.js';
import type { Log } from '../../base/log.js';
import { type CredentialSource, Credentials } from './credentials.js';
import { MemberNames } from './member-names.js';
import type { PortTls } from './port-security.js';

export interface TlsSettings {
  credentialsOf(member: string): CredentialSource;
  /** Whether programs show certificates. */
  readonly clients: 'none' | 'optional' | 'required';
  /** Addresses and networks from which programs may do without TLS; undefined: as the other settings say. */
  readonly plain?: readonly string[] | undefined;
  readonly members: 'accept' | 'prefer' | 'require';
  /** Pattern of a DNS name; undefined: certificates name members as `quorate certs` does. */
  readonly names?: string | undefined;
  /** The network is trusted. */
  readonly insecure: boolean;
}

/** For the transport. */
export interface PeerTls {
  readonly credentials: Credentials;
  readonly names: MemberNames;
  /** accept: others may do without TLS, and so do we. prefer: they may, and we do not. require: nobody may. */
  readonly mode: TlsSettings['members'];
}

export interface MemberTls {
  readonly clientPort: PortTls;
  readonly peers: PeerTls;
}

/** @throws FatalError SETTINGS when the certificate cannot be used */
export function openMemberTls(settings: TlsSettings, cluster: string, member: string, log: Log): MemberTls {
  const credentials = Credentials.open(settings.credentialsOf(member), log);
  const { clients: certificates, members: mode } = settings;
  return {
    clientPort: { credentials, minVersion: 'TLSv1.2', certificates, takesPlain: plainRule(settings) },
    peers: { credentials, names: new MemberNames(cluster, settings.names), mode },
  };
}

function plainRule({ plain, clients, insecure }: TlsSettings): (host: string) => boolean {
  if (plain === undefined) return insecure ? () => true : clients === 'required' ? () => false : isLoopback;
  const list = new BlockList();
  for (const entry of plain) {
    const [host = '', bits] = entry.split('/');
    const family = isIPv6(host) ? 'ipv6' : 'ipv4';
    if (bits === undefined) list.addAddress(host, family);
    else list.addSubnet(host, Number(bits), family);
  }
  return (host) => isIP(host) !== 0 && list.check(host, isIPv6(host) ? 'ipv6' : 'ipv4');
}
