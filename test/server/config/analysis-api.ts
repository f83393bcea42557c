/** An in-process member whose canary analysis runs only when the test triggers it. */

import { onTestFinished } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { type ConnectOptions, connect } from '../../../src/client/index.js';
import type { ApiOptions } from '../../../src/member/api.js';
import { clusterConsumers } from '../../../src/server/peer-query/cluster-consumers.js';
import { CanaryAnalyzer } from '../../../src/server/releases/analyzer.js';
import { localWatches } from '../../../src/server/releases/consumer-list.js';
import { Prometheus } from '../../../src/server/releases/metrics/prometheus.js';
import { noteMove } from '../../../src/server/releases/notice.js';
import { runCli } from '../../cli/run-cli.js';
import type { FakeReplica } from '../../support/fake-replica.js';
import { until } from '../../support/until.js';
import { startApi } from '../api-client.js';

export async function startAnalysisApi(options: Partial<ApiOptions> = {}, planted?: FakeReplica) {
  const api = await startApi(silentLog, options, planted);
  onTestFinished(() => api.stop());
  const replica = Object.assign(api.replica, { leadsSinceMs: 0 });
  Object.assign(replica, { members: replica.members.filter(({ id }) => id === replica.memberId) });
  replica.advance(0);
  const endpoint = `127.0.0.1:${api.server.port}`;
  const audited: string[] = [];
  const analyzer = new CanaryAnalyzer({
    replica,
    consumers: clusterConsumers(replica),
    prometheus: options.releases && new Prometheus(options.releases.prometheus),
    clock: { now: () => performance.now(), wall: Date.now },
    onMoved: (release, move) =>
      noteMove(release, move, silentLog, { note: (_caller, { action }) => void audited.push(action) }),
  });
  return {
    replica,
    endpoint,
    audited,
    analyzer,
    /** Lets time pass, in which the consumers report what they have received, and runs the analysis. */
    async judge(afterMs = 5_000): Promise<void> {
      await until('the canaries have reported', () =>
        replica.machine.releases
          .open()
          .every(
            (release) => !localWatches(replica.subscribers.all, release).some(({ isUnconfirmed }) => isUnconfirmed),
          ),
      );
      replica.advance(afterMs);
      return analyzer.round();
    },
    client(options: Partial<ConnectOptions> = {}) {
      const client = connect({ endpoints: endpoint, ...options });
      onTestFinished(() => client.close());
      return client;
    },
    async quorate(...words: string[]) {
      const { code, output, errors } = await runCli(words, { endpoints: endpoint });
      return { code, output: output + errors };
    },
  };
}
