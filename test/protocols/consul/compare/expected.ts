/** Intentional differences from real Consul. */
export interface Expected {
  /** Matches the line of the script. */
  readonly call: RegExp;
  /** Matches the difference line, such as `status: 400 | 200`. */
  readonly difference: RegExp;
  /** Matches the body of Consul's response. */
  readonly consul?: RegExp;
  /** Matches the body of Quorate's response. */
  readonly quorate?: RegExp;
  /** True if both servers accept the write, but hold different data afterward. This ends a random round. */
  readonly diverges?: boolean;
  readonly reason: string;
}

const anyCall = /./;

/** Responses that list the nodes of the servers, or their service `consul`. */
const servers: readonly Expected[] = [
  {
    call: /\/v1\/(catalog|health)\/service\/consul\b|\/v1\/(agent\/members|status\/peers)/,
    difference: /^body\[/,
    reason: 'Quorate lists each of its members, with their own names and metadata; Consul runs one server here.',
  },
  {
    call: /\/v1\/(catalog\/nodes|health\/state\/(any|passing))(?!\?filter=ServiceID)|^answer /,
    difference: /^body\[\d+\](\S*| was changed): missing \| /,
    consul: /^\[\{"ID":"[^"]*","Node"|"CheckID":"serfHealth"/,
    reason: "Members have nodes of their own, which follow the callers' nodes in these lists.",
  },
  {
    call: /\/v1\/(catalog\/node\/\$node|catalog\/node-services\/\$node)$/,
    difference: /^body\.Services\.consul\b/,
    reason: "On one host, Consul's server is on the caller's node. A member never is.",
  },
  {
    call: /\/v1\/agent\/self/,
    difference: /^body\.(?!Config\.(Datacenter|NodeName):|Member\.(Name|Addr|Status|Tags\.dc):)/,
    reason: "agent/self describes the agent's build and configuration. Only its node and datacenter are compared.",
  },
];

const indexes: readonly Expected[] = [
  {
    call: /\/v1\/txn .*"Service":\{"Verb":"get"/,
    difference: /^body\.Results\[\d\]\.Service\.ModifyIndex: (lower \| |.* \| lower$)/,
    reason: "A txn's result does not name the service's node, so the comparison confuses one ID on two nodes.",
  },
  {
    call: /\/v1\/(catalog|health)\/|\/v1\/txn .*"(Node|Service|Check)"|^answer /,
    difference: /^body(?!\S*KV)\S*( was changed: false \| true|\.ModifyIndex: as before \| higher)$/,
    reason: 'A service or node is one record with its checks, so a change to one part raises the index of all parts.',
  },
  {
    call: /\/v1\/(catalog|health)\/|^answer /,
    difference: /^body\S*\.Node was changed: true \| false$/,
    consul: /consul-network-segment/,
    reason: "Consul writes an agent's node twice when the agent starts.",
  },
  {
    call: /\/v1\/(catalog|health)\/|\/v1\/txn .*"(Service|Check)"/,
    difference:
      /^body(?!\S*\.(KV|Node)\b)\S*( was changed: true \| false|\.CreateIndex: (as before|higher|lower) \| (as before|higher|lower))$/,
    reason:
      'A check has the CreateIndex of the service or node that has it now, and a renamed service is a new record.',
  },
  {
    call: /\/v1\/txn \[.*\},\{/,
    difference: /^body\.Results\[\d\]\.(Node|Service|Check)\.ModifyIndex: higher \| as before$/,
    reason: 'Each result has the index that its record has after the whole txn, so a second result shows no rise.',
  },
  {
    call: /\/v1\/txn .*"Node":\{"Verb":"delete.*"Node":\{"Verb":"(set|cas)"/,
    difference: /^body\.Results\[\d\]\.Node\.CreateIndex: higher \| as before$/,
    reason: 'A txn writes each record once, so a node that it deletes and sets again keeps its CreateIndex.',
  },
  {
    call: /\/v1\/txn .*"Verb":"delete.*"KV":\{"Verb":"(set|cas|lock)"/,
    difference: /^body\.Results\[\d+\]\.KV( was changed: false \| true|\.CreateIndex: higher \| as before)$/,
    diverges: true,
    reason: 'A txn writes each key once, so a key that it deletes and sets again keeps its CreateIndex.',
  },
  {
    call: /\/v1\/(kv|txn)/,
    difference: /^body\S*( was changed: true \| false|\.ModifyIndex: higher \| as before)$|^keys by ModifyIndex/,
    consul: /"LockIndex":0/,
    quorate: /"LockIndex":[1-9]/,
    reason: 'Writing the same value to a key that was once locked changes nothing. In Consul it resets LockIndex.',
  },
  {
    call: /\/v1\/(kv|txn)/,
    difference: /LockIndex: \d+ \| [1-9]\d*$/,
    reason: 'LockIndex only grows. In Consul a plain write resets it, so a lock that was taken twice looks like one.',
  },
  {
    call: /\/v1\/agent\/service\/|^answer /,
    difference: /^body\.ContentHash: "\w+" \| "\w+"$/,
    reason: 'The content hash is opaque, and computed differently.',
  },
  {
    call: /\/v1\/event\/list/,
    difference: /^(body\S*\.LTime: |header x-consul-\w+: missing)/,
    reason: 'Events come from the Raft log, not from gossip: they are numbered from 1 and have the usual headers.',
  },
];

const fields: readonly Expected[] = [
  {
    call: /\/v1\/(agent|health)\//,
    difference:
      /\.Notes: "Maintenance mode is enabled for this (node|service), .* \| "Maintenance mode is enabled for this \1"$/,
    reason: 'The default reason for maintenance is shorter.',
  },
  {
    call: anyCall,
    difference: /Meta\.consul-network-segment: "" \| missing$/,
    reason: 'Network segments are a feature of Consul Enterprise.',
  },
  {
    call: anyCall,
    difference:
      /Service(s\.[^.]+)?\.Port: missing \| 0$|(ServiceTags|Service\.Tags): missing \| \[\]$|\.Namespace: "" \| missing$|\.(Interval|Timeout): ("0s"|missing) \| ""$/,
    reason: 'An empty value has one spelling. Consul has several, depending on how the record was written.',
  },
  {
    call: /\/v1\/(catalog|health)\/|\/v1\/txn/,
    difference: /TaggedAddresses\.\w+_ipv4\.(Address|Port): missing \| /,
    reason: "A service's address is among its tagged addresses. In Consul only an agent adds it, the catalog does not.",
  },
  {
    call: /\/v1\/(agent|health)\//,
    difference: /\.Timeout: "" \| "10s"$/,
    reason: 'A check without a timeout shows the default that applies to it.',
  },
  {
    call: /\/v1\/(agent|health)\//,
    difference: /\.Output: "(dial tcp|rpc error|Get |Post |HTTP |TCP |gRPC |TTL expired).* \| ".+"$/,
    reason: 'The output of a probe is worded differently.',
  },
  {
    call: /\/v1\/(agent|health)\//,
    difference: /\.Output: "(fine so far|is-\w+)" \| ""$/,
    reason:
      "A check's output is stored when its status changes, and otherwise every five minutes. That is also Consul's default for the catalog.",
  },
  {
    call: /\/v1\/agent\/health\//,
    difference: /Checks\[\d\]\.(Definition\.\w+: ("(0s)?"|false) \| missing|Type: "" \| "\w+")$/,
    reason: 'Checks look the same in agent/health as elsewhere. Consul omits their type and adds an empty definition.',
  },
  {
    call: /\/v1\/session\/(info|list|node|renew)/,
    difference: /^body\S*\.(Node)?Checks(\[\d\])?: /,
    reason: "A session's checks are listed in NodeChecks, also when the request used the older field Checks.",
  },
  {
    call: /PUT \/v1\/txn/,
    difference:
      /^(header x-consul-(knownleader|lastcontact)|body\.(Index|LastContact|KnownLeader|ConsistencyLevel|NotModified|Backend|ResultsFilteredByACLs)): \S+ \| missing$/,
    reason: 'A read-only txn has the same response as any other, without query metadata.',
  },
  {
    call: /^answer |wait=|cached|Cache-Control/,
    difference: /^header x-consul-knownleader: false \| true$/,
    reason: 'Consul reports no known leader in responses that come from its cache or from a stream.',
  },
  {
    call: anyCall,
    difference: /^header content-type: text\/html.* \| missing$|^body: <a href=/,
    reason: 'A redirect has no HTML body.',
  },
];

const behavior: readonly Expected[] = [
  {
    call: /without-service-id/,
    difference: /^body\.Results\[0\]\.Check\.(Service(ID|Name)|\w+Index): /,
    reason:
      'A check that a txn writes without the field ServiceID stays with its service. Consul moves it to the node.',
  },
  {
    call: /\/v1\/health\/checks\/drained/,
    difference: /^body(: \[\] \| missing|\[0\].*: missing \| )/,
    reason: 'Maintenance is not a check here, so ?replace-existing-checks does not end it.',
  },
  {
    call: /\/v1\/txn .*\{"Check":\{"Verb":"cas"/,
    difference: /^(status: 200 \| 409$|body\.Errors\[)/,
    quorate: /Missing (node|service) registration/,
    reason:
      'A cas of a check fails if its node or service is missing. Consul 1.14 drops that error and writes nothing.',
  },
  {
    call: /\/v1\/health\/service\/API/,
    difference: /^body/,
    reason: 'Service names are case-sensitive.',
  },
  {
    call: /\/v1\/health\/(service|checks)\/renamed/,
    difference:
      /^body(\[0\]\.(Checks\[\d\]\.(Service(Name|Tags)|CreateIndex)|Service( was|\.CreateIndex))|\S*( was changed)?: (missing \| |\[\] \| missing))/,
    reason: 'A renamed service is a new record, and takes its checks along. Consul lists them under the old name.',
  },
  {
    call: /\/v1\/(catalog|health|agent)\/|\/v1\/txn/,
    difference: /\.ServiceTags(\[\d\])?: /,
    reason: 'A check shows the current tags of its service. In Consul it keeps those from when it was last written.',
  },
  {
    call: /[?&]near=_agent/,
    difference: /^body\[/,
    reason: '?near is ignored: there are no network coordinates.',
  },
  {
    call: /loopback-only/,
    difference: /\.Status: "passing" \| "critical"$/,
    reason: "Members run the checks, so they cannot reach a service that is bound only to another host's loopback.",
  },
];

const errors: readonly Expected[] = [
  {
    call: /[?&]ns=|X-Consul-Namespace/,
    difference: /^status: 400 \| (200|404)$/,
    reason: 'Quorate has namespaces. Consul Community Edition rejects a request that names one.',
  },
  {
    call: /"Unknown": 1|deregister\/lenient$/,
    difference: /^status: 40[04] \| 200$/,
    reason: 'Unknown fields are ignored, because newer clients send fields that older servers reject.',
  },
  {
    call: /filter=ServicePort/,
    difference: /^status: 500 \| 200$/,
    reason: 'In a filter, a value of the wrong type matches nothing and is not an error.',
  },
  {
    call: /\/v1\/acl\/(list|create)/,
    difference: /^status: 410 \| 401$/,
    reason: "Consul's ACL API is not served, and its legacy paths are no special case.",
  },
  {
    call: /\/v1\/(catalog\/register|kv\/|session\/create)/,
    difference: /^status: 500 \| 400$/,
    reason: 'A request that can never succeed gets 400, because clients retry after a 500.',
  },
  {
    call: /\/v1\/agent\/\S*\/(name|id|maintenance)\/(\?|$)/,
    difference: /^status: (500|400) \| 404$/,
    reason: 'An empty service ID or name is treated as an unknown one.',
  },
  {
    call: /\/v1\/(session|kv)\/.*no-id/,
    difference: /^status: (200|404) \| 500$/,
    reason: 'A session ID that is not a UUID is rejected, as from Consul 1.16 on.',
  },
  {
    call: /PUT \/v1\/txn \[\{\}\]/,
    difference: /^status: 200 \| 400$/,
    reason: 'An empty operation is rejected instead of ignored.',
  },
  {
    call: /PUT \/v1\/txn/,
    difference: /^body\.Errors\[\d\]\.What: ".+" \| ".+"$/,
    reason: 'The errors of a txn are worded differently. Which operations fail is compared.',
  },
  {
    call: /"Script"|"Status": "odd"|\/v1\/txn( \{\}?)?$/,
    difference: /^body: /,
    reason: 'The same error is worded differently.',
  },
];

const permissions: readonly Expected[] = [
  {
    call: /as narrow: .*PUT \/v1\/txn (?!.*"ServiceName").*"Check":/,
    difference: /^status: 409 \| 200$/,
    // The denial names no service, because the request names none.
    consul: /^(?!.*"What":"(?![^"]*lacks permission 'service:write'")).*"What":/,
    quorate: /^(?!.*"ServiceName":"(?!web"))/,
    reason: 'A txn may write a check of a permitted service without ServiceName. Consul authorizes only that field.',
  },
  {
    call: /as narrow: PUT \/v1\/txn .*"ServiceID": "api", "ServiceName": "web"/,
    difference: /^status: 200 \| 403$/,
    reason: "A txn needs permission for a check's real service. Consul trusts the ServiceName of the request.",
  },
  {
    call: /as narrow: PUT \/v1\/txn .*"(Service|Check)":\{"Verb":"delete",/,
    difference: /^status: 409 \| 200$/,
    consul: /^(?!.*"What":"(?!Permission denied))/,
    // The other operations must be within the token's permissions.
    quorate: /^(?!.*("Key":"(?!r\/a)|"Service(Name)?":"(?!web")))/,
    reason:
      'Deleting a service or check that does not exist succeeds and changes nothing, where Consul denies it first.',
  },
  {
    call: /as (narrow|anonymous): PUT \/v1\/txn .*"KV":\{"Verb":"get",/,
    difference: /^(status: 409 \| 200$|body\.Errors\[)/,
    consul: /"What":"key \\"[^"]*\\" doesn't exist/,
    reason:
      'A txn leaves out a key that the token may not read, whether or not it exists. Consul reports a missing one.',
  },
  {
    call: /as narrow: GET \/v1\/health\/node\//,
    difference: /^body\[/,
    quorate: /^\[\{[^[]*"CheckID":"serfHealth"(?!.*"CheckID")/,
    reason: "The caller's own node is always listed, but its checks only with one of its services.",
  },
  {
    call: /as narrow: GET \/v1\/catalog\/node\//,
    difference: /^body\.Services\.i\d\b.*: missing \| /,
    quorate: /^(?!.*"Service":"api")/,
    reason:
      'catalog/node shows the services that the token may read. Consul 1.14 checks their IDs instead of their names.',
  },
  {
    call: /as (narrow|anonymous): .*PUT \/v1\/txn/,
    difference: /^status: 409 \| 403$/,
    consul: /Permission denied/,
    reason: 'A denied operation makes the whole txn 403. Consul reports it among the errors of a 409.',
  },
  {
    call: /as narrow: .*PUT \/v1\/txn .*"(Service|Check)"/,
    difference: /^body\.Errors\[/,
    consul: /Permission denied/,
    reason: 'An operation on a service or check that does not exist fails as missing, where Consul denies it first.',
  },
  {
    call: /as (narrow|anonymous): .*PUT \/v1\/txn .*"(Node|Service|Check)":\{"Verb":"get"/,
    difference: /^status: (200|409) \| 403$/,
    reason: 'Reading a node, service or check in a txn without permission is 403. Consul leaves out the result.',
  },
  {
    call: /as anonymous: (GET \/v1\/agent\/(health\/)?service\/|PUT \/v1\/(agent|catalog|session\/(renew|destroy))\/)/,
    difference: /^status: (200|404|500) \| 403$/,
    consul: /nknown (service|check) ID|does not exist|not found|"Service":null|^true/,
    reason: 'A caller without any grant is denied before the lookup, and does not learn whether an ID exists.',
  },
  {
    call: /as narrow: GET \/v1\/(catalog\/node\/|health\/node\/|agent\/checks)/,
    difference:
      /^body.*: .* \| (missing|first seen)$|^body: missing \| (null|\[\]|\{\})$|^body\S*Index: \w.* \| lower$/,
    reason: 'There are no grants on nodes. A node and its checks are visible only with one of its services.',
  },
  {
    call: /as narrow: .*\/v1\/(catalog|health|agent|txn|kv)/,
    difference: /^header x-consul-results-filtered-by-acls: missing \| true$/,
    reason:
      'The header is set whenever the token does not cover the query, so it does not reveal whether something exists.',
  },
  {
    call: /as narrow: PUT \/v1\/(agent\/(service|check)|catalog)\/register.*"c[12]"/,
    difference: /^status: 200 \| 403$/,
    reason: 'Taking over a check ID needs permission for its current owner. Consul lets any service take it.',
  },
  {
    call: /as narrow: .*PUT \/v1\/session\/create .*Checks":\[[^\]]/,
    difference: /^status: (200|500) \| 403$/,
    reason: 'A session can depend only on checks that its creator may read.',
  },
  {
    call: /as narrow: PUT \/v1\/session\/(renew|destroy)/,
    difference: /^status: 200 \| 403$/,
    reason: 'Renewing or destroying a session needs permission to write the keys that it holds.',
  },
  {
    call: /as narrow: PUT \/v1\/catalog\/deregister/,
    difference: /^status: 500 \| 200$/,
    consul: /Unknown (service|check) ID/,
    reason: 'Deregistering an unknown ID succeeds and changes nothing. In Consul it does so only with node:write.',
  },
];

export const expected: readonly Expected[] = [
  ...permissions,
  ...servers,
  ...indexes,
  ...fields,
  ...behavior,
  ...errors,
];
