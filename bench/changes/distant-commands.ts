/** Commands whose member is 50 ms away. The size is the number of documents, or of both services and roles. */
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { present } from '../../src/base/assert.js';
import { connect } from '../../src/client/index.js';
import { quorateWith } from '../cluster/quorate.js';
import { DistantCluster } from '../links/distant-cluster.js';
import { publishAll, runCli, save } from './commands.js';
import type { Group } from './group.js';

const roundTripMs = 50;
/** Separates two publications by more than the resolution of their times. */
const gapMs = 50;

function manifestOf(size: number, round: number): string {
  const entries = (entry: (n: number) => string) => Array.from({ length: size }, (_, n) => `  ${entry(n)}\n`).join('');
  const services = entries((n) => `prod/service-${round}-${n}: { policy: least_request }`);
  const roles = entries((n) => `role-${round}-${n}: { grants: ['config read prod/app/${n}.yaml'] }`);
  return `name: round${round}\nservices:\n${services}roles:\n${roles}`;
}

export const distantCommands: Group = {
  rows: ['changes-diff', 'rollback-diff', 'apply-resources'],
  sizes: [10, 100],
  async prepare(checkout, size) {
    const cluster = await DistantCluster.start(quorateWith({ checkout }), tmpdir(), { voters: 1 });
    const { address } = present((await cluster.members())[0], 'the cluster has a member');
    const client = connect({ endpoints: address });
    await publishAll(client.config, 'prod/app/', size, 'old');
    await sleep(gapMs);
    const between = new Date().toISOString();
    await sleep(gapMs);
    await publishAll(client.config, 'prod/app/', size, 'new');
    await client.close();
    cluster.delay('client', roundTripMs);
    const timed = async (expected: string, ...line: string[]) => {
      const { output, wallMs, cpuMs } = await runCli(checkout, address, ...line);
      if (!output.includes(expected)) throw new Error(`"${expected}" is missing from the output:\n${output}`);
      return { 'wall time, ms': wallMs, 'CLI CPU, ms': cpuMs };
    };
    const lastMark = `mark: old-${size - 1}`;
    let round = 0;
    return {
      measure(row) {
        if (row === 'changes-diff') return timed(`-${lastMark}`, 'changes', '--since', between, '--diff');
        if (row === 'rollback-diff')
          return timed(`+${lastMark}`, 'config', 'rollback', 'prod/app/', '--to', between, '--dry-run', '--diff');
        const directory = path.join(cluster.directory, 'shop');
        save(path.join(directory, 'quorate.yaml'), manifestOf(size, ++round));
        return timed('Applied', 'apply', directory, '--yes');
      },
      close: () => cluster.stop(),
    };
  },
};
