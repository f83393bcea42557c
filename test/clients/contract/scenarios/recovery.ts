import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { CertificateFolder } from '../../../../src/cli/pki/folder.js';
import type { QuorateClient } from '../../../../src/client/index.js';
import { Link } from '../../../chaos/link.js';
import { authority } from '../../../support/certificates.js';
import { expectSoon, ifPrompt, throughout } from '../expectations.js';
import type { Program } from '../program.js';
import type { Scenario } from '../scenario.js';
import type { Stage, StartOptions } from '../stage.js';

const grantsOf = ({ document, db, web }: Stage) => [
  `config read ${document}`,
  `service read ${db}`,
  `service register ${web}`,
];

function untilRegistered({ namespace }: Stage, { registry }: QuorateClient): Promise<void> {
  return expectSoon(async () => assert.equal((await registry.listInstances(namespace, 'web')).length, 1));
}

/** Starts a program that is registered, has the value "one", and picks the instance "a". */
async function running(s: Stage, admin: QuorateClient, options: StartOptions = {}): Promise<Program> {
  await s.add('a', {}, admin);
  const program = await s.start({ service: s.web, ...options });
  await program.run('register');
  await program.run('watch', { name: s.document });
  await program.untilPicks(s.db, ['a']);
  await untilRegistered(s, admin);
  return program;
}

/** Changes everything that the program follows, and checks that it keeps its state until `repair`, and then catches up. */
async function checkRecovery(s: Stage, admin: QuorateClient, program: Program, repair: () => Promise<unknown>) {
  const { namespace } = s;
  await Promise.all([s.put('two', admin), s.add('b', {}, admin)]);
  await admin.registry.deregister({ namespace, service: 'db', id: 'a' });
  // The lease may have expired already.
  await admin.registry.deregister({ namespace, service: 'web', id: program.id }).catch(() => {});
  await throughout(1_500, async () => {
    assert.deepEqual([await program.run('value', { name: s.document }), await program.picks(s.db)], ['one', ['a']]);
  });
  await repair();
  await program.untilValue(s.document, 'two');
  await program.untilPicks(s.db, ['b']);
  await untilRegistered(s, admin);
}

/** Returns a way to the secure cluster. Cutting it forces new TLS handshakes, as the restart of a member does. */
async function secureLink(s: Stage) {
  const { endpoint } = await s.fixtures.secure();
  const link = new Link(Number(endpoint.split(':')[1]), await s.fixtures.freePort());
  s.defer(() => link.close());
  return { link, via: [{ endpoint: `https://127.0.0.1:${await link.open()}` }] };
}

