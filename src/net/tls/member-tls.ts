/** Builds a member's TLS configuration from its settings. All ports share one certificate. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import type { Log } from '../../base/log.js';
import { isLoopback } from '../../base/settings/address.js';
import { ClientCertificates } from './client-certificates.js';
import { type CredentialSource, Credentials } from './credentials.js';
import { MemberNames } from './member-names.js';
import type { PortTls } from './port-security.js';

export interface TlsSettings {
  credentialsOf(member: string): CredentialSource;
  /** Whether clients must present certificates. */
  readonly clients: 'none' | 'optional' | 'required';
  /** Addresses and networks that may connect without TLS. If undefined, derived from `clients` and `insecure`. */
  readonly plain?: readonly string[] | undefined;
  /** Overrides `clients` and `plain` for the xDS port, because some xDS clients lack TLS or client certificates. */
  readonly xds?:
    | { readonly clients?: TlsSettings['clients'] | undefined; readonly plain?: TlsSettings['plain'] }
    | undefined;
  readonly members: 'accept' | 'prefer' | 'require';
  /** The DNS name pattern that identifies members. If undefined, the URI that `quorate certs` issues is used. */
  readonly names?: string | undefined;
  /** True if the operator has declared the network trusted, which allows connections without TLS. */
  readonly insecure: boolean;
}

/** The TLS configuration of the peer transport. */
export interface PeerTls {
  readonly credentials: Credentials;
  readonly names: MemberNames;
  /**
   * - accept: accept TLS and plaintext, dial without TLS.
   * - prefer: accept TLS and plaintext, dial with TLS.
   * - require: TLS only.
   */
  readonly mode: TlsSettings['members'];
}

export interface MemberTls {
  readonly clientPort: PortTls;
  readonly xdsPort: PortTls;
  readonly peers: PeerTls;
}

/** @throws FatalError SETTINGS if the certificate is unusable */
export function openMemberTls(settings: TlsSettings, cluster: string, member: string, log: Log): MemberTls {
  const credentials = Credentials.open(settings.credentialsOf(member), log);
  const { clients, plain, insecure, xds, members: mode } = settings;
  const clientCertificates = new ClientCertificates(credentials);
  const portOf = (own: PlainSettings): PortTls => ({
    credentials,
    minVersion: 'TLSv1.2',
    certificates: own.clients,
    clients: clientCertificates,
    allowsPlaintext: plainRule(own),
  });
  return {
    clientPort: portOf(settings),
    xdsPort: portOf({ clients: xds?.clients ?? clients, plain: xds?.plain ?? plain, insecure }),
    peers: { credentials, names: new MemberNames(cluster, settings.names), mode },
  };
}

type PlainSettings = Pick<TlsSettings, 'plain' | 'clients' | 'insecure'>;

function plainRule({ plain, clients, insecure }: PlainSettings): (host: string) => boolean {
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
