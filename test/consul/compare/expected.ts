/** Differences from a real Consul that are on purpose. */
export interface Expected {
  /** On the call as it stands in the script. */
  readonly call: RegExp;
  /** On the line that tells the difference, such as `status: 400 | 200`. */
  readonly difference: RegExp;
  /** On the body of Consul's response. */
  readonly consul?: RegExp;
  readonly reason: string;
}

export const expected: readonly Expected[] = [
  {
    call: /[?&]ns=|X-Consul-Namespace/,
    difference: /./,
    reason: 'It names a namespace; the free Consul has none, and answers 400.',
  },
  {
    call: /"Unknown"|"Script"/,
    difference: /^(status: 400 \| 200|header |body|keys by)/,
    reason: 'Unknown fields are ignored: newer clients send some that older servers refuse.',
  },
  {
    call: /\/service\/consul\b/,
    difference: /^body/,
    reason: 'The service consul has one instance for each member, with what a member says of itself.',
  },
  {
    call: /\/v1\/(catalog\/node\/|catalog\/nodes|health\/state|status\/peers)/,
    difference: /^body(\.Services\.consul\.|.*: missing \| )/,
    reason: 'Members have nodes of their own, beside that of the caller.',
  },
  {
    call: /\/v1\/agent\/(self|members)/,
    difference: /^body(?!\S*(Config\.(Datacenter|NodeName|Server)|Status|Tags\.(role|dc)):)/,
    reason: 'Of what an agent says of itself clients read these fields alone.',
  },
  {
    call: /\/v1\/agent\/members/,
    difference: /^body\[[1-9]\]/,
    reason: 'A cluster has several members.',
  },
  {
    call: /./,
    difference: /Meta\.consul-network-segment/,
    reason: 'Segments of networks are of Consul Enterprise.',
  },
  {
    call: /./,
    difference: /^body\S* was changed: |^body\S*\.(Create|Modify)Index: /,
    reason: 'A service and its checks are one record with one index, and so are a node and its checks.',
  },
  {
    call: /\/v1\/agent\/service\//,
    difference: /^body\.ContentHash: /,
    reason: 'Any text that changes with the service; it is made from its index.',
  },
  {
    call: /\/v1\/(catalog|health)\//,
    difference: /TaggedAddresses\.\w+_ipv4\.(Address|Port): missing/,
    reason: 'The address of a service is among its tagged ones, whoever has registered it.',
  },
  {
    call: /\/v1\/(agent|health)\//,
    difference: /\.(Interval|Timeout): ("0s"|"") \| ("10s"|"")$/,
    reason: 'Empty is what has no interval; a probe without a timeout of its own gets the usual one.',
  },
  {
    call: /\/v1\/(agent|health)\//,
    difference: /^body\S*\.Output: /,
    reason:
      'Output is written when a status changes and else every five minutes, and it is a sentence of the member that has looked.',
  },
  {
    call: /\/v1\/agent\/health\//,
    difference:
      /Checks\[\d\]\.(Definition\.|Type)|^header content-type: application\/json|AggregatedStatus: "critical" \| missing/,
    reason: 'Load balancers read the status code and the summary.',
  },
  {
    call: /\/v1\/agent\/(health\/service\/id|checks)/,
    difference: /^body\S*(Checks\[\d\]\.|_maintenance\S*\.Notes)/,
    reason: 'Checks stand in the order of their ids; the reason for maintenance is the last that was given.',
  },
  {
    call: /\/v1\/health\/(service\/API)/,
    difference: /^body/,
    reason: 'Names of services tell small from large letters.',
  },
  {
    call: /./,
    difference: /\.ServiceTags/,
    reason: 'Checks show the tags that their service has now.',
  },
  {
    call: /renamed/,
    difference: /^body/,
    reason: 'A service that gets another name takes its checks along.',
  },
  {
    call: /filter=ServicePort/,
    difference: /^(status: 500 \| 200|header |body)/,
    reason: 'A value of another type is equal to nothing; it is no error.',
  },
  {
    call: /ServiceWeights/,
    difference: /^body/,
    reason: 'A service without weights has those that Consul shows for it.',
  },
  {
    call: /\/v1\/acl\//,
    difference: /^(status|body)/,
    reason: 'There are no access rules yet; the oldest paths are no special case.',
  },
  {
    call: /\/v1\/event\/list/,
    difference: /^(body\S*\.LTime|header x-consul-)/,
    reason: 'Events are numbered without gaps, and come from the log as everything else does.',
  },
  {
    call: /./,
    difference: /^status: 500 \| 400$/,
    reason: 'What can never work is the mistake of who asks: clients repeat what is answered by 500.',
  },
  {
    call: /\/v1\/agent\//,
    difference: /^status: (500|400) \| 404$/,
    reason: 'No id is one that is not there.',
  },
  {
    call: /\/v1\/(session|kv)\/.*no-id/,
    difference: /^(status: (200|404) \| 500|header|body)/,
    reason: 'From release 1.16 on an id that is no UUID is refused.',
  },
  {
    call: /\/v1\/(session\/info|session\/list)/,
    difference: /^body\S*\.(Node)?Checks/,
    reason: 'Checks of a session stand in NodeChecks, also when they came under the older name.',
  },
  {
    call: /\/v1\/(kv|txn)/,
    difference: /LockIndex: \d \| \d$/,
    reason: 'It only grows: a plain write sets it back in Consul, and a lock that was taken twice looks like one.',
  },
  {
    call: /PUT \/v1\/txn/,
    difference:
      /^(header x-consul-|body\.(Index|LastContact|KnownLeader|ConsistencyLevel|NotModified|Backend|ResultsFilteredByACLs|Errors\[\d\]\.What|Results\S*Tags))/,
    reason: 'A txn that only reads is answered like every other one; failures have sentences of their own.',
  },
  {
    call: /PUT \/v1\/txn \[\{\}\]/,
    difference: /./,
    reason: 'An operation that says nothing is a mistake.',
  },
  {
    call: /^answer |wait=|cached|Cache-Control/,
    difference: /^header x-consul-knownleader: false \| true$/,
    reason: 'Consul forgets the leader in answers that it has waited for or kept.',
  },
  {
    call: /^answer /,
    difference: /^body\S*: missing \| /,
    reason: 'Members have nodes of their own.',
  },
  {
    call: /max_stale/,
    difference: /./,
    reason: 'No answer is staler than another, so it is ignored.',
  },
  {
    call: /./,
    difference: /^header content-type: text\/html|^body: <a href=/,
    reason: 'A redirection needs no page.',
  },
  {
    call: /\/v1\/health\/service\//,
    difference: /^body\[\d\]\.Node\.ID: "<id of call/,
    reason: 'The node of the service consul is not that of the caller.',
  },
  {
    call: /./,
    difference: /Service\.Port: missing \| 0$|ServiceTags: missing \| \[\]$|\.(Interval|Timeout): missing \| ""$/,
    reason: 'What is empty is there, too.',
  },
  {
    call: /\/v1\/agent\/services$/,
    difference: /^body: \{\} \| missing$|^body\.x\./,
    reason: 'The service with an unknown field was registered.',
  },
  {
    call: /"Name": 7|"Port": "80"|"k": 1|"odd"|\/v1\/txn( \{.*)?$|"soon"|"Node": "none"|"Service": \{"ID": "y"\}|\/(name|id|maintenance)\/(\?|$)/,
    difference: /^body: /,
    reason: 'The sentence tells the same in other words.',
  },
];
