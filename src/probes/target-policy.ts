/** Restricts where health checks or webhooks may connect: the `checks` and `webhooks` sections of the settings. */
import { BlockList, isIP } from 'node:net';
import { type Address, formatAddress } from '../base/settings/address.js';
import { canonicalHost } from './this-host.js';

export interface TargetRules {
  /** IP addresses and CIDR networks. If undefined, every address is allowed that is not denied or in `metadataNetworks`. */
  readonly allow?: readonly string[] | undefined;
  readonly deny?: readonly string[] | undefined;
  /** Inclusive port ranges. If undefined, every port is allowed. */
  readonly ports?: readonly (readonly [first: number, last: number])[] | undefined;
}

/** Where clouds serve credentials. Only an `allow` entry that lies inside one of these networks opens it. */
const metadataNetworks = [
  '169.254.0.0/16',
  'fe80::/10',
  // The first network behind NAT64, and as IPv4-compatible addresses.
  '64:ff9b::a9fe:0/112',
  '::a9fe:0/112',
  // EC2's instance metadata service, and the EKS Pod Identity Agent.
  'fd00:ec2::254',
  'fd00:ec2::23',
];

type Matcher = (address: string) => boolean;

export class TargetPolicy {
  static readonly unrestricted = new TargetPolicy({}, { allowsMetadata: true });
  private readonly isAllowed: Matcher | undefined;
  private readonly isDenied: Matcher | undefined;
  private readonly isMetadata: Matcher;
  private readonly isAllowedMetadata: Matcher;

  constructor(
    private readonly rules: TargetRules,
    { allowsMetadata = false } = {},
  ) {
    this.isAllowed = rules.allow && networkMatcher(rules.allow);
    this.isDenied = rules.deny?.length ? networkMatcher(rules.deny) : undefined;
    this.isMetadata = allowsMetadata ? () => false : networkMatcher(metadataNetworks);
    this.isAllowedMetadata = networkMatcher(rules.allow?.filter(isInsideMetadata) ?? []);
  }

  /** True if the settings list addresses. */
  get restrictsAddresses(): boolean {
    return this.isAllowed !== undefined || this.isDenied !== undefined;
  }

  /** Checks as much as is possible without DNS: the port, and the host if it is an IP address. */
  allowsUnresolved({ host, port }: Address): boolean {
    return isIP(canonicalHost(host)) === 0 ? this.allowsPort(port) : this.denial(host, port) === undefined;
  }

  private allowsPort(port: number): boolean {
    return this.rules.ports?.some(([first, last]) => port >= first && port <= last) ?? true;
  }

  /** Returns why a check may not connect to this IP address and port, or undefined if it may. */
  denial(address: string, port: number): string | undefined {
    const bare = canonicalHost(address).replace(/%.*$/, '');
    const subject = `connecting to ${formatAddress({ host: address, port })} is not allowed`;
    const setting = this.violatedSetting(bare, port);
    if (setting !== undefined) return `${subject} by the setting checks.${setting}`;
    if (!this.isMetadata(bare) || this.isAllowedMetadata(bare)) return undefined;
    const example = this.rules.allow ? '' : `, as in ["0.0.0.0/0", "::/0", "${bare}"]`;
    return `${subject}, because it is a link-local or cloud metadata address: to allow it, name it in the setting checks.allow${example}`;
  }

  private violatedSetting(address: string, port: number): keyof TargetRules | undefined {
    if (this.isDenied?.(address)) return 'deny';
    if (this.isAllowed?.(address) === false) return 'allow';
    return this.allowsPort(port) ? undefined : 'ports';
  }
}

/** Each family has its own list, because a BlockList with `::/0` would also match every IPv4 address. */
export function networkMatcher(networks: readonly string[]): Matcher {
  const lists = { ipv4: new BlockList(), ipv6: new BlockList() };
  for (const { address, bits } of networks.map(parseNetwork))
    lists[familyOf(address)].addSubnet(address, bits, familyOf(address));
  return (address) => lists[familyOf(address)].check(address, familyOf(address));
}

/** Converts an IPv4-mapped network to IPv4. */
function parseNetwork(network: string): { readonly address: string; readonly bits: number } {
  const [written = '', bits] = network.split('/');
  const hostBits = bits === undefined ? 0 : bitsOf(written) - Number(bits);
  const address = hostBits <= 32 ? canonicalHost(written) : written;
  return { address, bits: bitsOf(address) - hostBits };
}

function isInsideMetadata(network: string): boolean {
  const { address, bits } = parseNetwork(network);
  return metadataNetworks.some((each) => bits >= parseNetwork(each).bits && networkMatcher([each])(address));
}

const familyOf = (address: string) => (isIP(address) === 6 ? 'ipv6' : 'ipv4');
const bitsOf = (address: string) => (isIP(address) === 6 ? 128 : 32);
