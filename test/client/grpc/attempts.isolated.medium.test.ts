/** A `quorate:///` channel's attempts to connect to an instance, in virtual time. */
import { createSecureServer, createServer } from 'node:http2';
import { Client, connectivityState, credentials } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished } from 'vitest';
import { certifyMember } from '../../../src/cli/pki/authority.js';
import '../../../src/client/grpc/index.js';
import { authority } from '../../support/certificates.js';
import { FaultyHost, pass } from '../../support/faulty-host.js';
import { freezeTime } from '../../support/virtual-time.js';
import { echo, serve } from '../connection/http2-server.js';
import { FakeService } from './providers.js';

const ca = await authority();
const certificate = await certifyMember(ca, ca.cluster, 'n1', ['instance.test']);

describe.each([false, true])('with TLS: %s', (isSecure) => {
  async function start(faults: Partial<Pick<FaultyHost, 'state' | 'acceptMs'>>) {
    const address = await serve(echo, isSecure ? createSecureServer(certificate) : createServer());
    const service = await FakeService.start();
    const [provider] = await service.provide(['a']);
    freezeTime();
    const host = Object.assign(await FaultyHost.start(Number(address.split(':')[1])), faults);
    if (provider) service.list(provider, { port: host.port });
    const client = new Client(
      `quorate://${service.cluster.member(0).address}/echo?namespace=prod`,
      isSecure ? credentials.createSsl(Buffer.from(ca.cert)) : credentials.createInsecure(),
      { 'grpc.ssl_target_name_override': 'instance.test' },
    );
    onTestFinished(() => {
      client.close();
      return service.stop();
    });
    const isReady = () => client.getChannel().getConnectivityState(true) === connectivityState.READY;
    return { host, isReady };
  }

  it.each(['hanging', 'dropping'] as const)('ends an attempt that was lost, and redials: %s', async (state) => {
    const { host, isReady } = await start({ state });
    expect(await pass(15_000, isReady)).toBe(false);
    host.state = 'up';
    expect(await pass(12_000, isReady)).toBe(true);
    // A connection outlasts the timeout.
    await pass(25_000);
    expect([host.dials.length, host.open]).toEqual([2, 1]);
  });

  it('connects to an instance that is slower than the first timeout', async () => {
    const { isReady } = await start({ acceptMs: 25_000 });
    expect(await pass(55_000, isReady)).toBe(true);
  });
});
