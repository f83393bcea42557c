import { onStop } from '../../base/components.js';
import { limits } from '../../base/limits.js';
import { ClusterSurvey } from '../../server/peer-query/cluster-survey.js';
import type { Protocol } from '../../server/protocol.js';
import { optionalUnder } from '../disabled.js';
import type { AgentDns } from './agent/host-endpoints.js';
import { NodeIndex } from './catalog/node-index.js';
import { type ConsulSettings, serveConsul } from './consul.js';
import { DedicatedPort } from './dedicated-port.js';

export interface ConsulOptions extends ConsulSettings {
  /** host:port of the Consul HTTP port, which all members on a host share. */
  readonly address?: string | undefined;
  /** Maximum number of connections from one IP address to `address`. */
  readonly connections?: number;
}

/** @param newResolver creates the resolver for the DNS queries that agents forward over HTTP */
export function consulProtocol(
  options: ConsulOptions,
  clusterName: string,
  newResolver: () => AgentDns & { stop(): void },
): Protocol {
  return {
    serve(host) {
      const { http, calls, log } = host;
      const { address, connections: maxConnections = limits.consulConnections } = options;
      const own = address === undefined ? undefined : new DedicatedPort({ ...host, address, maxConnections });
      if (own) {
        host.addPort(own);
        calls.retirement.servers.add(own.side);
      }
      const survey = new ClusterSurvey(calls.replica, clusterName);
      // The first agent that connects starts the resolver.
      const dns = newResolver();
      const nodes = new NodeIndex(host.instances);
      serveConsul(own ? [http, own.side] : [http], calls, options, survey, dns, nodes, log);
      host.addComponent(onStop(() => nodes.stop()));
      host.addComponent(onStop(() => dns.stop()));
    },
    optional: optionalUnder('/v1/', 'consul'),
  };
}
