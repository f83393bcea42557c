/** Tells the operator what a restored cluster will connect to. */
import type { Outbound } from '../../../member/backup/outbound.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';

const maxNames = 5;

export function outboundLines(outbound: Outbound, isDrill: boolean): string[] {
  const calls = callsOf(outbound).map((call) => `  ${escapeControls(call)}`);
  if (isDrill)
    return [`drill mode: the copy connects to nothing outside${calls.length > 0 ? ', so it will not:' : ''}`, ...calls];
  if (calls.length === 0) return ['it has no webhooks, health checks, Prometheus server or Eureka peers to connect to'];
  return [
    'once started, it will:',
    ...calls,
    'if the original cluster is still in use, delete the new data directories and restore with --drill instead',
  ];
}

function callsOf({ webhooks, issuers, checkedServices, checkedNodes, prometheus, eurekaPeers }: Outbound): string[] {
  return [
    ...webhooks.map(({ name, origin }) => `deliver events to webhook ${name} at ${origin}`),
    ...issuers.map((name) => `request the keys of issuer ${name}`),
    ...probes(checkedServices, 'service'),
    ...probes(checkedNodes, 'Consul node'),
    ...(prometheus === null ? [] : [`query Prometheus at ${prometheus} for canary analysis`]),
    ...eurekaPeers.map((peer) => `replicate instances to the Eureka server at ${peer}`),
  ];
}

function probes(names: readonly string[], noun: string): string[] {
  if (names.length === 0) return [];
  const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
  return [`run the health checks of ${counted(names.length, noun)}: ${names.slice(0, maxNames).join(', ')}${more}`];
}
