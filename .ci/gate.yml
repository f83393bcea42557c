# The test files of the gate (see test-files.mjs). It runs the quick and medium tests, the long tests that start no member
# process, and `withMembers`. Except there, an entry matches every file whose path contains it.

# At most twelve files, which run one at a time.
withMembers:
  - test/e2e/catch-up.isolated.long.test.ts
  - test/e2e/corruption.long.test.ts
  - test/e2e/cross-protocol.long.test.ts
  - test/e2e/lost-data.isolated.long.test.ts
  - test/e2e/membership.long.test.ts
  - test/e2e/run.long.test.ts
  - test/e2e/secure-cluster.long.test.ts
  - test/e2e/signals.long.test.ts
  - test/e2e/snapshot.long.test.ts
  - test/e2e/users.long.test.ts
  - test/e2e/watch.long.test.ts
  - test/package.long.test.ts

# More long tests that only --full runs. No in-process test of core, replica, storage or client belongs here.
fullOnly:
  # These start members through the CLI, where the imports do not show it.
  - test/demo/
  - test/drills/
  - test/e2e/
  - test/testing/leftovers.
  # These need Chromium, Go, Java or Python.
  - test/clients/
  - test/console/browser.
  # These have an upper bound on real time below 30 s.
  - test/cli/follow.
  - test/net/connections/listen-backlog.
  - test/protocols/nacos/clients/node.
  # These cost too much CPU time.
  - test/cli/certs.
  - test/docs/canary-releases.
  - test/docs/command-lines.
  - test/install/types.
  - test/member/repair/rescue.
  - test/programs/apply/apply.
  - test/programs/apply/documents.
  - test/programs/import/consul/catalog.
  - test/programs/import/etcd.
  - test/protocols/consul/check-options.
  - test/protocols/quorate/http/processes.
  - test/server/changes/model.
  - test/server/config/processes.
  - test/server/large-reads.
  - test/server/limits/large-reads.
  - test/server/limits/stalled/stalled.
  - test/server/tenant-history.
  - test/server/undo/entries.
  - test/sim/recovery/recovery.
  - test/sim/releases/rates.
  - test/sim/sim.
  - test/tools/build.
  - test/tools/repeat.
  - test/tools/tasks.
  - test/tools/verify-runner.

# A failure here is a fault even if it happens only once.
neverRepeated:
  steps: [check, models, sim, fleet, chaos, upgrade]
  files:
    # Models and simulators.
    - model.
    - test/chaos/
    - test/core/
    - test/fuzz/apply.
    - test/replica/histories/
    - test/replica/lasting-faults/
    - test/sim/
    # Durability and linearizability.
    - test/e2e/corruption.
    - test/e2e/failover.
    - test/e2e/lost-data.
    - test/e2e/membership.
    - test/e2e/pause.
    - test/replica/replica.
    - test/storage/
