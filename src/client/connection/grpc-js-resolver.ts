/**
 * Resolves a member's host name for grpc-js. Every redial opens a new client (redialer.ts), whose own DNS resolver would
 * know nothing of earlier lookups. An IP address comes this way too, so that its attempts can be aborted (dial-guard.ts).
 */
import { type ChannelOptions, experimental, type StatusObject } from '@grpc/grpc-js';
import type { DialGuard } from './dial-guard.js';
import { LastAddresses } from './last-addresses.js';
import { type Arrange, asResolved } from './name-addresses.js';

type Endpoints = experimental.Endpoint[];

const scheme = 'quorate-member';
const addressesOption = 'quorate.last_addresses';
const arrangeOption = 'quorate.arrange_addresses';
const guardOption = 'quorate.dial_guard';
/** As in grpc-js. Without a limit, a failed connection and the lookup that it asks for would trigger each other. */
const minLookupIntervalMs = 30_000;

export interface Target {
  readonly uri: string;
  optionsFor(guard: DialGuard): ChannelOptions;
}

/** Returns the target for all clients of one "host:port". */
export function targetOf(address: string, arrange = asResolved): Target {
  experimental.registerResolver(scheme, MemberResolver);
  const addresses = new LastAddresses<Endpoints>();
  return {
    uri: `${scheme}:${address}`,
    optionsFor: (guard) => ({ [addressesOption]: addresses, [arrangeOption]: arrange, [guardOption]: guard }),
  };
}

function ipOf({ addresses: [first] }: experimental.Endpoint): string {
  return first && 'host' in first ? first.host : '';
}

class MemberResolver implements experimental.Resolver {
  /** Results of earlier lookups are ignored. */
  private lookup: { readonly startedAt: number } | undefined;

  constructor(
    private readonly target: experimental.GrpcUri,
    private readonly listener: experimental.ResolverListener,
    private readonly options: ChannelOptions,
  ) {}

  static getDefaultAuthority({ path }: experimental.GrpcUri): string {
    return path;
  }

  updateResolution(): void {
    const lookup = { startedAt: performance.now() };
    if (this.lookup && lookup.startedAt - this.lookup.startedAt < minLookupIntervalMs) return;
    this.lookup = lookup;
    const report = (result: experimental.StatusOr<Endpoints>): void => {
      if (this.lookup === lookup) this.listener(result, {}, null, '');
    };
    const guard: DialGuard = this.options[guardOption];
    const arrange: Arrange = this.options[arrangeOption];
    const onResolved = (endpoints: Endpoints) =>
      report(
        experimental.statusOrFromValue(
          arrange(endpoints, ipOf).map((each) => ({
            addresses: each.addresses.map((address) => guard.guardAddress(address)),
          })),
        ),
      );
    const addresses: LastAddresses<Endpoints> = this.options[addressesOption];
    addresses
      .resolve(() => this.lookUp(), onResolved)
      .then(onResolved, (error: StatusObject) => report(experimental.statusOrFromError(error)));
  }

  destroy(): void {
    this.lookup = undefined;
  }

  /** Uses the DNS resolver of grpc-js once, so that its settings apply. */
  private lookUp(): Promise<Endpoints> {
    return new Promise((resolve, reject) => {
      const onResult: experimental.ResolverListener = (result) => {
        resolver.destroy();
        if (result.ok) resolve(result.value);
        else reject(result.error);
        return true;
      };
      const resolver = experimental.createResolver({ scheme: 'dns', path: this.target.path }, onResult, this.options);
      resolver.updateResolution();
    });
  }
}
