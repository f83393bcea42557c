/** Lists the Consul features and data that cannot be imported. */
import * as z from 'zod';
import { type Catalog, forEachConcurrently, isRun } from './catalog.js';
import type { ConsulServer } from './consul-server.js';
import type { Findings } from './findings.js';
import { listOf, text } from './json.js';

/** The kinds of Consul config entries. No endpoint lists all kinds at once, and older versions reject unknown kinds. */
const configKinds = [
  'api-gateway',
  'control-plane-request-limit',
  'exported-services',
  'file-system-certificate',
  'http-route',
  'ingress-gateway',
  'inline-certificate',
  'jwt-provider',
  'mesh',
  'proxy-defaults',
  'sameness-group',
  'service-defaults',
  'service-intentions',
  'service-resolver',
  'service-router',
  'service-splitter',
  'tcp-route',
  'terminating-gateway',
];

/** Parses only the names, because the list of tokens also contains their secrets. */
const namesSchema = listOf(
  z
    .object({ Name: text, ID: text, AccessorID: text })
    .transform(({ Name, ID, AccessorID }) => Name || AccessorID || ID),
);

const lists: readonly (readonly [reason: string, path: string])[] = [
  ['sessions', 'session/list'],
  ['prepared queries', 'query'],
  ['ACL tokens', 'acl/tokens'],
  ['ACL policies', 'acl/policies'],
  ['ACL roles', 'acl/roles'],
  ['ACL auth methods', 'acl/auth-methods'],
  ['ACL binding rules', 'acl/binding-rules'],
  ['cluster peerings', 'peerings'],
  ['Enterprise namespaces', 'namespaces'],
  ['Enterprise partitions', 'partitions'],
  ...configKinds.map((kind) => [`config entries of kind ${kind}`, `config/${kind}`] as const),
];

/** Consul sorts the list by distance, so its own datacenter comes first. */
export async function readDatacenters(consul: ConsulServer): Promise<readonly string[]> {
  return (await consul.getIfAllowed('catalog/datacenters', listOf(z.string()))) ?? [];
}

export async function listOtherFeatures(consul: ConsulServer, findings: Findings): Promise<void> {
  const unreadable = 'features that the token may not list in full';
  for (const name of (await readDatacenters(consul)).slice(1)) findings.add('other datacenters', name);
  await forEachConcurrently(lists, async ([reason, path]) => {
    const { status, text, filtered } = await consul.send({ method: 'GET', path, acceptsErrors: true });
    // Consul responds with 400 or 500 if a feature is disabled or unknown.
    if (status === 403 || filtered) findings.add(unreadable, reason);
    if (status !== 200) return;
    for (const name of consul.parse(path, text, namesSchema)) findings.add(reason, name);
  });
}

export function listCatalogFeatures({ nodes, services }: Catalog, findings: Findings): void {
  for (const { node, service } of services.values()) {
    const name = `${node.Node}/${service.ID}`;
    if (service.Kind !== '') findings.add('service mesh proxies and gateways', name);
    if (service.Connect?.Native) findings.add('the Connect-native setting of services', name);
    if (service.SocketPath !== '') findings.add('socket paths of services', name);
  }
  for (const { checks } of [...nodes.values(), ...services.values()])
    for (const { Node, CheckID } of checks.filter(isRun))
      findings.add('check definitions; only the status of these checks is copied', `${Node}/${CheckID}`);
}
