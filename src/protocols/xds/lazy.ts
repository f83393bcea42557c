import { lazyPort, type ProtocolPort } from '../../server/lazy-port.js';
import type { XdsOptions } from './xds.js';

export function lazyXds(options: XdsOptions): ProtocolPort {
  return lazyPort(async () => {
    const { XdsPort } = await import('./xds.js');
    return new XdsPort(options);
  });
}
