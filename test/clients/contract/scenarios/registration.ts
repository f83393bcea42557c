import assert from 'node:assert/strict';
import { ifPrompt, takes, throughout } from '../expectations.js';
import type { Scenario } from '../scenario.js';

export const registration: readonly Scenario[] = [
  {
    name: 'the environment describes the instance, and where its server listens',
    covers: ['`QUORATE_SERVICE`', 'The ID is made of both', 'Its zone and version', '`QUORATE_LISTEN`'],
    except: ['Explicit instance', 'No built-in server'],
    async run(s) {
      const port = await s.fixtures.freePort();
      const place = { QUORATE_ADDRESS: '127.0.0.2', PORT: String(port), QUORATE_LISTEN: `127.0.0.1:${port}` };
      const env = { ...place, QUORATE_SERVICE: s.web, QUORATE_ZONE: 'eu-1', QUORATE_VERSION: '1.2' };
      const { id, address, zone, version } = await s.untilRegistered(await s.serving({ service: s.db, env }));
      assert.deepEqual([id, address, zone, version], [`127.0.0.2-${port}`, '127.0.0.2', 'eu-1', '1.2']);
    },
  },
  {
    name: 'renews its lease',
    covers: ['renews a 10 s lease', 'A client registers one instance'],
    async run(s) {
      const program = await s.start({ service: s.web, id: 'mine' });
      await program.run('register');
      const { id, weight, metadata, revision } = await s.untilRegistered(program);
      assert.deepEqual([id, weight, { ...metadata }], ['mine', 7, { tier: 'gold' }]);
      await ifPrompt(() => throughout(13_000, async () => assert.equal((await s.instances())[0]?.revision, revision)));
    },
  },
  {
    name: 'warns about an address that is not a host, and registers it',
    covers: ['not a host name or an IP address'],
    async run(s) {
      const warning = /WARN.*not a host name or an IP address/;
      for (const address of ['http://127.0.0.1', '127.0.0.1:8080']) {
        const program = await s.start({ service: s.web, env: { QUORATE_ADDRESS: address } });
        await program.run('register');
        await program.untilLogged(warning);
        assert.equal((await s.untilRegistered(program)).address, address);
      }
      const program = await s.start({ service: s.web, env: { QUORATE_ADDRESS: '::1' } });
      await program.run('register');
      await s.untilRegistered(program);
      assert.doesNotMatch(program.log(), warning);
    },
  },
  {
    name: 'rejects the weight 0, which members would take for the default',
    covers: ['The weight is 0'],
    except: ['Zero is unset'],
    async run(s) {
      const program = await s.start({ service: s.web, id: 'mine', weight: 0 });
      await assert.rejects(program.run('register'), /weight must be 1 to 10000.*drain/);
      assert.deepEqual(await s.instances(), []);
    },
  },
  {
    name: 'registers in the background if no member responds',
    covers: ['retries in the background'],
    async run(s) {
      s.member.freeze();
      const program = await s.start({ service: s.web });
      await takes(0, 6_000, () => program.run('register'));
      await program.untilLogged(/WARN/);
      await s.member.recover();
      await s.untilRegistered(program);
    },
  },
  {
    name: 'registers again after it was removed',
    covers: ['The instance expired or was removed'],
    async run(s) {
      const program = await s.watching({ service: s.web });
      await s.remove(program.id, 'web');
      await program.untilLogged(/WARN.*(lost|expired)/);
      await s.untilRegistered(program);
    },
  },
  {
    name: 'leaves its ID to a process that has taken it, also when it closes',
    covers: ['takes the ID'],
    async run(s) {
      const [program, port] = [await s.watching({ service: s.web }), await s.fixtures.freePort()];
      await s.add(program.id, { service: 'web', port });
      await program.untilLogged(/WARN/);
      await program.end('orderly');
      const [successor] = await s.instances();
      await ifPrompt(() => assert.deepEqual([successor?.port, successor?.status], [port, 'UP']));
    },
  },
  {
    name: 'takes its ID back only once the other process is gone',
    covers: ['only once the other process is gone'],
    except: ['Replacement is final'],
    async run(s) {
      const program = await s.watching({ service: s.web });
      await s.add(program.id, { service: 'web' });
      await program.untilLogged(/WARN/);
      await ifPrompt(() =>
        throughout(4_000, async () => assert.notEqual((await s.instances())[0]?.port, program.port)),
      );
      await s.remove(program.id, 'web');
      await s.untilRegistered(program);
    },
  },
];
