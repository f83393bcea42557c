import type { Protocol } from '../../server/protocol.js';
import { optionalUnder } from '../disabled.js';
import type { Eureka, EurekaSettings } from './eureka.js';

const prefix = '/eureka/';

/** The adapter is loaded on its first request, or at startup if there are peers to replicate with. */
export function eurekaProtocol(settings: EurekaSettings = { namespace: 'default', peers: [] }): Protocol {
  return {
    serve({ http, calls, instances, log, addComponent }) {
      let eureka: Eureka | undefined;
      const load = async (): Promise<void> => {
        const { Eureka } = await import('./eureka.js');
        eureka = new Eureka(calls, instances, log, settings);
        eureka.start(http);
      };
      addComponent({
        waitsUntilCurrent: true,
        start: settings.peers.length > 0 ? load : () => http.routeLazily(prefix, load),
        stop: () => eureka?.stop(),
      });
    },
    optional: optionalUnder(prefix, 'eureka'),
  };
}
