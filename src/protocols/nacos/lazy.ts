import { lazyPort, type ProtocolPort } from '../../server/lazy-port.js';
import type { NacosOptions } from './nacos.js';

export function lazyNacos(options: NacosOptions): ProtocolPort {
  return lazyPort(async () => {
    const { Nacos } = await import('./nacos.js');
    return new Nacos(options);
  });
}
