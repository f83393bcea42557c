import assert from 'node:assert/strict';
import { canCreateHosts } from '../../../support/hosts.js';
import { RemoteHosts, remoteMember } from '../../../support/remote-hosts.js';
import { expectSoon, takes } from '../expectations.js';
import type { Scenario } from '../scenario.js';
import { type Stage, Unsupported } from '../stage.js';

const [first, second] = ['10.77.0.2', '10.77.0.3'];
const byAddress = { endpoint: `${remoteMember.ipv4}:${remoteMember.port}` };
const byName = { endpoint: `${remoteMember.name}:${remoteMember.port}` };

async function remoteHosts(s: Stage): Promise<RemoteHosts> {
  if (!canCreateHosts) throw new Unsupported('needs root, for network namespaces');
  const hosts = await s.setup.throttle(() => RemoteHosts.start(s.member.endpoint));
  s.defer(() => hosts.remove());
  return hosts;
}

function untilListed(s: Stage, field: 'id' | 'address', expected: readonly string[]): Promise<void> {
  return expectSoon(async () => assert.deepEqual((await s.instances()).map((each) => each[field]).sort(), expected));
}

/** TypeScript has no default address, and a wildcard selects the same one. */
const unsetAddress = (s: Stage) => (s.library === 'TypeScript' ? { QUORATE_ADDRESS: '::' } : {});

