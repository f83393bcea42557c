import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { expectSoon } from '../expectations.js';
import type { Scenario } from '../scenario.js';
import type { Stage } from '../stage.js';

/** Members on loopback accept this name without a setting. */
export const name = 'members.internal';

/** Returns a launcher under which `name` has these addresses. */
export async function resolvingTo(s: Stage, hosts: readonly string[]): Promise<string[]> {
  await s.write('hosts', hosts.map((host) => `${host} ${name}\n`).join(''));
  return s.unshare('--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"', s.path('hosts'));
}

export const addresses: readonly Scenario[] = [
  {
    name: 'leaves the addresses of a DNS name whose members are cut off',
    covers: ['tries every address of a DNS name'],
    except: ['Uses gRPC'],
    async run(s) {
      const { service, oldest, old, current } = await s.fixtures.partitioned();
      const [hosts, port] = [['127.0.0.1', '127.0.0.2', '127.0.0.3'], await s.fixtures.freePort()];
      const launcher = await resolvingTo(s, hosts);
      // Whichever order the client chooses, the member with a quorum is behind its last address.
      const [unused, members] = [[oldest, old, current], new Map<string, string | undefined>()];
      for (const host of hosts) {
        const relay = createServer((socket) => {
          members.set(host, members.get(host) ?? unused.shift());
          pipeline(socket, connect(Number(members.get(host)?.split(':')[1]), '127.0.0.1'), socket, () => {});
        });
        s.defer(() => relay.close());
        await once(relay.listen(port, host), 'listening');
      }
      const program = await s.start({ launcher, via: [{ endpoint: `${name}:${port}` }] });
      await program.untilPicks(service, ['current']);
    },
  },
  {
    name: 'warns once about a loopback address, unless an endpoint is on loopback too',
    covers: ['on loopback while no endpoint is'],
    async run(s) {
      const warnings = (log: string) => log.match(/WARN.*is on loopback but the cluster is not/g)?.length ?? 0;
      // This network namespace has no routes, so nothing is sent.
      const [launcher, remote] = [s.unshare('--net'), { endpoint: '192.0.2.1:7101' }];
      const local = await resolvingTo(s, ['127.0.0.1']);
      const named = { endpoint: s.member.endpoint.replace('127.0.0.1', name) };
      const cases = [
        { expected: 1, launcher, via: [remote] },
        { expected: 0, launcher, via: [remote, { endpoint: 'localhost:7101' }] },
        { expected: 0, launcher, via: [remote], env: { QUORATE_ADDRESS: '192.0.2.2' } },
        { expected: 0, launcher: local, via: [named] },
      ];
      await Promise.all(
        cases.map(async ({ expected, ...options }) => {
          const program = await s.start({ service: s.web, env: { QUORATE_ADDRESS: '127.0.0.1' }, ...options });
          await program.run('register');
          if (options.launcher === local) await s.untilRegistered(program);
          await expectSoon(() => assert.ok(warnings(program.log()) >= expected, 'there is no warning'));
          await program.run('close', { timeoutMs: 1_000 }).catch(() => {});
          assert.equal(warnings(program.log()), expected, JSON.stringify(options));
        }),
      );
    },
  },
];
