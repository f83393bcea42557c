/** The Java client on a cluster that requires TLS. */

import path from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { runOrThrow, stop } from '../../../compat/processes.js';
import type { Properties } from '../../../support/java.js';
import { Driver } from './driver.js';
import { inEachMode } from './modes.js';
import { java } from './toolchains.js';

const grants = ['config write default/secure', 'service register default/secure'];

// By default, loopback clients may use plaintext.
inEachMode('TLS', { grants, tls: { plain: [] } }, (deployment) => {
  const ca = () => path.join(deployment().cluster.directory, 'certs/ca.crt');
  const trustStore = () => path.join(deployment().cluster.directory, 'quorate.p12');

  function start(scheme: string, properties: Properties): Driver {
    const servers = deployment().servers.map((address) => `${scheme}://${address}`);
    const env = { ...deployment().environment('secure'), SERVERS: servers.join() };
    return deployment().run('java', (home) => new Driver(java('3.2.1'), { home, env, properties }));
  }

  beforeAll(async () => {
    const store = ['-keystore', trustStore(), '-storepass', 'changeit'];
    await runOrThrow(['keytool', '-importcert', '-noprompt', '-file', ca(), ...store]);
    await deployment().root.config.put('default/secure', 'first');
  });

  it('a client that trusts the CA logs in, follows a document and registers', async () => {
    const driver = start('https', {
      'nacos.remote.client.rpc.tls.enable': true,
      'nacos.remote.client.rpc.tls.trustCollectionChainPath': `file:${ca()}`,
      // The login is an HTTPS request, which uses the JVM's trust store.
      'javax.net.ssl.trustStore': trustStore(),
      'javax.net.ssl.trustStorePassword': 'changeit',
    });
    expect(await driver.call('get', 'secure')).toBe('first');
    await driver.call('listen', 'secure');
    expect(await driver.call('publish', 'secure', { content: 'second' })).toBe(true);
    await expect.poll(() => driver.received('secure').at(-1)).toBe('second');

    await driver.call('subscribe', 'secure');
    await driver.call('register', 'secure', { port: 1 });
    await expect.poll(() => driver.pushed('secure').at(-1)).toMatchObject([{ port: 1, healthy: true }]);
    await stop(driver.child, 'SIGKILL');
    await expect.poll(() => deployment().root.registry.listInstances('default', 'secure')).toEqual([]);
  });

  it('a plaintext client gets nothing', async () => {
    expect(
      await start('http', {})
        .call('get', 'secure')
        .catch(() => ''),
    ).toBe('');
  });
});