export const ownAddress: readonly Scenario[] = [
  {
    name: 'programs on two hosts register their own addresses, and listen there',
    covers: ['on the route to the cluster', 'If you pass the endpoints in code'],
    except: ['Explicit instance'],
    async run(s) {
      const [hosts, service, env] = [await remoteHosts(s), s.web, { PORT: '8080' }];
      const programs = await Promise.all([
        // On a member's host, that member's name often leads to loopback.
        s.start({ service, env, launcher: hosts.add(first), via: [{ endpoint: 'localhost:1' }, byName] }),
        s.start({ service, env, launcher: hosts.add(second), via: [], endpoints: [byAddress.endpoint] }),
      ]);
      for (const program of programs) await program.run('serve', { server: 'built-in' });
      await untilListed(s, 'id', [`${first}-8080`, `${second}-8080`]);
      await untilListed(s, 'address', [first, second]);
      assert.deepEqual(
        [await hosts.connects(first, second, 8080), await hosts.connects(second, first, 8080)],
        [true, true],
      );
      assert.equal(await programs[0].run('id'), `${first}-8080`);
    },
  },
  {
    name: 'keeps an explicit loopback address, and uses loopback for a local cluster',
    covers: ['`127.0.0.1` if every endpoint is on loopback'],
    async run(s) {
      const launcher = (await remoteHosts(s)).add(first);
      const programs = await Promise.all([
        s.start({
          service: s.web,
          launcher,
          via: [],
          endpoints: [byName.endpoint],
          env: { QUORATE_ADDRESS: '127.0.0.1' },
        }),
        s.start({ service: s.web }),
      ]);
      for (const program of programs) {
        await program.run('register');
        const { id, address } = await s.untilRegistered(program);
        assert.deepEqual([id, address], [program.id, '127.0.0.1']);
      }
    },
  },
  {
    name: 'replaces a wildcard address, and still listens on it',
    covers: ['A wildcard'],
    async run(s) {
      const hosts = await remoteHosts(s);
      const start = (host: string, QUORATE_ADDRESS: string, PORT: string) =>
        s.start({ service: s.web, launcher: hosts.add(host), via: [byName], env: { QUORATE_ADDRESS, PORT } });
      for (const program of await Promise.all([start(first, '0.0.0.0', '8080'), start(second, '::', '8081')])) {
        if (s.library === 'TypeScript') await program.run('register');
        await program.run('serve', { server: s.setup.server });
      }
      await untilListed(s, 'address', [first, second]);
      if (s.library !== 'TypeScript') await untilListed(s, 'id', [`${first}-8080`, `${second}-8081`]);
      await expectSoon(async () => assert.equal(await hosts.connects(first, '127.0.0.1', 8080), true));
    },
  },
  {
    name: 'finds the address of an IPv6-only host, although the members have both families',
    covers: ['IPv4 before IPv6'],
    async run(s) {
      const launcher = (await remoteHosts(s)).add(first, 'fd77::2');
      const program = await s.start({ service: s.web, launcher, via: [byName], env: unsetAddress(s) });
      await program.run('register');
      const { id, address } = await s.untilRegistered(program);
      assert.deepEqual([id, address], [s.library === 'TypeScript' ? program.id : `fd77-2-${program.port}`, 'fd77::2']);
    },
  },
  {
    name: 'registers no IPv6 address for a server on 0.0.0.0',
    covers: ['accepts only IPv4'],
    except: ['Dual-stack wildcard'],
    async run(s) {
      const hosts = await remoteHosts(s);
      const options = { service: s.web, env: { QUORATE_ADDRESS: '0.0.0.0' } };
      const onlyIpv6 = await s.start({ ...options, launcher: hosts.add(first, 'fd77::2'), via: [byName] });
      await assert.rejects(onlyIpv6.run('register'), /0\.0\.0\.0 accepts only IPv4.*listen on ::/);
      const launcher = hosts.add(second);
      hosts.ip(second, 'address add fd77::3/64 dev eth0 nodad');
      const byIpv6 = { endpoint: `[${remoteMember.ipv6}]:${remoteMember.port}` };
      await (await s.start({ ...options, launcher, via: [byIpv6, byAddress] })).run('register');
      await untilListed(s, 'address', [second]);
    },
  },
  {
    name: 'accepts IPv6 connections on 0.0.0.0',
    covers: ['accepts only IPv4'],
    only: 'Dual-stack wildcard',
    async run(s) {
      const hosts = await remoteHosts(s);
      const [launcher, env] = [hosts.add(first, 'fd77::2'), { QUORATE_ADDRESS: '0.0.0.0' }];
      const program = await s.start({ service: s.web, launcher, via: [byName], env });
      await program.run('serve', { server: s.setup.server });
      await untilListed(s, 'address', ['fd77::2']);
      assert.equal(await hosts.connects(remoteMember.ipv4, 'fd77::2', program.port), true);
    },
  },
  {
    name: 'keeps its ID while DNS is down, and so finds the cache files that are named after it',
    covers: ['Its ID is then made of'],
    except: ['Explicit instance'],
    async run(s) {
      const hosts = await remoteHosts(s);
      const options = { service: s.web, launcher: hosts.add(first), via: [byName], env: { PORT: '8080' } };
      const id = `${first}-8080`;
      await (await s.watching({ ...options, file: `${id}.cache` })).end('orderly');
      hosts.setDns('down');
      const program = await s.start(options);
      assert.equal(await program.run('id'), id);
      assert.equal(await program.run('watch', { name: s.document, file: `${id}.cache` }), 'one');
      // The default route wins over the order of the interfaces.
      hosts.ip(first, 'address add 10.78.0.2/24 dev eth0', 'route add default via 10.78.0.1');
      hosts.setDns('silent');
      await takes(0, 10_000, () => program.run('connect', { service: s.web }));
      assert.equal(await program.run('id'), '10.78.0.2-8080');
    },
  },
  {
    name: 'registers the right one of its addresses once DNS is back',
    covers: ['registers once it has a route'],
    async run(s) {
      const hosts = await remoteHosts(s);
      const launcher = hosts.add(first);
      hosts.ip(first, 'address add 10.78.0.2/24 dev eth0', 'route add default via 10.78.0.1');
      hosts.setDns('down');
      const program = await s.start({ service: s.web, launcher, via: [byName], env: unsetAddress(s) });
      if (s.library === 'TypeScript') await program.run('register');
      await program.run('serve', { server: s.setup.server });
      await program.untilLogged(/WARN.*no route to/);
      hosts.setDns('up');
      assert.equal((await s.untilRegistered(program)).address, first);
      assert.equal(await hosts.connects(remoteMember.ipv4, first, program.port), true);
    },
  },
];
