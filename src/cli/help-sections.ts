/**
 * The help's table of contents: commands and long lists of flags, grouped by task. Keys are full command names. Anything
 * that is missing here still appears in the help, and test/cli/help.test.ts asks for its place.
 */

/** Names by heading. The most common tasks come first. */
export type Sections = Readonly<Record<string, readonly string[]>>;

/** The first page has one line per command, so these are shorter than the commands' descriptions. */
export const rootSummaries: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'Everyday commands': {
    config: 'read, publish, review and release configuration',
    service: 'find, register, check and drain service instances',
    changes: 'list what changed, and who changed it',
    undo: 'undo one of those changes',
    run: 'run any program as a service instance',
    lock: 'run a program while holding a lock',
    status: 'show the status of every member, and any alarms',
    ui: 'open the web console in a browser',
    kv: 'read and edit raw etcd, Consul and ZooKeeper keys',
    context: 'name clusters, and switch between them',
  },
  'Configuration as code': {
    plan: 'show what applying a directory would change',
    apply: 'make the cluster match a directory',
    describe: 'write such a directory from the running cluster',
  },
  'Run a cluster': {
    up: 'run a local cluster until Ctrl-C',
    init: 'generate a commented cluster.yml',
    member: 'run one cluster member in the foreground',
    cluster: 'add, remove, restart and upgrade members',
    doctor: 'diagnose problems with hosts and the cluster',
    backup: 'back up the cluster, or restore a backup',
    data: "check and repair a member's data directory",
  },
  'Connect other systems': {
    agent: "serve Consul's API and DNS on an application host",
    kubernetes: 'let pods and outside services find each other',
    region: "fail services over to another region's instances",
    xds: 'balance gRPC clients in any language through xDS',
    webhook: 'send events to a URL or a chat channel',
    import: 'migrate from etcd, Consul, ZooKeeper, Apollo or Nacos',
    export: 'export raw keys and documents as JSON Lines',
  },
};

/** The first page lists these by name only, one line per topic. */
export const rootTopics: Sections = {
  Login: ['login', 'logout', 'whoami'],
  'Access control': ['auth', 'user', 'role', 'grant', 'revoke', 'token', 'issuer', 'who-can'],
  Security: ['certs', 'invite', 'secrets', 'audit'],
  Quotas: ['usage', 'quota'],
  'The CLI': ['options', 'exit-codes', 'completion', 'help'],
};

export const commandSections: Readonly<Record<string, Sections>> = {
  'quorate config': {
    'Read and publish': ['get', 'put', 'edit', 'delete', 'list', 'search', 'watch', 'consumers'],
    'History and comparison': ['history', 'diff', 'rollback', 'copy', 'redact', 'purge'],
    'Canary releases': ['release', 'releases', 'advance', 'promote', 'abort', 'pause', 'resume', 'protection'],
    'Review and scheduling': ['propose', 'proposals', 'proposal', 'approve', 'reject', 'withdraw'],
    'Files and programs': ['pull', 'push', 'sync', 'env'],
    'Namespaces and rules': ['namespaces', 'namespace', 'policy', 'freeze', 'unfreeze', 'schema', 'check', 'layers'],
  },
  'quorate service': {
    'Find and inspect': ['list', 'instances', 'health', 'watch', 'consumers'],
    'Deploy instances': ['account', 'register', 'wait', 'drain', 'deregister'],
    'Direct traffic': ['status', 'weight', 'set'],
  },
  'quorate cluster': {
    Membership: ['members', 'add', 'promote', 'read-replica', 'replace', 'remove'],
    Maintenance: ['wait', 'restart', 'upgrade', 'transfer-leader', 'compact', 'invalid-records'],
  },
};

/** Examples that open a page. */
export const firstSteps: Readonly<Record<string, readonly (readonly [line: string, effect: string])[]>> = {
  quorate: [
    ['quorate up', 'run a local cluster'],
    ['quorate config put prod/db/url postgres://db', 'publish a document'],
    ['quorate config get prod/db/url', 'print it'],
    ['quorate config watch prod', 'watch for changes'],
  ],
  'quorate config': [
    ['quorate config put prod/web/limit 10', 'publish a document'],
    ['quorate config release prod/web/limit 20', 'try a change on canaries first'],
    ['quorate config history prod/web/limit', 'see who changed it'],
  ],
  'quorate service': [
    ['quorate service list', 'list all services'],
    ['quorate service health prod/web', 'see why an instance gets no traffic'],
    ['quorate service drain prod/web/w1', 'take an instance out of service'],
  ],
};

const flags = (names: string): string[] => names.split(' ').map((name) => `--${name}`);

const publishing: Sections = {
  Content: flags('file secret content-type part encoding to-utf8 strict verbatim'),
  'Canary release': flags(
    'release follow to for approve-after service where by condition bake tolerate accept-rejections manual',
  ),
  'Review and scheduling': flags('propose approvals renew at until override'),
  History: flags('author comment commit'),
};

const applying: Sections = {
  'Deletion and ownership': flags('prune max-deletions disown take-over'),
  'Bypassing safeguards': flags('overwrite replace again tolerate override allow-older-commit'),
  History: flags('author comment commit'),
};

const issuer: Sections = {
  'Single sign-on': flags(
    'client-id client-secret-file scopes groups-claim map add-map remove-map session-lifetime disable-device-flow',
  ),
};

/** Flags that are not listed stay under "Options", or under the `helpGroup` that they were declared with. */
export const optionSections: Readonly<Record<string, Sections>> = {
  'quorate config put': publishing,
  'quorate config copy': publishing,
  'quorate config release': publishing,
  'quorate config propose': publishing,
  'quorate config push': publishing,
  'quorate plan': applying,
  'quorate apply': applying,
  'quorate issuer add': issuer,
  'quorate issuer set': issuer,
  'quorate run': {
    Instance: flags('address id port-name weight zone version meta'),
    'Startup and shutdown': flags('ttl startup-timeout drain-wait stop-signal stop-timeout'),
    'Configuration files': flags('sync sync-dir sync-mode sync-secret-mode sync-owner sync-check sync-check-timeout'),
    'Environment variables': flags('env expand allow-env'),
    'Applying changes': flags('reload reload-signal restart reload-timeout'),
  },
  'quorate member': {
    'Joining a cluster': flags('join join-file token-file data insecure stay-learner'),
    Addresses: flags('client peer dns probes zookeeper nacos xds listen'),
  },
  'quorate agent': {
    'HTTP and DNS': flags('http insecure dns no-dns recursor'),
    'Service definitions': flags('config-dir enable-local-script-checks'),
    'Outages and restarts': flags('cache-dir no-cache-dir no-leave-on-terminate'),
  },
  'quorate import': {
    'From etcd': flags('from-etcd etcd-cacert etcd-cert etcd-key etcd-user etcd-password-file no-users'),
    'From ZooKeeper': flags('from-zookeeper zookeeper-auth-file zookeeper-sasl-file new-zxids'),
    'From Consul': flags('from-consul from-consul-export consul-cacert consul-cert consul-key'),
    'From Apollo or Nacos': flags('from-apollo from-nacos namespace rename skip secret no-secret accept-incomplete'),
  },
};