export const recovery: readonly Scenario[] = [
  {
    name: 'outlasts the expiry of its certificate, and uses the renewed files',
    covers: ['A client certificate and its', 'The client certificate expires', 'A file is missing or incomplete'],
    async run(s) {
      const { admin, env } = await s.login(grantsOf(s));
      const folder = new CertificateFolder(path.dirname(env.QUORATE_CACERT));
      const { cert, key } = await folder.addClient(s.namespace);
      const { link, via } = await secureLink(s);
      const files = { QUORATE_CACERT: env.QUORATE_CACERT, QUORATE_CERT: cert, QUORATE_KEY: key };
      const program = await running(s, admin, { via, env: files });
      await folder.addClient(s.namespace, -0.5);
      link.cut();
      // After a timeout, a gRPC client may have a second connection, which bypasses the link.
      await ifPrompt(() => program.untilLogged(/has expired/));
      const [expiredCert, expiredKey] = [await readFile(cert, 'utf8'), await readFile(key)];
      await rm(key);
      await writeFile(cert, expiredCert.slice(0, 200));
      await checkRecovery(s, admin, program, async () => {
        await folder.addClient(s.namespace);
        // cert-manager writes keys in this older format.
        const renewedKey = createPrivateKey(await readFile(key)).export({ type: 'sec1', format: 'pem' });
        await writeFile(key, expiredKey);
        await throughout(1_500, () => program.picks(s.db));
        await writeFile(key, renewedKey);
      });
      assert.doesNotMatch(program.log(), /Traceback|Exception in thread|presented no certificate/);
    },
  },
  {
    name: 'says that it does not trust the members, until its CA file is right',
    covers: ['The members have a new CA'],
    async run(s) {
      const { admin, env } = await s.login(grantsOf(s));
      const [{ link, via }, ca] = [await secureLink(s), await readFile(env.QUORATE_CACERT)];
      await s.write('ca.crt', ca);
      const program = await running(s, admin, { via, env: { ...env, QUORATE_CACERT: 'ca.crt' } });
      await s.write('ca.crt', (await authority()).cert);
      link.cut();
      await ifPrompt(() => program.untilLogged(/(WARN.*(failed|not receiving)).*(certif|PKIX|signature)/i));
      await checkRecovery(s, admin, program, () => s.write('ca.crt', ca));
    },
  },
  {
    name: 'outlasts a revoked token',
    covers: ['The token expires or is revoked'],
    async run(s) {
      const { admin, via, env } = await s.login(grantsOf(s));
      const user = s.namespace;
      await s.write('token', env.QUORATE_TOKEN);
      const files = { ...env, QUORATE_TOKEN: undefined, QUORATE_TOKEN_FILE: 'token' };
      const program = await running(s, admin, { via, env: files });
      await admin.auth.revokeToken('first', { user });
      await program.untilLogged(/revoked/);
      await checkRecovery(s, admin, program, async () =>
        s.write('token', (await admin.auth.createToken('second', { user })).secret),
      );
    },
  },
  {
    name: 'outlasts the loss of its permissions',
    covers: ['A permission is removed'],
    async run(s) {
      const { admin, via, env } = await s.login(grantsOf(s));
      const program = await running(s, admin, { via, env });
      await admin.auth.revokeRole(s.namespace, s.namespace);
      await program.untilLogged(/config read/);
      await checkRecovery(s, admin, program, () => admin.auth.grantRole(s.namespace, s.namespace));
    },
  },
  {
    name: 'outlasts any status from a proxy',
    covers: ['No error ends', 'A proxy responds with an error'],
    async run(s) {
      const program = await running(s, s.admin);
      for (const status of [400, 401, 404, 403]) {
        const before = s.member.requests.length;
        s.member.inject((response) => {
          response.writeHead(status);
          response.end('{"reason": "FROM_A_PROXY", "message": "not now"}');
        });
        await expectSoon(() => assert.ok(s.member.requests.length > before + 2, `no retry after ${status}`));
      }
      await program.untilLogged(/(WARN|ERROR).*40\d/);
      await checkRecovery(s, s.admin, program, () => s.member.recover());
    },
  },
  {
    name: 'registers again once its quota has room',
    covers: ['A quota is full'],
    async run(s) {
      // Members cache only a user's first quota error under its request ID, so the program needs a user of its own.
      const { admin, via, env } = await s.login(grantsOf(s));
      const { namespace } = s;
      const program = await running(s, admin, { via, env });
      await admin.quotas.set({ scope: 'namespace', name: namespace }, { instances: 1 });
      await admin.registry.deregister({ namespace, service: 'web', id: program.id });
      await program.untilLogged(/quota/i);
      await admin.registry.deregister({ namespace, service: 'db', id: 'a' });
      await untilRegistered(s, admin);
    },
  },
  {
    name: 'follows a document that is purged and created again',
    covers: ['The document is deleted or purged'],
    async run(s) {
      const program = await s.watching();
      s.member.refuse();
      await s.admin.config.delete(s.document);
      await s.admin.config.purge(s.namespace);
      await s.put('again');
      await s.member.recover();
      await program.untilValue(s.document, 'again');
    },
  },
];
