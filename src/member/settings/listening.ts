/** A member may be reached at an address that its machine does not have: behind NAT, or by the published ports of a container. */
import { formatAddress, isLoopback, parseAddress } from '../../base/address.js';
import { present } from '../../base/assert.js';
import { ExitCode, FatalError } from '../../base/errors.js';
import type { Settings } from './settings.js';

/** @throws FatalError SETTINGS when that would open a member without certificates to other machines */
export function listeningOn(listenHost: string | undefined, settings: Settings): Settings {
  if (listenHost === undefined) return settings;
  if (settings.tls || settings.insecure || isLoopback(listenHost)) return { ...settings, listenHost };
  throw new FatalError(
    `--listen ${listenHost} lets other machines in, and there are no certificates: start the member with a file of "quorate invite", set "tls: {}", or set "insecure: true" if the network is trusted`,
    ExitCode.SETTINGS,
  );
}

/** What a member binds in order to be reached at `address`. */
export function boundAddress(address: string, { listenHost }: Settings): string {
  if (listenHost === undefined) return address;
  return formatAddress({ ...present(parseAddress(address), 'the settings are checked'), host: listenHost });
}
