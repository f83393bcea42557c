/**
 * The tasks of `npm run verify`, `npm run bench` and `npm run example`. A task is a description followed by its
 * commands, which run in order after a build. The last command receives the task's options. Settings for
 * `npm run verify -- all`, such as prerequisites, go before the commands; tasks.d.mts describes them.
 */

const ts = (file) => ['node', '--import', 'tsx', file];
const vitest = (...projects) => [
  ...['node', 'node_modules/vitest/vitest.mjs', 'run', '--config', 'tools/verify/vitest.config.ts'],
  ...projects.flatMap((project) => ['--project', project]),
];
const withoutNetwork = (command) => ['unshare', '--net', ...command];
const deploymentImages = [['npm', 'run', 'archive', '--silent'], ts('test/deploy/prepare.ts')];
const languageExample = (name, needs) => [
  `A service that registers, discovers its peers and rejects a bad canary; --secure adds TLS and authentication (needs ${needs})`,
  [...ts('test/clients/main.ts'), name],
];

const tasks = {
  verify: {
    all: [
      'For a release candidate: runs the tasks below, except those of soak, on HEAD in a worktree, and prints one table (4 h; needs root, Debian and micromamba)',
      { isRunner: true },
      [...ts('tools/verify/main.ts'), 'all'],
    ],
    soak: [
      'The same for mutants, library-mutants, canary-rates, planted, twin, histories, sweep, fuzz and etcd-fuzz (2.5 h)',
      { isRunner: true },
      [...ts('tools/verify/main.ts'), 'soak'],
    ],
    mutants: [
      'The simulator or a unit test detects every mutant (1 h)',
      { tier: 'soak' },
      [...ts('test/sim/main.ts'), '--mutants'],
    ],
    'library-mutants': [
      "The libraries' contract detects broken rules in each library (1 min)",
      { tier: 'soak', needs: ['go', 'java', 'python'] },
      ts('test/clients/contract/mutants.ts'),
    ],
    'canary-rates': [
      'Canary analysis ends as often as promised in the stored scenarios, on 200 fresh seeds (12 min)',
      { tier: 'soak' },
      [...ts('test/sim/main.ts'), '--fleet', '--rates', '--keep-going'],
    ],
    planted: [
      'The chaos tests detect every planted bug (9 min)',
      { tier: 'soak' },
      [...ts('test/chaos/main.ts'), '--planted'],
    ],
    twin: [
      'A state machine that restarts before each of 200,000 random entries behaves like one that never does (17 min)',
      { tier: 'soak' },
      ts('test/core/machine/twin/main.ts'),
    ],
    histories: [
      "Operators' mistakes with two clusters of one name never mix their data, on 400 more seeds (5 min)",
      { tier: 'soak' },
      ['env', 'SEEDS=100-499', 'node', 'node_modules/vitest/vitest.mjs', 'run', 'test/replica/histories/mistakes'],
    ],
    sweep: [
      'A healthy majority commits, and readers learn their age, during every combination of lasting faults (10 min)',
      { tier: 'soak' },
      ['env', 'SWEEP=all', 'node', 'node_modules/vitest/vitest.mjs', 'run', 'test/replica/lasting-faults/sweep'],
    ],
    fuzz: [
      'Fuzzes real members from a fresh seed (15 min)',
      { tier: 'soak' },
      [...ts('test/fuzz/main.ts'), '--minutes', '15'],
    ],
    compat: [
      "The last release's programs and members work beside this version, and every release's data opens; parts: programs, data (20 min; needs a full clone, Python, Go, Java and Maven)",
      { needs: ['full-clone', 'go', 'java', 'python'] },
      ts('test/compat/main.ts'),
    ],
    install: [
      "Both npm packages and the archive, installed in every documented way with npm 10, 11 and 12, and Go and Java code from the .proto files (8 min; needs a registry, Go, Java, Maven and Debian's protobuf-compiler and libarchive-tools)",
      { needs: ['go', 'java', 'protoc', 'bsdtar'] },
      vitest('test/install'),
    ],
    release: [
      'Builds a release, installs each of its files as the manual says and uses it with a member; parts: files, chart, workflows (3 min; needs root, a registry, Python, Go, Java 17, Maven, helm, Kubernetes and actionlint)',
      { needs: ['root', 'iproute2', 'python', 'go', 'java', 'helm', 'kubernetes', 'actionlint'] },
      vitest('test/release', 'test/release/chart.verify.ts'),
    ],
    deploy: [
      'The procedures of docs/operations on hosts in network namespaces; parts: production, systemd, by-hand, agent-shutdown, operations, slow-links, container, compose, kubernetes (11 min; needs root and Prometheus)',
      { needs: ['root', 'iproute2', 'podman', 'compose', 'kubernetes', 'promtool'] },
      ...deploymentImages,
      vitest('test/deploy'),
    ],
    manifests: [
      'The Helm chart and the sidecar on a real control plane, and the alert rules; parts: chart, rollout, pods, procedures, region-sync, alerts; --update regenerates deploy/kubernetes (10 min; needs root, Helm 3 and 4, promtool and Kubernetes)',
      { needs: ['root', 'iproute2', 'kubernetes', 'helm', 'helm3', 'promtool'] },
      vitest('test/deploy/manifests'),
    ],
    identity: [
      'Logins with real issuers, through a killed leader; parts: kubernetes, keycloak (1.5 min; needs root, Kubernetes, Keycloak and Chromium)',
      { needs: ['root', 'iproute2', 'kubernetes', 'java', 'keycloak', 'chromium'] },
      vitest('test/identity'),
    ],
    'kubernetes-sync': [
      '`quorate kubernetes sync` on a real control plane with kube-proxy and CoreDNS; parts: objects, traffic, lifecycle (3 min; needs root, helm, Kubernetes, CoreDNS and nftables)',
      { needs: ['root', 'iproute2', 'nftables', 'kubernetes', 'helm', 'coredns'] },
      vitest('test/kubernetes'),
    ],
    offsite: [
      'Encrypted off-site backups with rclone, as docs/operations/backup-and-repair.md describes them (needs rclone)',
      { needs: ['rclone'] },
      vitest('test/member/backup'),
    ],
    git: [
      "The Git drill, and the guide's workflow against actionlint (2 min; needs actionlint)",
      { needs: ['actionlint'] },
      vitest('test/drills/git'),
    ],
    browser: [
      "The console's timeline, editor, services, keys and access, keyboard use and live updates in a browser; FILE and -t PATTERN select tests (5 min; needs Chromium)",
      { needs: ['chromium'] },
      vitest('test/console'),
    ],
    operators: [
      "Real members through operators' mistakes, the advice that they print, and a move to TLS with a rotation of the CA; FILE and -t PATTERN select tests (3 min)",
      vitest('test/e2e'),
    ],
    console: [
      'Screenshots and accessibility checks of every view; --to DIR, --scenes empty,shop,evacuation,large, --only NAMES, --readme (5 min; needs Chromium)',
      { needs: ['chromium'] },
      ts('test/console/pictures/main.ts'),
    ],
    disk: [
      'Members on small, full, frozen, read-only and limited file systems, and stalled backups (13 min; needs root, a C compiler, and Node.js 26 or micromamba)',
      { needs: ['root', 'c-compiler', 'node26'] },
      ['unshare', '--mount', ...vitest('test/disk')],
    ],
    scarcity: [
      'Members in cgroups with little memory, a CPU quota or a slow fsync, under bursts of writes, reads and watches; --last-release, --only memory,watchers,readers,parent-cgroup,cpu,fsync,memory-and-cpu,mapped-files (15 min; needs two idle cores, root and cgroups)',
      { needs: ['root', 'cgroups'] },
      ts('test/scarcity/main.ts'),
    ],
    dns: [
      'HAProxy, nginx and BIND find instances by DNS (40 s)',
      { needs: ['dns-programs'] },
      vitest('test/protocols/dns/programs'),
    ],
    files: [
      "Synced directories with Go's Viper, and directories that 0.3.0 wrote (1 min; needs Go and a full clone)",
      { needs: ['go', 'full-clone'] },
      vitest('test/programs/sync/programs'),
    ],
    drills: [
      'Failed requests of every kind of consumer, including Envoy and Spring, during deployments and crashes, clients after a restore, and the release and discovery drills with the Python, Go and Java libraries; parts: discovery, libraries, outcomes, restore, verdicts (38 min; needs Linux, Envoy, Prometheus, Python, Go, Java 17, Maven and a full clone)',
      { needs: ['go', 'java', 'python', 'envoy', 'promtool', 'full-clone'] },
      vitest('test/drills'),
    ],
    aging: [
      'A cluster and its programs through expired certificates and tokens, three rounds of ever new names, and a full timeline; --last-release, --only certificates,churn,tokens,timeline (15 min; needs Linux, Python, Go, Java 17 and Maven)',
      { needs: ['go', 'java', 'python'] },
      ts('test/drills/aging/main.ts'),
    ],
    outage: [
      'Running and starting consumers through lost quorums, partitions, a wrong clock, a CA rotation, restores, missed deployments, a lost disk and restarts; --events NAMES, --without NAMES (8 min; needs root, Envoy, Python, Go, Java 17 and Maven)',
      { needs: ['root', 'iproute2', 'go', 'java', 'python', 'envoy'] },
      ts('test/drills/outage/main.ts'),
    ],
    'lasting-faults': [
      'Readers, writes, leases and `doctor` while a member cannot dial out, cannot be dialed, has a thin link, is frozen or has moved, and without a quorum; --events NAMES, --without NAMES, --leader, --last-release (7 min; needs root, nftables, Python, Go, Java 17 and Maven)',
      { needs: ['root', 'iproute2', 'nftables', 'go', 'java', 'python'] },
      ts('test/drills/lasting-faults/main.ts'),
    ],
    regions: [
      'Every consumer of the discovery drill in two regions, through full and partial failovers, an evacuation, a lost sync, a bad commit, killed replicas and leaders and a cut link; --events NAMES, --without NAMES (about 12 min; needs two idle cores, root, Envoy, Python, Go, Java 17 and Maven)',
      { needs: ['root', 'iproute2', 'go', 'java', 'python', 'envoy'] },
      ts('test/drills/regions/main.ts'),
    ],
    servers: [
      "The guides' recipes for servers and job runners through bad releases and restarts; the patterns RECIPES and EVENTS select cells, and AT_ONCE recipes run at a time (28 min; needs Linux, Python, Go, Java 17, Maven, a C compiler, nginx and Redis)",
      { needs: ['go', 'java', 'nginx', 'python', 'python-headers', 'c-compiler', 'redis'] },
      vitest('test/drills/servers'),
    ],
    envoy: [
      "Requests through a real Envoy, and every xDS resource against Envoy's API definitions (2 min; needs Go and Envoy)",
      { needs: ['go', 'python', 'envoy'] },
      ts('test/protocols/xds/envoy/main.ts'),
      vitest('test/protocols/xds/envoy'),
    ],
    xds: [
      'Load balancing, drains and failover with unmodified gRPC xDS clients, without and with authentication and TLS; parts: go, java, python, node; -t PATTERN selects tests (3 min; needs Linux, Go 1.26, Java 17, Maven and Python 3.10)',
      { needs: ['iproute2', 'go', 'java', 'python'] },
      ts('test/protocols/xds/clients/main.ts'),
    ],
    languages: [
      "Linters and the guides' programs for the Python, Go and Java libraries, without and with TLS and authentication, and the contract with their gRPC servers; parts: python, go, java (6 min; needs Python 3.10, Go 1.26, a C compiler, Java 17 and Maven)",
      { needs: ['go', 'c-compiler', 'java', 'python'] },
      [...ts('test/clients/main.ts'), '--lint', '--both', '--grpc'],
    ],
    ways: [
      'Each library, the agent, `config sync` and the plain gRPC examples through a balancer, a DNS name, a tunnel and IPv6, while their member fails; PATTERN..., --leader (7 min; needs IPv6, Python, Go, Java 17 and Maven)',
      { needs: ['go', 'java', 'python'] },
      ts('test/clients/ways/main.ts'),
    ],
    'new-python': [
      "The Python library's own tests on Python 3.14, which starts and ends child processes differently (1 min; needs python3.14)",
      { needs: ['python3.14'] },
      [
        'env',
        'PYTHONPATH=clients/python/src',
        'python3.14',
        '-B',
        '-m',
        'unittest',
        'discover',
        'clients/python/tests',
      ],
    ],
    spring: [
      "Merged layers against Spring Boot's own loaders; --files FOLDER uses yours (needs Java 17 and Maven)",
      { needs: ['java'] },
      ts('test/content/spring/main.ts'),
    ],
    consul: [
      "Consul's clients, and programs written for it; test/protocols/consul/tools/install.mjs installs those (3 min)",
      { needs: ['go', 'java', 'python', 'python-consul', 'postgresql', 'consul', 'consul-tools'] },
      ts('test/protocols/consul/clients/main.ts'),
      vitest('test/protocols/consul/tools'),
    ],
    'consul-compare': [
      'The same requests to Quorate and to a real Consul, which test/protocols/consul/judge/build.mjs builds with Go; two hosts need root',
      { needs: ['root', 'iproute2', 'go', 'consul'] },
      ts('test/protocols/consul/compare/main.ts'),
    ],
    agent: [
      "`quorate agent` beside Consul's client agents on two hosts, with a killed host and a killed server (1 min; needs root and Consul)",
      { needs: ['root', 'iproute2', 'go', 'consul'] },
      ts('test/protocols/consul/compare/agents/main.ts'),
    ],
    'etcd-compare': [
      'The same etcdctl commands on Quorate and on etcd 3.7.4 (2 min; needs Go)',
      { needs: ['go', 'etcd'] },
      ts('test/protocols/etcd/commands/main.ts'),
    ],
    'etcd-fuzz': [
      'The same with 100,000 random requests (15 min; needs Go)',
      { needs: ['go', 'etcd'], tier: 'soak' },
      ts('test/protocols/etcd/fuzz/main.ts'),
    ],
    'etcd-auth': [
      'The same with users and permissions (needs Go)',
      { needs: ['go', 'etcd'] },
      ts('test/protocols/etcd/auth/main.ts'),
    ],
    'etcd-record': [
      "Records etcd's responses for npm test, after the requests or etcd's version change; --check only compares (1 min; needs Go)",
      { needs: ['go', 'etcd', 'debian-etcd'], options: ['--check'] },
      ts('test/protocols/etcd/record.ts'),
    ],
    kubernetes: [
      'A Kubernetes API server while the leader is killed; --etcd runs it on etcd (1 min)',
      { needs: ['kubernetes'] },
      ts('test/protocols/etcd/applications/kubernetes.ts'),
    ],
    patroni: [
      'The same for Patroni (1 min)',
      { needs: ['postgresql', 'python', 'patroni'] },
      ts('test/protocols/etcd/applications/patroni.ts'),
    ],
    eureka: [
      "Netflix's and Spring Cloud's clients, and a real Eureka (2 min; needs Java 17 and Maven)",
      { needs: ['java'] },
      vitest('test/protocols/eureka'),
    ],
    apollo: [
      "Apollo's Java, Go and Rust clients through an import, a canary release, killed members and a restore (2 min; needs Java 17, Maven, Go 1.24 and Rust)",
      { needs: ['go', 'java', 'rust'] },
      vitest('test/protocols/apollo'),
    ],
    nacos: [
      "Nacos' SDKs and frameworks, with authentication off and on; parts: java32, java25, java20, java14, go, python, rust08, rust05, node, spring, dubbo, tls; --auth off|on (5 min; needs Java 17, Maven, Go 1.24, Python 3.10 and Rust)",
      { needs: ['go', 'java', 'python', 'rust'] },
      ts('test/protocols/nacos/clients/main.ts'),
    ],
    zookeeper: [
      "kazoo, zkCli, Curator, Kafka, Spring Cloud, Dubbo, and a real ZooKeeper (4.5 min; needs Maven and Debian's zookeeper and python3-{kazoo,pure-sasl,pytest,mock,objgraph,gevent})",
      { needs: ['java', 'zookeeper'] },
      vitest('test/protocols/zookeeper'),
    ],
  },

  bench: {
    api: [
      'A Node.js program on our own API, beside the same program on etcd; --against DIR compares checkouts (8 min)',
      ts('bench/api/main.ts'),
    ],
    etcd: [
      "etcd's API beside etcd (over 1 h; --quick: 3 min), or beside another checkout (--against DIR: 10 min)",
      ts('bench/main.ts'),
    ],
    'go-client': [
      "CPU time and throughput beside etcd, with etcd's Go client (3 min; needs Go)",
      ts('bench/go-client/main.ts'),
    ],
    lock: ["A lock's handovers per second among ten contenders, beside etcd's lock (2 min)", ts('bench/lock/main.ts')],
    profile: ["A member's CPU profile under a load, as text and flame graph (1 min)", ts('bench/profile/main.ts')],
    rolling: ['A rolling upgrade, downgrade and restart under load (1 min)', ts('bench/rolling/main.ts')],
    links: [
      'Round trips of writes and reads, and large responses at 80 ms, beside etcd; --against DIR compares checkouts (5 min; needs Linux)',
      ts('bench/links/main.ts'),
    ],
    'lossy-links': [
      'Puts, reads and failover over slow and lossy links (3 min; needs root)',
      ...deploymentImages,
      withoutNetwork(ts('bench/lossy-links.ts')),
    ],
    discovery: ["A consumer's failed requests while providers and members fail", ts('bench/discovery.ts')],
    consul: ["Consul's blocking queries and TTL checks (2 min)", ts('bench/consul/main.ts')],
    agent: ['Startup time, and idle memory and CPU time of `quorate agent` (2.5 min)', ts('bench/agent.ts')],
    kubernetes: [
      'Change latency, CPU time and memory of `quorate kubernetes sync` for 500 and 5,000 pods (5 min; needs root, helm and Kubernetes)',
      withoutNetwork(ts('bench/kubernetes.ts')),
    ],
    regions: [
      'Failover time, CPU time and memory of `quorate region sync` for 500 and 5,000 remote instances (3 min)',
      ts('bench/regions.ts'),
    ],
    eureka: ['Heartbeats and polls of 5,000 Eureka clients (2.5 min)', ts('bench/eureka.ts')],
    nacos: [
      'CPU time and memory for 5,000 Nacos clients on one server; --rnacos PROGRAM compares with r-nacos (1.5 min each)',
      ts('bench/nacos/main.ts'),
    ],
    fleet: [
      'CPU time and memory for 10,000 mostly idle programs, beside etcd; --libraries all compares the client libraries (3 min)',
      ts('bench/fleet/main.ts'),
    ],
    handshakes: ["A member's CPU time for a new TLS connection; --profile DIR (20 s)", ts('bench/handshakes.ts')],
    xds: ['Time and CPU time for one change to reach 2,000 xDS streams (40 s)', ts('bench/xds.ts')],
    changes: [
      'What one change costs with a small and a large store, beside Consul; --against DIR compares checkouts (5 min)',
      ts('bench/changes/main.ts'),
    ],
    endurance: ['Memory, latency and data size under full load (10 min)', ts('bench/endurance/main.ts')],
  },

  example: {
    compute: ['Two Python services written for Consul', ts('examples/compute/main.ts')],
    kubernetes: ['A Kubernetes API server that stores its data in Quorate', ts('examples/kubernetes/main.ts')],
    nacos: [
      'A bad canary reaches one of four Spring Cloud Alibaba processes, and is rolled back (needs Java 17 and Maven)',
      ts('examples/nacos/main.ts'),
    ],
    nginx: ['Three nginx servers go through a bad and a good canary release', ts('examples/nginx/main.ts')],
    patroni: ['PostgreSQL failover with Patroni', ts('examples/patroni/main.ts')],
    python: languageExample('python', 'Python 3.10'),
    go: languageExample('go', 'Go 1.23'),
    java: languageExample('java', 'Java 17 and Maven'),
  },
};

export function tasksOf(group) {
  return Object.entries(tasks[group]).map(([name, [description, ...rest]]) => {
    const [settings, ...commands] = Array.isArray(rest[0]) ? [{}, ...rest] : rest;
    return { name, description, commands, ...settings };
  });
}

/** The task that runs when there are options but no name. */
export const defaults = { bench: 'etcd' };
