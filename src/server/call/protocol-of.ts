const protocols: readonly (readonly [path: RegExp, name: string])[] = [
  [/^\/quorate\./, 'quorate'],
  [/^\/(?:etcdserverpb|v3lockpb|v3electionpb)\./, 'etcd'],
  [/^\/v1\//, 'consul'],
  [/^\/eureka\//, 'eureka'],
  [/^\/apollo\//, 'apollo'],
  [/^\/(?:metrics|sd\/prometheus)$/, 'prometheus'],
  [/^\/nacos\//, 'nacos'],
  [/^\/envoy\./, 'xds'],
  [/^zookeeper$/, 'zookeeper'],
  [/^dns$/, 'dns'],
];

/** Returns the human-readable protocol name for a request path. */
export function protocolOf(path: string): string {
  return protocols.find(([pattern]) => pattern.test(path))?.[1] ?? 'http';
}
