/** Explains the 404 for endpoints that Consul has and Quorate does not. */

const noMesh = 'Quorate has no service mesh';
const toRemove = 'use "quorate cluster remove" for a member, or /v1/catalog/deregister for a stopped agent';
const oneDatacenter = 'a Quorate cluster is one datacenter with one partition';

/** Advice by path after /v1/. An entry also covers its subpaths, and the first match wins. */
const advice: readonly (readonly [path: string, advice: string])[] = [
  ['snapshot', 'use "quorate backup save" and "quorate backup restore"'],
  ['operator/raft/peer', 'use "quorate cluster remove"'],
  ['operator/raft/transfer-leader', 'use "quorate cluster transfer-leader"'],
  [
    'operator/autopilot',
    'autopilot is read-only; use "quorate cluster remove" or "quorate cluster replace" for a dead member',
  ],
  ['operator/keyring', 'there is no gossip; members use TLS, see "quorate certs"'],
  ['operator', 'use "quorate status" and "quorate cluster"'],
  ['agent/join', 'use "quorate cluster add" for a member; "quorate agent" joins by itself'],
  ['agent/leave', `only "quorate agent" can leave; ${toRemove}`],
  ['agent/force-leave', toRemove],
  ['agent/reload', 'send SIGHUP to "quorate agent", or use "quorate cluster restart" for members'],
  ['agent/token', 'use "quorate token"'],
  ['agent/host', 'use "quorate doctor"'],
  ['agent/version', 'use "quorate status"'],
  ['agent/metrics', 'scrape /metrics, or use "quorate status"'],
  ['agent/monitor', 'read the member\'s log, or use "quorate audit"'],
  ['internal/ui', 'use "quorate ui"'],
  ['agent/connect', noMesh],
  ['catalog/connect', noMesh],
  ['catalog/gateway-services', noMesh],
  ['health/connect', noMesh],
  ['health/ingress', noMesh],
  ['connect', noMesh],
  ['discovery-chain', noMesh],
  ['config', `${noMesh}; for application settings use "quorate config"`],
  ['query', 'Quorate has no prepared queries; use /v1/health/service or "quorate service"'],
  ['coordinate', 'Quorate has no network coordinates'],
  ['namespace', 'namespaces need no setup; specify one with ?ns='],
  ['namespaces', 'namespaces need no setup; specify one with ?ns='],
  ['peering', oneDatacenter],
  ['peerings', oneDatacenter],
  ['partition', oneDatacenter],
  ['partitions', oneDatacenter],
  ['exported-services', oneDatacenter],
];

/** Returns undefined if the path is not one of these endpoints. */
export function unsupportedMessage(path: string): string | undefined {
  const found = advice.find(([known]) => path === known || path.startsWith(`${known}/`));
  return found && `This request to /v1/${found[0]} is not supported: ${found[1]}`;
}
