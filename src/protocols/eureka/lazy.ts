import type { Component } from '../../base/components.js';
import type { Log } from '../../base/log.js';
import type { Calls } from '../../server/call/calls.js';
import type { HttpServer } from '../../server/http/http-server.js';
import type { ServiceIndex } from '../../server/registry/service-index.js';
import type { Eureka, EurekaSettings } from './eureka.js';

/** Loads the Eureka API on its first request, or at startup if there are peers to replicate with. */
export function lazyEureka(
  http: HttpServer,
  calls: Calls,
  instances: ServiceIndex,
  log: Log,
  settings: EurekaSettings = { namespace: 'default', peers: [] },
): Component {
  let eureka: Eureka | undefined;
  const load = async (): Promise<void> => {
    const { Eureka } = await import('./eureka.js');
    eureka = new Eureka(calls, instances, log, settings);
    eureka.start(http);
  };
  return {
    start: settings.peers.length > 0 ? load : () => http.routeLazily('/eureka/', load),
    stop: () => eureka?.stop(),
  };
}
